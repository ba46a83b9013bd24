#include "system/process.hpp"

#include <sys/sysctl.h>

#include <array>

namespace spiraltorch::system {

std::string process_space() {
  std::array<char, 64> start{};  // the boot session's UUID, which changes at every boot
  std::size_t length = start.size() - 1;
  (void)::sysctlbyname("kern.bootsessionuuid", start.data(), &length, nullptr, 0);
  return start.data();
}

}  // namespace spiraltorch::system
