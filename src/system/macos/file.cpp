#include <fcntl.h>
#include <sys/acl.h>
#include <unistd.h>

#include <cerrno>

#include "system/file_identity.hpp"
#include "system/posix/file_parts.hpp"

namespace spiraltorch::system {

bool copy_access_list(const char* former, int file) {
  const acl_t list = ::acl_get_file(former, ACL_TYPE_EXTENDED);
  if (list == nullptr) return true;  // no access control list
  const bool done = ::acl_set_fd(file, list) == 0;
  (void)::acl_free(list);
  return done;
}

bool has_writer(const std::string& /*path*/) { return false; }

timespec status_change_of(const struct stat& status) { return status.st_ctimespec; }
timespec modification_of(const struct stat& status) { return status.st_mtimespec; }

int extend(int file, std::uint64_t bytes) {
  const off_t former = ::lseek(file, 0, SEEK_END);
  (void)::lseek(file, 0, SEEK_SET);
  fstore_t wanted{F_ALLOCATEALL, F_PEOFPOSMODE, 0, static_cast<off_t>(bytes) - former, 0};
  return ::fcntl(file, F_PREALLOCATE, &wanted) == 0 ? 0 : errno;
}

}  // namespace spiraltorch::system
