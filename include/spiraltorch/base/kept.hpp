// A shared pointer that stays valid after a move.
#pragma once

#include <concepts>
#include <memory>
#include <utility>

namespace spiraltorch::detail {

/// A shared pointer whose moves are copies, so that a moved-from handle remains usable. Not part of
/// the API.
template <class T>
class Kept : public std::shared_ptr<T> {
 public:
  Kept() noexcept = default;
  template <class U>
    requires std::convertible_to<std::shared_ptr<U>, std::shared_ptr<T>>
  Kept(std::shared_ptr<U> p) noexcept  // NOLINT(google-explicit-constructor)
      : std::shared_ptr<T>(std::move(p)) {}
  Kept(const Kept&) noexcept = default;
  Kept& operator=(const Kept&) noexcept = default;
  ~Kept() = default;
};

}  // namespace spiraltorch::detail
