#include "hierarchy/read/evidence.hpp"

#include <tuple>

#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Whether a column is a row index 0, 1, 2 … to which no other column refers. Without a title, it
// may skip numbers.
bool is_row_index(const Evidence& e, std::size_t c) {
  if (e.rows() == 0 || !e.is_key(c) || !e[c].whole || e.words[c].known) return false;
  const std::size_t first = e.value(0, c) == "1" ? 1 : 0;
  const bool untitled = c < e.titles.size() && e.titles[c].empty();
  if (!untitled && e.any_row([&](std::size_t r) { return e.value(r, c) != text(r + first); })) {
    return false;
  }
  for (std::size_t other = 0; other < e.sample.columns(); ++other) {
    const bool refers =
        e[other].whole ? e.found(other, c) > 0
                       : !untitled && e.is_found_but_for_mark(other, c) &&
                             (e.words[other].role == Role::parent || forms_one_tree(e, {c, other}));
    if (other != c && refers) return false;
  }
  return true;
}

// Whether a column such as "direct reports" counts the children: no other column holds integers,
// or its numbers repeat beside a column of ids.
bool counts_children(const Evidence& e, std::size_t column) {
  if (!means_children(e.title(column))) return false;
  const auto is_id = [&](std::size_t c) {
    return e.words[c].is_id() && e.words[c].role == Role::none && e.is_key(c);
  };
  if (e[column].distinct < e[column].filled && e.any_column(is_id)) return true;
  for (std::size_t c = 0; c < e.sample.columns(); ++c) {
    if (c != column && e[c].whole) return false;
  }
  return true;
}

// Whether the records are things rather than persons, according to this column's title or a key's.
bool names_things(const Evidence& e, std::size_t column) {
  if (e.words[column].is_thing || !e.words[column].stem.empty()) return e.words[column].is_thing;
  bool led = false, other = false;
  for (const std::size_t c : e.usable) {
    if (c == column || e.words[c].role == Role::parent || !e.is_key(c)) continue;
    if (e.words[c].is_thing && e.words[c].is_id()) return true;
    (e.words[c].is_thing ? led : other) = true;
  }
  return led && !other;
}

// Whether the parents refer to an id column other than the link's child column. A label such as "7"
// may equal an id by chance, and codes such as "1.1" below "1" need no id.
bool refers_to_ids(const Evidence& e, const Link& l) {
  const bool extends_parent = !e.any_row([&](std::size_t r) {
    const std::string_view parent = e.value(r, l.parent);
    return parent != "0" && !e.value(r, l.child).starts_with(parent);
  });
  if (e.words[l.child].is_id() || e.words[l.child].role == Role::child ||
      e.words[l.parent].kind == NameKind::label || extends_parent) {
    return false;
  }
  return std::ranges::any_of(e.compared(), [&](std::size_t c) {
    return e.words[c].is_id() && e.words[c].role == Role::none && e.is_key(c) &&
           e.found(l.parent, c) == 1;
  });
}

// Whether a column may hold the children. Relations, weights, amounts ("folder, size") and the
// parents' labels cannot.
bool may_hold_children(const Evidence& e, const Link& l) {
  const ColumnTitle& word = e.words[l.child];
  const bool amount = e[l.child].numbers && !e[l.parent].numbers && e[l.parent].filled > 0 &&
                      !word.known && word.kind == NameKind::plain &&
                      e.found(l.parent, l.child) == 0;
  return word.role != Role::relation && word.role != Role::weight && !amount &&
         e.find_paired_label(l.parent) != l.child;
}

// Detects "store, manager": a thing's leader is not its parent, unless the column names other
// records.
std::optional<Link> find_leader_link(const Evidence& e, std::size_t p) {
  if (!e.words[p].is_leader) return {};
  const std::vector<Link> links = rank_links(e, {p});
  if (links.empty() || !names_things(e, links[0].child)) return {};
  const std::size_t c = links[0].child;
  const bool holding =
      e.words[p].has("owner") && (e.words[c].has("company") || e.words[c].has("organi"));
  // Managers' numbers may match record numbers by chance, so require that they form a tree.
  const bool names_records =
      e[p].numbers ? e.marks_roots(p) && e[p].distinct < e[p].filled && is_certain_link(e, links[0])
                   : e.found(p, c) >= 0.5;
  if (holding || names_records) return {};
  return links[0];
}

// The evidence that a column holds a parent column's children, most important first.
struct LinkScore {
  bool is_linked;        // most parents are among the children
  bool may_name_nodes;   // the children are neither attributes nor amounts
  bool holds_all_names;  // the children are unique names, and nearly all parents are among them
  // False for a row index or a measurement, whose values may match the parents by chance.
  bool may_be_ids;
  bool has_child_title;
  bool has_same_stem;  // taxid, parent_taxid
  bool is_key;
  bool has_same_kind;  // both are ids, or both are labels
  bool suits_leader;   // "department, employee, manager": a manager leads persons
  bool has_id_title;
  double share_of_parents;  // the fraction of the parents that are among the children

