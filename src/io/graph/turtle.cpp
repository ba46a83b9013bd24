// Reads Turtle as triples, with an explicit stack for brackets.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/rdf.hpp"
#include "io/graph/turtle_terms.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

constexpr std::size_t kDeepestTurtle = 10'000;  // the limit on nested brackets

/// Reads Turtle, N-Triples, N-Quads and TriG. All named graphs are merged into one.
class TurtleTable final : public RdfTable {
 public:
  explicit TurtleTable(Opening o)
      : RdfTable(o), terms_(*this, std::move(o.bytes), o.options.longest_object) {}

 private:
  enum class Next : std::uint8_t { subject, predicate, object, end };
  /// A statement, or the content of brackets.
  struct Level {
    char closing;
    Next next = Next::subject;
    bool may_end = false;   // whether the level may close where a predicate is expected
    std::string subject{};  // in a list, its last cell
    std::string predicate{};
    std::string first{};  // in a list, its first cell
  };

  bool parse() override {
    const int next = terms_.peek();
    set_line(terms_.line());
    if (next == Characters::kEnd && !in_graph_) return false;
    if (terms_.take(in_graph_ ? '}' : '{')) {
      in_graph_ = !in_graph_;
      return true;
    }
    if (terms_.take_declaration()) return true;
    if (!in_graph_) (void)terms_.take_word("graph");
    levels_.push_back({'.'});
    while (!levels_.empty()) read_statement();
    return true;
  }

  void read_statement() {
    (void)terms_.peek();
    set_line(terms_.line());
    Level& level = levels_.back();
    if (level.closing == ')') {
      if (terms_.take(')')) {
        close();
      } else {
        read_node();
      }
      return;
    }
    switch (level.next) {
      case Next::predicate:
        read_predicate(level);
        break;
      case Next::end:
        read_end(level);
        break;
      default:
        read_node();
    }
  }

  void read_predicate(Level& level) {
    while (level.may_end && terms_.take(';')) {
    }
    if (level.may_end && take_closing(level)) {
      close();
      return;
    }
    if (levels_.size() == 1 && level.predicate.empty() && !in_graph_ && terms_.take('{')) {
      in_graph_ = true;
      levels_.clear();
      return;
    }
    terms_.read_predicate(level.predicate);
    level.next = Next::object;
  }

  void read_end(Level& level) {
    const int next = terms_.peek();
    const bool graph = next == '<' || next == '_';
    if (terms_.take(',')) {
      level.next = Next::object;
    } else if (terms_.take(';')) {
      level.next = Next::predicate;
      level.may_end = true;
    } else if (take_closing(level)) {
      close();
    } else if (graph && level.closing == '.') {
      terms_.read(term_);
      if (!terms_.take('.')) terms_.refuse_next("a full stop");
      close();
    } else {
      terms_.refuse_next(spiraltorch::text("'", level.closing, "', ';' or ','"));
    }
  }

  // Consumes the level's closing character. The last statement of a graph needs no full stop.
  [[nodiscard]] bool take_closing(const Level& level) {
    const bool graph_ends = in_graph_ && level.closing == '.' && terms_.peek() == '}';
    return graph_ends || terms_.take(level.closing);
  }

  void read_node() {
    if (terms_.take('[')) {
      open({']', Next::predicate, true, new_blank()});
    } else if (terms_.take('(')) {
      open({')'});
    } else {
      terms_.read(term_);
      take_node(term_);
    }
  }

  void open(Level level) {
    if (levels_.size() == kDeepestTurtle) {
      refuse(spiraltorch::text("more than ", kDeepestTurtle, " brackets inside each other"),
             "fewer");
    }
    levels_.push_back(std::move(level));
  }

  // Closes brackets, which denote a blank node or the first cell of a list.
  void close() {
    Level closed = std::move(levels_.back());
    levels_.pop_back();
    if (levels_.empty()) return;
    if (closed.closing == ')' && !closed.first.empty()) triple(closed.subject, kRdfRest, {kRdfNil});
    TurtleTerm node{std::move(closed.closing == ')' ? closed.first : closed.subject)};
    if (node.text.empty()) node.text = kRdfNil;
    take_node(node);
    if (levels_.back().next == Next::predicate) levels_.back().may_end = closed.closing == ']';
  }

