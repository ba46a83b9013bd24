// Reads Newick trees, also from NEXUS files, and networks in extended Newick.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/graph/newick_tokens.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

/// Skips to the trees of a NEXUS file, and translates their taxon numbers to names.
class NexusCommands {
 public:
  /// Advances to the next tree. Returns `open`, or `finished` if there is none, or `wrong` for a
  /// syntax error.
  Newick next_tree(NewickTokens& tokens) {
    for (;;) {
      Newick piece = tokens.next_word();
      if (piece == Newick::finished || piece == Newick::wrong) return piece;
      if (piece != Newick::label) continue;
      const std::string command = small_letters(tokens.text());
      if (command == "tree" || command == "utree") {
        while (piece == Newick::label && tokens.text() != "=") piece = tokens.next_word();
        if (piece == Newick::wrong) return piece;
        if (piece == Newick::label) return Newick::open;
      } else if (command == "taxlabels") {
        piece = read_taxa(tokens);
      } else if (command == "translate") {
        piece = read_translation(tokens);
      } else {
        tokens.skip_command();
      }
      if (piece == Newick::wrong) return piece;
    }
  }

  /// The name that a leaf's number or label is translated to.
  [[nodiscard]] const std::string& name_of(const std::string& leaf) const {
    const auto found = names_.find(leaf);
    return found == names_.end() ? leaf : found->second;
  }

 private:
  // Reads the taxon labels, to which trees may refer by position. A label that is itself a number
  // takes precedence over the position with that number.
  Newick read_taxa(NewickTokens& tokens) {
    std::vector<std::string> labels;
    Newick piece = tokens.next_word();
    for (; piece == Newick::label; piece = tokens.next_word()) labels.push_back(tokens.text());
    for (std::size_t i = 0; i < labels.size(); ++i) names_[text(i + 1)] = labels[i];
    for (const std::string& label : labels) names_[label] = label;
    return piece;
  }

  // Reads a translation table, such as "1 dog, 2 cat;".
  Newick read_translation(NewickTokens& tokens) {
    for (;;) {
      std::string written, name;
      Newick piece = tokens.next_word();
      if (piece == Newick::label) {
        written = tokens.text();
        piece = tokens.next_word();
      }
      for (; piece == Newick::label; piece = tokens.next_word()) {
        name.append(name.empty() ? "" : " ").append(tokens.text());
      }
      if (!name.empty()) names_[written] = std::move(name);
      if (piece != Newick::comma) return piece;
    }
  }

  std::unordered_map<std::string, std::string> names_;
};

constexpr std::string_view kNexus = "#nexus";

// Whether a label is a support value, possibly of several methods: "95", "0.98", "98.3/100".
bool is_support(std::string_view label) {
  while (!label.empty()) {
    const std::size_t end = std::min(label.find('/'), label.size());
    const auto number = number_of(label.substr(0, end));
    if (!number || !std::isfinite(*number)) return false;
    if (end == label.size()) return true;
    label.remove_prefix(end + 1);
  }
  return false;
}

// Whether a label such as "x#H1" marks a hybrid node, which occurs twice in a network.
bool is_hybrid(std::string_view label) {
  const std::size_t mark = label.rfind("#H");
  return mark != std::string_view::npos && is_whole(label.substr(mark + 2));
}

// Converts a branch length to a positive weight. Zero lengths, and the slightly negative ones of
// neighbour joining, get a negligible weight. "nan" and "inf" count as no length.
std::string weight_of(const std::string& length) {
  const auto number = number_of(length);
  if (!number || !std::isfinite(*number) || *number > 0) return length;
  return "1e-307";
}

class NewickTable final : public GraphTable {
 public:
  explicit NewickTable(Opening opening)
      : GraphTable(opening),
        lengths_(opening.options.lengths),
        tokens_(std::move(opening.bytes), opening.options.longest),
        nexus_(tokens_.take_word(kNexus)) {}
  [[nodiscard]] Names node_names() const noexcept override { return Names::labels; }

