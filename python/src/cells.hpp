#pragma once

// Classifies Python values for use as table cells, node names and labels. Each caller decides which
// kinds it accepts.

#include <cstdint>

#include "bind.hpp"

/// A view of a Python or NumPy scalar, which must outlive it.
class PyCell {
 public:
  enum class Kind : std::uint8_t {
    missing,  ///< None, NaN, and pandas' NA and NaT
    text,
    boolean,
    integer,
    whole_float,  ///< such as an integer in a column with missing values
    other_float,
    other
  };

  explicit PyCell(nb::handle value);

  [[nodiscard]] Kind kind() const noexcept { return kind_; }
  /// Whether it is a whole float so large that its type cannot hold the next integer.
  [[nodiscard]] bool is_rounded() const noexcept { return is_rounded_; }
  /// The digits of an integer or a whole float, "" if it is missing, and else `str(value)`.
  [[nodiscard]] nb::str name() const;

 private:
  nb::handle value_;
  Kind kind_ = Kind::other;
  bool is_rounded_ = false;
};

void bind_cells(nb::module_& m);
