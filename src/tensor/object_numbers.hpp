#pragma once

#include <algorithm>
#include <cstddef>
#include <unordered_map>
#include <vector>

namespace spiraltorch::detail {

/// Numbers objects in the order of their first appearance. The graph of a training step is small,
/// so a short list is searched, which is faster than hashing.
class ObjectNumbers {
 public:
  /// Returns the object's number. That of a new object is the count of objects so far.
  std::size_t of(const void* object) {
    if (map_.empty()) {
      const auto found = std::find(objects_.begin(), objects_.end(), object);
      if (found != objects_.end()) return static_cast<std::size_t>(found - objects_.begin());
      objects_.push_back(object);
      if (objects_.size() > kShort) {
        for (std::size_t i = 0; i < objects_.size(); ++i) map_.emplace(objects_[i], i);
      }
      return objects_.size() - 1;
    }
    return map_.try_emplace(object, map_.size()).first->second;
  }

 private:
  static constexpr std::size_t kShort = 32;
  std::vector<const void*> objects_;
  std::unordered_map<const void*, std::size_t> map_;
};

}  // namespace spiraltorch::detail
