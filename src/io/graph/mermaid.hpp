// The line parser of Mermaid flowcharts.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace spiraltorch::io {

struct MermaidNode {
  std::string_view id;
  std::string_view label;  ///< empty if this line gives none
};
struct MermaidLink {
  std::string_view lower;  ///< the end that is drawn below the other
  std::string_view upper;
  std::string_view text;
};

/// Whether a text begins a Mermaid flowchart: "graph TD", "flowchart LR".
[[nodiscard]] bool begins_mermaid(std::string_view head);

/// Parses lines such as "A[Animal] --> B[Mammal] & C" and "B -->|kind| D".
class MermaidLines {
 public:
  enum class Kind : std::uint8_t { nodes, comment, layout, bad };

  /// Parses a line. The resulting nodes and links are views into it.
  Kind read(std::string_view line);

  [[nodiscard]] const std::vector<MermaidNode>& nodes() const noexcept { return nodes_; }
  [[nodiscard]] const std::vector<MermaidLink>& links() const noexcept { return links_; }

 private:
  using Group = std::vector<std::string_view>;

  void skip_blanks();
  bool take_statement();
  bool take_group(Group& group);
  bool take_node(Group& group);
  bool take_shape(std::string_view& label);
  bool take_label(std::string_view& label);
  bool take_link(std::string_view& text);
  bool join(const Group& from, const Group& to, std::string_view text);

  std::vector<MermaidNode> nodes_;
  std::vector<MermaidLink> links_;
  std::string_view rest_;
  bool begun_ = false;   // whether the line "graph TD" has been read
  bool rising_ = false;  // "graph BT": links point up
};

}  // namespace spiraltorch::io
