#include <algorithm>
#include <array>
#include <span>

#include "base/index.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/text_name.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/csv.hpp"
#include "io/formulas.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// `Hierarchy::write_tsv`: one child and its parent per line. The header is written only if the file
// has weights, or would be read back differently without it.
namespace spiraltorch {
namespace write {
namespace {

constexpr const char* kWritePairs = "write_tsv";

void check_pair_name(const std::string& name) {
  constexpr std::string_view kBreaking{"\t\r\n\0", 4};
  const bool plain = read::stripped(name).size() == name.size();
  if (name.find_first_of(kBreaking) == std::string::npos && name[0] != '#' && plain) return;
  fail(Errc::invalid_value, kWritePairs,
       text("name: got '", shown(name),
            "', expected one without tabs, line ends and NULs, without white space around it, ",
            "that does not begin with '#'"));
}

// Quotes a name that begins with a quote, or that could be taken for a ruler line of a table.
void put_pair_name(std::string& out, const std::string& name) {
  if (name[0] != '"' && name[0] != '(' && read::has_letter_or_digit(name)) {
    out += name;
  } else {
    io::put_quoted(out, name);
  }
}

// Whether a parent without a row of its own would be read as no parent, or as several.
bool is_ambiguous_parent(std::string_view name) {
  return name == "0" || name == "-1" || name == "NA" || read::is_missing_value(name) ||
         !read::has_letter_or_digit(name) || name.find_first_of("|;,") != std::string_view::npos;
}

std::string pairs_text(const Hierarchy& h, bool weighted, bool guard_formulas) {
  std::vector<std::string> names = h.nodes();
  if (guard_formulas) std::ranges::transform(names, names.begin(), io::guarded);
  std::vector<bool> has_row(names.size(), false), linked(has_row);
  std::string out;
  for (const Edge& e : h.edges()) {
    check_interrupt();
    const auto child = at(e.child), parent = at(e.parent);
    put_pair_name(out, names[child]);
    put_pair_name(out += '\t', names[parent]);
    if (weighted) out += '\t' + to_text(e.weight);
    out += '\n';
    has_row[child] = linked[child] = linked[parent] = true;
  }
  for (std::size_t i = 0; i < names.size(); ++i) {
    check_interrupt();
    if (has_row[i] || (linked[i] && !is_ambiguous_parent(names[i]))) continue;
    put_pair_name(out, names[i]);
    out += weighted ? "\t\t\n" : "\t\n";
  }
  return out;
}

}  // namespace
}  // namespace write

void Hierarchy::write_tsv(const std::string& path, bool guard_formulas) const {
  check_text_name(write::kWritePairs, path, "*.tsv");
  for (const std::string& name : nodes()) {
    check_interrupt();
    write::check_pair_name(name);
  }
  const bool weighted = write::is_weighted(*this);
  std::string whole = write::pairs_text(*this, weighted, guard_formulas);
  if (weighted || write::find_table_fault(*this, whole, false, guard_formulas)) {
    whole.insert(0, weighted ? "child\tparent\tweight\n" : "child\tparent\n");
    if (const auto fault = write::find_table_fault(*this, whole, false, guard_formulas)) {
      fail(Errc::invalid_value, write::kWritePairs, *fault);
    }
  }
  const std::array parts{std::as_bytes(std::span(whole))};
  write_file(write::kWritePairs, path, parts);
}

}  // namespace spiraltorch
