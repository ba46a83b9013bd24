// The parts of one export: files with the same column titles, which are read as one table.
#pragma once

#include <compare>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/read/table_file.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"
#include "io/table.hpp"

namespace spiraltorch::read {

/// One file of an export.
struct ExportPart {
  const TableFile* file;
  std::size_t header_rows = 0;  ///< the number of records before its data
  bool is_one_row = false;      ///< its only JSON object is a record, and holds no table
};
using ExportParts = std::vector<ExportPart>;

/// What the parts of an export have in common. It is empty for a file that must be read alone.
struct ExportKey {
  io::Titles titles{};
  std::string levels{};  ///< how a file without titles is read, if it has levels
  std::string format{};

  auto operator<=>(const ExportKey&) const = default;  // NOLINT(modernize-use-nullptr)
};

struct Export {
  ExportKey key;
  ExportParts parts{};
  /// The layout for `read_mixed_parents`, if some parts give parents by id and others by name.
  std::optional<TableLayout> mixed_layout{};
};

/// Groups the files into exports, in the order of their first parts. Exports with the same key
/// differ in their first depth, or in the column to which their parents refer.
[[nodiscard]] std::vector<Export> find_exports(const std::vector<const TableFile*>& files,
                                               const io::TableOptions& table,
                                               const ReadOptions& options);

/// Presents a file as the table of its records, also if a JSON object wraps them.
[[nodiscard]] TableFile unwrapped(const TableFile& file);

/// The records of all parts, with the header of only the first. Errors name the current part.
class ConcatenatedTable final : public io::Table {
 public:
  ConcatenatedTable(ExportParts parts, io::TableOptions options);

  /// Starts again, and skips this many records.
  void rewind(std::size_t skip);
  /// Names the files in messages about all of them.
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

  /// The index of the current record's part.
  [[nodiscard]] std::size_t part_index() const noexcept { return opened_ - 1; }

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

/// The origin of a file that is one of several.
[[nodiscard]] TableOrigin origin_of_part(const TableFile& file,
                                         MissingRows* missing_rows = nullptr);

/// Reads a part alone. One that is no hierarchy by itself, such as a list of roots, gives nullopt.
[[nodiscard]] std::optional<Hierarchy> read_alone(const ExportPart& part,
                                                  const io::TableOptions& table,
                                                  const ReadOptions& options,
                                                  MissingRows* missing_rows);

/// Whether only their paths identify the nodes, and none has several parents.
[[nodiscard]] bool is_tree_of_paths(const Hierarchy& tree);
/// Joins trees of paths, so that namesakes stay apart. The result has the given report.
[[nodiscard]] Hierarchy join_paths(std::span<const Hierarchy> trees, const HierarchyReport& report);

/// In an export of paths, joins each root with the only other node of its name, unless one part
/// has both. That part would show that they are different nodes.
[[nodiscard]] Hierarchy join_roots(Hierarchy whole, std::span<const Hierarchy> parts);

}  // namespace spiraltorch::read
