#include "embed/write/cells.hpp"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "embed/read/cell_name.hpp"
#include "embed/read/unicode_form.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::write {
namespace {

// With other ids for the nodes, where any are given.
std::vector<std::tuple<std::int32_t, std::int32_t, double>> sorted_edges(
    const Hierarchy& h, const std::vector<std::int32_t>& ids) {
  std::vector<std::tuple<std::int32_t, std::int32_t, double>> out;
  out.reserve(h.edges().size());
  const auto id = [&](std::int32_t node) {
    return ids.empty() ? node : ids[static_cast<std::size_t>(node)];
  };
  for (const Edge& e : h.edges()) {
    check_interrupt();
    out.emplace_back(id(e.child), id(e.parent), e.weight);
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace

void put_quoted(std::string& out, std::string_view cell) {
  out += '"';
  for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
  out += '"';
}

// The signs that OWASP's "CSV Injection" lists, full-width ones too.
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

std::optional<std::string> fault_of_table(const Hierarchy& h, std::string_view table, bool labels) {
  try {
    const Hierarchy back = Hierarchy::read_text(table);
    std::vector<std::int32_t> ids;  // of the nodes in what is read
    bool same = back.len() == h.len();
    for (std::int32_t i = 0; std::cmp_less(i, h.len()); ++i) {
      check_interrupt();
      const std::string& name = h.nodes()[static_cast<std::size_t>(i)];
      ids.push_back(back.contains(name) ? back.index(name) : -1);
      const bool kept =
          ids.back() >= 0 && back.nodes()[static_cast<std::size_t>(ids.back())] == name;
      if (!kept && (!read::whole_part(name).empty() || read::may_compose(name))) {
        return text("name: got '", shown(name),
                    "', which would be read as another, expected a name like 'n", name, "'");
      }
      same = same && kept && (!labels || back.label(ids.back()) == h.label(i));
    }
    if (same && sorted_edges(h, ids) == sorted_edges(back, {})) return {};
  } catch (const Error&) {  // told below
  }
  return "names: got some that are read as a header or make the table look like another form, "
         "expected others, or another format, such as json";
}

}  // namespace spiraltorch::write
