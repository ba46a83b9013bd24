#include <charconv>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "hierarchy/read/code_tree.hpp"
#include "hierarchy/read/rows.hpp"
#include "spiraltorch/base/text.hpp"

// Reads tables with one node per record and no parent column. The parent follows from the node's
// code, or from its depth and the order of the records.
namespace spiraltorch::read {

std::pair<std::string_view, std::string_view> split_code(std::string_view cell) {
  const std::string_view code = cell.substr(0, cell.find(' '));
  std::string_view title = stripped(cell.substr(code.size()));
  if (title.starts_with("- ")) title.remove_prefix(2);
  if (!has_digit(code) && code.size() > 1) return {cell, {}};
  return {code, title};
}

std::optional<std::size_t> depth_of(std::string_view cell) {
  if (const std::string_view whole = whole_part(cell); !whole.empty()) cell = whole;
  const std::size_t first = std::min(cell.find_first_of("0123456789"), cell.size());
  if (first > 0 && cell[first - 1] == '-') return {};
  std::size_t depth = 0;
  const char* end = cell.data() + cell.size();
  const auto [stop, code] = std::from_chars(cell.data() + first, end, depth);
  return code == std::errc() && stop == end ? std::optional(depth) : std::nullopt;
}

std::size_t indent_of(std::string_view cell) {
  const std::string_view name = stripped(cell);
  return name.empty() ? 0 : static_cast<std::size_t>(name.data() - cell.data());
}

void CodeRows::take(const io::Table& record) {
  if (!is_data(record)) return;
  std::pair<std::string_view, std::string_view> node{names_(record, layout_.child), label(record)};
  if (record.size() == 1 && !layout_.label) node = split_code(node.first);
  if (node.first.empty()) {
    ++left_out_.empty;
    return;
  }
  const std::int32_t code = builder_.node(node.first);
  count_record(code);
  if (!definition(record).empty()) builder_.names().definitions.emplace(code, definition(record));
  if (node.second.empty()) return;
  builder_.names().set_label(code, node.second);
  if (builder_.names().label(code) != node.second && builder_.report().warnings.empty()) {
    builder_.report().warnings.push_back(text("the code '", shown(node.first),
                                              "' has several titles, such as '", shown(node.second),
                                              "', and is read as one node"));
  }
}

HierarchyBuilder CodeRows::finish() {
  const CodeTree tree = find_code_tree(builder_.names().names());
  for (std::int32_t code = 0; code < std::ssize(tree.parents); ++code) {
    const std::int32_t parent = tree.parents[at(code)];
    parent == CodeTree::kRoot ? builder_.root(code) : builder_.distinct_edge(code, parent);
  }
  if (!tree.doubtful.empty()) {
    builder_.report().warnings.push_back(
        text(tree.doubtful.size(), " of ", tree.parents.size(), " codes, such as '",
             shown(builder_.names()[tree.doubtful[0]]),
             "', skip a level or have neither a parent nor children"));
  }
  return std::move(builder_);
}

void DepthRows::take(const io::Table& record) {
  if (!is_data(record)) return;
  const std::string_view title = label(record), id = names_(record, layout_.child);
  if (id.empty() && title.empty()) {
    ++left_out_.empty;
    return;
  }
  const auto depth = layout_.depth ? depth_of(stripped(record.text(*layout_.depth)))
                                   : indent_of(record.text(layout_.child));
  if (!depth) {
    record.refuse(text("'", shown(record.text(*layout_.depth)), "'"), "a depth such as 0, 1 or 2",
                  layout_.depth);
  }
  while (!open_.empty() && open_.back().first >= *depth) open_.pop_back();
  const std::int32_t parent = open_.empty() ? TreeNames::kNoParent : open_.back().second;
  open_.emplace_back(*depth, id.empty() ? nodes_.path(parent, title) : node(parent, id, title));
  describe(open_.back().second, record);
}

// A part that recurs with the same id and label is one node with several parents.
std::int32_t DepthRows::node(std::int32_t parent, std::string_view id, std::string_view title) {
  if (title.empty()) return nodes_.path(parent, id);
  const std::size_t part = at(parts_.intern(text(id, '\n', title)));
  if (part == part_nodes_.size()) {
    part_nodes_.push_back(nodes_.add(parent, id, title));
  } else if (parent != TreeNames::kNoParent) {
    further_edges_.push_back({part_nodes_[part], parent});
  }
  return part_nodes_[part];
}

}  // namespace spiraltorch::read
