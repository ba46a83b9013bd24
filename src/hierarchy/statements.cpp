// Stores statements, moves them between hierarchies, and converts them to and from JSON.
#include "hierarchy/statements.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "base/index.hpp"
#include "base/json.hpp"
#include "base/small_letters.hpp"
#include "hierarchy/vocabulary.hpp"
#include "io/graph/rdf_words.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/hierarchy/concept.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kRowNumbers = 8;  // the number of members of a row

constexpr auto kTraitKeys = std::to_array<std::pair<const char*, bool Statements::Traits::*>>({
    {"is_verbatim", &Statements::Traits::is_verbatim},
    {"names_are_iris", &Statements::Traits::names_are_iris},
    {"names_are_paths", &Statements::Traits::names_are_paths},
    {"aliases_are_ids", &Statements::Traits::aliases_are_ids},
});

// Returns, for each term, whether only omitted nodes refer to it. The SKOS-XL labels of omitted
// nodes are an example.
std::vector<bool> find_orphans(const Statements& from, const std::vector<std::int32_t>& ids) {
  std::vector<bool> out(at(from.terms.size()), false);
  for (const bool stays : {false, true}) {
    for (const Statements::Row& row : from.rows) {
      const bool is_scheme = from.terms[row.property] == vocabulary::kTopOf;
      if (row.node >= 0 && row.kind == ValueKind::resource && (ids[at(row.node)] >= 0) == stays)
        out[at(row.value)] = !stays && !is_scheme;
    }
  }
  return out;
}

Statements::Row parse_statement_row(const Json& numbers, std::size_t first, std::int64_t terms) {
  std::size_t next = first;
  const auto take = [&](std::int64_t least, std::int64_t end) {
    const auto number = numbers.at(next++).get<std::int32_t>();
    if (number < least || number >= end) throw JsonError("a number that is out of range");
    return number;
  };
  return {take(Statements::kNoNode, INT32_MAX),
          take(0, terms),
          take(0, terms),
          take(0, terms),
          take(0, terms),
          static_cast<TextRole>(take(0, static_cast<int>(TextRole::other) + 1)),
          static_cast<ValueKind>(take(0, static_cast<int>(ValueKind::resource) + 1)),
          take(0, 2) == 1};
}

}  // namespace

void Statements::add(std::int32_t node, const Fact& fact, std::string_view subject) {
  const auto term = [this](std::string_view text) { return text.empty() ? 0 : terms.intern(text); };
  rows.push_back({node, term(subject), term(fact.property), term(fact.value), term(fact.tag),
                  fact.role, fact.kind, fact.is_implied});
}

void Statements::sort() {
  const auto subject_of = [](const Row& row) { return std::pair(row.node, row.subject); };
  std::ranges::stable_sort(rows, {}, subject_of);

  std::set<std::tuple<std::int32_t, std::int32_t, std::int32_t, TextRole, ValueKind, bool>> seen;
  std::size_t kept = 0;
  for (const Row& row : rows) {
    check_interrupt();
    if (kept > 0 && subject_of(rows[kept - 1]) != subject_of(row)) seen.clear();
    if (seen.emplace(row.property, row.value, row.tag, row.role, row.kind, row.is_implied).second)
      rows[kept++] = row;
  }
  rows.resize(kept);
}

std::span<const Statements::Row> Statements::rows_of(std::int32_t node) const {
  return {std::ranges::lower_bound(rows, node, {}, &Row::node),
          std::ranges::upper_bound(rows, node, {}, &Row::node)};
}

Fact Statements::fact(const Row& row) const {
  return {row.role, terms[row.property], terms[row.value], terms[row.tag],
          row.kind, row.is_implied};
}

Statements Statements::up_to(TextRole last) const {
  Statements out;
  out.traits = traits;
  out.traits.is_verbatim = false;
  out.left_out = left_out;
  out.prefixes = prefixes;
  out.root_path = root_path;
  std::vector<std::int64_t> counts(at(terms.size()), 0);  // by property
  for (const Row& row : rows) {
    check_interrupt();
    if (row.node >= 0 && row.role <= last) {
      out.add(row.node, fact(row));
    } else if (!row.is_implied && !vocabulary::is_structural(fact(row))) {
      ++counts[at(row.property)];
    }
  }
  for (std::int32_t term = 0; term < terms.size(); ++term) {
    if (counts[at(term)] > 0)
      out.left_out[vocabulary::compact_iri(terms[term])] += counts[at(term)];
  }
  return out;
}

std::vector<std::string> Statements::languages() const {
  std::set<std::int32_t> tags;
  for (const Row& row : rows) {
    if (row.node >= 0 && row.role <= TextRole::title && row.kind == ValueKind::text && row.tag != 0)
      tags.insert(row.tag);
  }
  std::set<std::string> out;
  for (const std::int32_t tag : tags) out.insert(small_letters(terms[tag]));
  return {out.begin(), out.end()};
}

std::set<std::string_view> Statements::schemes_of(std::int32_t node) const {
  std::set<std::string_view> out;
  for (const Row& row : rows_of(node)) {
    if (vocabulary::names_scheme(fact(row))) out.insert(terms[row.value]);
  }
  return out;
}

