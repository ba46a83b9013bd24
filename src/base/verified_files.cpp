#include "base/verified_files.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <mutex>
#include <utility>

#include "base/per_process.hpp"

namespace spiraltorch {
namespace {

struct VerifiedFiles {
  static constexpr std::size_t kMost = 256;  // more than a model has shards
  std::mutex mutex;
  std::deque<std::pair<system::FileStamp, std::uint64_t>> latest;
  bool survives_fork() { return is_free_after_fork(mutex); }
};

// Whether any further change would give the file another stamp. File systems count time in ticks of
// at most 10 ms, or else in whole seconds, up to two.
bool is_settled(const system::FileStamp& stamp) {
  using namespace std::chrono_literals;
  const std::chrono::nanoseconds changed(stamp.changed);
  const auto age = std::chrono::system_clock::now().time_since_epoch() - changed;
  return std::chrono::abs(age) > (changed % 1s == 0s ? 2020ms : 20ms);
}

}  // namespace

void verify_once(const system::FileStamp& stamp, std::uint64_t header_hash,
                 const std::function<void()>& verify) {
  VerifiedFiles& files = PerProcess<VerifiedFiles>::get();
  const std::pair key(stamp, header_hash);
  {
    const std::lock_guard lock(files.mutex);
    if (std::ranges::find(files.latest, key) != files.latest.end()) {
      return;
    }
  }

  const bool is_lasting = is_settled(stamp);
  verify();
  if (is_lasting) {
    const std::lock_guard lock(files.mutex);
    files.latest.push_front(key);
    files.latest.resize(std::min(files.latest.size(), VerifiedFiles::kMost));
  }
}

}  // namespace spiraltorch
