#include "io/csv_quoting.hpp"

#include <algorithm>

namespace spiraltorch::io {

void put_quoted(std::string& out, std::string_view cell) {
  out += '"';
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  out += '"';
}

// Escapes the characters that OWASP's "CSV Injection" lists, and their full-width forms.
std::string without_formula(std::string_view text) {
  const std::string_view rest = text.substr(std::min(text.find_first_not_of('\''), text.size()));
  bool runs = !rest.empty() && std::string_view("=+-@\t\r\n").find(rest[0]) != std::string::npos;
  for (const std::string_view wide : {"＝", "＋", "－", "＠"})
    runs = runs || rest.starts_with(wide);
  return runs ? std::string("'").append(text) : std::string(text);
}

std::string without_inner_formulas(std::string_view text) {
  std::size_t end = text.find(';');
  std::string out(text.substr(0, end));
  while (end != std::string_view::npos) {
    text.remove_prefix(end + 1);
    end = text.find(';');
    (out += ';') += without_formula(text.substr(0, end));
  }
  return out;
}

}  // namespace spiraltorch::io
