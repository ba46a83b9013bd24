// An iterator over an object that has an index operator.
#pragma once

#include <cstddef>
#include <iterator>
#include <utility>

namespace spiraltorch::detail {

/// Iterates over `owner[i]`, for range-based loops. Not part of the API.
template <class Owner, class Index>
class IndexCursor {
 public:
  using value_type = std::remove_cvref_t<decltype(std::declval<const Owner&>()[Index{}])>;
  using difference_type = std::ptrdiff_t;
  IndexCursor() noexcept = default;
  IndexCursor(const Owner& owner, Index at) noexcept : owner_(&owner), at_(at) {}
  [[nodiscard]] decltype(auto) operator*() const { return (*owner_)[at_]; }
  IndexCursor& operator++() noexcept {
    ++at_;
    return *this;
  }
  IndexCursor operator++(int) noexcept {
    IndexCursor before = *this;
    ++at_;
    return before;
  }
  friend bool operator==(const IndexCursor& a, const IndexCursor& b) noexcept {
    return a.at_ == b.at_;
  }

 private:
  const Owner* owner_ = nullptr;
  Index at_{};
};

}  // namespace spiraltorch::detail
