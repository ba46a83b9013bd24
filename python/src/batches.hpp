// Batches between C++ and Python: their lengths, and arrays of images.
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

/// Returns an array of the shape (N, H, W) or (N, H, W, C) as a Tensor with a row for each image,
/// which remembers the images' shape. Any other object is returned as it is.
[[nodiscard]] nb::object images_as_rows(const char* op, nb::handle object);
/// Returns an array of the shape (H, W, C) as one row, and any other object as it is.
[[nodiscard]] nb::object image_as_row(const char* op, nb::handle object);
