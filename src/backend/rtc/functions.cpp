#include "backend/rtc/functions.hpp"

#include <array>
#include <cctype>
#include <map>
#include <utility>

#include "spiraltorch/base/text.hpp"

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

class Arranger {
 public:
  Arranger(const std::vector<Function>& functions, const std::set<std::string>& members,
           std::size_t large)
      : functions_(functions), members_(members), large_(large), facts_(functions.size()) {
    for (std::size_t i = 0; i < functions.size(); ++i) numbers_[functions[i].name] = i;
    for (std::size_t i = 0; i < functions.size(); ++i) read(i);
  }

  Arrangement run() {
    Arrangement out;
    std::string bodies;
    for (std::size_t i = 0; i < functions_.size(); ++i) {
      const Function& f = functions_[i];
      const Facts& facts = settled(i);
      if (!facts.is_free) {
        out.members += text("  DEVICE ", f.head, ' ', f.body, '\n');
        continue;
      }
      const char* kind = facts.stands ? "LARGE " : "DEVICE ";
      out.free += text(kind, f.head, ";\n");
      bodies += text(kind, f.head, ' ', f.body, '\n');
    }
    out.free += bodies;
    return out;
  }

 private:
  struct Facts {
    std::vector<std::size_t> calls;
    std::size_t words = 0;  // including inlined calls, once `settled` has run
    std::size_t callers = 0;
    bool reads_member = false;
    bool is_settled = false;
    bool is_free = false;
    bool stands = false;  // true if the function is not inlined
  };

  void read(std::size_t i) {
    const Function& f = functions_[i];
    std::string_view before;
    for (const Token& token : tokens_of(f.body)) {
      const std::string word(token.text);
      const bool names = token.kind == Token::Kind::word && before != "." && !f.own.contains(word);
      before = token.text;
      if (token.kind == Token::Kind::word) ++facts_[i].words;
      if (!names) continue;
      facts_[i].reads_member = facts_[i].reads_member || members_.contains(word);
      const auto called = numbers_.find(word);
      if (called == numbers_.end()) continue;
      facts_[i].calls.push_back(called->second);
      ++facts_[called->second].callers;
    }
  }

  // Computes and caches a function's `Facts`. WGSL has no recursion, so this terminates.
  Facts& settled(std::size_t i) {
    Facts& f = facts_[i];
    if (std::exchange(f.is_settled, true)) return f;
    f.is_free = !f.reads_member;
    for (const std::size_t called : f.calls) {
      const Facts& other = settled(called);
      f.is_free = f.is_free && other.is_free;
      if (!other.stands) f.words += other.words;
    }
    f.stands = f.is_free && f.callers > 1 && f.words > large_;
    return f;
  }

  const std::vector<Function>& functions_;
  const std::set<std::string>& members_;
  std::size_t large_;
  std::vector<Facts> facts_;
  std::map<std::string, std::size_t> numbers_;
};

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

Arrangement arranged(const std::vector<Function>& functions, const std::set<std::string>& members,
                     std::size_t large) {
  return Arranger(functions, members, large).run();
}

}  // namespace spiraltorch::rtc
