#include "io/graph/mermaid.hpp"

#include <algorithm>

#include "io/number.hpp"
#include "io/split.hpp"
#include "io/word_list.hpp"

namespace spiraltorch::io {
namespace {

using std::string_view;

constexpr string_view kShafts = "-=.";

string_view mermaid_word(string_view line) { return line.substr(0, line.find_first_of(" \t;")); }

// The direction in "graph TD", "flowchart LR" or a bare "graph"; empty for another line.
string_view flow_direction(string_view line) {
  const string_view word = mermaid_word(line);
  if (word != "graph" && word != "flowchart" && word != "flowchart-elk") return {};
  const string_view direction = mermaid_word(trimmed(line.substr(word.size())));
  if (word.size() == line.size()) return "TD";
  return is_listed("TD TB BT LR RL", direction) ? direction : string_view{};
}

bool is_mermaid_layout(string_view line) {
  constexpr string_view kWords =
      "subgraph end classDef class style linkStyle click direction accTitle: accDescr:";
  return is_listed(kWords, mermaid_word(line));
}

// The position of the first link ("--", "==", "-.", "<--"), or the text's end.
std::size_t link_at(string_view text) {
  for (std::size_t i = 0; i + 1 < text.size(); ++i) {
    const char next = text[i + 1];
    if (text[i] == '-' && (next == '-' || next == '.')) return i;
    if (text[i] == '=' && next == '=') return i;
    if (text[i] == '.' && next == '-') return i;
    if (text[i] == '<' && next == '-') return i;
  }
  return text.size();
}

}  // namespace

bool begins_mermaid(string_view head) {
  bool titled = false;  // inside the front matter between two "---" lines
  for (bool first = true; !head.empty(); first = false) {
    const string_view line = trimmed(take_until(head, "\r\n"));
    if (line == "---" && (first || titled)) {
      titled = first;
    } else if (!titled && !line.empty() && !line.starts_with("%%") && !line.starts_with('#') &&
               line != "```mermaid") {
      const bool alone = line.find(' ') == string_view::npos;  // "graph" may be a name
      return !flow_direction(line).empty() && (!alone || link_at(head) < head.size());
    }
  }
  return false;
}

MermaidLines::Kind MermaidLines::read(std::string_view line) {
  nodes_.clear();
  links_.clear();
  if (line.starts_with("%%")) return Kind::comment;
  rest_ = line;
  if (line.starts_with("```")) begun_ = false;  // the rest is not part of the chart
  if (!begun_) {
    const string_view direction = flow_direction(line);
    if (direction.empty()) return Kind::layout;
    begun_ = true;
    rising_ = direction == "BT";
    rest_ = line.substr(std::min(line.find(';'), line.size()));
    if (trimmed(rest_).size() <= 1) return Kind::layout;
  } else if (is_mermaid_layout(line)) {
    return Kind::layout;
  }
  for (;;) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t;"), rest_.size()));
    if (rest_.empty()) return Kind::nodes;
    if (!take_statement()) return Kind::bad;
  }
}

void MermaidLines::skip_blanks() {
  rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size()));
}

bool MermaidLines::take_statement() {
  Group from, to;
  string_view text;
  if (!take_group(from)) return false;
  for (skip_blanks(); !rest_.empty() && rest_[0] != ';'; skip_blanks()) {
    if (!take_link(text) || !take_group(to) || !join(from, to, text)) return false;
    from.swap(to);
  }
  return true;
}

// Parses a group of nodes, such as "A & B".
bool MermaidLines::take_group(Group& group) {
  group.clear();
  for (;;) {
    if (!take_node(group)) return false;
    skip_blanks();
    if (!rest_.starts_with('&')) return true;
    rest_.remove_prefix(1);
  }
}

