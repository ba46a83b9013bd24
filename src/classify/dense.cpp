#include "classify/dense.hpp"

#include <algorithm>
#include <cstdint>

#include "base/half.hpp"

namespace spiraltorch::classify {
namespace {

std::int64_t wide(std::size_t count) { return static_cast<std::int64_t>(count); }

// Multiplies all rows of `a` by one panel.
void times_panel(const cpu::GemmTable& table, const Strided& a, const float* panel,
                 std::size_t panel_stride, float* out, std::size_t out_stride) {
  for (std::size_t i = 0; i < a.rows; i += static_cast<std::size_t>(table.tile_rows)) {
    table.tile({.a = a.data + i * a.row_stride,
                .a_row_stride = wide(a.row_stride),
                .a_k_stride = wide(a.col_stride),
                .b = panel,
                .b_k_stride = wide(panel_stride),
                .c = out + i * out_stride,
                .c_stride = wide(out_stride),
                .rows = std::min(table.tile_rows, wide(a.rows - i)),
                .cols = table.tile_cols,
                .k = wide(a.cols),
                .accumulate = false});
  }
}

}  // namespace

void widen(std::span<const Half> from, float* to) {
  for (const Half half : from) *to++ = static_cast<float>(half_value(half));
}

void multiply(const Strided& a, const float* b, std::size_t dim, float* out) {
  const cpu::GemmTable& table = cpu::gemm_table();
  for (std::size_t j = 0; j < dim; j += static_cast<std::size_t>(table.tile_cols)) {
    times_panel(table, a, b + j, dim, out + j, dim);
  }
}

ClassPanels::ClassPanels(std::span<const float> rows, std::size_t dim)
    : table_(&cpu::gemm_table()),
      classes_(rows.size() / dim),
      dim_(dim),
      panels_(padded(classes_) * dim) {
  refresh(rows.data(), 0, classes_);
}

void ClassPanels::refresh(const float* rows, std::size_t begin, std::size_t end) {
  table_->pack_b({rows + begin * dim_, 1, wide(dim_)}, wide(dim_), wide(end - begin),
                 panels_.data() + begin * dim_);
}

void ClassPanels::score(const float* vectors, std::size_t count, float* scores) const {
  const auto width = static_cast<std::size_t>(table_->tile_cols);
  for (std::size_t j = 0; j < classes_; j += width) {
    times_panel(*table_, {vectors, count, dim_, dim_, 1}, &panels_[j * dim_], width, scores + j,
                stride());
  }
}

}  // namespace spiraltorch::classify
