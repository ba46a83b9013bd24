#include <fcntl.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include "system/mapped_file.hpp"
#include "system/posix/file_parts.hpp"

namespace spiraltorch::system {

bool copy_access_list(const char* former, int file) {
  constexpr const char* kList = "system.posix_acl_access";
  const ssize_t size = ::getxattr(former, kList, nullptr, 0);
  if (size <= 0) return true;  // none
  std::string list(static_cast<std::size_t>(size), '\0');
  return ::getxattr(former, kList, list.data(), list.size()) == size &&
         ::fsetxattr(file, kList, list.data(), list.size(), 0) == 0;
}

int extend(int file, std::uint64_t bytes) {
  return ::posix_fallocate(file, 0, static_cast<off_t>(bytes));
}

MappedFile::Copied MappedFile::copy(std::span<const Range> ranges, char* to) const {
  constexpr std::size_t kMostRanges = 1024;                 // UIO_MAXIOV
  constexpr std::size_t kMostBytes = std::size_t{1} << 30;  // Linux stops below 2 GiB
  std::array<iovec, kMostRanges> from;
  std::size_t done = 0;  // of the first range
  while (!ranges.empty()) {
    std::size_t count = 0, bytes = 0;
    while (!ranges.empty() && count < kMostRanges && bytes < kMostBytes) {
      const std::size_t part = std::min(ranges[0].bytes - done, kMostBytes - bytes);
      from[count++] = {const_cast<char*>(data_) + ranges[0].begin + done, part};
      bytes += part;
      done += part;
      if (done < ranges[0].bytes) continue;
      ranges = ranges.subspan(1);
      done = 0;
    }
    const iovec local{to, bytes};
    const ssize_t got = ::process_vm_readv(::getpid(), &local, 1, from.data(), count, 0);
    if (got < 0 && errno != EFAULT) return Copied::not_offered;  // forbidden, as in some containers
    if (!std::cmp_equal(got, bytes)) return Copied::cut;
    to += bytes;
  }
  return Copied::all;
}

}  // namespace spiraltorch::system
