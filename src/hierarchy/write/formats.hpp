#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "hierarchy/ancestors.hpp"
#include "hierarchy/node_iris.hpp"
#include "io/csv.hpp"

/// The writers of hierarchies: one function per format, which returns the whole text. Names and
/// labels have no surrounding white space or NULs. Anything else that a format cannot represent
/// throws `invalid_value`.
namespace spiraltorch::write {

inline constexpr const char* kWrite = "write";  // the operation that errors name

/// Checks the arguments of `Hierarchy::write` without writing.
void check_options(const std::string& path, const std::optional<std::string>& format,
                   const WriteOptions& options);
/// Runs all checks, and returns a function that emits the file's content in chunks.
[[nodiscard]] std::function<void(const io::PutText&)> prepare_content(
    const Hierarchy& h, const std::string& path, const std::optional<std::string>& format,
    const WriteOptions& options);

/// Throws `invalid_value` for a layout that `Hierarchy::table` does not know.
void check_layout(std::string_view layout);
/// Returns SKOS in Turtle. Counts in `left_out`, by kind, what SKOS cannot represent.
[[nodiscard]] std::string skos_text(const Hierarchy& h, const WriteOptions& options,
                                    std::map<std::string, std::int64_t>& left_out);
using spiraltorch::percent_encoded;
/// Returns nested JSON objects if they can represent the hierarchy, else lists of nodes and edges.
[[nodiscard]] std::string json_text(const Hierarchy& h);
[[nodiscard]] std::string json_tree_text(const Hierarchy& h);
[[nodiscard]] std::string json_graph_text(const Hierarchy& h);
[[nodiscard]] std::string dot_text(const Hierarchy& h);
[[nodiscard]] std::string graphml_text(const Hierarchy& h);
[[nodiscard]] std::string newick_text(const Hierarchy& h);
/// Throws `invalid_value` for a name or label that the format cannot represent.
[[noreturn]] void refuse_name(std::string_view name, std::string_view expected);
/// Whether any edge has another weight than 1.
[[nodiscard]] bool is_weighted(const Hierarchy& h) noexcept;

/// Describes what `read` would change in this table, if anything: it reads "1.0" as "1" if all ids
/// are written so, normalises Unicode, and may take the lines for an outline.
[[nodiscard]] std::optional<std::string> find_table_fault(const Hierarchy& h,
                                                          std::string_view table, bool labels,
                                                          bool is_guarded);

/// Describes why a hierarchy is not a forest ("a cycle above 'dog'"), or returns nothing if it is
/// one.
[[nodiscard]] std::optional<std::string> find_forest_fault(const Hierarchy& h);

/// Depth-first traversal: calls `enter(node, is_first_child)` before a node's children, and
/// `leave(node)` after them.
template <class Enter, class Leave>
void walk_tree(const NodeRows& children, std::int32_t root, Enter enter, Leave leave) {
  std::vector<std::pair<std::int32_t, std::size_t>> way{{root, 0}};  // node and its next child
  enter(root, true);
  while (!way.empty()) {
    const auto [node, next] = way.back();
    const auto below = children.row(node);
    if (next == below.size()) {
      leave(node);
      way.pop_back();
      continue;
    }
    ++way.back().second;
    enter(below[next], next == 0);
    way.emplace_back(below[next], 0);
  }
}

}  // namespace spiraltorch::write
