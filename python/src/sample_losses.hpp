// Columns with the loss of each sample. Such a column reads a one-dimensional operand of its length
// as a column too.
#pragma once

#include <cstdint>
#include <optional>
#include <spiraltorch/tensor/tensor.hpp>

#include "bind.hpp"

/// The operations in which a column does so: all if its targets were one-dimensional, and otherwise
/// only products. A result has the widest pairing of its operands.
enum class Pairing : std::uint8_t { never, in_products, always };

// All of these functions need the interpreter lock.

/// Marks a tensor and its detached handles as such a column, if it has one column and several rows.
void mark_sample_losses(const st::Tensor& x, Pairing pairing);
[[nodiscard]] Pairing pairing_of(const st::Tensor& x);
/// Returns the result of an elementwise operation or a selection, marked if its operand is.
[[nodiscard]] st::Tensor like_sample_losses(const st::Tensor& operand, st::Tensor result);

/// Returns `object` as a column on the device of `losses`, if these pair in this operation and it
/// is a one-dimensional array, list or Series with a number for each of them.
[[nodiscard]] std::optional<st::Tensor> column_beside_losses(const st::Tensor& losses,
                                                             nb::handle object, bool is_product);