  auto operator<=>(const LinkScore&) const = default;  // NOLINT(modernize-use-nullptr)
};

// Whether the children may identify the records: they hardly repeat, or only with the same parent.
bool identifies_records(const Evidence& e, const Link& l) {
  return e.is_nearly_key(l.child) ||
         (e[l.child].filled == e.rows() && e[l.child].distinct > e[l.parent].distinct &&
          !e.find_conflict(l.child, l.parent));
}

// Whether another column, which is a key and is titled as an id, is a likelier target of the
// parents than the link's child column. A non-integer key is not likelier if it contains none of
// the parents while the child column contains nearly all.
bool has_likelier_ids(const Evidence& e, const Link& l) {
  constexpr double kNearly = 0.9;
  const bool holds_all =
      (e.found(l.parent, l.child) >= kNearly || e.is_found_but_for_mark(l.parent, l.child)) &&
      identifies_records(e, l);
  return std::ranges::any_of(e.compared(), [&](std::size_t c) {
    return e.words[c].is_id() && e.words[c].role != Role::parent && e.is_key(c) &&
           (!holds_all || e[c].whole || e.found(l.parent, c) > 0);
  });
}

// Scores a link. `children` are the columns whose titles mean children.
LinkScore score_link(const Evidence& e, const Link& l, const Columns& children) {
  constexpr double kNearly = 0.9;
  const ColumnTitle &child = e.words[l.child], &parent = e.words[l.parent];
  const double found = e.found(l.parent, l.child);
  const bool key = e.is_key(l.child);
  const bool same = child.stem == parent.stem && !child.stem.empty();
  const bool unnamed = child.kind == NameKind::plain && !child.known && !same;

  // Small integers match in any column by chance. So discount an integer column if another is
  // titled as the children ("component id"), or if its title is unknown and an id column exists.
  const bool named = children.size() == 1 && !e.words[children[0]].is_edge_end;
  const bool other =
      e[l.child].whole &&
      ((child.role != Role::child && named && e.words[children[0]].kind == parent.kind) ||
       (unnamed && has_likelier_ids(e, l)));

  // Ids may repeat, since history and translation tables have several records per id.
  const bool is_titled = child.is_id() && parent.role == Role::parent;
  const bool is_amount = e[l.child].whole || e.is_measurement(l.child);
  const bool linked =
      found >= 0.5 && !other && (!is_amount || is_titled || identifies_records(e, l));

  // A parent column whose title specifies neither id nor label usually holds ids. Numbers under an
  // unknown title are taken for amounts, such as prices, unless they link the records.
  const bool fits = parent.kind == NameKind::plain ? child.is_id() : child.kind == parent.kind;
  const bool amount = !linked && e[l.child].numbers && unnamed;
  return {.is_linked = linked,
          .may_name_nodes = !child.is_attribute && !amount,
          .holds_all_names = found >= kNearly && key && !e[l.child].whole && !refers_to_ids(e, l),
          .may_be_ids = !linked || (!e.title(l.child).empty() && !e.is_measurement(l.child)),
          .has_child_title = child.role == Role::child && child.is_edge_end == parent.is_edge_end,
          .has_same_stem = same,
          .is_key = key,
          .has_same_kind = fits,
          .suits_leader = !parent.is_leader || !child.is_thing,
          .has_id_title = child.is_id(),
          .share_of_parents = found};
}

// Finds a column such as "Shortname", which is a better label than a description in HTML.
std::optional<std::size_t> find_own_name(const Evidence& e) {
  const Columns names = e.select_columns([&](std::size_t c) {
    return io::is_listed("shortname fullname longname displayname", e.words[c].word) &&
           e.is_filled(c);
  });
  return names.empty() ? std::nullopt : std::optional(names[0]);
}

}  // namespace

std::vector<Link> rank_links(const Evidence& e, const Columns& parents) {
  const Columns children = e.with_role(Role::child);
  const auto score = [&](const Link& link) { return score_link(e, link, children); };

  std::vector<Link> out;
  for (const std::size_t p : parents) {
    std::optional<Link> best;
    LinkScore most{};
    for (const std::size_t c : e.usable) {
      if (contains(parents, c) || !may_hold_children(e, {c, p})) continue;
      const LinkScore own = score({c, p});
      if (!best || own > most) std::tie(best, most) = std::pair(Link{c, p}, own);
    }
    if (best) out.push_back(*best);
  }
  const auto order = [&](const Link& l) {
    // If the parents are given both by id and by label, the label column ranks first only if the
    // column that it refers to is an exact key.
    const bool is_second =
        std::ranges::any_of(parents, [&](std::size_t p) { return e.find_label(p) == l.parent; });
    const LinkScore own = score(l);
    return std::tuple(links_records(e, l) && (own.is_key || !is_second),
                      own.is_linked && !is_second, e.words[l.parent].kind != NameKind::label, own);
  };
  std::ranges::stable_sort(out, std::greater(), order);
  return out;
}

