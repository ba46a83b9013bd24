#include "hierarchy/read/reading_search.hpp"

#include <unordered_map>
#include <utility>

#include "base/strings.hpp"
#include "hierarchy/cycles.hpp"
#include "hierarchy/read/normalize_nodes.hpp"
#include "hierarchy/read/rows.hpp"
#include "hierarchy/readers.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether a trial reading has edges that the result lacks. Edges are compared by labels, since one
// reading may use ids where the other uses labels.
bool has_other_edges(const HierarchyBuilder& trial, const HierarchyBuilder& result,
                     bool is_turned) {
  std::unordered_map<std::string_view, std::vector<std::string_view>> parents;
  for (const Edge& edge : trial.edges()) {
    parents[trial.names().label(edge.child)].push_back(trial.names().label(edge.parent));
  }
  for (Edge edge : result.edges()) {
    if (is_turned) std::swap(edge.child, edge.parent);
    const auto own = parents.find(result.names().label(edge.child));
    if (own != parents.end()) std::erase(own->second, result.names().label(edge.parent));
  }
  return std::ranges::any_of(parents, [](const auto& own) { return !own.second.empty(); });
}

// Reads the first records with candidate options, and returns whether they are worth advising. Any
// error only rules the candidate out, since it must not replace the caller's own result or error.
bool explains_more(const ReadingSearch& search, ReadOptions options) try {
  io::TableHead& sample = search.e.sample;
  if (!options.children.empty()) return Hierarchy::read_text(sample.line(0), options).size() > 0;
  if (!options.header) options.header = search.e.options.header;
  const Evidence given(sample, options);
  const TableLayout layout = given_layout(given, options);
  HierarchyBuilder trial = read_rows(sample, sample, layout);
  if (search.result) return has_other_edges(trial, *search.result, search.layout->is_turned);

  const Shape shape = shape_of(trial);
  return (!options.layout || 2 * shape.roots <= shape.nodes) &&
         find_type_fault(given, layout).empty() &&
         find_shape_fault(given, layout, trial.finish()).empty();
} catch (const Error&) {
  return false;
}

}  // namespace

std::string parents_option(const Evidence& e, std::size_t child, const Columns& parents) {
  const Header header = e.likely_header();
  ReadOptions options{.columns = {header.column(child)}};
  for (const std::size_t c : parents) options.parents.push_back(header.column(c));
  return pasteable(options);
}

std::string advise_further_parents(const Evidence& e, const Link& link) {
  Columns parents = find_parent_columns(e, link.child);
  std::erase(parents, link.parent);
  if (parents.empty()) return {};
  std::vector<std::string> names;
  for (const std::size_t c : parents) names.push_back(e.likely_header().describe(c));
  parents.insert(parents.begin(), link.parent);
  return text(" (this leaves out any parents in ", join(names, " and "), "; ",
              parents_option(e, link.child, parents), " reads them too)");
}

bool ReadingSearch::offer(const ReadOptions& options, std::string_view before,
                          std::string_view after) {
  const auto has_them = [own = pasteable(options)](const std::string& earlier) {
    return earlier.find(own) != std::string::npos;
  };
  if (std::ranges::any_of(advice, has_them) || !explains_more(*this, options)) return false;
  advice.push_back(text(before, pasteable(options), after));
  return true;
}

bool ReadingSearch::offer(const Link& link, std::string_view before, std::string_view after) {
  const Header header = layout != nullptr ? layout->header() : e.likely_header();
  return offer(header.options_for({link.child, link.parent}), before,
               text(advise_further_parents(e, link), after));
}

std::string suggest_options(const Evidence& e) {
  ReadOptions options = e.options;
  if (e.likely_header().skip > e.skip) options.header = true;
  const Evidence titled(e.sample, options);
  ReadingSearch search{titled};
  offer_layouts(search);
  std::string out = join(search.advice, "");
  if (e.usable.size() < 2) return out;
  return out + "columns=(child, parent), by name or number, if two columns are edges";
}

void refuse_detected(const Evidence& e, std::string cause,
                     const std::vector<PlausibleReading>& readings) {
  ReadOptions options = e.options;
  if (e.maybe_header && resembles_header(e.sample)) options.header = true;
  const Evidence titled(e.sample, options, {.has_all_rows = true});
  ReadingSearch search{titled};
  if (!options.layout && !names_columns(options)) {
    offer_node_layouts(search);
    offer_columns_in_order(search);
  }
  if (!search.advice.empty()) cause += ". Pass " + join(search.advice, "");
  if (cause.ends_with("; ")) cause.resize(cause.size() - 2);
  refuse_readings(e.sample, cause, readings);
}

void refuse_ambiguous(const Evidence& e, std::string_view got, std::string_view remedy) {
  refuse_detected(e, text("the table is ambiguous, with ", got, ". To decide: ", remedy), {});
}

void refuse_cycle(const Evidence& e, const TableLayout& layout, const Hierarchy& edges) {
  e.sample.fail_file(text(
      "no hierarchy was found: ", e.describe(layout.child), " and ", e.describe(layout.parents[0]),
      " form a cycle, ", describe_cycle(edges), ". Correct one of these rows, or pass ",
      pasteable(spell_out(e, layout)), advise_further_parents(e, {layout.child, layout.parents[0]}),
      " to read them as they are, and then use without_cycles (--cycles)", kOtherLayout));
}

void refuse_table(const Evidence& e, const std::string& reason) {
  const std::string advice = suggest_options(e);
  e.sample.fail_file(text("no hierarchy was found in ", e.describe_columns(), reason,
                          advice.empty() ? "" : ". Pass ", advice, kOtherLayout));
}

void refuse_links(const Evidence& e, const Link& one, const Link& other) {
  ReadingSearch search{e};
  for (const Link& link : {one, other}) search.offer(link);
  if (search.advice.empty()) refuse_table(e, "");
  refuse_ambiguous(e,
                   text(e.describe(one.parent), " as parents of ", e.describe(one.child), ", or ",
                        e.describe(other.parent), " as parents of ", e.describe(other.child)),
                   join(search.advice, " or "));
}

void refuse_link(const Evidence& e, const Link& link, const char* other) {
  ReadingSearch search{e};
  if (!search.offer(link, "", " for the first")) refuse_table(e, "");
  refuse_ambiguous(
      e,
      text(e.describe(link.parent), " as parents of ", e.describe(link.child), ", or as ", other),
      search.advice[0]);
}

}  // namespace spiraltorch::read
