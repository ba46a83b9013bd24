#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/arrow_stream.hpp"
#include "io/arrow_values.hpp"
#include "io/table.hpp"
#include "spiraltorch/base/arrow.hpp"

namespace spiraltorch::io {

/// Rows of record batches. Strings, dictionaries of them, numbers and truth values have a text; a
/// column of another type is refused once `only` asks for it.
class ArrowTable final : public Table {
 public:
  ArrowTable(const char* op, ArrowArrayStream* stream, const TableOptions& options);

  bool next() override;
  void only(std::span<const std::size_t> columns) override;
  [[nodiscard]] std::string_view format() const noexcept override { return "Arrow"; }
  [[nodiscard]] Place place() const noexcept override { return {rows_.number() + 1, 0}; }
  [[nodiscard]] std::string where(std::optional<std::size_t> cell = {}) const override;
  /// The strings of this column are lists and objects as JSON.
  void mark_as_json(std::size_t column) { columns_.at(column).is_json = true; }

 private:
  struct Column {
    ArrowValues values;
    std::optional<ArrowValues> entries{};  // of a dictionary
    bool wanted = true;
    bool is_json = false;

    /// What has the names.
    [[nodiscard]] ArrowValues& named() { return entries ? *entries : values; }
  };

  void bind(const ArrowArray& batch);
  [[nodiscard]] Cell cell(Column& column);

  ArrowRows rows_;
  data::ArrowOwned<ArrowSchema> schema_;
  std::vector<Column> columns_;
  std::size_t longest_;
};

}  // namespace spiraltorch::io
