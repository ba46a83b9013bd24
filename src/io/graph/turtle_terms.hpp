// The tokenizer of Turtle and N-Triples.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "io/graph/rdf_words.hpp"
#include "io/lines.hpp"
#include "io/table.hpp"

namespace spiraltorch::io {

/// A subject, a predicate or an object.
struct TurtleTerm {
  std::string text;  ///< an absolute IRI, a blank node ("_:a"), or a literal's text
  bool literal = false;
  std::string language{};
  std::string datatype{};
};

/// Reads terms, and resolves prefixes and escapes. Syntax errors are FormatErrors of `table`.
class TurtleTerms {
 public:
  TurtleTerms(const Table& table, std::unique_ptr<ByteSource> text, std::size_t longest)
      : table_(table), text_(std::move(text)), longest_(longest) {}

  /// The next byte after white space and comments, or `Characters::kEnd`.
  int peek();
  /// Consumes the byte that `peek` returns, if it equals `byte`.
  bool take(char byte);
  /// Consumes `word` if it comes next, in any case.
  bool take_word(std::string_view word);
  /// Consumes a prefix or base declaration, if one comes next.
  bool take_declaration();
  void read(TurtleTerm& term);
  /// Reads a predicate, for which "a" stands for rdf:type.
  void read_predicate(std::string& address);
  [[nodiscard]] std::int64_t line() const noexcept { return text_.line(); }
  [[noreturn]] void refuse_next(std::string_view expected);

 private:
  void declare(bool prefix);
  void read_address(std::string& out);
  void read_literal(TurtleTerm& term);
  void read_string(std::string& out);
  void read_escape(std::string& out);
  [[nodiscard]] std::uint32_t read_code(std::size_t digits);
  void read_number(std::string& out);
  void read_name(std::string& out);
  void expand(std::string& name);
  void take_part(std::string_view stops, std::string& out) {
    if (!text_.take_until(stops, out, longest_)) refuse_long();
  }
  [[noreturn]] void refuse_long() const {
    table_.refuse(text("a term of more than ", longest_, " bytes"), "a shorter one");
  }

  const Table& table_;
  Characters text_;
  std::size_t longest_;
  std::string base_;
  std::unordered_map<std::string, std::string, RdfHash, std::equal_to<>> prefixes_;
};

}  // namespace spiraltorch::io
