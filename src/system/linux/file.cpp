#include <fcntl.h>
#include <sys/xattr.h>

#include <string>

#include "system/posix/file_parts.hpp"

namespace spiraltorch::system {

bool copy_access_list(const char* former, int file) {
  constexpr const char* kList = "system.posix_acl_access";
  const ssize_t size = ::getxattr(former, kList, nullptr, 0);
  if (size <= 0) return true;  // no access control list
  std::string list(static_cast<std::size_t>(size), '\0');
  return ::getxattr(former, kList, list.data(), list.size()) == size &&
         ::fsetxattr(file, kList, list.data(), list.size(), 0) == 0;
}

timespec status_change_of(const struct stat& status) { return status.st_ctim; }
timespec modification_of(const struct stat& status) { return status.st_mtim; }

int extend(int file, std::uint64_t bytes) {
  return ::posix_fallocate(file, 0, static_cast<off_t>(bytes));
}

}  // namespace spiraltorch::system
