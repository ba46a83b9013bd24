// The parts of one export: files with the same column titles, which are read as one table.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "hierarchy/read/table_file.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "io/table.hpp"

namespace spiraltorch::read {

/// One file of an export.
struct ExportPart {
  const TableFile* file;
  std::size_t header_rows = 0;     ///< the number of records before its data
  bool is_one_row = false;         ///< its only JSON object is a record, and holds no table
  bool has_mixed_parents = false;  ///< it begins an export for `read_mixed_parents`
};
using Export = std::vector<ExportPart>;

/// Detects a table's layout; nullopt if it has none, or several possible ones.
[[nodiscard]] std::optional<TableLayout> layout_if_any(io::TableHead& head,
                                                       const ReadOptions& options);

/// Decides whether files with the same titles mix their ways to write parents, and must stay
/// together. The second argument has the index of the export that each would otherwise belong to.
using MixesParents = std::function<bool(const Export&, std::span<const std::size_t>)>;

/// Groups the files into exports, in the order of their first parts.
[[nodiscard]] std::vector<Export> find_exports(const std::vector<const TableFile*>& files,
                                               const io::TableOptions& table,
                                               const ReadOptions& options,
                                               const MixesParents& mixes_parents);

/// The records of all parts, with the header of only the first. Errors name the current part.
class ConcatenatedTable final : public io::Table {
 public:
  ConcatenatedTable(Export parts, io::TableOptions options);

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

  Export parts_;
  io::TableOptions options_;
  std::unique_ptr<io::Table> part_;
  std::size_t opened_ = 0;  // the number of parts that have been opened
  bool has_ended_ = false;
};

/// Reads a part alone. One that is no hierarchy by itself, such as a list of roots, gives nullopt.
[[nodiscard]] std::optional<Hierarchy> read_alone(const ExportPart& part,
                                                  const io::TableOptions& table,
                                                  const ReadOptions& options);

/// Whether only their paths identify the nodes, and none has several parents.
[[nodiscard]] bool is_tree_of_paths(const Hierarchy& tree);
/// Joins trees of paths, so that namesakes stay apart. The result has the given report.
[[nodiscard]] Hierarchy join_paths(std::span<const Hierarchy> trees, const HierarchyReport& report);

/// In an export of paths, joins each root with the only other node of its name, unless one part
/// has both. That part would show that they are different nodes.
[[nodiscard]] Hierarchy join_roots(Hierarchy whole, std::span<const Hierarchy> parts);

}  // namespace spiraltorch::read
