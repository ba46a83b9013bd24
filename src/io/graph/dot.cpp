// Reads Graphviz's DOT language, with an explicit stack for subgraphs.
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/graph/dot_tokens.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/graph_table.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kLongDotWord = 256;  // bytes

std::string short_dot_word(std::string_view value) {
  return std::string(value.size() > kLongDotWord ? std::string_view{} : value);
}

/// A parsed attribute list, such as [label="is a", weight=2].
struct DotAttributes {
  bool hidden = false;
  bool back = false;  ///< dir=back: the arrow points to the first node
  std::string label{};
  std::string relation{};
  std::string key{};  ///< distinguishes parallel edges, and may name their relation
  std::string weight{};

  /// Stores an attribute, or ignores an unknown one. `value` is the raw text, and `node` replaces
  /// "\N" in a label.
  void set(std::string_view name, std::string_view value, bool html, std::string_view node) {
    if (name == "label") {
      label = html ? dot_html_text(value) : dot_label(value, node);
    } else if (name == "relation") {
      relation = short_dot_word(value);
    } else if (name == "key") {
      key = short_dot_word(value);
    } else if (name == "weight") {
      weight = short_dot_word(value);
    } else if (name == "style") {
      hidden = value.find("invis") != std::string_view::npos;
    } else if (name == "dir") {
      back = value == "back";
    }
  }

  /// The edge's relation; empty if its label is a number or a long text.
  [[nodiscard]] std::string_view edge_name() const {
    for (const std::string* name : {&relation, &key, &label}) {
      if (!name->empty() && name->size() <= kLongDotWord && !number_of(*name)) return *name;
    }
    return {};
  }
};

class DotTable final : public GraphTable {
 public:
  explicit DotTable(Opening opening)
      : GraphTable(opening), tokens_(std::move(opening.bytes), opening.options.longest) {}
  [[nodiscard]] Ends ends() const noexcept override {
    if (!directed_) return Ends::undirected;
    return (down_ >= 0) != bottom_up_ ? Ends::drawn_down : Ends::drawn;
  }

 private:
  /// A node or a subgraph on one side of an arrow: names_[begin, end).
  struct Part {
    std::size_t begin;
    std::size_t end;
    std::string port{};  // the node's port
    [[nodiscard]] std::size_t size() const noexcept { return end - begin; }
  };
  struct Scope {
    std::size_t first_name;
    DotAttributes edges{};      // edge defaults, which subgraphs inherit
    std::vector<Part> chain{};  // the current statement: a -> {b c} -> d
    bool joined = false;        // whether an arrow precedes the next part
  };

  bool read() override {
    if (scopes_.empty()) {
      if (begun_ && tokens_.kind() == DotTokens::Kind::finished) return false;
      begin_graph();
    } else if (tokens_.is_sign('}')) {
      close_scope();
    } else if (tokens_.is_sign('{') || tokens_.is_word("subgraph")) {
      open_scope();
    } else if (scopes_.back().joined) {
      if (!tokens_.is_name()) refuse_token("a node or a subgraph behind the arrow");
      read_node();
    } else if (tokens_.is_sign(';')) {
      go_on();
    } else if (tokens_.is_word("node") || tokens_.is_word("edge") || tokens_.is_word("graph")) {
      read_defaults();
    } else if (tokens_.is_name()) {
      read_node();
    } else {
      refuse_token("a node, an edge or '}'");
    }
    return true;
  }

  void begin_graph() {
    if (begun_) refuse_token("one graph: write each into a file of its own");
    begun_ = true;
    constexpr std::string_view kHeading = "'digraph {' or 'graph {'";
    if (tokens_.is_word("strict")) tokens_.next();
    directed_ = tokens_.is_word("digraph");
    if (!directed_ && !tokens_.is_word("graph")) refuse_token(kHeading);
    tokens_.next();
    if (tokens_.is_name()) tokens_.next();
    if (!tokens_.is_sign('{')) refuse_token(kHeading);
    tokens_.next();
    scopes_.push_back({.first_name = 0});
  }

  void open_scope() {
    if (tokens_.is_word("subgraph")) {
      go_on();
      if (tokens_.is_name()) go_on();
      if (!tokens_.is_sign('{')) refuse_token("'{' of the subgraph");
    }
    go_on();
    scopes_.push_back({.first_name = names_.size(), .edges = scopes_.back().edges});
  }

  void close_scope() {
    if (scopes_.back().joined) refuse_token("a node or a subgraph behind the arrow");
    const std::size_t first = scopes_.back().first_name;
    scopes_.pop_back();
    go_on();
    if (scopes_.empty()) return;
    scopes_.back().chain.push_back({first, names_.size()});
    end_part();
  }

