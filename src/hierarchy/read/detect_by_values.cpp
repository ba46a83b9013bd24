#include <algorithm>
#include <array>
#include <unordered_map>
#include <unordered_set>

#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "spiraltorch/base/text.hpp"

// Rules for tables whose titles do not identify the columns, so that only the values can. The last
// rule takes the first column for the child and the second for the parent, as long as the values
// allow it.
namespace spiraltorch::read {
namespace {

// The fewest records for which a pattern in all of them is evidence.
constexpr std::size_t kFewestRecords = 3;

// Rejects many-to-many tables such as "recipe, ingredient", which are not hierarchies.
void reject_many_to_many(const Evidence& e, std::size_t first, std::size_t second) {
  if (e.options.reverse || !e.find_conflict(first, second) || !e.find_conflict(second, first)) {
    return;
  }
  // A list of pairs without a header is not ambiguous: by convention, the child comes first.
  const auto has_title = [&](std::size_t c) { return e.count(c, e.value(0, c)) == 1; };
  const bool titled = !e.titles.empty() || (has_title(first) && has_title(second));
  if (!titled || e.overlap(first, second)) return;
  refuse_ambiguous(e,
                   text(e.describe(first), " and ", e.describe(second),
                        ", each with several of the other, as children and parents or as parents "
                        "and children"),
                   text(e.columns_option({first, second}), " for the first, ",
                        e.columns_option({second, first}), " for the second"));
}

// The following tests veto reading the first two columns, given as a link, as child and parent.

// Whether the first column is a record's own id ("id"), rather than one end of an edge ("child
// id").
bool begins_with_own_id(const Evidence& e, const Link& link) {
  return e.words[link.child].is_id() && e.words[link.child].role != Role::child;
}

std::ptrdiff_t count_name_columns(const Evidence& e) {
  return std::ranges::count_if(
      e.usable, [&](std::size_t c) { return !e[c].numbers && 2 * e[c].filled > e.rows(); });
}

// Whether both columns are keys, such as ids and their names, or countries and their capitals.
bool are_parallel_keys(const Evidence& e, const Link& link) {
  const auto [first, second] = link;
  const bool is_evident =
      (e.words[first].known && e.words[second].known) || e.rows() >= kFewestRecords;
  return is_evident && e.is_key(first) && e.is_key(second) && !e.overlap(first, second);
}

bool are_id_and_label(const Evidence& e, const Link& link) {
  const auto is_label_of = [&](std::size_t id, std::size_t label) {
    const ColumnTitle &one = e.words[id], &other = e.words[label];
    return one.is_id() && other.kind == NameKind::label &&
           (other.stem.empty() || other.stem == one.stem || other.stem == "pref") &&
           !e.overlap(id, label);
  };
  return is_label_of(link.child, link.parent) || is_label_of(link.parent, link.child);
}

bool has_numbers_alone(const Evidence& e, const Link&) {
  return e.usable.size() > 3 && count_name_columns(e) == 0;
}

// Whether the second column is an attribute, as in "id, price" or "city, temperature".
bool ends_with_attribute(const Evidence& e, const Link& link) {
  if (e.titles.empty()) return false;
  const ColumnTitle& title = e.words[link.parent];
  const bool has_numbers = e[link.parent].numbers;
  if (title.is_attribute && e.sample.columns() > 2) return true;
  if (!title.known && has_numbers && !e[link.child].numbers) return true;
  return begins_with_own_id(e, link) &&
         (title.is_attribute || (has_numbers && !is_certain_link(e, link)));
}

bool has_other_candidates(const Evidence& e, const Link&) {
  return count_name_columns(e) > 2 || (!e.titles.empty() && e.usable.size() > 2);
}

struct PairVeto {
  bool (*applies)(const Evidence&, const Link&);
  const char* reason;
};

constexpr auto kPairVetoes = std::to_array<PairVeto>({
    {are_parallel_keys, "both are unique, and they share no value"},
    {are_id_and_label, "they are an id and its label"},
    {has_numbers_alone, "all columns hold numbers"},
    {ends_with_attribute, "the second is an attribute of the first"},
    {has_other_candidates, "no title says so, and the table has other columns"},
});

// Rejects tables without any parent-child relation: people, prices, measurements.
void reject_unrelated(const Evidence& e, const Link& pair) {
  const bool wide = e.usable.size() > 2;
  if (const auto link =
          wide || begins_with_own_id(e, pair) ? find_doubtful_link(e) : std::nullopt) {
    if (wide || !is_certain_link(e, *link)) refuse_link(e, *link);
  }

  for (const auto& [applies, reason] : kPairVetoes) {
    if (!applies(e, pair)) continue;
    refuse_table(e, text(": ", e.describe(pair.child), " and ", e.describe(pair.parent),
                         " were not taken for child and parent, because ", reason));
  }
}

}  // namespace

Match reject_one_column(const Evidence& e) {
  if (e.usable.size() > 1) return {};
  (void)reject_leader(e);
  const bool is_text = e.sample.format() == "CSV";
  const std::string other_format = text(kOtherLayout, is_text ? kOtherFormat : "");
  if (const std::string advice = suggest_options(e); !advice.empty()) {
    e.sample.fail_file(text("no hierarchy was found in its one column. Pass ", advice,
                            "else add a column of parents", other_format));
  }
  const bool whole_lines = e.sample.delimiter() == 0 && e.sample.names().empty();
  e.sample.fail_file(
      text("the table has ",
           e.usable.empty() ? "no names" : text("one column, ", e.describe(e.usable[0])),
           ", but needs a column of children and one of parents",
           whole_lines ? " (set the delimiter with delimiter= or --delimiter)" : "", other_format));
}

Match reject_leader(const Evidence& e) {
  if (e.leader) refuse_link(e, *e.leader, "who leads or owns them");
  return {};
}

// Matches triples: a column with few distinct values between two columns of names.
Match match_triples(const Evidence& e) {
  if (e.usable.size() < 3) return {};
  const std::size_t first = e.usable[0], middle = e.usable[1], last = e.usable[2];
  const std::size_t known =
      e.count_rows([&](std::size_t r) { return parse_relation(e.value(r, middle)).rank != 0; });
  // With a header such as "assembly, unit, component", the title must name a relation.
  if (!e.titles.empty() && 2 * known < e.rows() && e.words[middle].role != Role::relation) {
    return {};
  }
  const bool few = 2 * e[middle].distinct <= e.rows();
  const bool apart = e.found(middle, first) == 0 && e.found(middle, last) == 0;
  const bool remark = e.is_key(first);  // one value per name suggests a remark, not a relation
  const bool likely = known > 0 || (few && e.overlap(first, last) && !remark);
  const bool all = known > 0 && known == e.rows();
  if (!all && (!apart || e[middle].numbers || !likely)) return {};
  TableLayout out = pair_layout({first, last});
  out.relation = middle;
  choose_relations(e, out);
  out.maybe_header = e.maybe_header;
  return out;
}

// Matches parents given as row numbers: "n03 0" is a child of the first record, and -1 marks the
// root.
Match match_line_numbers(const Evidence& e) {
  if (e.hides_rows()) return match_line_numbers(e.with_all_rows());
  if (e.usable.size() != 2 || e.rows() < 2) return {};
  const std::size_t name = e.usable[0], line = e.usable[1];
  if (!e[line].whole || e[name].numbers || !e.is_key(name) || e.count(line, "-1") == 0) return {};
  const bool other = e.any_row([&](std::size_t r) {
    return e.value(r, line) != "-1" && e.small_number(r, line).value_or(r) >= r;
  });
  if (other) return {};
  TableLayout out = pair_layout({name, line});
  out.kind = TableLayout::Kind::lines;
  return out;
}

// Matches adjacency lists: a parent, followed by its children, each of which occurs only once.
Match match_adjacency_lists(const Evidence& e) {
  if (!e.titles.empty() || e.usable.size() < 3 || e.rows() < 2 || !e.is_key(e.usable[0])) return {};

  // Find the row and column of each child.
  std::unordered_map<std::string_view, std::pair<std::size_t, std::size_t>> children;
  std::size_t linked = 0, most = 0;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::size_t before = children.size();
    for (std::size_t i = 1; i < e.usable.size(); ++i) {
      const std::string_view child = e.value(r, e.usable[i]);
      if (child.empty()) continue;
      if (!has_letter(child) || !children.emplace(child, std::pair(r, i)).second) return {};
    }
    most = std::max(most, children.size() - before);
  }

