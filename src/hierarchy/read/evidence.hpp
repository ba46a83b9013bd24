#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "hierarchy/read/column_stats.hpp"
#include "hierarchy/read/header.hpp"
#include "hierarchy/read/table_layout.hpp"
#include "hierarchy/readers.hpp"

/// The input of layout detection: a table's header and the statistics of its first records. It is
/// gathered once and is constant afterwards. The queries and errors that several rules share are
/// here too.
namespace spiraltorch::read {

using Columns = std::vector<std::size_t>;

/// A column of children and the column that holds their parents.
struct Link {
  std::size_t child = 0;
  std::size_t parent = 0;
};

/// Up to this many records, the first one may share no name with the others by chance.
inline constexpr std::size_t kShortTable = 8;

struct Evidence : Header, ColumnStats {
  Evidence(io::TableHead& head, const ReadOptions& given, const TableView& seen = {});

  io::TableHead& sample;  ///< only its read position changes, when a suggestion is tried
  const ReadOptions& options;
  TableView view;
  Columns usable;  ///< columns that can name nodes
  // The following members are empty if the options name the columns.
  Columns parents;             ///< usable columns whose titles mean parents
  Columns levels;              ///< usable columns whose titles mean levels
  bool parents_refer = false;  ///< whether a value of `parents` appears in another usable column
  /// "Store, manager": a column of persons who lead the records. It is not in `usable`.
  std::optional<Link> leader;

  template <class Predicate>
  [[nodiscard]] Columns select_columns(Predicate&& holds) const {
    Columns out = usable;
    std::erase_if(out, [&](std::size_t c) { return !holds(c); });
    return out;
  }
  template <class Predicate>
  [[nodiscard]] bool any_column(Predicate&& holds) const {
    return std::any_of(usable.begin(), usable.end(), holds);
  }
  [[nodiscard]] bool hides_rows() const { return skip + rows() < sample.rows(); }
  /// Returns this evidence including repeated rows, for layouts in which a row's position matters.
  [[nodiscard]] Evidence with_all_rows() const {
    return {sample, options, {.hidden = view.hidden, .has_all_rows = true}};
  }
  [[nodiscard]] Columns with_role(Role role) const;
  /// The first usable columns. Only these are compared pairwise: a table may have thousands.
  [[nodiscard]] Columns compared() const;
  /// Whether the title states the role clearly, unlike "source" and "target".
  [[nodiscard]] bool states(std::size_t column, Role role) const {
    return words[column].role == role && !words[column].is_edge_end;
  }
  /// Whether a column has fractional numbers and no known title. Under a known title, 1.2 may be a
  /// code below 1.
  [[nodiscard]] bool is_measurement(std::size_t column) const {
    return (*this)[column].numbers && !(*this)[column].whole && !words[column].known;
  }
  /// The column whose title makes it the label of an id: childName for childId, name for id.
  [[nodiscard]] std::optional<std::size_t> find_label(std::size_t id) const;
  /// "Region code, region name": a label of the same stem that matches the id one to one.
  [[nodiscard]] std::optional<std::size_t> find_paired_label(std::size_t id) const;

  /// The header for suggestions: the detected one, or else a first record that resembles one.
  [[nodiscard]] Header likely_header() const;
  [[nodiscard]] std::string columns_option(const Columns& columns) const {
    return pasteable(likely_header().options_for(columns));
  }

  /// Returns a text such as "the 2 columns 'id', 'name'".
  [[nodiscard]] std::string describe_columns() const;
};

/// Whether a link connects the records themselves: its child column is nearly a key, and contains
/// most of the parents. For example, the tree of departments within a staff table is not such a
/// link.
[[nodiscard]] inline bool links_records(const Evidence& e, const Link& link) {
  return e.found(link.parent, link.child) >= 0.5 && e.is_nearly_key(link.child);
}

/// Whether a numeric column with an uninformative title certainly holds parents.
[[nodiscard]] bool is_certain_link(const Evidence& e, const Link& link);
/// Whether the link leads from every record to the same root, and is not just a chain.
[[nodiscard]] bool forms_one_tree(const Evidence& e, const Link& link);

/// Pairs each column of parents with its likeliest column of children; the best link comes first.
[[nodiscard]] std::vector<Link> rank_links(const Evidence& e, const Columns& parents);

[[nodiscard]] inline bool contains(const Columns& columns, std::size_t column) {
  return std::find(columns.begin(), columns.end(), column) != columns.end();
}

}  // namespace spiraltorch::read
