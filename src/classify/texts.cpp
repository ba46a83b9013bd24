// `TextRows`: rows of text cells in one buffer.
#include "spiraltorch/classify/texts.hpp"

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

TextRows::TextRows(std::initializer_list<TextRow> rows) {
  for (const TextRow& row : rows) {
    add_row();
    for (const std::string& cell : row.cells) add_cell(cell);
  }
}

TextRows::TextRows(const std::vector<std::string>& texts) {
  for (const std::string& cell : texts) {
    add_row();
    add_cell(cell);
  }
}

TextRows::TextRows(const std::vector<std::vector<std::string>>& rows) {
  for (const auto& row : rows) {
    add_row();
    for (const std::string& cell : row) add_cell(cell);
  }
}

void TextRows::add_row() { first_cells_.push_back(cell_ends_.size()); }

void TextRows::add_cell(std::string_view text) {
  if (size() == 0) add_row();
  bytes_ += text;
  cell_ends_.push_back(bytes_.size());
}

void TextRows::cells(std::size_t row, std::vector<std::string_view>& out) const {
  if (row >= size()) {
    fail(Errc::out_of_range, "cells", text("row: got ", row, ", expected a value below ", size()));
  }
  out.clear();
  const std::size_t end = row + 1 < size() ? first_cells_[row + 1] : cell_ends_.size();
  for (std::size_t cell = first_cells_[row]; cell < end; ++cell) {
    const std::size_t begin = cell == 0 ? 0 : cell_ends_[cell - 1];
    out.emplace_back(bytes_.data() + begin, cell_ends_[cell] - begin);
  }
}

}  // namespace spiraltorch
