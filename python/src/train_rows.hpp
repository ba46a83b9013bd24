// Converts Python's samples and rows for training and prediction.
#pragma once

#include <optional>
#include <spiraltorch/nn/module.hpp>
#include <spiraltorch/tensor/tensor.hpp>
#include <spiraltorch/train/epoch_source.hpp>
#include <variant>

#include "bind.hpp"

/// Whether the object is a number, or exports its elements as an array.
[[nodiscard]] bool is_array(nb::handle object);

/// Converts anything that `from_array` takes. A vector becomes a flat column.
[[nodiscard]] st::Tensor rows_or_column(nb::handle object);

/// A Tensor or an array as by `rows_or_column`. A host array moves to the default
/// device, and a GPU array stays on its GPU. TypeError for other objects.
[[nodiscard]] st::Tensor samples_in(const char* op, nb::handle object);

/// The input of `predict`: a Tensor or an array, or else batches from a loader or an iterable. A
/// tuple begins with a batch. An item of a list that stands alone is a sample, as in `from_vec`.
[[nodiscard]] std::variant<st::Tensor, st::EpochSource> rows_to_predict(nb::handle object);

/// Encodes raw rows (a path, a data frame, a dict of columns, a list of dicts) with the module's
/// metadata "table"; nullopt for other objects.
[[nodiscard]] std::optional<st::Tensor> encoded_rows(const st::nn::Module& module,
                                                     nb::handle object);
