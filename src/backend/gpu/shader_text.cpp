#include "backend/gpu/shader_text.hpp"

#include <charconv>

#include "backend/gpu/wgsl.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::gpu {
namespace {

// Returns the position after the brace that closes the one at `open`.
std::size_t past_block(std::string_view code, std::size_t open) {
  int depth = 0;
  for (std::size_t i = open; i < code.size(); ++i) {
    if (code[i] == '{') ++depth;
    if (code[i] == '}' && --depth == 0) return i + 1;
  }
  return code.size();
}

// Returns the value of a constant such as `const NAME: u32 = 5u;`, or -1 if there is none.
std::int64_t value_of(std::string_view code, std::string_view name) {
  const std::string head = text("const ", name, ": u32 = ");
  const std::size_t at = code.find(head);
  std::int64_t value = -1;
  if (at == std::string_view::npos) return value;
  std::from_chars(code.data() + at + head.size(), code.data() + code.size(), value);
  return value;
}

// Returns the body of the case for `value`. `clauses` begins after a switch's opening brace.
std::string_view chosen(std::string_view code, std::string_view clauses, std::int64_t value) {
  std::string_view fallback;
  for (std::size_t at = 0; (at = clauses.find_first_not_of(" \n", at)) != std::string_view::npos;) {
    const std::size_t open = clauses.find('{', at), end = past_block(clauses, open);
    if (open == std::string_view::npos) break;
    const std::string_view label = clauses.substr(at, clauses.find(':', at) - at);
    const std::string_view block = clauses.substr(open, end - open);
    if (label == "default") fallback = block;
    if (label.starts_with("case ") && value_of(code, label.substr(5)) == value) return block;
    at = end;
  }
  return fallback;
}

}  // namespace

std::string shader_text(std::span<const std::string_view> parts,
                        std::span<const Constant> constants) {
  std::string code;
  for (const Constant& c : constants) code += text("const ", c.name, ": u32 = ", c.value, "u;\n");
  for (const std::string_view part : parts) code.append(part).append("\n");
  if (code.find("@compute") == std::string::npos) {
    if (code.find("struct Thread ") == std::string::npos) code += wgsl::entry_thread;
    code += wgsl::entry;
  }
  for (const Constant& c : constants) {
    const std::string head = text("switch (", c.name, ") {");
    for (std::size_t at = 0; (at = code.find(head, at)) != std::string::npos;) {
      const std::size_t open = at + head.size() - 1, end = past_block(code, open);
      const std::string_view clauses = std::string_view(code).substr(open + 1, end - open - 2);
      code.replace(at, end - at, std::string(chosen(code, clauses, c.value)));
    }
  }
  return code;
}

}  // namespace spiraltorch::gpu