 private:
  /// A node that is being read, with the two leaves by which it is named if it has no label.
  struct Node {
    std::string key;
    std::string label{};
    std::string first{};  // the first leaf of its first child
    std::string last{};   // the first leaf of its last child
    NewickFacts facts{};
    std::string length{};  // the weight of the edge to its parent
  };
  /// An inner node whose label is a number.
  struct Numbered {
    std::string key;
    std::string number;
    std::string name;  // the node's name if the number is a support value
    std::string label;
  };

  bool read() override {
    if (path_.empty() && !find_tree()) return false;
    const Newick piece = tokens_.next();
    check(piece);
    if (!path_.empty()) take_facts();
    switch (piece) {
      case Newick::open:
        if (path_.empty()) begin_node();
        begin_node();
        break;
      case Newick::comma:
        finish_node();
        begin_node();
        break;
      case Newick::close:
        finish_node();
        break;
      case Newick::label:
        if (path_.empty()) begin_node();
        path_.back().label = tokens_.text();
        break;
      case Newick::length:
        if (lengths_ && !path_.empty()) path_.back().length = weight_of(tokens_.text());
        break;
      default:
        if (!path_.empty()) finish_tree();
    }
    return piece != Newick::finished;
  }

  // Advances to the next tree. Returns false at the end of the text.
  bool find_tree() {
    const Newick piece = nexus_ ? commands_.next_tree(tokens_) : Newick::open;
    check(piece);
    if (piece == Newick::finished && trees_ == 0) refuse("NEXUS without trees", "a block of trees");
    return piece == Newick::open;
  }

  void begin_node() { path_.push_back({.key = spiraltorch::text(++count_)}); }

  void take_facts() {
    NewickFacts& facts = path_.back().facts;
    if (!tokens_.facts().label.empty()) facts.label = tokens_.facts().label;
    if (!tokens_.facts().weight.empty()) facts.weight = tokens_.facts().weight;
  }

  void finish_node() {
    Node node = std::move(path_.back());
    path_.pop_back();
    if (!node.first.empty()) {
      name_inner(node);
    } else if (node.label.empty()) {
      leave_out("leaves without a name");
      return;
    } else {
      name_leaf(node);
    }
    if (path_.empty()) {
      add_node(node.key, node.label);
    } else {
      Node& parent = path_.back();
      add_edge(node.key, parent.key, {}, node.length.empty() ? node.facts.weight : node.length);
      add_label(node.key, node.label);
      if (parent.first.empty()) parent.first = node.first;
      parent.last = std::move(node.first);
    }
    if (!node.facts.label.empty()) add_label(node.key, node.facts.label);
  }

  void name_leaf(Node& leaf) {
    leaf.label = commands_.name_of(leaf.label);
    leaf.first = shown(leaf.label);
    numbers_are_names_ = numbers_are_names_ && is_whole(leaf.label);
    const std::size_t hash = std::hash<std::string>{}(leaf.label);
    if (trees_ == 0) {
      first_leaves_.push_back(hash);
      return;
    }
    ++leaves_;
    if (std::binary_search(first_leaves_.begin(), first_leaves_.end(), hash)) ++shared_leaves_;
  }

  void name_inner(Node& node) {
    if (is_hybrid(node.label)) {
      refuse(spiraltorch::text("'", shown(node.label), "', a node below two others"),
             "a tree: write a network as a table of children and parents");
    }
    const bool numbered = is_support(node.label);
    if (!node.label.empty() && !numbered) return;
    std::string name = "mrca(" + node.first;
    if (node.last != node.first) name.append(",").append(node.last);
    name += ')';
    if (numbered) {
      numbered_.push_back({node.key, std::move(node.label), std::move(name), node.facts.label});
      node.label.clear();
      node.facts.label.clear();
    } else {
      node.label = std::move(name);
    }
  }