  void take_node(const TurtleTerm& term) {
    Level& level = levels_.back();
    if (level.closing == ')') {
      take_item(level, term);
    } else if (level.next == Next::object) {
      tell(level.subject, level.predicate, term);
      level.next = Next::end;
    } else {
      if (term.literal)
        refuse(spiraltorch::text("a text '", shown(term.text), "' as a subject"), "an address");
      level.subject = term.text;
      level.next = Next::predicate;
    }
  }

  void take_item(Level& list, const TurtleTerm& term) {
    const TurtleTerm cell{new_blank()};
    if (list.first.empty()) {
      list.first = cell.text;
    } else {
      tell(list.subject, kRdfRest, cell);
    }
    tell(cell.text, kRdfFirst, term);
    list.subject = cell.text;
  }

  void tell(const std::string& subject, std::string_view predicate, const TurtleTerm& object) {
    triple(subject, predicate, {object.text, object.literal, object.language, object.datatype});
  }

  TurtleTerms terms_;
  std::vector<Level> levels_;
  TurtleTerm term_;
  bool in_graph_ = false;  // inside a TriG graph: "<g> { … }"
};

constexpr std::string_view kTurtleSpace = " \t\r\n";

// Removes and returns the first line that is neither blank nor a comment.
std::string_view next_turtle_line(std::string_view& head) {
  for (;;) {
    head.remove_prefix(std::min(head.find_first_not_of(kTurtleSpace), head.size()));
    const std::string_view line = head.substr(0, head.find_first_of("\r\n"));
    head.remove_prefix(line.size());
    if (!line.starts_with('#')) return line.substr(0, line.find_last_not_of(kTurtleSpace) + 1);
  }
}

// Removes and returns a line's first word.
std::string_view next_turtle_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find_first_of(" \t"));
  line.remove_prefix(word.size());
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  return word;
}

// Returns whether a line is a declaration such as "@prefix a: <b>" or "BASE <b>".
bool is_turtle_declaration(std::string_view line) {
  const std::string word = small_letters(next_turtle_word(line));
  if (word == "@prefix" || word == "prefix") {
    const std::size_t colon = line.find(':');
    return colon < line.find('<') && line.find('<') != std::string_view::npos;
  }
  return (word == "@base" || word == "base") && line.starts_with('<');
}

// Returns whether a line is a statement such as "<a:b> <c:d> … .". The rows of a table of triples
// lack the final full stop.
bool is_turtle_statement(std::string_view line) {
  const bool ends = line.ends_with('.') || line.ends_with(';') || line.ends_with(',');
  const std::string_view subject = next_turtle_word(line);
  const bool address = subject.starts_with('<') && subject.ends_with('>') &&
                       subject.find(':') != std::string_view::npos;
  const std::string_view predicate = next_turtle_word(line);
  return ends && (address || subject.starts_with(kRdfBlank)) && line.size() > 1 &&
         (predicate == "a" || (predicate.starts_with('<') && predicate.ends_with('>')));
}

// Detects OWL's functional and Manchester syntaxes, which are not supported.
bool is_owl_text(std::string_view line) {
  const bool begins = line.starts_with("Prefix(") || line.starts_with("Ontology(") ||
                      line.starts_with("Prefix: ") || line.starts_with("Ontology: ");
  return begins && line.find('<') != std::string_view::npos;
}

}  // namespace

bool is_turtle(std::string_view head) {
  const std::string_view line = next_turtle_line(head);
  if (is_turtle_declaration(line) || is_turtle_statement(line) || is_owl_text(line)) return true;
  const bool alone = line.ends_with('>') && line.find_first_of(" \t") == std::string_view::npos;
  return alone && is_turtle_statement(spiraltorch::text(line, " ", next_turtle_line(head)));
}

std::unique_ptr<Table> open_turtle(Opening opening) {
  return std::make_unique<TurtleTable>(std::move(opening));
}

}  // namespace spiraltorch::io
