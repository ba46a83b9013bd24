// Batches between C++ and Python, with their lengths.
#pragma once

#include <optional>
#include <spiraltorch/data/sample.hpp>

#include "bind.hpp"

/// Returns the weights of a batch as a vector.
[[nodiscard]] st::Tensor weights_for_python(const st::Tensor& column);
/// Returns a tuple, which is a `Batch` if the lengths are known.
[[nodiscard]] nb::tuple batch_for_python(st::Batch batch);
/// Returns the lengths of a `Batch`, and nothing for other objects.
[[nodiscard]] std::optional<st::Sequences> lengths_of_batch(nb::handle batch);
