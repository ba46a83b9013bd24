#include "backend/rtc/translate.hpp"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <vector>

#include "backend/rtc/functions.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::rtc {
namespace {

using Kind = Token::Kind;

// C++ keywords, and names that vendors' headers define.
const std::set<std::string_view> kTaken{
    "and",    "auto",     "char",  "class",    "delete",    "double",   "enum",    "explicit",
    "export", "far",      "float", "friend",   "goto",      "half",     "inline",  "int",
    "long",   "mutable",  "near",  "new",      "not",       "or",       "private", "protected",
    "public", "register", "short", "signed",   "sizeof",    "static",   "struct",  "template",
    "this",   "throw",    "try",   "typename", "union",     "unsigned", "using",   "virtual",
    "void",   "volatile", "xor",   "operator", "namespace", "fma",      "round"};

// Functions that the prelude replaces by shorter versions, which rely on strict floating-point
// semantics or on 64-bit integers.
const std::set<std::string_view> kInPrelude{"hide", "two_prod", "uniform_value", "wide_product"};

// Functions with more tokens than this, counting their callees, are not inlined. With native double
// pairs each token generates less code, so the limit is higher.
constexpr std::size_t kLarge = 250;
constexpr std::size_t kLargeWithNativePairs = 1000;

// The prelude's expression for each WGSL built-in value.
const std::map<std::string_view, std::string_view> kBuiltins{
    {"workgroup_id", "workgroup_id()"},
    {"num_workgroups", "num_workgroups()"},
    {"local_invocation_index", "threadIdx.x"}};

bool is_swizzle(std::string_view word) {
  return word.size() >= 2 && word.size() <= 4 &&
         word.find_first_not_of("xyzw") == std::string_view::npos;
}

struct Variable {
  std::string type;
  std::string name;
  std::string value;  // empty without an initialiser
};

class Translator {
 public:
  Translator(std::string_view name, std::string_view wgsl, const NativeParts& parts)
      : name_(name), native_(parts), all_(tokens_of(wgsl)) {
    const std::vector<Token> given = tokens_of(parts.pairs);
    for (std::size_t i = 0; i + 3 < given.size(); ++i) {
      if (given[i].text == "DEVICE" && given[i + 3].text == "(")
        replaced_.insert(given[i + 2].text);
    }
    for (std::size_t i = 0; i + 1 < all_.size(); ++i) {
      if (all_[i].text == "struct") structs_.insert(all_[i + 1].text);
    }
  }

  Translation run() {
    while (now().kind != Kind::end) declaration();
    const Arrangement made =
        arranged(functions_, names_, has_native_pairs() ? kLargeWithNativePairs : kLarge);
    std::string head = "Arguments arguments) {\n";
    std::string call =
        native_.main.empty() ? text("kernel.main_(", given_, ')') : "native_main(kernel)";
    if (native_.takes_list) {
      head =
          "ArgumentList list) {\n"
          "  const ListedArguments& arguments = list.all[listed_dispatch(list)];\n";
      call = "kernel.run(workgroup() - arguments.first, threadIdx.x)";
    }
    return {
        text(native_.pairs, "namespace {\n", head_, shared_, made.free, "struct Kernel {\n", bound_,
             members_, made.members, "};\n", native_.main,
             "}\nextern \"C\" __global__ void __launch_bounds__(", threads_, ") ", kEntry,
             "(const GRID_CONSTANT ", head, "  Kernel kernel{", started_, "};\n  ", call, ";\n}\n"),
        count_of_threads()};
  }

 private:
  [[nodiscard]] bool has_native_pairs() const { return !native_.pairs.empty(); }

  // --- tokens --------------------------------------------------------------------------------
  [[nodiscard]] const Token& now(std::size_t ahead = 0) const {
    return all_[std::min(at_ + ahead, all_.size() - 1)];
  }
  [[nodiscard]] bool is(std::string_view sign) const { return now().text == sign; }
  // Whether two tokens are adjacent, as the halves of a shift operator are.
  [[nodiscard]] bool is_joined(std::string_view first, std::string_view second) const {
    return is(first) && now(1).text == second &&
           now().text.data() + now().text.size() == now(1).text.data();
  }
  bool take(std::string_view sign) {
    if (!is(sign)) return false;
    ++at_;
    return true;
  }
  std::string_view next() { return all_[std::min(at_++, all_.size() - 1)].text; }
  void expect(std::string_view sign) {
    if (take(sign)) return;
    std::string near;
    for (std::size_t i = at_ < 8 ? 0 : at_ - 8; i < std::min(at_ + 4, all_.size()); ++i) {
      near += text(all_[i].text, ' ');
    }
    fail(Errc::internal, name_,
         text("kernel text: got '", now().text, "' in '", near, "', expected '", sign, "'"));
  }
  std::string word() {
    const std::string_view found = next();
    return kTaken.contains(found) ? text(found, '_') : std::string(found);
  }

