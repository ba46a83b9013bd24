#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/opening.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// The records of a format that says itself which node lies below which: an outline, an ontology, a
/// drawn graph. A record tells of one node or of one edge; they come in any order.
class GraphTable : public Table {
 public:
  /// What the cells hold. Those that a record does not need are absent.
  enum Column : std::size_t { kNode, kParent, kLabel, kRelation, kWeight, kColumns };

  enum class Record : std::uint8_t {
    node,     ///< there is such a node, perhaps with a label
    edge,     ///< `kNode` lies below `kParent`; both are nodes by that. A label is that of `kNode`
    label,    ///< what a node is called, if there is such a node
    synonym,  ///< the same of a further name
    definition,  ///< the same of a definition
    removed      ///< there is no such node, whatever other records say: an obsolete term
  };

  /// What the nodes are called.
  enum class Names : std::uint8_t {
    keys,    ///< as `kNode` says: people know these ids. Labels stand beside them
    labels,  ///< `kNode` only tells nodes apart, and their labels name them
    paths    ///< the same, and nodes with equal names under one parent are one node
  };

  /// Which end of an edge is the parent.
  enum class Ends : std::uint8_t {
    known,       ///< `kParent`
    drawn,       ///< the edge leads from `kNode` to `kParent`: who draws one may mean either
    drawn_down,  ///< the same, and `kNode` is drawn above: it is the parent where nothing else
                 ///< tells
    undirected   ///< the edges say nothing
  };

  bool next() final;
  [[nodiscard]] Record record_kind() const noexcept { return records_[at_ - 1].kind; }
  [[nodiscard]] Place place() const noexcept final { return {line_, 0}; }
  /// What it is, with its article: "an outline". For messages and reports.
  [[nodiscard]] std::string_view title() const noexcept { return title_; }
  [[nodiscard]] std::string_view format() const noexcept final { return title_; }
  [[nodiscard]] virtual Names node_names() const noexcept { return Names::keys; }
  /// Known once `next` has returned false.
  [[nodiscard]] virtual Ends ends() const noexcept { return Ends::known; }

 protected:
  explicit GraphTable(const Opening& opening);

  /// Reads on and adds records; false at the end of the text. It may return without a record.
  virtual bool read() = 0;

  // Texts are taken as they are, but for white space around them, which readers take off. Those
  // that are not UTF-8 or hold a NUL are refused.
  void add_node(std::string_view node, std::string_view label = {});
  void add_edge(std::string_view node, std::string_view parent, std::string_view relation = {},
                std::string_view weight = {});
  /// A child with what it is called, in one record: parents first.
  void add_child(std::string_view node, std::string_view parent, std::string_view label);
  void add_label(std::string_view node, std::string_view label);
  void add_synonym(std::string_view node, std::string_view synonym);
  void add_definition(std::string_view node, std::string_view definition);
  void remove_node(std::string_view node);

  /// Counts what is not read, for the report: "obsolete terms".
  void leave_out(std::string_view what, std::int64_t count = 1);
  /// The line, counted from 1, of the records that follow, and of errors.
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
  std::vector<StoredRecord> records_;  // used again and again
  std::size_t count_ = 0;              // of those read
  std::size_t at_ = 0;                 // behind the record at hand
  std::int64_t line_ = 0;
  bool finished_ = false;
};

}  // namespace spiraltorch::io
