// A cache for the encodings that modules store as JSON.
#pragma once

#include <algorithm>
#include <cstddef>
#include <list>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "base/per_process.hpp"

namespace spiraltorch {

/// A cache of recently parsed encodings, keyed by their text. A change of a module's metadata
/// therefore takes effect at once, and copies of a model share an entry.
template <class Encoding>
class ParsedEncodings {
 public:
  template <class Parse>
  static Encoding get(std::string_view key, const Parse& parse) {
    ParsedEncodings& self = PerProcess<ParsedEncodings>::get();
    std::unique_lock lock(self.mutex_);
    auto& entries = self.entries_;
    const auto found = std::ranges::find(entries, key, &Entry::first);
    if (found != entries.end()) {
      entries.splice(entries.begin(), entries, found);
      return found->second;
    }

    lock.unlock();
    Encoding parsed = parse();
    lock.lock();
    entries.emplace_front(key, parsed);
    if (entries.size() > kKept) entries.pop_back();
    return parsed;
  }

  bool survives_fork() { return is_free_after_fork(mutex_); }

 private:
  using Entry = std::pair<std::string, Encoding>;
  static constexpr std::size_t kKept = 32;
  std::mutex mutex_;
  std::list<Entry> entries_;
};

}  // namespace spiraltorch
