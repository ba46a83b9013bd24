#include <algorithm>
#include <utility>
#include <vector>

#include "base/index.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/write/formats.hpp"
#include "io/csv.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// Writes a hierarchy as CSV or TSV, with one row for each edge and each root. The columns are id,
// label, parent and weight; label and weight appear only if needed.
namespace spiraltorch::write {
namespace {

// Quotes a cell that has any common delimiter, begins like a comment, or has no letter or digit.
void put_cell(std::string& out, std::string_view text) {
  const bool plain = text.find_first_of(",;|\t\"\r\n") == std::string_view::npos &&
                     text.find_first_of("#(") != 0 && read::has_letter_or_digit(text);
  if (plain) {
    out += text;
    return;
  }
  io::put_quoted(out, text);
}

// Rejects names that readers would change: a quoted carriage return becomes a line feed, and a tab
// ends a cell.
void check_cells(const Hierarchy& h) {
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    for (const std::string* one : {&h.nodes()[at(i)], &h.label(i)}) {
      if (one->find_first_of("\t\r") == std::string::npos) continue;
      refuse_name(*one, "one without tabs and carriage returns, or another format, such as json");
    }
  }
}

std::string table_text(const Hierarchy& h, char delimiter, bool guard) {
  const auto put = [guard](std::string& out, const std::string& text) {
    put_cell(out, guard ? io::without_formula(io::without_inner_formulas(text)) : text);
  };
  const auto name = [&h](std::int32_t node) -> const std::string& { return h.nodes()[at(node)]; };
  const auto has_label = [&](const Edge& e) { return h.label(e.child) != name(e.child); };
  constexpr std::int32_t kNone = -1;
  std::vector<Edge> rows = h.edges();
  std::vector<bool> has_parent(h.nodes().size(), false);
  for (const Edge& e : h.edges()) has_parent[at(e.child)] = true;
  for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
    check_interrupt();
    if (!has_parent[at(i)]) rows.push_back({i, kNone});
  }
  // A labelled row comes first, and a name is not repeated as its label, so that readers detect the
  // label column.
  const auto labelled = std::find_if(rows.begin(), rows.end(), has_label);
  const bool labels = labelled != rows.end(), weights = is_weighted(h);
  if (labels) std::rotate(rows.begin(), labelled, labelled + 1);

  std::string out = "id";
  if (labels) (out += delimiter) += "label";
  (out += delimiter) += "parent";
  if (weights) (out += delimiter) += "weight";
  out += '\n';
  for (const Edge& row : rows) {
    check_interrupt();
    put(out, name(row.child));
    if (labels) out += delimiter;
    if (has_label(row)) put(out, h.label(row.child));
    out += delimiter;
    if (row.parent != kNone) put(out, name(row.parent));
    if (weights) (out += delimiter) += to_text(row.weight);
    out += '\n';
  }
  return out;
}

}  // namespace

std::string delimited_text(const Hierarchy& h, char delimiter, bool guard_formulas) {
  check_cells(h);
  std::string out = table_text(h, delimiter, guard_formulas);
  const auto fault = guard_formulas ? std::nullopt : find_table_fault(h, out, true);
  if (fault) fail(Errc::invalid_value, kWrite, *fault);
  return out;
}

}  // namespace spiraltorch::write
