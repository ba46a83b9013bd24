// JSON records as a `Table`.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "io/json_tokenizer.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// A record is an object, whose keys are the columns, or a list. The file is JSON Lines, one list,
/// or a sequence of values that span lines.
class JsonTable final : public Table {
 public:
  JsonTable(const char* op, const std::string& path, std::unique_ptr<ByteSource> text,
            const TableOptions& options);

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return "JSON"; }
  [[nodiscard]] Place place() const noexcept override { return {json_.line(), 0}; }
  [[nodiscard]] std::string_view record() const noexcept override { return json_.record(); }

 private:
  using Token = JsonTokenizer::Kind;

  void read_cell(std::size_t column);
  void append_value(std::string& out);
  [[nodiscard]] std::size_t column_of(const std::string& name);

  JsonTokenizer json_;
  std::unordered_map<std::string, std::size_t> places_;  // the column of each name
  std::vector<std::string> texts_;                       // the cells' storage
  std::vector<std::size_t> given_;                       // the columns that the current record has
  std::size_t longest_;
};

}  // namespace spiraltorch::io
