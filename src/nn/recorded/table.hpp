// What the files that fill the table of operations share.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "nn/recorded/program.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/ops/rank.hpp"

namespace spiraltorch::detail {

/// A signature has the form "name:type|type name -> type type". Parameters and results without a
/// type are tensors. The text must outlive the operation.
[[nodiscard]] Operation operation_of(std::string_view signature, AnyTensor (*run)(StepCall&));

/// Adds the operations along axes that programs have from version 3 on.
void add_operations_on_axes(OperationTable& table);
/// Adds their counterparts in versions 1 and 2, whose values are all matrices.
void add_operations_on_matrices(OperationTable& table);

[[nodiscard]] inline std::int64_t integer_at(const StepCall& c, std::size_t i,
                                             std::int64_t otherwise = 0) {
  return c.integer(c[i]).value_or(otherwise);
}

[[nodiscard]] inline bool flag_at(const StepCall& c, std::size_t i) {
  return c.literal<bool>(i).value_or(false);
}

[[nodiscard]] inline double real_at(const StepCall& c, std::size_t i) {
  return c.number(i).value_or(0.0);
}

template <class T>
[[nodiscard]] std::vector<T> literals_at(const StepCall& c, std::size_t i) {
  std::vector<T> out;
  for (const Operand& item : c[i].items) {
    require(!item.literal.is_string(), Errc::non_finite, "forward", "a list's entry is not finite");
    if constexpr (std::is_integral_v<T>) out.push_back(c.integer(item).value_or(0));
    if constexpr (!std::is_integral_v<T>) out.push_back(c.number(item).value_or(0));
  }
  return out;
}

template <class T>
[[nodiscard]] std::vector<T> tensors_at(const StepCall& c, std::size_t i) {
  std::vector<T> out;
  for (const Operand& item : c[i].items) out.push_back(std::get<T>(c.any(item)));
  return out;
}

/// Returns the values of a top-k selection, whose indices are the step's second result.
[[nodiscard]] Tensor ranked(StepCall& c,
                            RankResult (*select)(const Tensor&, std::int64_t, const RankOptions&),
                            std::int64_t axis);

/// A size that comes from a tensor's shape is an index tensor of one element.
[[nodiscard]] inline IndexTensor as_size(std::int64_t size) {
  return IndexTensor::from_values(1, 1, {size}, ElementType::i64, {});
}

}  // namespace spiraltorch::detail

// NOLINTNEXTLINE(bugprone-macro-parentheses): the arguments are names and whole expressions
#define ROW(name, signature, ...) \
  table.emplace(name, operation_of(signature, [](StepCall& c) -> AnyTensor { return __VA_ARGS__; }))
