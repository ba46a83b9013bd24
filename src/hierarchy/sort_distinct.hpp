// Sorted lists without repetitions.
#pragma once

#include <algorithm>
#include <vector>

namespace spiraltorch {

/// Sorts a list and removes repeated items.
template <class T>
void sort_distinct(std::vector<T>& items) {
  std::ranges::sort(items);
  items.erase(std::unique(items.begin(), items.end()), items.end());
}

}  // namespace spiraltorch
