#include <algorithm>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "hierarchy/read/layout_rules.hpp"

// Detects foreign keys: columns whose values refer to another column, whatever their titles. Small
// numbers occur in any numeric column, so prices must be distinguished from ids.
namespace spiraltorch::read {
namespace {

struct ForeignKey : Link {
  bool key = false;  ///< whether each child has one record
  double found = 0;  ///< fraction of the parents that are children too
};

// Whether a column may refer to other records. A numeric one may only if its title suggests it, or
// if some record has no value.
bool may_refer(const Evidence& e, std::size_t column) {
  if (e.words[column].role == Role::parent || !e[column].numbers) return true;
  return !e.words[column].is_attribute && (e.titles.empty() || e.marks_roots(column));
}

// Whether every record that is referred to refers to itself, as in a column "accepted name" or
// "capital". Such a column gives no chain of ancestors.
bool refers_to_itself(const Evidence& e, const Link& link) {
  std::unordered_set<std::string_view> ends;
  std::size_t own = 0;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::string_view parent = e.value(r, link.parent);
    if (parent.empty() || parent != e.value(r, link.child)) continue;
    ends.insert(parent);
    ++own;
  }
  const std::size_t filled = e[link.parent].filled;
  const std::size_t ending =
      e.count_rows([&](std::size_t r) { return ends.contains(e.value(r, link.parent)); });
  return own > 0 && (2 * own >= filled || (own > 1 && ending == filled));
}

// Whether following the parents from every record reaches a root.
bool is_acyclic(const Evidence& e, const Link& link) {
  std::unordered_map<std::string_view, std::string_view> above;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::string_view c = e.value(r, link.child), p = e.value(r, link.parent);
    if (c != p) above.emplace(c, p);
  }
  std::unordered_set<std::string_view> ends;  // nodes already known to reach a root
  for (const auto& start : above) {
    std::vector<std::string_view> way;
    auto at = above.find(start.first);
    for (; at != above.end() && !ends.contains(at->first); at = above.find(at->second)) {
      way.push_back(at->first);
      if (way.size() > above.size()) return false;
    }
    ends.insert(way.begin(), way.end());
  }
  return true;
}

// Whether two titles name ids of the same things: "menu_id, up_menu_id".
bool has_same_stem(const Evidence& e, const Link& link) {
  const std::string& other = e.words[link.parent].stem;
  const auto is_suffix = [&](std::size_t column) {
    const std::string& own = e.words[column].stem;
    return !own.empty() && other.size() > own.size() && other.ends_with(own);
  };
  const auto label = e.find_label(link.child);
  return e.words[link.parent].is_id() && (is_suffix(link.child) || (label && is_suffix(*label)));
}

// All pairs of columns of which one refers to the other, the likeliest first.
std::vector<ForeignKey> list_foreign_keys(const Evidence& e) {
  std::vector<ForeignKey> out;
  Columns children = e.compared(), parents = children;
  std::erase_if(parents, [&](std::size_t p) { return !may_refer(e, p) || e.is_measurement(p); });
  std::erase_if(children, [&](std::size_t c) {
    return (e.words[c].is_attribute && e[c].numbers) || e.is_measurement(c) ||
           (e[c].whole && !e.is_key(c));
  });
  for (const std::size_t c : children) {
    for (const std::size_t p : parents) {
      if (c == p || refers_elsewhere(e, {c, p})) continue;
      const double found = e.found(p, c);
      const bool first = e.titles.empty() && !e[p].numbers && c == e.usable[0] && p == e.usable[1];
      if (found < 0.5 && (!first || found == 0)) continue;
      if (e.titles.empty() || e.words[p].role == Role::parent ||
          ((!e[p].numbers || has_same_stem(e, {c, p})) && is_acyclic(e, {c, p})) ||
          (e[p].numbers && is_certain_link(e, {c, p}))) {
        out.push_back({{c, p}, e.is_key(c), found});
      }
    }
  }
  std::ranges::stable_sort(out, std::greater(), [](auto& k) { return std::pair(k.key, k.found); });
  return out;
}