bool MermaidLines::take_node(Group& group) {
  skip_blanks();
  string_view id = rest_.substr(0, rest_.find_first_of(" \t[({>&;|"));
  id = id.substr(0, std::min(id.find(":::"), link_at(id)));
  if (id.empty()) return false;
  rest_.remove_prefix(id.size());
  string_view label;
  if (id.ends_with('@') && rest_.starts_with('{')) {
    id.remove_suffix(1);
    if (!take_shape(label)) return false;
  } else if (!rest_.empty() && string_view("[({>").find(rest_[0]) != string_view::npos &&
             !take_label(label)) {
    return false;
  }
  if (rest_.starts_with(":::")) {  // a style class
    rest_.remove_prefix(std::min(rest_.find_first_of(" \t&;"), rest_.size()));
  }
  nodes_.push_back({id, label});
  group.push_back(id);
  return true;
}

// Parses a node's attributes, such as { shape: rect, label: "Animal" }.
bool MermaidLines::take_shape(std::string_view& label) {
  const std::size_t end = rest_.find('}');
  if (end == string_view::npos) return false;
  const string_view shape = rest_.substr(0, end);
  rest_.remove_prefix(end + 1);
  const std::size_t begin = shape.find('"', std::min(shape.find("label:"), shape.size()));
  if (begin == string_view::npos) return true;
  label = shape.substr(begin + 1);
  label = label.substr(0, label.find('"'));
  return true;
}

// Parses a bracketed label: [Animal], ((Animal)), [/Animal/] or ["Animal (all)"].
bool MermaidLines::take_label(std::string_view& label) {
  constexpr string_view kClosing = "])}";
  const std::size_t begin = rest_.find_first_not_of("[({>/\\");
  if (begin == string_view::npos) return false;
  rest_.remove_prefix(begin);
  if (rest_[0] == '"') {
    const std::size_t quote = rest_.find('"', 1);
    if (quote == string_view::npos) return false;
    label = rest_.substr(1, quote - 1);
    rest_.remove_prefix(quote + 1);
  } else {
    label = rest_.substr(0, rest_.find_first_of(kClosing));
    rest_.remove_prefix(label.size());
    while (label.ends_with('/') || label.ends_with('\\')) label.remove_suffix(1);
  }
  const std::size_t closed = rest_.find_first_of(kClosing);
  if (closed == string_view::npos) return false;
  rest_.remove_prefix(std::min(rest_.find_first_not_of(kClosing, closed), rest_.size()));
  return true;
}

// Parses a link: "-->", "---", "-.->", "==>", "--o", "-- text -->" or "-->|text|".
bool MermaidLines::take_link(std::string_view& text) {
  text = {};
  if (link_at(rest_) != 0) return false;
  const auto take_shaft = [this] {
    const std::size_t begin = rest_[0] == '<' ? 1 : 0;
    const std::size_t end = std::min(rest_.find_first_not_of(kShafts, begin), rest_.size());
    rest_.remove_prefix(end);
    const bool mark = rest_.size() > 1 && (rest_[0] == 'o' || rest_[0] == 'x') && rest_[1] == ' ';
    const bool head = rest_.starts_with('>') || mark;
    if (head) rest_.remove_prefix(1);
    return head || end - begin > 2;
  };
  if (!take_shaft()) {
    const std::size_t end = link_at(rest_);
    text = trimmed(rest_.substr(0, end));
    rest_.remove_prefix(end);
    if (rest_.empty() || !take_shaft()) return false;
  }
  skip_blanks();
  if (!rest_.starts_with('|')) return true;
  const std::size_t bar = rest_.find('|', 1);
  if (bar == string_view::npos) return false;
  text = trimmed(rest_.substr(1, bar - 1));
  rest_.remove_prefix(bar + 1);
  return true;
}

bool MermaidLines::join(const Group& from, const Group& to, std::string_view text) {
  constexpr std::size_t kMost = 4096;  // the most links that one arrow may imply
  if (from.size() * to.size() > kMost) return false;
  for (const string_view tail : from) {
    for (const string_view head : to) {
      links_.push_back(rising_ ? MermaidLink{tail, head, text} : MermaidLink{head, tail, text});
    }
  }
  return true;
}

}  // namespace spiraltorch::io