bool Statements::has_parent_in(std::string_view scheme,
                               std::span<const std::int32_t> parents) const {
  return std::ranges::any_of(parents, [&](std::int32_t parent) {
    const std::set<std::string_view> own = schemes_of(parent);
    return own.empty() || own.contains(scheme);
  });
}

const Statements& statements_of(const NodeNames& names) {
  static auto& none = *new Statements;
  return names.statements ? *names.statements : none;
}

const Statements& statements_of(const Hierarchy& hierarchy) {
  return statements_of(*HierarchyBuilder::names_of(hierarchy));
}

void set_trait(NodeNames& names, bool Statements::Traits::* trait) {
  const auto out = std::make_shared<Statements>(statements_of(names));
  out->traits.*trait = true;
  names.statements = out;
}

void add_statements(NodeNames& to, const Statements& from,
                    const std::vector<std::string>& old_names,
                    const std::vector<std::int32_t>& ids) {
  const auto out = std::make_shared<Statements>(statements_of(to));
  if (!to.statements) out->traits = from.traits;
  for (const auto& [kind, count] : from.left_out) out->left_out[kind] += count;
  out->prefixes.insert(from.prefixes.begin(), from.prefixes.end());

  // The order of the languages decides which one is shown if a node lacks the requested language.
  std::set<std::int32_t> tags;
  for (const Statements::Row& row : from.rows) tags.insert(row.tag);
  for (const std::int32_t tag : tags) (void)out->terms.intern(from.terms[tag]);

  // Links are remapped with their target nodes. Blank nodes of different sources stay distinct.
  std::vector<std::int32_t> old_nodes(at(from.terms.size()), -1);  // by term
  for (std::size_t i = 0; i < old_names.size() && !from.rows.empty(); ++i) {
    if (const auto term = from.terms.find(old_names[i]); term >= 0)
      old_nodes[at(term)] = static_cast<std::int32_t>(i);
  }
  const std::string suffix = out->rows.empty() ? "" : text('/', out->rows.size());
  const auto resource = [&](std::int32_t term) {
    if (old_nodes[at(term)] >= 0) return to[ids[at(old_nodes[at(term)])]];
    return from.terms[term].starts_with(io::kRdfBlank) ? from.terms[term] + suffix
                                                       : from.terms[term];
  };

  const std::vector<bool> is_orphan = find_orphans(from, ids);
  for (const Statements::Row& row : from.rows) {
    check_interrupt();
    const bool is_link = row.kind == ValueKind::resource;
    const std::int32_t node = row.node < 0 ? Statements::kNoNode : ids[at(row.node)];
    const std::int32_t target = is_link ? old_nodes[at(row.value)] : -1;
    if (row.node < 0 ? is_orphan[at(row.subject)] : node < 0) continue;
    Fact fact = from.fact(row);
    if (target >= 0 && (ids[at(target)] < 0 || (ids[at(target)] == node && target != row.node))) {
      if (row.node >= 0 && !vocabulary::is_structural(fact))
        ++out->left_out[vocabulary::compact_iri(fact.property) + " to removed concepts"];
      continue;
    }
    const std::string value = is_link ? resource(row.value) : "";
    if (is_link) fact.value = value;
    out->add(node, fact, row.node < 0 ? resource(row.subject) : "");
  }
  out->sort();
  to.statements = out;
}

std::string statements_json(const Statements& statements) {
  std::vector<std::int32_t> numbers;
  numbers.reserve(kRowNumbers * statements.rows.size());
  for (const Statements::Row& row : statements.rows) {
    numbers.insert(numbers.end(), {row.node, row.subject, row.property, row.value, row.tag,
                                   static_cast<std::int32_t>(row.role),
                                   static_cast<std::int32_t>(row.kind), row.is_implied ? 1 : 0});
  }
  Json out{
      {"terms", statements.terms.names()}, {"rows", numbers}, {"left_out", statements.left_out}};
  for (const auto& [key, trait] : kTraitKeys) {
    if (statements.traits.*trait) out.set(key, true);
  }
  if (!statements.prefixes.empty()) out.set("prefixes", statements.prefixes);
  if (!statements.root_path.empty()) out.set("root_path", statements.root_path);
  return out.dump({.repair = true});
}

std::shared_ptr<const Statements> statements_from_json(std::string_view json) try {
  const Json given = Json::parse(json);
  auto out = std::make_shared<Statements>();
  std::int32_t count = 0;
  for (const Json& term : given.at("terms")) {
    if (out->terms.intern(term.string()) != count++) throw JsonError("a repeated term");
  }
  const Json& numbers = given.at("rows");
  for (std::size_t i = 0; i < numbers.size(); i += kRowNumbers)
    out->rows.push_back(parse_statement_row(numbers, i, count));
  for (const auto& [kind, number] : given.at("left_out").items())
    out->left_out[kind] = number.get<std::int32_t>();
  for (const auto& [key, trait] : kTraitKeys) out->traits.*trait = given.value(key, false);
  if (given.contains("prefixes")) given.at("prefixes").get_to(out->prefixes);
  if (given.contains("root_path")) given.at("root_path").get_to(out->root_path);
  out->sort();
  return out;
} catch (const JsonError& error) {
  fail(Errc::invalid_value, "Hierarchy", text("the stored statements are damaged: ", error.what()));
}

}  // namespace spiraltorch
