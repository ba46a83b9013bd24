// Reads paths from the root, one per line, into a trie.
#include <string>
#include <unordered_map>
#include <utility>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "io/delimiter.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/paths_dialect.hpp"
#include "io/lines.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kDeepestPath = 256;  // the most names in a path

/// Reads paths as a graph, in which nodes are identified by their paths. If lines have ids or the
/// path "/" is possible, nodes are yielded only at the end, since a parent's line may follow those
/// of its children.
class PathTable final : public GraphTable {
 public:
  explicit PathTable(Opening& opening) : GraphTable(opening), lines_(opening.lines()) {
    const std::string_view head = lines_.ahead_lines(kHead);
    auto dialect = path_dialect(head);
    if (!dialect) dialect = declared_path_dialect(head);
    if (!dialect) {
      set_line(1);
      refuse("lines that nothing joins names in", "paths from a root down, such as 'a > b > c'");
    }
    dialect_ = *dialect;
  }

  [[nodiscard]] Names node_names() const noexcept override {
    return dialect_.ids ? Names::keys : Names::paths;
  }

 protected:
  bool read() override {
    if (!lines_.next()) {
      if (at(told_) == nodes_.size()) return false;
      tell_next();
      return true;
    }
    lines_.check_text();
    set_line(lines_.number());
    const std::string_view line = trimmed(lines_.line());
    if (line.empty()) {
      ++skipped_.blank;
    } else if (is_fence(line) || is_remark(line, dialect_.separator)) {
      ++skipped_.comments;
    } else if (dialect_.titled) {
      dialect_.titled = false;
      leave_out("headers");
    } else {
      const std::string_view inner = without_quotes(line);
      plain_.clear();
      for (std::size_t i = 0; i < inner.size(); ++i) {
        plain_ += inner[i] == '\n' || inner[i] == '\r' ? ' ' : inner[i];
        if (inner[i] == '"' && inner.size() < line.size()) ++i;
      }
      read_path(dialect_.ids ? numbered_path(plain_) : NumberedPath{{}, plain_});
    }
    return true;
  }

 private:
  static constexpr std::int32_t kNoParent = -1;
  struct Node {
    std::int32_t parent;
    std::string text;
    std::string id;
  };

  // Yields the next of the nodes that were kept. "/" comes first, and is the parent of all roots.
  void tell_next() {
    std::int32_t next = told_++;
    if (next <= top_) next = next == 0 ? top_ : next - 1;
    const Node& node = nodes_[at(next)];
    const std::int32_t parent = node.parent < 0 && next != top_ ? top_ : node.parent;
    add_child(key(next), parent < 0 ? "" : key(parent), node.text);
  }

  void read_path(const NumberedPath& numbered) {
    split_path(numbered.path, dialect_, names_);
    if (names_.size() > kDeepestPath) {
      refuse(spiraltorch::text("a path of ", names_.size(), " names"),
             spiraltorch::text("at most ", kDeepestPath));
    }
    const bool from_top =
        dialect_.separator == "/" && numbered.id.empty() && numbered.path.starts_with('/');
    std::int32_t last = kNoParent;
    if (names_.empty() && from_top) last = top_ = node(kNoParent, "/");
    for (const std::string_view name : names_) last = node(last, name);
    skipped_.blank += last < 0 ? 1 : 0;
    if (last < 0) return;
    if (dialect_.ids) take_id(last, numbered.id);
    has_record_.resize(known_.size());
    skipped_.repeated_paths += has_record_[at(last)] ? 1 : 0;
    has_record_[at(last)] = true;
  }

  void take_id(std::int32_t node, std::string_view id) {
    std::string& own = nodes_[at(node)].id;
    if (own.empty()) {
      own = id;
    } else if (!id.empty() && own != id) {
      refuse(spiraltorch::text("the id '", shown(id), "' for the path of '", shown(own), "'"),
             "one id a path");
    }
  }

  std::int32_t node(std::int32_t parent, std::string_view text) {
    place_.assign(reinterpret_cast<const char*>(&parent), sizeof parent).append(text);
    if (const auto found = known_.find(place_); found != known_.end()) return found->second;
    const auto fresh = static_cast<std::int32_t>(known_.size());
    known_.emplace(place_, fresh);
    if (dialect_.ids || dialect_.separator == "/") {
      nodes_.push_back({parent, std::string(text), {}});
    } else {
      add_child(key(fresh), parent < 0 ? "" : key(parent), text);
    }
    return fresh;
  }

  // A node's id, or its path if it has none. If no line has an id, it is the node's number.
  [[nodiscard]] std::string key(std::int32_t node) const {
    if (!dialect_.ids) return to_text(static_cast<long long>(node));
    if (!nodes_[at(node)].id.empty()) return nodes_[at(node)].id;
    std::vector<std::int32_t> path;
    for (std::int32_t up = node; up >= 0; up = nodes_[at(up)].parent) path.push_back(up);
    std::string out;
    for (; !path.empty(); path.pop_back()) {
      out.append(out.empty() ? "" : dialect_.separator).append(nodes_[at(path.back())].text);
    }
    return out;
  }

  LineReader lines_;
  PathDialect dialect_;
  std::string plain_;  // the current path, without quotes and line ends
  TextLines names_;
  // node indices, keyed by the bytes of the parent index and the name
  std::unordered_map<std::string, std::int32_t> known_;
  std::string place_;             // the lookup key for `known_`
  std::vector<Node> nodes_;       // those that are yielded at the end
  std::vector<bool> has_record_;  // whether each node has a record
  std::int32_t top_ = kNoParent;  // the node for "/", if a line names it
  std::int32_t told_ = 0;         // number of nodes yielded
};

}  // namespace

bool is_paths(std::string_view head) { return path_dialect(head).has_value(); }

std::unique_ptr<Table> open_paths(Opening opening) { return std::make_unique<PathTable>(opening); }

}  // namespace spiraltorch::io
