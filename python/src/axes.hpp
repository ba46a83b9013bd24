// Reads the arguments that name an axis.
#pragma once

#include <spiraltorch/tensor/tensor.hpp>

#include "bind.hpp"

/// Reads `axis` or PyTorch's `dim`, of which at most one may be given. The default is `Axis::all`.
[[nodiscard]] st::Axis axis_in(const char* op, nb::handle axis, nb::handle dim);

/// Throws unless `dim` is the last axis, for functions that work along rows alone.
void check_last_dim(const char* op, std::int64_t dim, const char* name = "dim");
/// Refuses `keepdim=False`.
void check_keepdim(const char* op, bool keepdim);