  // Reads default attributes such as "node [shape=box]". A default node label is ignored, since it
  // would give all following nodes the same name.
  void read_defaults() {
    const bool edges = tokens_.is_word("edge");
    go_on();
    if (!tokens_.is_sign('[')) refuse_token("'[', or quotes around a node that is called so");
    DotAttributes defaults = read_attributes({}, edges ? scopes_.back().edges : DotAttributes{});
    if (!edges) return;
    // Drop a label that names no relation, since it may be long and every edge would copy it.
    if (defaults.edge_name() != defaults.label) defaults.label.clear();
    scopes_.back().edges = std::move(defaults);
  }

  // Reads a node, or an assignment such as "rankdir = LR". In an unquoted name a colon begins a
  // port, except in ontology ids such as GO:0008150, which NetworkX writes unquoted.
  void read_node() {
    constexpr std::size_t kLongest = 4096;    // bytes per name, since each edge copies it
    constexpr std::size_t kFewestDigits = 4;  // this many digits indicate an id, not a port
    const bool html = tokens_.kind() == DotTokens::Kind::html;
    const bool word = tokens_.kind() == DotTokens::Kind::word;
    std::string name = html ? dot_html_text(tokens_.text()) : tokens_.text();
    go_on();
    if (tokens_.is_sign('=') && !scopes_.back().joined) {
      begin_value(name);
      go_on();
      return;
    }
    if (name.size() > kLongest) {
      refuse(spiraltorch::text("a node's name of ", name.size(), " bytes"),
             "a short name, and the text as its label");
    }
    std::string port = read_port();
    if (word && port.size() >= kFewestDigits && is_digits(port)) {
      name += ":" + std::exchange(port, {});
    }
    names_.push_back(std::move(name));
    ++written_;
    scopes_.back().chain.push_back({names_.size() - 1, names_.size(), std::move(port)});
    end_part();
  }

  // Reads a port, such as ":f1:ne".
  [[nodiscard]] std::string read_port() {
    std::string out;
    while (tokens_.is_sign(':')) {
      go_on();
      if (!tokens_.is_name()) refuse_token("a port behind ':'");
      if (out.empty()) out = tokens_.text();
      go_on();
    }
    return out;
  }

  // Continues with an arrow after a node or a subgraph, or ends the statement.
  void end_part() {
    Scope& scope = scopes_.back();
    const auto arrow = directed_ ? DotTokens::Kind::arrow : DotTokens::Kind::line;
    scope.joined = tokens_.kind() == arrow;
    if (scope.joined) return go_on();
    if (tokens_.kind() == DotTokens::Kind::arrow || tokens_.kind() == DotTokens::Kind::line) {
      refuse_token(directed_ ? "'->' in a digraph" : "'--' in a graph; a digraph has '->'");
    }
    const Part first = scope.chain.front();
    const std::string node = first.size() == 1 ? names_[first.begin] : "";
    const bool edges = scope.chain.size() > 1;
    const DotAttributes attributes = read_attributes(node, edges ? scope.edges : DotAttributes{});
    if (edges) {
      add_parts(scope.chain, attributes);
    } else if (first.size() == 1) {
      add_node(node, attributes.label);
      if (attributes.hidden) {
        remove_node(node);
        leave_out("invisible nodes");
      }
    }
    scope.chain.clear();
    if (scopes_.size() == 1) names_.clear();
  }

  // Reads all attribute lists "[...]" that follow a node or edges.
  [[nodiscard]] DotAttributes read_attributes(std::string_view node, DotAttributes out) {
    while (tokens_.is_sign('[')) {
      go_on();
      while (!tokens_.is_sign(']')) read_attribute(node, out);
      go_on();
    }
    return out;
  }

  void read_attribute(std::string_view node, DotAttributes& out) {
    if (!tokens_.is_name()) refuse_token("an attribute or ']'");
    const std::string name = tokens_.text();
    go_on();
    if (tokens_.is_sign('=')) {
      begin_value(name);
      out.set(name, tokens_.text(), tokens_.kind() == DotTokens::Kind::html, node);
      go_on();
    }
    if (tokens_.is_sign(',') || tokens_.is_sign(';')) go_on();
  }

  // Advances from '=' to an attribute's value.
  void begin_value(std::string_view attribute) {
    go_on();
    if (!tokens_.is_name()) refuse_token("a value behind '='");
    if (attribute == "rankdir") bottom_up_ = tokens_.text() == "BT";
  }