  // Find the parents that are also children, and the columns in which they are. In other tables,
  // such as "dog, mammal, a remark" and "id, name, parent", they are all in one column.
  std::unordered_set<std::size_t> columns;
  bool first = false;  // whether a child of the first record is a parent
  bool falls = true;   // whether each node appears as a child before it appears as a parent
  for (std::size_t r = 1; r < e.rows(); ++r) {
    const auto child = children.find(e.value(r, e.usable[0]));
    if (child == children.end()) continue;
    ++linked;
    columns.insert(child->second.second);
    falls = falls && child->second.first < r && child->second.second > 1;
    first = first || child->second.first == 0;
  }

  // Require that some parent has several children, and that most records are linked.
  if (!first && !children.contains(e.value(0, e.usable[0])) && e.rows() > 2) return {};  // a header
  if (most < 2 || 2 * linked < e.rows() - 1 || (columns.size() < 2 && !falls)) return {};
  return TableLayout{.kind = TableLayout::Kind::children, .child = e.usable[0]};
}

Match match_first_two_columns(const Evidence& e) {
  const std::size_t first = e.usable[0], second = e.usable[1];
  reject_unrelated(e, {first, second});
  reject_many_to_many(e, first, second);
  const auto says_no_parent = [](std::string_view v) {
    return !v.empty() && (is_missing_value(v) || !has_letter_or_digit(v));
  };
  const bool parent_first = e.usable.size() == 2 && e.any_value(first, says_no_parent) &&
                            !e.any_value(second, says_no_parent);
  const Link link = parent_first ? Link{second, first} : Link{first, second};

  TableLayout out = pair_layout(link);
  out.by_position = !parent_first && !e.options.reverse;
  out.maybe_header = e.maybe_header && e.usable.size() == 2;
  return out;
}

}  // namespace spiraltorch::read
