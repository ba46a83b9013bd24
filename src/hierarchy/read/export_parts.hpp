// The parts of one export: files with the same column titles, which are read as one table.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/read/table_file.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "io/table.hpp"

namespace spiraltorch::read {

/// One file of an export.
struct ExportPart {
  const TableFile* file;
  std::size_t header_rows = 0;  ///< the number of records before its data
  /// If it has other titles than the first part: its column for each of those, and its own titles.
  std::vector<std::optional<std::size_t>> columns{};
  io::Titles titles{};
};
using ExportParts = std::vector<ExportPart>;

/// Groups the files into exports, in the order of their first parts. Files belong together if they
/// differ only in columns that are not read. A file without titles continues one of its shape.
[[nodiscard]] std::vector<ExportParts> find_exports(const std::vector<const TableFile*>& files,
                                                    const io::TableOptions& table,
                                                    const ReadOptions& options);

/// The records of all parts, with the header of only the first. Errors name the current part.
class ConcatenatedTable final : public io::Table {
 public:
  ConcatenatedTable(ExportParts parts, io::TableOptions options);

  /// Starts again, and skips this many records.
  void rewind(std::size_t skip);
  /// Names the files in messages about all of them.
  [[nodiscard]] const std::string& path() const noexcept { return path_; }
  [[nodiscard]] const ExportParts& parts() const noexcept { return parts_; }
  /// The index of the current record's part.
  [[nodiscard]] std::size_t part_index() const noexcept { return opened_ - 1; }
  /// Opens one part, with its header, in the columns of the first.
  [[nodiscard]] ConcatenatedTable alone(std::size_t part) const {
    return {{parts_[part]}, options_};
  }

  bool next() override;
  [[nodiscard]] std::string_view format() const noexcept override { return part_->format(); }
  [[nodiscard]] char delimiter() const noexcept override { return part_->delimiter(); }
  [[nodiscard]] io::Place place() const noexcept override { return part_->place(); }
  [[nodiscard]] std::string_view record() const noexcept override { return part_->record(); }
  [[nodiscard]] std::string where(std::optional<std::size_t> cell) const override {
    return part_->where(cell);
  }

 private:
  void count_skipped();

  ExportParts parts_;
  io::TableOptions options_;
  std::unique_ptr<io::Table> part_;
  std::size_t opened_ = 0;  // the number of parts that have been opened
  bool has_ended_ = false;
};

/// Opens a file's records, also if a single JSON object holds them.
[[nodiscard]] std::unique_ptr<io::Table> open_records(const TableFile& file,
                                                      const io::TableOptions& options);

/// The first part's layout, if the order of its rows gives the parents. The concatenation may not
/// show that, since snapshots repeat their names and each file has its own width of indents.
[[nodiscard]] std::optional<TableLayout> find_row_order(const ConcatenatedTable& whole,
                                                        const ReadOptions& options);
/// Compares each part with the layout of the whole, and sets `layout.spellings` if one has its own
/// separator, marker or empty levels. Throws FormatError if the parts' depths may count
/// differently.
void compare_with_parts(const ConcatenatedTable& whole, const ReadOptions& options,
                        TableLayout& layout);

/// Whether a table only lists edges, so that other files may give its nodes further parents.
[[nodiscard]] bool is_edge_list(const TableLayout& layout, const ReadOptions& options);
/// Refuses a node that has other parents in one part than in another, except in a list of edges.
void check_moves(const ConcatenatedTable& whole, TableLayout layout, const ReadOptions& options,
                 const HierarchyBuilder& result);
/// Throws the FormatError for such a node, whose other parent or label is in the file `path`.
[[noreturn]] void refuse_reused_id(const std::string& path, std::string_view id,
                                   std::string_view what);

}  // namespace spiraltorch::read
