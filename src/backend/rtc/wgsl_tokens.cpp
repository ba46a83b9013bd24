#include "backend/rtc/wgsl_tokens.hpp"

#include <array>
#include <cctype>

namespace spiraltorch::rtc {
namespace {

bool is_letter(char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool is_digit(char c) { return std::isdigit(static_cast<unsigned char>(c)) != 0; }

constexpr std::array<std::string_view, 16> kPairs{
    "->", "&&", "||", "==", "!=", "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^=", "++", "--", "//"};

// The end of a numeric literal, including an exponent's sign.
std::size_t end_of_number(std::string_view text, std::size_t at) {
  const bool hexadecimal = text.substr(at).starts_with("0x") || text.substr(at).starts_with("0X");
  for (std::size_t i = at; i < text.size(); ++i) {
    const char c = text[i];
    const char before = i == at ? '\0' : text[i - 1];
    const bool exponent = hexadecimal ? before == 'p' : before == 'e' || before == 'E';
    if (is_digit(c) || is_letter(c) || c == '.' || (exponent && (c == '+' || c == '-'))) continue;
    return i;
  }
  return text.size();
}

}  // namespace

std::vector<Token> tokens_of(std::string_view wgsl) {
  std::vector<Token> out;
  for (std::size_t at = 0; at < wgsl.size();) {
    const char c = wgsl[at];
    if (std::isspace(static_cast<unsigned char>(c)) != 0) {
      ++at;
      continue;
    }
    std::size_t end = at + 1;
    Token::Kind kind = Token::Kind::sign;
    if (is_letter(c)) {
      kind = Token::Kind::word;
      while (end < wgsl.size() && (is_letter(wgsl[end]) || is_digit(wgsl[end]))) ++end;
    } else if (is_digit(c) || (c == '.' && end < wgsl.size() && is_digit(wgsl[end]))) {
      kind = Token::Kind::number;
      end = end_of_number(wgsl, at);
    } else {
      for (const std::string_view pair : kPairs) {
        if (wgsl.substr(at).starts_with(pair)) end = at + 2;
      }
      if (wgsl.substr(at, end - at) == "//") {
        at = wgsl.find('\n', at);
        if (at == std::string_view::npos) break;
        continue;
      }
    }
    out.push_back({kind, wgsl.substr(at, end - at)});
    at = end;
  }
  out.push_back({});
  return out;
}

}  // namespace spiraltorch::rtc
