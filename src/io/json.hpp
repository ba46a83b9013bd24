#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "base/json.hpp"
#include "io/json_values.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// Objects as records, their keys as columns; or lists, by position. One a line, in one list, or
/// over several lines.
class JsonTable final : public Table, private JsonEvents {
 public:
  JsonTable(const char* op, const std::string& path, std::unique_ptr<ByteSource> text,
            const TableOptions& options);

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return "JSON"; }
  [[nodiscard]] Place place() const noexcept override { return {values_.line(), 0}; }
  [[nodiscard]] std::string_view record() const noexcept override { return values_.value(); }

 private:
  void value(Json item) override;
  void string(std::string& item) override;
  void name(std::string& item) override;
  void begin_array() override { begin('['); }
  void begin_object() override { begin('{'); }
  void end() override;

  void begin(char bracket);
  void use_column(std::size_t column);
  std::string& start_cell(Cell::Kind kind);
  std::string& nested_text();
  [[nodiscard]] std::string_view spelling();
  [[nodiscard]] std::size_t column_of(const std::string& name);

  JsonValues values_;
  std::unordered_map<std::string, std::size_t> places_;  // of the names
  std::vector<std::string> texts_;                       // of the cells
  std::vector<std::size_t> given_;                       // cells that the record has
  std::string brackets_;                                 // open ones
  std::size_t column_ = 0;                               // of the value at hand
  std::string_view unscanned_;                           // of the record, for `spelling`
  std::size_t numbers_ = 0;                              // read so far in `unscanned_`
  std::size_t longest_;
};

}  // namespace spiraltorch::io
