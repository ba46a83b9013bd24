// Containers for the texts and labels that the classifier takes.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch {

/// One text, or one for each column: `"cordless drill"`, `{"cordless drill", "Acme"}`.
struct TextRow {
  std::vector<std::string> cells;

  TextRow(const char* text) : cells{text} {}
  TextRow(std::string text) : cells{std::move(text)} {}
  TextRow(std::string_view text) : cells{std::string(text)} {}
  TextRow(std::nullptr_t) = delete;
  TextRow(std::vector<std::string> texts) : cells(std::move(texts)) {}
  TextRow(std::initializer_list<std::string> texts) : cells(texts) {}
};

/// Compact storage for many rows of strings: texts, or their label paths.
class SPIRALTORCH_API TextRows {
 public:
  TextRows() = default;
  TextRows(std::initializer_list<TextRow> rows);
  /// Creates a row for each text.
  TextRows(const std::vector<std::string>& texts);
  TextRows(const std::vector<std::vector<std::string>>& rows);

  /// Begins a row.
  void add_row();
  /// Adds a cell to the last row. If there is no row, it begins one.
  void add_cell(std::string_view text);
  /// Returns the number of rows.
  [[nodiscard]] std::size_t size() const noexcept { return first_cells_.size(); }
  /// Puts views of a row's cells into `out`. They are valid until something is added.
  void cells(std::size_t row, std::vector<std::string_view>& out) const;

 private:
  std::string bytes_;
  std::vector<std::size_t> cell_ends_, first_cells_;
};

}  // namespace spiraltorch