void reject_rival_keys(const Evidence& e, const std::vector<ForeignKey>& keys) {
  const ForeignKey& best = keys[0];
  // Without a header, the first two columns win.
  if (e.titles.empty() && best.child == e.usable[0] && best.parent == e.usable[1]) return;
  for (const ForeignKey& other : keys) {
    const bool mirrored = other.child == best.parent && other.parent == best.child;
    if (other.key != best.key || other.found < 0.9 * best.found || mirrored || &other == &best) {
      continue;
    }
    // Ids and names side by side give the same tree twice.
    const bool same = other.child != best.child && e.is_one_to_one(other.child, best.child) &&
                      e.is_one_to_one(other.parent, best.parent);
    if (!same) refuse_links(e, best, other);
  }
}

// Whether both columns are levels of one path ("level 1, level 2"). A name that recurs at another
// level is then not a reference.
bool are_levels_of_a_path(const Evidence& e, const Link& link) {
  const ColumnTitle &child = e.words[link.child], &parent = e.words[link.parent];
  if (child.role != Role::level || parent.role != Role::level) return false;
  return (child.number && parent.number) || (e.levels.size() > 2 && child.stem != parent.stem &&
                                             !level_ranks({child, parent}).empty());
}

}  // namespace

// Finds the columns that refer to a key. A column that is titled as a level, as in "company,
// country, group", counts only if no other column refers to a key.
Columns find_referring_columns(const Evidence& e) {
  constexpr double kNearly = 0.9;
  Columns keys = e.compared(), out, levels;
  std::erase_if(keys, [&](std::size_t c) {
    return !e.is_nearly_key(c) || e.is_measurement(c) || e.words[c].role == Role::parent;
  });
  for (const std::size_t p : e.compared()) {
    const Role role = e.words[p].role;
    const bool level = role == Role::level;
    const bool is_constant = e[p].distinct == 1 && e[p].filled == e.rows();
    if (role == Role::child || role == Role::relation || role == Role::weight || is_constant ||
        (e.is_key(p) && !e.any_value(p, is_missing_value))) {
      continue;
    }
    const bool refers = std::ranges::any_of(keys, [&](std::size_t c) {
      const Link link{c, p};
      return c != p && (e.found(p, c) >= kNearly || e.is_found_but_for_mark(p, c)) &&
             is_acyclic(e, link) && !refers_to_itself(e, link) &&
             !(level && e.has_equal_cells(c, p)) && !are_levels_of_a_path(e, link) &&
             (!e[c].numbers || has_same_stem(e, link) ||
              (may_refer(e, p) && is_certain_link(e, link)));
    });
    if (refers) (level ? levels : out).push_back(p);
  }
  const bool one = std::ranges::all_of(levels, [&](std::size_t p) {
    return e.words[p].stem == e.words[levels[0]].stem;  // an id and its label
  });
  return out.empty() && one ? levels : out;
}

// Whether a numeric column certainly refers to the ids. Prices and counts may also match the ids 1,
// 2, 3 …, but unlike parents they do not always point to an earlier record and lead to a root.
bool is_certain_link(const Evidence& e, const Link& link) {
  constexpr std::size_t kFewestParents = 3, kSparse = 5;
  const bool has_word = e.found(link.parent, link.child) < 1;
  if (has_word && !e.is_found_but_for_mark(link.parent, link.child)) return false;
  if (!is_acyclic(e, link)) return false;
  std::size_t largest = 0;
  bool rises = true, nested = true;  // `nested`: as with 11 and 12 below 1
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::size_t child = e.small_number(r, link.child).value_or(0);
    const std::size_t parent = e.small_number(r, link.parent).value_or(0);
    largest = std::max(largest, child);
    nested = nested && (parent == 0 || e.value(r, link.child).starts_with(e.value(r, link.parent)));
    rises = rises && parent <= child;
  }
  if (!e[link.child].whole || largest > kSparse * e.rows()) return true;
  // A column of amounts may also contain a word, such as "TBD".
  if (has_word && !forms_one_tree(e, link)) return false;
  return nested || (rises && e[link.parent].distinct > kFewestParents);
}

