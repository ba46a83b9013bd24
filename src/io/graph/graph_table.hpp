// The base class of the readers of graph formats.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/opening.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// A table whose format states the edges explicitly, such as an outline, an ontology or a graph
/// file. Each record describes one node or one edge, in any order.
class GraphTable : public Table {
 public:
  /// The columns of every record. Unused cells are absent.
  enum Column : std::size_t { kNode, kParent, kLabel, kRelation, kWeight, kColumns };

  enum class Record : std::uint8_t {
    node,        ///< declares a node, optionally with a label
    edge,        ///< declares `kNode` a child of `kParent`, and both as nodes
    label,       ///< gives a label to a node, if it is declared
    synonym,     ///< gives a node a synonym
    related,     ///< gives a node a related synonym, which is not a name for the node
    definition,  ///< gives a node a definition
    removed,     ///< removes a node, such as an obsolete term, regardless of other records
    cell,        ///< gives a node the text `kLabel` under the key `kRelation`
    replaces,    ///< gives a node the id of an obsolete term that it replaces
    prefix,      ///< declares `kNode` as an id prefix that expands to the IRI prefix `kLabel`
    unread,      ///< counts a skipped statement of the kind `kRelation`
    // Statements about any resource, whose property is `kRelation` and whose value is `kLabel`.
    // Their texts are unchecked.
    text,   ///< the value is a text, and `kWeight` is its language tag
    typed,  ///< the value is a typed literal, and `kWeight` is its datatype
    link    ///< the value is a resource
  };

  /// Where the nodes' names come from.
  enum class Names : std::uint8_t {
    keys,    ///< `kNode` is the name, and labels are additional
    labels,  ///< `kNode` is an internal id, and the label is the name
    paths    ///< like `labels`, but siblings with equal names are merged
  };

  /// Which end of an edge is the parent.
  enum class Ends : std::uint8_t {
    known,  ///< `kParent` is the parent
    drawn,  ///< the edge points from `kNode` to `kParent`, and either may be the parent
    /// like `drawn`, but `kNode` is the parent unless the graph's shape suggests otherwise
    drawn_down,
    undirected  ///< the edges have no direction
  };

  bool next() final;
  [[nodiscard]] Record record_kind() const noexcept { return records_[at_ - 1].kind; }
  [[nodiscard]] Place place() const noexcept final { return {line_, 0}; }
  /// The format's name with its article, for messages: "an outline".
  [[nodiscard]] std::string_view title() const noexcept { return title_; }
  [[nodiscard]] std::string_view format() const noexcept final { return title_; }
  [[nodiscard]] virtual Names node_names() const noexcept { return Names::keys; }
  /// Which end of an edge is the parent; valid once `next` has returned false.
  [[nodiscard]] virtual Ends ends() const noexcept { return Ends::known; }
  /// Returns whether the file maps each name to a list of names, which could also be read as a
  /// two-level hierarchy.
  [[nodiscard]] virtual bool is_mapping() const noexcept { return false; }
  /// Returns whether lines that were read as child-to-parent edges could also be paths from the
  /// root.
  [[nodiscard]] virtual bool may_be_paths() const noexcept { return false; }
  /// Returns a warning about how the file was interpreted, or an empty string. It is valid once
  /// `next` has returned false.
  [[nodiscard]] virtual std::string warning() const { return {}; }
  /// The keys or elements that gave nodes, and those of named records that were left out although
  /// only leaves have them.
  struct ChildKeys {
    std::vector<std::string> read{}, lost{};
  };
  [[nodiscard]] virtual ChildKeys child_keys() const { return {}; }
  /// Whether the names are IRIs.
  [[nodiscard]] virtual bool is_rdf() const noexcept { return false; }
  /// Whether the nodes are SKOS concepts; valid once `next` has returned false.
  [[nodiscard]] virtual bool is_thesaurus() const noexcept { return false; }

