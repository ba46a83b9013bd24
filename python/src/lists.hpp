// Building Python lists of numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "bind.hpp"
#include "dimensions.hpp"

/// Builds Python lists of numbers. It polls for signals, because no Python code runs meanwhile.
template <class Number>
class NumberLists {
 public:
  template <class T>
  nb::typed<nb::list, Number> flat(std::span<const T> values) {
    nb::list out = nb::steal<nb::list>(PyList_New(static_cast<Py_ssize_t>(values.size())));
    if (!out.is_valid()) nb::raise_python_error();
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (++made_ % kBetweenSignals == 0 && PyErr_CheckSignals() != 0) nb::raise_python_error();
      PyList_SetItem(out.ptr(), static_cast<Py_ssize_t>(i), nb::cast(values[i]).release().ptr());
    }
    return out;
  }

  template <class T>
  nb::typed<nb::list, nb::typed<nb::list, Number>> rows(std::span<const T> values,
                                                        std::int64_t count) {
    nb::list out;
    const std::size_t cols = count == 0 ? 0 : values.size() / static_cast<std::size_t>(count);
    for (std::int64_t i = 0; i < count; ++i) {
      out.append(flat(values.subspan(static_cast<std::size_t>(i) * cols, cols)));
    }
    return out;
  }

  /// Returns nested lists or a number, as NumPy's `tolist` does.
  template <class T>
  AnyResult nested(std::span<const T> values, const st::Sizes& sizes) {
    if (sizes.ndim() < 2) return sizes.ndim() == 1 ? nb::object(flat(values)) : nb::cast(values[0]);
    if (sizes.ndim() == 2) return nb::object(rows(values, sizes[0]));
    const st::Sizes inner = sizes.part(1, sizes.ndim());
    const auto count = static_cast<std::size_t>(inner.numel());
    nb::list out;
    for (std::size_t i = 0; std::cmp_less(i, sizes[0]); ++i) {
      out.append(nested(values.subspan(i * count, count), inner));
    }
    return nb::object(out);
  }

 private:
  static constexpr std::size_t kBetweenSignals = 65536;
  std::size_t made_ = 0;
};