bool forms_one_tree(const Evidence& e, const Link& link) {
  const bool branches = e[link.parent].distinct < e[link.parent].filled;
  if (!branches || !e.is_nearly_key(link.child) || e[link.parent].filled + 1 < e.rows()) {
    return false;
  }
  const auto parents = e.map_values(link.child, link.parent);
  const auto is_root = [&](const auto& record) { return !parents.contains(record.second); };
  return std::ranges::count_if(parents, is_root) == 1 &&
         !e.has_equal_cells(link.child, link.parent) && is_acyclic(e, link);
}

bool refers_elsewhere(const Evidence& e, const Link& link) {
  const ColumnTitle& word = e.words[link.parent];
  if (!word.is_id() || word.role == Role::parent || word.stem.empty() || !e[link.parent].whole ||
      word.stem == e.words[link.child].stem || has_same_stem(e, link)) {
    return false;
  }
  return e[link.parent].filled == e.rows() || !is_certain_link(e, link);
}

std::optional<Link> find_doubtful_link(const Evidence& e, std::optional<std::size_t> except) {
  if (e.titles.empty()) return {};
  const Columns columns = e.compared();
  for (const std::size_t c : columns) {
    if (e.words[c].is_attribute || !e[c].whole || !e.is_key(c)) continue;
    for (const std::size_t p : columns) {
      if (p != c && p != except && e[p].numbers && may_refer(e, p) &&
          !refers_elsewhere(e, {c, p}) && e.found(p, c) == 1 && is_acyclic(e, {c, p})) {
        return Link{c, p};
      }
    }
  }
  return {};
}

Columns find_parent_columns(const Evidence& e, std::size_t child) {
  Columns out = e.is_nearly_key(child) ? e.compared() : Columns();
  std::erase_if(out, [&](std::size_t p) {
    const Link link{child, p};
    return e.found(p, child) < 0.5 || e.is_key(p) || refers_to_itself(e, link) ||
           (e[p].numbers && !(e.marks_roots(p) && e[p].distinct > 2 && is_acyclic(e, link)));
  });
  return out;
}

Match find_foreign_key(const Evidence& e) {
  const std::vector<ForeignKey> keys = list_foreign_keys(e);
  if (keys.empty()) return {};
  reject_rival_keys(e, keys);
  const ForeignKey& best = keys[0];
  const Role role = e.words[best.parent].role;
  // In "sender, recipient, date", both columns repeat, so neither is evidently the parent.
  const bool is_titled =
      role == Role::parent || role == Role::level || e.words[best.child].role == Role::child;
  if (!e.titles.empty() && !best.key && !is_titled && e.found(best.child, best.parent) > 0 &&
      e[best.parent].distinct < e[best.parent].filled) {
    refuse_links(e, best, {best.parent, best.child});
  }
  if (e[best.parent].numbers && role != Role::parent) {
    if (const auto other = find_doubtful_link(e, best.parent)) refuse_links(e, best, *other);
  }
  TableLayout out = labelled_pair_layout(e, best);
  out.own_records = best.key;
  out.maybe_header = e.maybe_header;
  for (const std::size_t c : e.usable) {
    const bool names = !e[c].numbers && e[best.child].whole && e[c].filled == e.rows() &&
                       2 * e[c].distinct > e.rows() && !e.holds_dates(c);
    if (!out.label && c != best.child && c != best.parent && names) out.label = c;
  }
  return out;
}

// A table of two columns is left to the rule for pairs, unless a column of leaders was excluded.
Match match_foreign_key(const Evidence& e) {
  return e.usable.size() > 2 || e.leader ? find_foreign_key(e) : Match();
}

}  // namespace spiraltorch::read
