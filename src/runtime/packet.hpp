// A byte buffer that serialises values for other ranks.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <type_traits>
#include <vector>

#include "spiraltorch/base/error.hpp"

namespace spiraltorch {

/// Trivially copyable values for a process of the same build, read in the order of writing. Copies
/// share the memory, but each has its own read position.
class Packet {
 public:
  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] std::byte* data() const noexcept { return memory_.get(); }
  [[nodiscard]] const std::shared_ptr<std::byte[]>& memory() const noexcept { return memory_; }
  [[nodiscard]] bool is_read() const noexcept { return read_ == size_; }
  /// Empties the packet and retains its capacity.
  void clear() noexcept { size_ = read_ = 0; }

  /// Appends `count` uninitialised values. The pointer is valid until the packet grows.
  template <class T>
  [[nodiscard]] T* add(std::size_t count) {
    static_assert(std::is_trivially_copyable_v<T>);
    const std::size_t first = aligned<T>(size_), end = first + count * sizeof(T);
    if (end > room_) {
      const std::size_t room = std::max({end, room_ + room_ / 2, std::size_t{64}});
      std::shared_ptr<std::byte[]> larger(new std::byte[room]);
      std::copy_n(data(), size_, larger.get());
      memory_ = std::move(larger);
      room_ = room;
    }
    std::fill(data() + size_, data() + first, std::byte{0});
    size_ = end;
    return reinterpret_cast<T*>(data() + first);
  }
  template <class T>
  void put(const T& value) {
    std::memcpy(add<T>(1), &value, sizeof(T));
  }
  template <class T>
  void put(const T* values, std::size_t count) {
    std::copy_n(values, count, add<T>(count));
  }
  /// Appends a list's length and its values.
  template <class Values>
  void put_list(const Values& values) {
    put<std::uint64_t>(values.size());
    put(values.data(), values.size());
  }

  template <class T>
  [[nodiscard]] const T* take(std::size_t count) {
    const std::size_t first = aligned<T>(read_);
    require(first <= size_ && count <= (size_ - first) / sizeof(T), Errc::internal, "dist",
            "packet: got its end, expected more values");
    read_ = first + count * sizeof(T);
    return reinterpret_cast<const T*>(data() + first);
  }
  template <class T>
  [[nodiscard]] T take() {
    return *take<T>(1);
  }
  template <class T>
  [[nodiscard]] std::span<const T> take_list() {
    const auto count = static_cast<std::size_t>(take<std::uint64_t>());
    return {take<T>(count), count};
  }
  [[nodiscard]] std::string_view take_text() {
    const auto letters = take_list<char>();
    return {letters.data(), letters.size()};
  }

 private:
  template <class T>
  static std::size_t aligned(std::size_t at) noexcept {
    return (at + alignof(T) - 1) / alignof(T) * alignof(T);
  }

  std::shared_ptr<std::byte[]> memory_;
  std::size_t room_ = 0, size_ = 0, read_ = 0;
};

/// One packet for each rank, to send or as received.
using Packets = std::vector<Packet>;

}  // namespace spiraltorch
