#include <fcntl.h>
#include <mach/mach.h>
#include <sys/acl.h>
#include <unistd.h>

#include <bit>
#include <cerrno>

#include "system/mapped_file.hpp"
#include "system/posix/file_parts.hpp"

namespace spiraltorch::system {

bool copy_access_list(const char* former, int file) {
  const acl_t list = ::acl_get_file(former, ACL_TYPE_EXTENDED);
  if (list == nullptr) return true;  // none
  const bool done = ::acl_set_fd(file, list) == 0;
  (void)::acl_free(list);
  return done;
}

int extend(int file, std::uint64_t bytes) {
  const off_t former = ::lseek(file, 0, SEEK_END);
  (void)::lseek(file, 0, SEEK_SET);
  fstore_t wanted{F_ALLOCATEALL, F_PEOFPOSMODE, 0, static_cast<off_t>(bytes) - former, 0};
  return ::fcntl(file, F_PREALLOCATE, &wanted) == 0 ? 0 : errno;
}

MappedFile::Copied MappedFile::copy(std::span<const Range> ranges, char* to) const {
  for (const Range& range : ranges) {
    vm_size_t got = 0;
    const auto from = std::bit_cast<vm_address_t>(data_ + range.begin);
    const kern_return_t result = ::vm_read_overwrite(::mach_task_self(), from, range.bytes,
                                                     std::bit_cast<vm_address_t>(to), &got);
    if (result != KERN_SUCCESS || got != range.bytes) return Copied::cut;
    to += range.bytes;
  }
  return Copied::all;
}

}  // namespace spiraltorch::system
