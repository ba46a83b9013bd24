#include "runtime/launch_list.hpp"

#include <utility>

namespace spiraltorch {
namespace {

thread_local LaunchList* open_launch_list = nullptr;

}  // namespace

LaunchList::LaunchList() : outer_(std::exchange(open_launch_list, this)) {}

LaunchList::~LaunchList() { open_launch_list = outer_; }

LaunchList* LaunchList::current() noexcept { return open_launch_list; }

void LaunchList::finish() {
  if (const auto work = std::exchange(pending_, nullptr)) work->run();
}

}  // namespace spiraltorch
