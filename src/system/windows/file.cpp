#include "system/file.hpp"

#include <fcntl.h>
#include <io.h>
#include <share.h>
#include <sys/stat.h>
#include <windows.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <system_error>
#include <vector>

#include "system/file_identity.hpp"
#include "system/process.hpp"
#include "system/windows/console.hpp"
#include "system/windows/parts.hpp"

namespace spiraltorch::system {
namespace {

namespace fs = std::filesystem;

constexpr int kPlain = _O_BINARY | _O_NOINHERIT;
constexpr std::size_t kMost = std::size_t{1} << 30;  // the C library counts bytes in an int

// The standard streams start in text mode, in which the C library would translate line endings.
void read_as_bytes(int file) {
  static std::atomic<bool> done[3]{};
  if (file >= kInput && file <= kError && !done[file].exchange(true)) {
    (void)::_setmode(file, _O_BINARY);
  }
}

FileFacts facts_in(const struct _stat64& from) {
  FileFacts out;
  out.is_regular = (from.st_mode & _S_IFMT) == _S_IFREG;
  out.size = static_cast<std::uint64_t>(from.st_size);
  out.modified = from.st_mtime;
  return out;
}

std::wstring full_path(const std::string& path) {
  std::wstring full(32768, L'\0');
  full.resize(::GetFullPathNameW(wide(path).c_str(), static_cast<DWORD>(full.size()), full.data(),
                                 nullptr));
  return full;
}

// The name of a temporary file is longer than its target's, and may need the prefix of long paths.
std::wstring long_path(const std::string& path) {
  const std::wstring full = full_path(path);
  if (full.size() < MAX_PATH || full.starts_with(LR"(\\?\)")) return wide(path);
  return full.starts_with(LR"(\\)") ? LR"(\\?\UNC)" + full.substr(1) : LR"(\\?\)" + full;
}

}  // namespace

fs::path path_of(std::string_view utf8) { return {wide(utf8)}; }
std::string text_of(const fs::path& path) { return narrow(path.native()); }

int open_to_read(const std::string& path) {
  return ::_wopen(wide(path).c_str(), _O_RDONLY | kPlain);
}
int open_to_write(const std::string& path) {
  return ::_wopen(wide(path).c_str(), _O_WRONLY | kPlain);
}

// A new file inherits its folder's permissions, so the flag for private files is unused.
int create(const std::string& path, bool) {
  return ::_wopen(long_path(path).c_str(), _O_WRONLY | _O_CREAT | _O_EXCL | kPlain,
                  _S_IREAD | _S_IWRITE);
}

int create_nameless(const std::string& beginning) {
  static std::atomic<unsigned> counter{0};
  int file = -1;
  do {
    const std::string name =
        beginning + std::to_string(process_id()) + '.' + std::to_string(counter++);
    file = ::_wopen(wide(name).c_str(), _O_RDWR | _O_CREAT | _O_EXCL | _O_TEMPORARY | kPlain,
                    _S_IREAD | _S_IWRITE);
  } while (file < 0 && errno == EEXIST);
  return file;
}

int open_nowhere() { return open_to_write("NUL"); }
int duplicate(int file) {
  const int copy = ::_dup(file);  // inheritable by child processes, until the next line
  if (copy >= 0) (void)::SetHandleInformation(handle_of(copy), HANDLE_FLAG_INHERIT, 0);
  return copy;
}
void redirect(int file, int number) { (void)::_dup2(file, number); }
bool close(int file) { return ::_close(file) == 0; }

std::int64_t read(int file, void* to, std::size_t bytes) {
  const HANDLE handle = handle_of(file);
  if (is_console(handle)) return read_console(handle, static_cast<char*>(to), bytes);
  read_as_bytes(file);
  return ::_read(file, to, static_cast<unsigned>(std::min(bytes, kMost)));
}

std::int64_t read_at(int file, std::uint64_t offset, void* to, std::size_t bytes) {
  OVERLAPPED position{};
  position.Offset = static_cast<DWORD>(offset);
  position.OffsetHigh = static_cast<DWORD>(offset >> 32);
  DWORD got = 0;
  if (::ReadFile(handle_of(file), to, static_cast<DWORD>(std::min(bytes, kMost)), &got,
                 &position) != 0 ||
      ::GetLastError() == ERROR_HANDLE_EOF) {
    return got;
  }
  errno = EIO;
  return -1;
}

std::int64_t write(int file, const void* from, std::size_t bytes) {
  const HANDLE handle = handle_of(file);
  if (is_console(handle)) return write_console(handle, {static_cast<const char*>(from), bytes});
  read_as_bytes(file);
  const int written = ::_write(file, from, static_cast<unsigned>(std::min(bytes, kMost)));
  if (written < 0 && errno == EINVAL) errno = EPIPE;  // Windows reports a broken pipe as EINVAL
  return written;
}

std::size_t pipe_part() noexcept { return 4096; }

bool is_ready(int file, Ready how) {
  constexpr int kSteps = 10;
  constexpr DWORD kMilliseconds = 10;
  const HANDLE handle = handle_of(file);
  if (how == Ready::to_write) return true;
  const DWORD type = ::GetFileType(handle);
  if (type == FILE_TYPE_CHAR) {
    return ::WaitForSingleObject(handle, kSteps * kMilliseconds) != WAIT_TIMEOUT;
  }
  if (type != FILE_TYPE_PIPE) return true;
  for (int i = 0; i < kSteps; ++i) {
    DWORD waiting = 0;
    const bool is_open = ::PeekNamedPipe(handle, nullptr, 0, nullptr, &waiting, nullptr) != 0;
    if (!is_open || waiting > 0) return true;
    ::Sleep(kMilliseconds);
  }
  return false;
}

std::optional<FileFacts> facts_of(int file) {
  struct _stat64 found{};
  return ::_fstat64(file, &found) == 0 ? std::optional(facts_in(found)) : std::nullopt;
}
std::optional<FileFacts> facts_of(const std::string& path) {
  struct _stat64 found{};
  return ::_wstat64(wide(path).c_str(), &found) == 0 ? std::optional(facts_in(found))
                                                     : std::nullopt;
}

std::array<std::uint64_t, 2> identity_of(const std::string& path) {
  const HANDLE file =
      ::CreateFileW(wide(path).c_str(), 0, FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE,
                    nullptr, OPEN_EXISTING, 0, nullptr);
  if (file == INVALID_HANDLE_VALUE) return {};
  BY_HANDLE_FILE_INFORMATION found{};
  (void)::GetFileInformationByHandle(file, &found);
  (void)::CloseHandle(file);
  return {found.nFileIndexHigh, found.nFileIndexLow};
}

std::optional<FileStamp> stamp_of(int /*file*/) { return {}; }

bool has_writer(const std::string& path) {
  const int file = open_without_writers(path);
  if (file < 0) return errno == EBUSY;
  (void)close(file);
  return false;
}

int open_without_writers(const std::string& path) {
  const int file = ::_wsopen(wide(path).c_str(), _O_RDONLY | kPlain, _SH_DENYWR);
  if (file < 0 && errno == EACCES && _doserrno == ERROR_SHARING_VIOLATION) errno = EBUSY;
  return file;
}
bool is_stale(int /*error*/) noexcept { return false; }

// Copies the former file's explicit ACL. The new file inherits the rest from the same folder.
void give_rights(int file, const std::string& former_path, const FileFacts&) {
  constexpr SECURITY_INFORMATION kUsers = DACL_SECURITY_INFORMATION;
  const std::wstring former = wide(former_path);
  DWORD length = 0;
  (void)::GetFileSecurityW(former.c_str(), kUsers, nullptr, 0, &length);
  std::vector<std::byte> list(length);
  std::wstring name(32768, L'\0');
  name.resize(::GetFinalPathNameByHandleW(handle_of(file), name.data(),
                                          static_cast<DWORD>(name.size()), 0));
  if (list.empty() || name.empty() ||
      ::GetFileSecurityW(former.c_str(), kUsers, list.data(), length, &length) == 0) {
    return;
  }
  (void)::SetFileSecurityW(name.c_str(), kUsers, list.data());
}

bool make_room(int file, std::uint64_t bytes) {
  const auto former = facts_of(file);
  if (!former || bytes <= former->size) return true;
  FILE_ALLOCATION_INFO wanted{};
  wanted.AllocationSize.QuadPart = static_cast<LONGLONG>(bytes);
  if (::SetFileInformationByHandle(handle_of(file), FileAllocationInfo, &wanted, sizeof wanted) !=
          0 ||
      ::GetLastError() != ERROR_DISK_FULL) {
    return true;
  }
  errno = ENOSPC;
  return false;
}

bool cut(int file, std::uint64_t bytes) {
  return ::_chsize_s(file, static_cast<std::int64_t>(bytes)) == 0;
}

bool flush(int file) {
  return ::GetFileType(handle_of(file)) != FILE_TYPE_DISK || ::_commit(file) == 0;
}

void flush_folder(const fs::path&) {}

// Retries, because programs such as virus scanners briefly hold every new file open.
bool replace(const std::string& from, const std::string& to) {
  constexpr int kAttempts = 40;
  constexpr DWORD kMilliseconds = 50;
  for (int attempt = 1;; ++attempt) {
    if (::MoveFileExW(long_path(from).c_str(), long_path(to).c_str(),
                      MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH) != 0) {
      return true;
    }
    const DWORD error = ::GetLastError();
    const bool is_open = error == ERROR_ACCESS_DENIED || error == ERROR_SHARING_VIOLATION;
    const std::error_code reason(static_cast<int>(error), std::system_category());
    errno = is_open ? EACCES : reason.default_error_condition().value();
    if (!is_open || attempt == kAttempts) return false;
    ::Sleep(kMilliseconds);
  }
}

// In every folder, "NUL" resolves to the device \\.\NUL.
bool is_device(const std::string& path) { return full_path(path).starts_with(L"\\\\.\\"); }

bool is_writable(const std::string& folder) { return ::_waccess(wide(folder).c_str(), 2) == 0; }

int own_file(const std::string&) { return -1; }

}  // namespace spiraltorch::system