  // --- types ---------------------------------------------------------------------------------
  std::string type() {
    const std::string_view name = next();
    if (name == "array") {
      expect("<");
      const std::string element = type();
      std::string count;
      if (take(",")) count = expression(">");
      expect(">");
      return count.empty() ? element + '*' : text("array<", element, ", (", count, ")>");
    }
    if (name == "atomic" || name == "ptr") {
      expect("<");
      if (name == "ptr") {
        next();  // the address space
        expect(",");
      }
      const std::string inner = type();
      expect(">");
      return name == "ptr" ? inner + '*' : inner;
    }
    if (name.starts_with("vec") && name.size() == 4) {
      if (!take("<")) return std::string(name);  // the type is inferred from the arguments
      const std::string inner = type();
      expect(">");
      return text(name, '<', inner, '>');
    }
    return std::string(name);
  }
  [[nodiscard]] bool begins_type_with_list() const {
    const std::string_view name = now().text;
    return now(1).text == "<" &&
           (name == "array" || name == "bitcast" || (name.starts_with("vec") && name.size() == 4));
  }

  // --- declarations --------------------------------------------------------------------------
  struct Attributes {
    std::string binding;
    std::string builtin;
    std::string threads;
  };
  Attributes attributes() {
    Attributes out;
    while (take("@")) {
      const std::string_view name = next();
      if (!take("(")) continue;
      const std::string value = expression(")");
      expect(")");
      if (name == "binding") out.binding = value;
      if (name == "builtin") out.builtin = value;
      if (name == "workgroup_size") out.threads = value;
    }
    return out;
  }

  void declaration() {
    const Attributes found = attributes();
    const std::string_view kind = next();
    if (kind == "struct") return structure();
    if (kind == "alias") {
      const std::string name = word();
      expect("=");
      const std::string meaning = type();
      if (name != "Pair" || !has_native_pairs())
        head_ += text("using ", name, " = ", meaning, ";\n");
      expect(";");
    } else if (kind == "const") {
      const Variable made = variable();
      known_[made.name] = made.value;
      head_ += text("constexpr ", made.type.empty() ? "auto" : made.type, ' ', made.name, " = ",
                    made.value, ";\n");
    } else if (kind == "var") {
      global(found);
    } else if (kind == "fn") {
      function(found);
    } else if (kind != ";") {
      --at_;
      expect("a declaration");
    }
  }

  void structure() {
    const std::string name = word();
    expect("{");
    std::string fields;
    std::string given;
    while (!take("}")) {
      const Attributes found = attributes();
      const std::string field = word();
      fields_.insert(std::string(field));
      expect(":");
      fields += text("  ", type(), ' ', field, ";\n");
      take(",");
      if (found.builtin.empty()) continue;
      given += text(given.empty() ? "" : ", ", builtin(found.builtin));
    }
    take(";");
    head_ += text("struct ", name, " {\n", fields, "};\n");
    if (!given.empty()) builtin_structs_[name] = text(name, '{', given, '}');
  }

  std::string builtin(const std::string& name) {
    const auto found = kBuiltins.find(name);
    if (found != kBuiltins.end()) return std::string(found->second);
    fail(Errc::internal, name_,
         text("kernel text: got the builtin '", name, "', expected a known one"));
  }

  // name [: type] [= value];
  Variable variable() {
    Variable out;
    out.name = word();
    own_.insert(out.name);
    if (take(":")) out.type = type();
    if (take("=")) out.value = expression(";");
    take(";");
    return out;
  }

  void global(const Attributes& found) {
    expect("<");
    const std::string_view space = next();
    while (!take(">")) next();
    const Variable made = variable();
    if (space != "workgroup") names_.insert(made.name);
    if (space == "private") {
      members_ += text("  ", made.type, ' ', made.name, made.value.empty() ? "{}" : " = ",
                       made.value, ";\n");
    } else if (space == "workgroup") {
      shared_ += text("__shared__ ", made.type, ' ', made.name, ";\n");
    } else if (space == "uniform") {
      bound_ += text("  const ", made.type, ' ', made.name, ";\n");
      started_ += text(started_.empty() ? "" : ", ", "*reinterpret_cast<const ", made.type,
                       "*>(arguments.words)");
    } else {
      bound_ += text("  ", made.type, " const ", made.name, ";\n");
      started_ += text(started_.empty() ? "" : ", ", "static_cast<", made.type,
                       ">(arguments.bindings[(", found.binding, ") - 1])");
    }
  }

