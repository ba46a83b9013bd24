// Arrow record batches as a `Table`.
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

/// Strings, dictionary-encoded strings, numbers and booleans are given as text. A column of another
/// type is an error once `only` selects it.
class ArrowTable final : public Table {
 public:
  ArrowTable(const char* op, ArrowArrayStream* stream, const TableOptions& options);

  bool next() override;
  void only(std::span<const std::size_t> columns) override;
  [[nodiscard]] std::string_view format() const noexcept override { return "Arrow"; }
  [[nodiscard]] Place place() const noexcept override { return {rows_.number() + 1, 0}; }
  [[nodiscard]] std::string where(std::optional<std::size_t> cell = {}) const override;
  /// Declares that this column's strings are lists and objects encoded as JSON.
  void mark_as_json(std::size_t column) { columns_.at(column).is_json = true; }

 private:
  struct Column {
    ArrowValues values;
    std::optional<ArrowValues> entries{};  // the dictionary, of a dictionary-encoded column
    bool wanted = true;
    bool is_json = false;

    /// The array that holds the strings: the dictionary if there is one.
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