  // Finishes a tree. Numeric labels of inner nodes count as names, rather than support values, if
  // the leaves are numbered too and all numbers are distinct.
  void finish_tree() {
    const std::string root = is_support(path_.back().label) ? "" : path_.back().label;
    finish_node();
    std::ranges::sort(numbered_, {}, &Numbered::number);
    const bool names =
        numbers_are_names_ && std::ranges::all_of(numbered_, is_whole, &Numbered::number) &&
        std::ranges::adjacent_find(numbered_, {}, &Numbered::number) == numbered_.end();
    for (const Numbered& node : numbered_) {
      add_label(node.key, names ? node.number : node.name);
      if (!node.label.empty()) add_label(node.key, node.label);
      if (!names) leave_out("support values");
    }
    numbered_.clear();
    numbers_are_names_ = true;
    refuse_alternatives(root);
  }

  // Rejects a tree that is an alternative to the first one, such as a posterior sample: it shares
  // most of its leaves with the first tree, and the two roots have no distinct names.
  void refuse_alternatives(const std::string& root) {
    constexpr std::size_t kFew = 2;  // up to two leaves admit only one tree
    if (trees_++ == 0) {
      first_root_ = root;
      std::sort(first_leaves_.begin(), first_leaves_.end());
    } else if (leaves_ > kFew && 2 * shared_leaves_ > leaves_ && root == first_root_) {
      refuse("a second tree of the same leaves, as samples and alternatives of one tree are",
             "one tree, such as their consensus, or trees of different leaves");
    }
    leaves_ = shared_leaves_ = 0;
  }

  void check(Newick piece) {
    skipped_.comments = tokens_.comments();
    set_line(tokens_.line());
    if (piece == Newick::wrong) refuse(tokens_.got(), tokens_.expected());
  }

  bool lengths_;
  NewickTokens tokens_;
  bool nexus_;
  NexusCommands commands_;
  std::int64_t count_ = 0;  // number of nodes
  std::vector<Node> path_;  // from the root to the current node
  std::vector<Numbered> numbered_;
  bool numbers_are_names_ = true;
  std::int64_t trees_ = 0;
  std::string first_root_;
  std::vector<std::size_t> first_leaves_;  // hashes of the first tree's leaves
  std::size_t leaves_ = 0;                 // number of leaves in a later tree
  std::size_t shared_leaves_ = 0;          // how many of those leaves are also in the first tree
};

}  // namespace

// Detects Newick. The whole head must parse as trees, since other texts can begin with a
// parenthesis too.
bool is_newick(std::string_view head) {
  constexpr std::size_t kCut = std::size_t{1} << 15;  // a head of this size may be truncated
  NewickTokens tokens(std::make_unique<TextBytes>(head), head.size());
  if (tokens.take_word(kNexus)) return tokens.take_word("begin");
  bool open = false, siblings = false, nested = false, ended = false;
  std::int64_t last_end = 0;  // the line of the last ';'
  for (Newick last = Newick::end, piece = tokens.next();; last = piece, piece = tokens.next()) {
    if (piece == Newick::wrong) return open && tokens.at_end() && head.size() > kCut;
    if (piece == Newick::finished) break;
    // A single-node tree must begin a new line, since table cells can end in semicolons too.
    const bool alone = piece == Newick::label && tokens.line() > last_end;
    if (last == Newick::end && piece != Newick::open && !alone) return false;
    if (piece == Newick::end) last_end = tokens.line();
    open = open || piece == Newick::open;
    siblings = siblings || piece == Newick::comma;
    nested = nested || (last == Newick::close && piece != Newick::end);
    ended = piece == Newick::end;
  }
  const bool one_line = head.find_first_of("\r\n") >= head.find_last_not_of("\r\n");
  return siblings ? ended || one_line : nested && ended;
}

std::unique_ptr<Table> open_newick(Opening opening) {
  return std::make_unique<NewickTable>(std::move(opening));
}

}  // namespace spiraltorch::io
