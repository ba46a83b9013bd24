#include "spiraltorch/nn/vectors.hpp"

#include <utility>

#include "ops/attention_parts.hpp"

namespace spiraltorch::detail {

MatrixProgramScope::MatrixProgramScope() noexcept
    : before_(std::exchange(runs_matrix_program(), true)) {}

MatrixProgramScope::~MatrixProgramScope() { runs_matrix_program() = before_; }

}  // namespace spiraltorch::detail
