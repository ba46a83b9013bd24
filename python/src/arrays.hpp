#pragma once

#include <complex>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <spiraltorch/geometry/poincare_ball.hpp>
#include <spiraltorch/tensor/complex_tensor.hpp>
#include <spiraltorch/tensor/exchange.hpp>
#include <spiraltorch/tensor/tensor.hpp>
#include <string>
#include <utility>
#include <vector>

#include "array_values.hpp"

/// Python's numbers, sequences, buffers and foreign arrays as tensors.

/// Any array, buffer or (nested) sequence, with its dimensions. `only_dlpack` refuses the
/// rest. `only_read`: the caller neither changes nor retains it, so an immutable GPU array is
/// shared.
[[nodiscard]] st::Tensor import_array(nb::handle object, CopyPolicy copy, bool only_dlpack = false,
                                      bool only_read = false);
/// An argument where a tensor is expected: on its GPU if it has one, else on the default device.
[[nodiscard]] st::Tensor import_placed(nb::handle object, bool only_read = false);

/// Exactly `count` numbers from a sequence or buffer, row-major; `length_mismatch` otherwise.
[[nodiscard]] std::vector<double> numbers(const char* op, nb::handle object,
                                          std::optional<std::int64_t> count = {});
[[nodiscard]] std::vector<std::complex<float>> complex_numbers(const char* op, nb::handle object,
                                                               std::int64_t count);

/// The elements of an array in row-major order. An array with fewer than two axes has one row.
struct ArrayNumbers {
  std::vector<double> values{};
  std::int64_t rows = 1;
};

/// The numbers of an array, and a new tensor of `shape` from one whose elements fit there as they
/// lie; nothing for other objects.
[[nodiscard]] std::optional<ArrayNumbers> try_numbers(const char* op, nb::handle object);
[[nodiscard]] std::optional<st::Tensor> try_tensor(const char* op, nb::handle object,
                                                   st::Shape shape, st::TensorOptions options);

/// How many axes a buffer or an array by DLPack has; nothing for other objects.
[[nodiscard]] std::optional<std::size_t> axes_of(nb::handle object);

/// Whether it stands for a tensor where a function takes one: an array or a sequence, no number.
[[nodiscard]] bool is_array_like(nb::handle object);
/// A Tensor as it is, what `is_array_like` as from_array makes it; nothing for other objects.
[[nodiscard]] std::optional<st::Tensor> try_tensor_like(nb::handle object);
/// The same, and a number without dimensions, all on the device of `beside`.
[[nodiscard]] std::optional<st::Tensor> try_any_operand(nb::handle object,
                                                        const st::Tensor& beside);

/// A Tensor as it is, a number without dimensions; nothing for other objects.
[[nodiscard]] std::optional<st::Tensor> try_operand(nb::handle object, const st::Tensor& beside);

/// A str or path-like object as the operating system's name.
[[nodiscard]] std::string path_of(nb::handle path);
[[nodiscard]] std::optional<std::string> optional_path(nb::handle path);
/// The paths of a list or a tuple, or a single one.
[[nodiscard]] std::vector<std::string> file_list(nb::handle paths);

/// One number; anything else is `dtype`.
[[nodiscard]] double number(const char* op, nb::handle object);

/// None, a sequence, a vector or an (r,1) tensor.
[[nodiscard]] st::Weights weights_of(nb::handle object);
[[nodiscard]] std::optional<std::vector<double>> optional_numbers(const char* op,
                                                                  nb::handle object);
/// A list of tensors; TypeError for anything else.
[[nodiscard]] std::vector<st::Tensor> tensors_of(nb::handle object);

/// The device named by a string, as a place for a new tensor.
[[nodiscard]] st::TensorOptions tensor_options(bool requires_grad,
                                               const std::optional<std::string>& device);
/// Where new tensors of this thread go: the device named, else that of the innermost `with
/// session:`, else the CPU.
[[nodiscard]] st::DeviceId new_device(const char* op, const std::optional<std::string>& device);