  void function(const Attributes& found) {
    const bool is_main = !found.threads.empty();
    const std::string name = word() + (is_main ? "_" : "");
    std::string parameters;
    own_.clear();
    expect("(");
    while (!take(")")) {
      const Attributes of = attributes();
      const std::string parameter = word();
      own_.insert(parameter);
      expect(":");
      const std::string kind = type();
      parameters += text(parameters.empty() ? "" : ", ", kind, ' ', parameter);
      take(",");
      if (!is_main) continue;
      given_ += text(given_.empty() ? "" : ", ",
                     of.builtin.empty() ? builtin_structs_[kind] : builtin(of.builtin));
    }
    std::string result = "void";
    if (take("->")) {
      (void)attributes();
      result = type();
    }
    if (is_main) threads_ = found.threads;
    expect("{");
    const std::string body = block();
    if (replaced_.contains(name)) return;
    functions_.push_back({name, text(result, ' ', name, '(', parameters, ')'), body, own_});
  }

  // --- statements ----------------------------------------------------------------------------
  // Translates a block whose opening brace has been consumed.
  std::string block() {
    std::string out = "{\n";
    while (!take("}")) {
      if (now().kind == Kind::end) expect("}");
      out += text("    ", statement(), '\n');
    }
    return out + "}";
  }

  std::string statement() {
    if (take("{")) return block();
    if (take(";")) return ";";
    if (take("let") || take("const")) {
      const Variable made = variable();
      return text("const ", made.type.empty() ? "auto" : made.type, ' ', made.name, " = ",
                  made.value, ';');
    }
    if (take("var")) return local() + ';';
    if (take("if")) return choice();
    if (take("loop")) {
      expect("{");
      return "for (;;) " + block();
    }
    if (take("while")) {
      const std::string condition = expression("{");
      expect("{");
      return text("while (", condition, ") ", block());
    }
    if (take("for")) return counted();
    if (take("switch")) return cases();
    if (take("return")) {
      const std::string value = is(";") ? "" : expression(";");
      expect(";");
      return text("return ", value, ';');
    }
    if (is("break") || is("continue")) {
      const std::string_view jump = next();
      expect(";");
      return text(jump, ';');
    }
    const std::string out = expression(";");
    expect(";");
    return out + ';';
  }

  std::string local() {
    const Variable made = variable();
    --at_;  // the caller consumes the semicolon
    if (made.value.empty()) return text(made.type, ' ', made.name, "{}");
    return text(made.type.empty() ? "auto" : made.type, ' ', made.name, " = ", made.value);
  }

  std::string choice() {
    const std::string condition = expression("{");
    expect("{");
    std::string out = text("if (", condition, ") ", block());
    if (!take("else")) return out;
    if (take("if")) return text(out, " else ", choice());
    expect("{");
    return text(out, " else ", block());
  }

  std::string counted() {
    expect("(");
    std::string begin;
    if (take("var")) {
      begin = local();
    } else if (!is(";")) {
      begin = expression(";");
    }
    expect(";");
    // Loops of a fixed length are unrolled, so that their iterations can share values.
    const bool unrolls = has_native_pairs() && now(2).kind == Kind::number && now(3).text == ";";
    const std::string condition = is(";") ? "" : expression(";");
    expect(";");
    const std::string step = is(")") ? "" : expression(")");
    expect(")");
    expect("{");
    return text(unrolls ? "\n#pragma unroll\n" : "", "for (", begin, "; ", condition, "; ", step,
                ") ", block());
  }

  std::string cases() {
    std::string out = text("switch (", expression("{"), ") {\n");
    expect("{");
    while (!take("}")) {
      if (take("default")) {
        out += "    default: ";
      } else {
        expect("case");
        do {
          out += is("default") ? "    default: " : "    case ";
          if (take("default")) continue;
          out += expression(":") + ": ";
        } while (take(",") && !is(":") && !is("{"));
      }
      take(":");
      expect("{");
      out += text(block(), " break;\n");
    }
    return out + "    }";
  }

