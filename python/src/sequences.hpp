// Reads sequences by position, in the same way for every container and ABI.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "bind.hpp"

/// Whether it is a data frame of pandas, Polars or Arrow.
[[nodiscard]] bool is_frame(nb::handle object);
/// Whether it is a pandas Series, whose subscript takes labels.
[[nodiscard]] bool is_series(nb::handle object);

/// Returns an iterable over a sequence's items: a list for a pyarrow column, and otherwise the
/// object itself. Raises TypeError for a data frame, which would yield its columns or their names.
[[nodiscard]] nb::object column_items(const char* op, const char* what, nb::handle object);

/// Returns `len(object)`, or 0 if it has no length.
[[nodiscard]] std::size_t length_or_zero(nb::handle object);
/// Returns the first item that iteration yields, or None.
[[nodiscard]] nb::object first_item(nb::handle sequence);

/// The labels that a Series is expected to have.
enum class Labels : std::uint8_t {
  numbers,              ///< 0, 1, 2 … in any order
  numbers_or_ascending  ///< `numbers`, or any labels in ascending order
};

/// Returns the positions of a Series in the order of its labels. With labels of another kind it
/// keeps the order of the rows, and warns if the labels suggest another one.
[[nodiscard]] std::vector<std::size_t> label_order(const char* op, const char* what,
                                                   nb::handle series, Labels allowed);

/// An argument whose item i belongs to class or node i. For a pandas Series, i is the item's label.
template <class T>
struct ByLabel {
  nb::object source{};
  std::vector<T> by_position{};

  [[nodiscard]] std::vector<T> values(const char* op, const char* what, Labels allowed) const {
    if (!is_series(source)) return by_position;
    std::vector<T> out;
    for (const std::size_t i : label_order(op, what, source, allowed)) {
      out.push_back(by_position.at(i));
    }
    return out;
  }
};

template <class T>
struct nanobind::detail::type_caster<ByLabel<T>> {
  NB_TYPE_CASTER(ByLabel<T>, make_caster<std::vector<T>>::Name)

  bool from_python(handle source, std::uint32_t flags, cleanup_list* cleanup) noexcept {
    make_caster<std::vector<T>> items;
    if (!items.from_python(source, flags, cleanup)) return false;
    value = {borrow(source), std::move(items.value)};
    return true;
  }
};
