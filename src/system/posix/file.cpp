#include "system/file.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <climits>
#include <cstdio>
#include <cstdlib>

#include "system/file_identity.hpp"
#include "system/posix/file_parts.hpp"

namespace spiraltorch::system {
namespace {

namespace fs = std::filesystem;

FileFacts facts_in(const struct stat& from) {
  return {S_ISREG(from.st_mode), static_cast<std::uint64_t>(from.st_size),
          from.st_mtime,         from.st_mode & 07777U,
          from.st_uid,           from.st_gid};
}

}  // namespace

fs::path path_of(std::string_view utf8) { return {utf8}; }
std::string text_of(const fs::path& path) { return path.native(); }

int open_to_read(const std::string& path) { return ::open(path.c_str(), O_RDONLY | O_CLOEXEC); }
int open_to_write(const std::string& path) { return ::open(path.c_str(), O_WRONLY | O_CLOEXEC); }

int create(const std::string& path, bool is_private) {
  return ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, is_private ? 0600 : 0666);
}

int create_nameless(const std::string& beginning) {
  std::string name = beginning + "XXXXXX";
  const int file = ::mkostemp(name.data(), O_CLOEXEC);
  if (file >= 0) ::unlink(name.c_str());
  return file;
}

int open_nowhere() { return open_to_write("/dev/null"); }

int duplicate(int file) { return ::fcntl(file, F_DUPFD_CLOEXEC, kError + 1); }
void redirect(int file, int number) { (void)::dup2(file, number); }
bool close(int file) { return ::close(file) == 0; }

std::int64_t read(int file, void* to, std::size_t bytes) { return ::read(file, to, bytes); }
std::int64_t read_at(int file, std::uint64_t offset, void* to, std::size_t bytes) {
  return ::pread(file, to, bytes, static_cast<off_t>(offset));
}
std::int64_t write(int file, const void* from, std::size_t bytes) {
  return ::write(file, from, bytes);
}

std::size_t pipe_part() noexcept { return PIPE_BUF; }

bool is_ready(int file, Ready how) {
  constexpr int kMilliseconds = 100;
  pollfd requested{file, static_cast<short>(how == Ready::to_read ? POLLIN : POLLOUT), 0};
  const int found = ::poll(&requested, 1, kMilliseconds);
  return found > 0 || (found < 0 && errno != EINTR);
}

std::optional<FileFacts> facts_of(int file) {
  struct stat found{};
  return ::fstat(file, &found) == 0 ? std::optional(facts_in(found)) : std::nullopt;
}
std::optional<FileFacts> facts_of(const std::string& path) {
  struct stat found{};
  return ::stat(path.c_str(), &found) == 0 ? std::optional(facts_in(found)) : std::nullopt;
}

// The status change time cannot be set by programs, so it also detects a reused inode.
std::array<std::uint64_t, 2> identity_of(const std::string& path) {
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) return {};
  return {found.st_ino, static_cast<std::uint64_t>(found.st_ctime)};
}

int open_without_writers(const std::string& path) { return open_to_read(path); }
bool is_stale(int error) noexcept { return error == ESTALE; }

std::optional<FileStamp> stamp_of(int file) {
  struct stat found{};
  if (::fstat(file, &found) != 0) return {};
  const auto nanoseconds = [](const timespec& time) {
    return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
  };
  return FileStamp{static_cast<std::uint64_t>(found.st_dev), found.st_ino,
                   static_cast<std::uint64_t>(found.st_size), nanoseconds(status_change_of(found)),
                   nanoseconds(modification_of(found))};
}

void give_rights(int file, const std::string& former_path, const FileFacts& former) {
  // Only root can change a file's owner. For other users, set only the group.
  if (::fchown(file, former.user, former.group) != 0) {
    (void)!::fchown(file, static_cast<uid_t>(-1), former.group);
  }
  struct stat own{};
  (void)::fstat(file, &own);
  auto mode = static_cast<mode_t>(former.mode);
  (void)::fchmod(file, mode);
  const bool same_users = copy_access_list(former_path.c_str(), file);
  if (own.st_uid != former.user) mode &= ~static_cast<mode_t>(S_ISUID);
  // If the group or ACL differs, give the group no more permissions than all other users have.
  if (own.st_gid != former.group || !same_users) {
    const auto of_all = static_cast<mode_t>((mode & S_IRWXO) << 3);
    mode &= ~static_cast<mode_t>(S_ISGID | S_IRWXG) | of_all;
  }
  if (mode != former.mode) (void)::fchmod(file, mode);
}

bool make_room(int file, std::uint64_t bytes) {
  const auto former = facts_of(file);
  if (!former || bytes <= former->size) return true;
  const int error = extend(file, bytes);
  if (error != ENOSPC && error != EFBIG && error != EDQUOT) return true;  // write reports others
  (void)cut(file, former->size);
  errno = error;
  return false;
}

bool cut(int file, std::uint64_t bytes) {
  return ::ftruncate(file, static_cast<off_t>(bytes)) == 0;
}

// EINVAL and ENOTSUP mean a pipe or a device, which cannot be synced.
bool flush(int file) { return ::fsync(file) == 0 || errno == EINVAL || errno == ENOTSUP; }

void flush_folder(const fs::path& folder) {
  const int opened = open_to_read(folder.empty() ? "." : folder.native());
  if (opened < 0) return;
  (void)::fsync(opened);
  ::close(opened);
}

bool replace(const std::string& from, const std::string& to) {
  return std::rename(from.c_str(), to.c_str()) == 0;
}

bool is_device(const std::string& path) {
  std::error_code unknown;
  return fs::is_other(fs::status(path, unknown));
}

bool is_writable(const std::string& folder) { return ::access(folder.c_str(), W_OK) == 0; }

int own_file(const std::string& path) {
  constexpr int kMostLinks = 40;  // Linux's limit
  const std::string own = "/proc/" + std::to_string(::getpid()) + '/';
  fs::path at = path;
  for (int i = 0; i < kMostLinks; ++i) {
    std::error_code error;
    const fs::path folder = fs::canonical(at.parent_path(), error);
    if (error) return -1;
    if (folder == "/dev/fd" || (folder.filename() == "fd" && folder.native().starts_with(own))) {
      int number = -1;
      const std::string name = at.filename().string();
      const auto [end, problem] = std::from_chars(name.data(), name.data() + name.size(), number);
      return problem == std::errc() && end == name.data() + name.size() ? number : -1;
    }
    const fs::path next = fs::read_symlink(at, error);
    if (error) return -1;
    at = at.parent_path() / next;
  }
  return -1;
}

}  // namespace spiraltorch::system
