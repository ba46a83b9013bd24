#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "spiraltorch/data/sample.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::train {

/// The classes that targets name: a column of class numbers, or rows of probabilities, whose
/// largest counts. With `classes` known a number beyond them is an error; so is what is no
/// class number. `where` stands before "row 3" in messages. The number `ignored` gives -1.
[[nodiscard]] std::vector<std::int64_t> classes_in(std::string_view op, std::string_view where,
                                                   const Tensor& targets, std::int64_t classes = 0,
                                                   std::optional<std::int64_t> ignored = {});

/// Whether (B, T) targets are class numbers of tokens: whole numbers, some of which are `ignored`
/// or above 1. Rows of 0 and 1 alone count as probabilities.
[[nodiscard]] bool are_token_classes(const Tensor& targets, std::int64_t ignored);

/// A batch's weights, or none; finite, >= 0, one a row.
[[nodiscard]] std::vector<float> weights_in(std::string_view op, std::string_view where,
                                            const Batch& batch, std::int64_t rows);

/// Checks that every number is finite; `non_finite` naming row and column.
void check_numbers(std::string_view op, std::string_view where, const Tensor& x);

/// Looks whether what is taken for logits are probabilities, as a class of Python gives that
/// applies a sigmoid itself: with one column every row is then class 1.
class LogitsSeen {
 public:
  /// Warns once, as soon as a hundred rows have been like that.
  void add(const float* scores, std::int64_t rows, std::int64_t cols);

 private:
  bool like_shares_ = true;
  std::int64_t rows_ = 0;
  float least_ = 1.0F;
  float most_ = 0.0F;
};

/// The place of a row's largest number; the first of equal ones.
[[nodiscard]] std::int64_t largest(const float* row, std::int64_t count);

}  // namespace spiraltorch::train
