#include <fcntl.h>
#include <sys/vfs.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <string>

#include "system/file_identity.hpp"
#include "system/posix/file_parts.hpp"

namespace spiraltorch::system {
namespace {

// The numbers of NFS, CIFS and SMB2 in statfs(2).
constexpr std::array<std::uint32_t, 3> kRemoteSystems{0x6969, 0xFF534D42, 0xFE534D42};

}  // namespace

bool copy_access_list(const char* former, int file) {
  constexpr const char* kList = "system.posix_acl_access";
  const ssize_t size = ::getxattr(former, kList, nullptr, 0);
  if (size <= 0) return true;  // no access control list
  std::string list(static_cast<std::size_t>(size), '\0');
  return ::getxattr(former, kList, list.data(), list.size()) == size &&
         ::fsetxattr(file, kList, list.data(), list.size(), 0) == 0;
}

// Linux grants no read lease on a file that is open for writing. A writer that comes during the
// lease sends its holder a signal, so one is chosen that is ignored by default.
bool has_writer(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) return false;
  const bool is_refused = ::fcntl(file, F_SETSIG, SIGURG) == 0 &&
                          ::fcntl(file, F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
  (void)::fcntl(file, F_SETLEASE, F_UNLCK);  // a forked child may share the descriptor

  // NFS and SMB also refuse a lease unless the server has delegated the file.
  struct statfs found{};
  const bool is_remote =
      ::fstatfs(file, &found) == 0 &&
      std::ranges::count(kRemoteSystems, static_cast<std::uint32_t>(found.f_type)) > 0;
  (void)::close(file);
  return is_refused && !is_remote;
}

timespec status_change_of(const struct stat& status) { return status.st_ctim; }
timespec modification_of(const struct stat& status) { return status.st_mtim; }

int extend(int file, std::uint64_t bytes) {
  return ::posix_fallocate(file, 0, static_cast<off_t>(bytes));
}

}  // namespace spiraltorch::system