Evidence::Evidence(io::TableHead& head, const ReadOptions& given, const TableView& seen)
    : Header(detect_header(head, given)),
      ColumnStats(head, skip, seen),
      sample(head),
      options(given),
      view(seen) {
  const Evidence& e = *this;
  if (head.columns() == 0) head.fail_file("the table is empty, but needs a column of children");
  for (const std::size_t c : view.hidden) {
    if (c < titles.size()) titles[c].clear();
    words[c] = {};
  }

  // Find the columns that can name nodes: no punctuation, counts or row index.
  for (std::size_t c = 0; c < sample.columns(); ++c) {
    const bool names = words[c].known || (e[c].filled > 0 && !e[c].signs);
    const bool counts = e[c].numbers && (words[c].is_plural || counts_children(e, c));
    if (names && !words[c].is_unrelated && !counts && !contains(view.hidden, c))
      usable.push_back(c);
  }
  if (usable.size() > 2 && is_row_index(e, usable[0])) usable.erase(usable.begin());
  if (!options.columns.empty()) return;  // no rule has to compare columns

  // Find the columns of parents, without those that name a record's leader.
  for (const std::size_t p : with_role(Role::parent)) {
    if (const auto link = find_leader_link(e, p)) {
      leader = link;
      std::erase(usable, p);
    }
  }
  parents = with_role(Role::parent);
  if (std::ranges::any_of(words, [](const ColumnTitle& w) { return w.word == "ppid"; })) {
    // In such a table, "pid" means a process id, not a parent id.
    std::erase_if(parents, [this](std::size_t c) { return words[c].word == "pid"; });
  }
  parents_refer = std::ranges::any_of(parents, [this](std::size_t p) {
    return any_column([&](std::size_t c) { return c != p && found(p, c) > 0; });
  });

  // Find the columns of levels.
  levels = with_role(Role::level);
  if (levels.size() == 2) {  // "region code, region name" alone are one level
    if (find_paired_label(levels[1]) == levels[0]) std::swap(levels[0], levels[1]);
    if (find_paired_label(levels[0]) == levels[1]) levels.pop_back();
  }
}

Columns Evidence::with_role(Role role) const {
  Columns stated = select_columns([&](std::size_t c) { return states(c, role); });
  if (!stated.empty()) return stated;
  return select_columns([&](std::size_t c) { return words[c].role == role; });
}

Columns Evidence::compared() const {
  constexpr std::ptrdiff_t kMost = 64;
  return {usable.begin(), usable.begin() + std::min(kMost, std::ssize(usable))};
}

std::optional<std::size_t> Evidence::find_label(std::size_t id) const {
  if (words[id].kind == NameKind::label) return {};
  const bool parent = words[id].role == Role::parent;
  const bool is_id = words[id].is_id() || words[id].word.ends_with("code");
  std::optional<std::size_t> best;
  int most = 0;
  for (std::size_t c = 0; c < words.size(); ++c) {
    const ColumnTitle& word = words[c];
    if (word.kind != NameKind::label || (*this)[c].filled == 0) continue;
    if ((word.role == Role::parent) != parent) continue;
    const bool same = word.stem == words[id].stem;
    // Beside "source" and "target", or if it repeats, a column "label" describes the edges.
    const bool names_any = (word.word == "label" || word.word == "name") &&
                           !words[id].is_edge_end && is_one_to_one(id, c);
    if (!same && (parent || !(is_id || names_any))) continue;
    const int fit = 1 + (same ? 4 : 0) + (word.stem.empty() ? 2 : 0) + (word.is_name() ? 1 : 0);
    if (fit > most) best = c;
    most = std::max(most, fit);
  }
  const auto is_html = [&](std::size_t row) { return value(row, *best).starts_with('<'); };
  return best && any_row(is_html) ? find_own_name(*this).value_or(*best) : best;
}

std::optional<std::size_t> Evidence::find_paired_label(std::size_t id) const {
  if (!words[id].is_id() || words[id].stem.empty()) return {};
  for (const std::size_t c : usable) {
    const bool is_name = words[c].kind == NameKind::label ||
                         (words[c].kind == NameKind::plain && words[id].is_kind_first);
    const bool titled = is_name && words[c].stem == words[id].stem;
    if (titled && is_one_to_one(id, c)) return c;
  }
  return {};
}

Header Evidence::likely_header() const {
  if (maybe_header && sample.columns() > 2 && rows() > kShortTable && resembles_header(sample)) {
    return {.skip = 1, .titles = sample.values(0)};
  }
  return {.skip = skip, .titles = skip > 0 ? titles : sample.names()};
}

std::string Evidence::describe_columns() const {
  constexpr std::size_t kMostShown = 12;
  std::string out = text("the ", sample.columns(), " columns");
  for (std::size_t c = 0; c < std::min(titles.size(), kMostShown); ++c) {
    out += (c == 0 ? " " : ", ") + describe(c);
  }
  return titles.size() > kMostShown ? out + " …" : out;
}

}  // namespace spiraltorch::read