  // Rejects two cases: an arrow between large subgraphs, which implies quadratically many edges,
  // and unquoted ids such as DOID:7 -> DOID:4, which DOT reads as a self-edge between two ports.
  void check_parts(const Part& from, const Part& to) {
    // The limit on implied edges is `kMost`, plus `kEach` for each name in the file.
    constexpr std::size_t kMost = 1'000'000, kEach = 8;
    if (from.size() == 1 && to.size() == 1) {
      const std::string& name = names_[from.begin];
      if (name != names_[to.begin] || from.port == to.port) return;
      if (!is_digits(from.port) || !is_digits(to.port)) return;
      refuse(spiraltorch::text("an edge between the ports ", from.port, " and ", to.port, " of '",
                               shown(name), "'"),
             spiraltorch::text("quotes around names with a colon: \"", shown(name), ':', to.port,
                               '"'));
    }
    crossed_ += from.size() * to.size();
    if (crossed_ <= kMost + kEach * written_) return;
    refuse(spiraltorch::text("arrows between subgraphs that expand to over ", kMost, " edges"),
           "edges between single nodes");
  }

  void add_parts(const std::vector<Part>& chain, const DotAttributes& attributes) {
    const std::string_view relation = attributes.edge_name();
    for (std::size_t i = 1; i < chain.size(); ++i) {
      const Part &from = chain[i - 1], &to = chain[i];
      check_parts(from, to);
      if (attributes.hidden || from.size() == 0 || to.size() == 0) {
        if (from.size() == 1) add_node(names_[from.begin]);
        if (to.size() == 1) add_node(names_[to.begin]);
        if (attributes.hidden) leave_out("invisible edges");
        continue;
      }
      down_ += attributes.back ? -1 : 1;
      const std::vector<std::string_view> heads = nodes_of(to);
      for (const std::string_view tail : nodes_of(from)) {
        for (const std::string_view head : heads) {
          const bool back = attributes.back;
          add_edge(back ? head : tail, back ? tail : head, relation, attributes.weight);
        }
      }
    }
  }

  // Returns the distinct nodes of a part, in order of appearance.
  [[nodiscard]] std::vector<std::string_view> nodes_of(const Part& part) const {
    std::vector<std::string_view> out;
    std::unordered_set<std::string_view> known;
    for (std::size_t i = part.begin; i < part.end; ++i) {
      if (part.size() == 1 || known.insert(names_[i]).second) out.emplace_back(names_[i]);
    }
    return out;
  }

  void go_on() {
    set_line(tokens_.line());
    tokens_.next();
    skipped_.comments = tokens_.comments();
    if (tokens_.kind() == DotTokens::Kind::wrong) refuse_token({});
  }

  [[noreturn]] void refuse_token(std::string_view expected) {
    set_line(tokens_.line());
    if (tokens_.kind() == DotTokens::Kind::wrong) refuse(tokens_.text(), tokens_.expected());
    if (tokens_.kind() == DotTokens::Kind::finished) refuse("the end of the text", expected);
    refuse(spiraltorch::text("'", shown(tokens_.text()), "'"), expected);
  }

  DotTokens tokens_;
  bool begun_ = false;
  bool directed_ = true;
  bool bottom_up_ = false;          // rankdir=BT: an edge's first node is drawn below its second
  std::int64_t down_ = 0;           // the number of forward edges minus the number with dir=back
  std::vector<Scope> scopes_;       // the graph and its open subgraphs
  std::vector<std::string> names_;  // the node names to which open statements may refer
  std::size_t written_ = 0;         // number of names so far
  std::size_t crossed_ = 0;         // number of edges implied by arrows between subgraphs
};

}  // namespace

// Detects DOT. It accepts unquoted names with punctuation, so that the reader can report them as
// errors.
bool is_dot(std::string_view head) {
  DotTokens tokens(std::make_unique<TextBytes>(head), head.size());
  if (tokens.is_word("strict")) tokens.next();
  if (!tokens.is_word("digraph") && !tokens.is_word("graph")) return false;
  const std::int64_t line = tokens.line();
  for (tokens.next(); !tokens.is_sign('{'); tokens.next()) {
    if (!tokens.is_name() && tokens.kind() != DotTokens::Kind::wrong) return false;
    if (tokens.kind() != DotTokens::Kind::quoted && tokens.line() != line) return false;
  }
  return true;
}

std::unique_ptr<Table> open_dot(Opening opening) {
  return std::make_unique<DotTable>(std::move(opening));
}

}  // namespace spiraltorch::io
