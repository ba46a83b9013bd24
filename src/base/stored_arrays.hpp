#pragma once

// Typed access to the tensors of the library's safetensors files.

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "base/safetensors.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

/// The format's name of an element type. 16-bit integers hold the bits of half-precision numbers.
template <class T>
inline constexpr const char* kDtype = std::is_floating_point_v<T> ? (sizeof(T) == 8 ? "F64" : "F32")
                                      : sizeof(T) == 4 ? (std::is_signed_v<T> ? "I32" : "U32")
                                      : sizeof(T) == 2 ? "F16"
                                                       : "U8";

/// A view of an array as a matrix with `cols` columns.
template <class Array, class Size = int>
[[nodiscard]] SafetensorsEntry entry_of(const char* name, const Array& array, Size cols = 1) {
  const auto width = static_cast<std::int64_t>(cols);
  return {name,
          kDtype<typename Array::value_type>,
          {std::ssize(array) / width, width},
          std::as_bytes(std::span(array))};
}

/// The tensor with this name, or null.
[[nodiscard]] inline const SafetensorsEntry* find_entry(const SafetensorsFile& file,
                                                        std::string_view name) {
  const auto found = std::ranges::find(file.entries, name, &SafetensorsEntry::name);
  return found == file.entries.end() ? nullptr : &*found;
}

/// A copy of a tensor's elements, which need not be aligned.
template <class T>
[[nodiscard]] std::vector<T> values_of(const SafetensorsEntry& entry) {
  std::vector<T> out(entry.bytes.size() / sizeof(T));
  const auto bytes = std::as_writable_bytes(std::span(out));
  std::copy_n(entry.bytes.begin(), bytes.size(), bytes.begin());
  return out;
}

/// Reads a file whose content is not trusted. Every error is the FormatError
/// "[op] file 'PATH': got …, expected EXPECTED".
struct StoredArrays {
  const char* op;
  std::string path;
  const char* expected;
  const SafetensorsFile& file;

  [[noreturn]] void refuse(std::string_view got) const {
    throw FormatError(op, text("file '", path, "': got ", got, ", expected ", expected));
  }
  void need(bool holds, std::string_view got) const {
    if (!holds) refuse(got);
  }

  /// A value of the metadata; empty if it is absent.
  [[nodiscard]] std::string note(const char* key) const {
    return file.metadata.contains(key) ? file.metadata.at(key) : std::string();
  }
  /// Returns the owner of the file's memory, for views that outlive the file.
  [[nodiscard]] std::shared_ptr<const void> owner() const {
    return file.mapped != nullptr ? file.mapped : file.storage;
  }

  /// Returns a tensor of element type T. With `cols` it must be a matrix with that many columns,
  /// and with `rows` rows if that is given too.
  template <class T>
  [[nodiscard]] const SafetensorsEntry& entry(const char* name,
                                              std::optional<std::int64_t> cols = {},
                                              std::optional<std::int64_t> rows = {}) const {
    const SafetensorsEntry* found = find_entry(file, name);
    if (found != nullptr && found->dtype == kDtype<T>) {
      const auto& shape = found->shape;
      if (!cols || (shape.size() == 2 && shape == std::vector{rows.value_or(shape[0]), *cols})) {
        return *found;
      }
    }
    refuse(text("no tensor '", name, "' of type ", kDtype<T>,
                cols ? text(" and shape [", rows ? text(*rows) : "n", ", ", *cols, "]") : ""));
  }

  /// Returns a view of a tensor's elements in the file's memory.
  template <class T>
  [[nodiscard]] std::span<const T> view(const char* name,
                                        std::optional<std::int64_t> cols = {}) const {
    const std::span bytes = entry<T>(name, cols).bytes;
    need(reinterpret_cast<std::uintptr_t>(bytes.data()) % sizeof(T) == 0,
         text("no aligned '", name, "'"));
    return {reinterpret_cast<const T*>(bytes.data()), bytes.size() / sizeof(T)};
  }

  /// Like `view`, and all numbers must be finite.
  template <class T>
  [[nodiscard]] std::span<const T> finite_view(const char* name) const {
    const std::span<const T> out = view<T>(name);
    bool is_finite = true;
    for ([[maybe_unused]] const T number : out) {
      if constexpr (sizeof(T) == 2) is_finite &= (number & 0x7C00U) != 0x7C00U;
      if constexpr (std::is_floating_point_v<T>) is_finite &= std::isfinite(number);
    }
    need(is_finite, text("numbers in '", name, "' that are not finite"));
    return out;
  }

  /// Copies a tensor of exactly `count` finite numbers.
  template <class Array>
  void copy(const char* name, std::size_t count, Array& into) const {
    const auto all = finite_view<typename Array::value_type>(name);
    need(all.size() == count, text("'", name, "' of another size"));
    into.assign(all.begin(), all.end());
  }
};

}  // namespace spiraltorch