  // --- expressions ---------------------------------------------------------------------------
  // Translates up to `end` or a comma outside brackets. WGSL requires parentheses wherever its
  // operator precedence differs from that of C++.
  std::string expression(std::string_view end) {
    std::string out;
    while (!is(end) && !is(",") && now().kind != Kind::end) {
      if (is_joined("<", "<") || is_joined(">", ">")) {
        const std::string_view half = next();
        next();
        const bool assigns = take("=");
        out += text(' ', half, half, assigns ? "= " : " ", amount());
      } else if (now().kind == Kind::sign && !is("(") && !is("[") && !is(".")) {
        const bool equal = is_joined("<", "=") || is_joined(">", "=");
        out += text(' ', next());
        if (equal) out += next();
        out += ' ';
      } else {
        out += operand();
      }
    }
    return out;
  }

  // A shift amount, modulo 32 as in WGSL.
  std::string amount() {
    const bool plain = now().kind == Kind::number;
    const std::string count = operand();
    return plain ? count : text("((", count, ") & 31u)");
  }

  std::string number() {
    std::string out(next());
    const bool hexadecimal = out.starts_with("0x");
    const bool whole = out.find_first_of(hexadecimal ? "p" : ".eE") == std::string::npos;
    if (whole && !hexadecimal && out.ends_with('f')) return out.insert(out.size() - 1, 1, '.');
    if (out.ends_with('u') || out.ends_with('f')) return out;
    if (out.ends_with('i')) out.pop_back();
    return whole ? out : out + 'f';
  }

  std::string list(std::string_view open, std::string_view close, std::string_view end) {
    std::string out(open);
    while (!take(end)) {
      if (now().kind == Kind::end) expect(end);
      out += expression(end);
      if (take(",")) out += is(end) ? "" : ", ";
    }
    return out.append(close);
  }

  // A primary expression with its calls, indices and member accesses.
  std::string operand() {
    std::string out;
    if (take("(")) {
      out = list("(", ")", ")");
    } else if (now().kind == Kind::number) {
      out = number();
    } else if (begins_type_with_list()) {
      const bool is_array = is("array");
      if (take("bitcast")) {
        expect("<");
        out = text("bitcast<", type(), '>');
        expect(">");
      } else {
        out = type();
      }
      expect("(");
      out += is_array ? list("{", "}", ")") : list("(", ")", ")");
    } else if (now().kind == Kind::word) {
      const bool makes = now(1).text == "(" && structs_.contains(now().text);
      const bool counts = is("array");  // an array's length and type are inferred from its values
      out = word();
      if (counts) out += "_of";
      if (makes) {
        next();
        out += list("{", "}", ")");
      }
    } else {
      expect("a value");
    }
    for (;;) {
      if (take("(")) {
        out += list("(", ")", ")");
      } else if (take("[")) {
        out += list("[", "]", "]");
      } else if (has_native_pairs() && is(".") && (now(1).text == "x" || now(1).text == "y")) {
        next();
        out = text(next(), "_of(", out, ')');
      } else if (take(".")) {
        const bool swizzle = is_swizzle(now().text) && !fields_.contains(now().text);
        out += text('.', word(), swizzle ? "_()" : "");
      } else {
        return out;
      }
    }
  }

  [[nodiscard]] std::uint32_t count_of_threads() const {
    std::string value = threads_;
    for (auto found = known_.find(value); found != known_.end(); found = known_.find(value)) {
      value = found->second;
    }
    std::uint32_t count = 0;
    const char* const end = value.data() + value.size();
    const std::string_view rest(std::from_chars(value.data(), end, count).ptr, end);
    if (count > 0 && (rest.empty() || rest == "u")) return count;
    fail(Errc::internal, name_,
         text("kernel text: got '", threads_, "' threads, expected a number or a constant"));
  }

  std::string_view name_;
  NativeParts native_;
  std::set<std::string_view> replaced_ = kInPrelude;  // functions that the prelude provides
  std::vector<Token> all_;
  std::size_t at_ = 0;
  std::set<std::string_view> structs_;
  std::set<std::string, std::less<>> fields_;
  std::map<std::string, std::string> builtin_structs_;  // how main's struct arguments are built
  std::map<std::string, std::string> known_;            // the constants' values
  std::string head_, shared_, bound_, members_;
  std::vector<Function> functions_;
  std::set<std::string> names_;  // names of the members
  std::set<std::string> own_;    // names declared in the current function
  std::string started_;          // the object's initialisers
  std::string given_;            // main's arguments
  std::string threads_;
};

}  // namespace

Translation translate(std::string_view name, std::string_view wgsl, const NativeParts& parts) {
  return Translator(name, wgsl, parts).run();
}

}  // namespace spiraltorch::rtc
