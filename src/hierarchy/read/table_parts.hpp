// Reads one table of edges that is split into files, one file at a time and in any order. The first
// files determine the layout. Each file then goes through the ordinary row reader and
// normalisation. Later files may omit the header, or repeat it with the columns in another order.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "hierarchy/read/table_layout.hpp"

namespace spiraltorch::read {

/// The layout that all files of a table share.
struct PartLayout {
  TableLayout table{};                 ///< the layout of a file without its own header
  std::vector<std::string> heading{};  ///< the records before the first edge
  std::size_t width = 0;               ///< the number of columns of a table without a header
  char delimiter = 0;
  bool has_keys = false;
  /// Whether the first column has no title and holds row names, as R writes them.
  bool has_row_names = false;

  /// Calls `f` with all fields that `read_part` uses, to send them to another process.
  template <class F>
  void visit(const F& f) {
    TableLayout& r = table;
    f(heading, width, delimiter, has_keys, has_row_names, r.skip, r.titles, r.child, r.parents,
      r.weight, r.relation, r.label, r.parent_label, r.direction_stated, r.relations, r.given,
      r.own_records, r.synonyms);
  }
};

/// The hierarchy of one file, with its own node indices.
struct TablePart {
  /// Node flags. A name that marks roots in this file, such as NULL or 0, remains a parent, because
  /// it is a real node if it has a record in another file.
  static constexpr std::uint8_t kRootMark = 1, kHasRecord = 2;
  /// A name such as -1, which marks roots if all other names have a record in some file.
  static constexpr std::uint8_t kMayMarkRoots = 4;

  std::optional<Hierarchy> tree{};    ///< none for a file without names
  std::vector<std::uint8_t> flags{};  ///< by node
  std::string header_like{};          ///< the cells of the first edge, if they resemble a header's
  bool is_respelt = false;  ///< whether those cells are the first header in another spelling
};

/// Detects the files' common layout. Throws FormatError unless it is one of children and parents.
[[nodiscard]] PartLayout find_part_layout(const std::vector<std::string>& files,
                                          const ReadOptions& options);
[[nodiscard]] TablePart read_part(const std::string& path, const PartLayout& layout,
                                  const ReadOptions& options);

}  // namespace spiraltorch::read