 protected:
  /// The maximum number of already parsed records that one call of `read` adds.
  static constexpr std::size_t kBatchRecords = 1000;

  explicit GraphTable(const Opening& opening);

  /// Parses more input and adds its records, possibly none. Returns false at the end.
  virtual bool read() = 0;

  // Adds a record. Callers strip white space. Text that is not UTF-8 or has a NUL is an error.
  void add_node(std::string_view node, std::string_view label = {}) {
    put(add(Record::node, node), kLabel, label);
  }
  void add_edge(std::string_view node, std::string_view parent, std::string_view relation = {},
                std::string_view weight = {});
  /// Adds an edge and the child's label in one record. Parents must be added first.
  void add_child(std::string_view node, std::string_view parent, std::string_view label);
  void add_label(std::string_view node, std::string_view label) {
    put(add(Record::label, node), kLabel, label);
  }
  void add_synonym(std::string_view node, std::string_view synonym, Record kind = Record::synonym) {
    put(add(kind, node), kLabel, synonym);
  }
  void add_definition(std::string_view node, std::string_view definition) {
    if (!definition.empty()) put(add(Record::definition, node), kLabel, definition);
  }
  void add_statement(Record kind, std::string_view subject, std::string_view property,
                     std::string_view value, std::string_view tag = {});
  /// Returns whether `TableOptions::is_text_key` selects a key. Pass the texts of such keys to
  /// `add_cell`.
  [[nodiscard]] bool is_text_key(std::string_view key);
  void add_cell(std::string_view node, std::string_view key, std::string_view text);
  void remove_node(std::string_view node) { (void)add(Record::removed, node); }

  /// Counts skipped content for the report, such as "obsolete terms".
  void leave_out(std::string_view what, std::int64_t count = 1);
  /// Sets the line, counted from 1, of the following records and errors.
  void set_line(std::int64_t line) noexcept { line_ = line; }

 private:
  struct StoredRecord {
    Record kind = Record::node;
    std::int64_t line = 0;
    std::array<std::string, kColumns> texts;
  };
  StoredRecord& add(Record kind, std::string_view node);
  void put(StoredRecord& record, Column column, std::string_view text);

  std::string title_;
  bool (*is_text_key_)(std::string_view);
  std::map<std::string, bool, std::less<>> known_keys_;  // caches the results of `is_text_key_`
  std::vector<StoredRecord> records_;                    // a reused buffer
  std::size_t count_ = 0;                                // number of valid entries in `records_`
  std::size_t at_ = 0;                                   // one past the current record
  std::int64_t line_ = 0;
  bool finished_ = false;
};

/// An edge element of XML, whose parts are collected until it ends.
struct OpenEdge {
  std::string from;
  std::string to;
  std::string relation;
  std::string weight;
  bool directed = false;
};

// The base class for graph formats with explicit edges, such as GraphML, GEXF and JSON graphs. It
// counts undirected edges, and uses the nesting of nodes as the hierarchy if a file has no edges.

class DrawnTable : public GraphTable {
 public:
  [[nodiscard]] Ends ends() const noexcept override;

 protected:
  using GraphTable::GraphTable;

  /// Parses more input, with the contract of `GraphTable::read`.
  virtual bool parse_next() = 0;

  void draw_edge(std::string_view from, std::string_view to, bool directed,
                 std::string_view relation = {}, std::string_view weight = {});
  /// Records that `node` is nested in `outer`. The caller adds the node itself.
  void nest_node(std::string_view node, std::string_view outer) {
    if (edges_ == 0) nested_.emplace_back(node, outer);
  }

 private:
  bool read() final;

  std::vector<std::pair<std::string, std::string>> nested_;
  std::size_t next_ = 0;  // the next entry of `nested_` to yield
  std::int64_t edges_ = 0;
  std::int64_t undirected_ = 0;  // number of undirected edges
  bool is_parsed_ = false;       // whether the whole file has been parsed
};

}  // namespace spiraltorch::io
