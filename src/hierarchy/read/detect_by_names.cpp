#include <algorithm>
#include <unordered_map>
#include <utility>

#include "base/shown.hpp"
#include "hierarchy/node_iris.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/layout_rules.hpp"
#include "io/flat_table.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/text.hpp"

// Rules for tables whose titles name a column of parents. The titles select the candidates; the
// values then decide which column holds the children, and which further columns hold parents,
// labels, weights and relations.
namespace spiraltorch::read {
namespace {

// Rejects a table such as "file, folder, parent folder", whose records describe files, not folders.
void reject_folder_contents(const Evidence& e, const Link& folders) {
  if (!e.words[folders.child].is_container ||
      10 * e[folders.child].distinct >= 9 * e[folders.child].filled ||
      !e.determines(folders.child, folders.parent)) {
    return;
  }
  for (const std::size_t c : e.usable) {
    if (e.is_key(c) && !e.words[c].is_attribute) refuse_links(e, {c, folders.child}, folders);
  }
}

// Rejects "country, imports" and "name, parent id": the title suggests parents, but the values are
// numbers that name no record. A folder may still be called 2024, unless the table lists roots.
void reject_numbers(const Evidence& e, const Link& link) {
  const ColumnTitle &child = e.words[link.child], &parent = e.words[link.parent];
  if (parent.role != Role::parent || child.role == Role::child || !e[link.parent].numbers ||
      e[link.child].numbers || e.found(link.parent, link.child) > 0) {
    return;
  }
  if (!parent.is_edge_end && !child.is_id() && e[link.parent].whole && e.marks_roots(link.parent)) {
    refuse_detected(
        e,
        text(e.describe(link.parent), " holds numbers, and no column has the ids of the records"),
        {{"read them as they are", e.likely_header().options_for({link.child, link.parent})}});
  }
  if (!parent.is_id() && !parent.has("parent") && !parent.has("folder") && !parent.has("directory"))
    refuse_link(e, link);
}

// Rejects a pedigree that numbers the persons of each family from 1.
void reject_ids_per_family(const Evidence& e, const Link& link) {
  if (!e.words[link.parent].is_pedigree || !e[link.child].whole) return;
  for (std::size_t c = 0; c < e.words.size(); ++c) {
    if (e.words[c].word != "fid" && e.words[c].stem != "family") continue;
    const std::string_view number = e.find_conflict(link.child, c).value_or("");
    if (number.empty()) continue;
    e.sample.refuse_file(text("'", shown(number), "' in ", e.describe(link.child),
                              " for persons of several families in ", e.describe(c)),
                         "a number of its own for each person");
  }
}

bool has_parent(const Evidence& e, std::size_t row, std::size_t column) {
  const std::string_view value = e.value(row, column);
  return !value.empty() && value != "0" && !is_missing_value(value);
}

// Whether two links never give a record different parents, as when one is by key and one by id.
bool links_agree(const Evidence& e, const Link& one, const Link& other) {
  std::unordered_map<std::string_view, std::size_t> ones, others;  // the row of each child
  for (std::size_t r = 0; r < e.rows(); ++r) {
    ones.emplace(e.value(r, one.child), r);
    others.emplace(e.value(r, other.child), r);
  }
  return !e.any_row([&](std::size_t r) {
    if (!has_parent(e, r, one.parent) || !has_parent(e, r, other.parent)) return false;
    const auto a = ones.find(e.value(r, one.parent)), b = others.find(e.value(r, other.parent));
    return one.child == other.child ||
           (a != ones.end() && b != others.end() && a->second != b->second);
  });
}

// Adds further parent columns: mother and father, parent1 and parent2, or a column that fills in
// where the first is empty, as in "epic link, parent".
void add_parent_columns(const Evidence& e, const std::vector<Link>& links, TableLayout& layout) {
  const Link& best = links[0];
  const auto has_twin = [&](std::size_t c) {
    return e.words[c].is_pedigree || is_whole(e.words[c].stem);
  };
  for (const Link& link : links) {
    const std::size_t p = link.parent;
    if (p == best.parent) continue;
    const bool twin =
        has_twin(p) && has_twin(best.parent) && e.words[p].kind == e.words[best.parent].kind;
    const bool known = link.child == best.child || (e.is_key(link.child) && e.is_key(best.child));
    const bool adds = e.any_row([&](std::size_t r) {
      const auto is_filled = [&](std::size_t c) { return has_parent(e, r, c); };
      return is_filled(p) && std::ranges::none_of(layout.parents, is_filled);
    });
    if (twin || (known && adds && e.found(p, link.child) >= 0.5 && links_agree(e, link, best))) {
      layout.parents.push_back(p);
      if (twin || link.child == best.child) continue;
      layout.by_label = true;
      if (link.child != e.find_label(best.child)) layout.alias = link.child;
    }
  }
}

// Rejects a table in which another link is as good as the best, and describes another tree.
void reject_rival_links(const Evidence& e, const std::vector<Link>& links) {
  const Link& best = links[0];
  const std::string& stem = e.words[best.parent].stem;
  for (const Link& other : links) {
    if (other.child == best.child && other.parent == best.parent) continue;
    const bool together = e.any_row([&](std::size_t r) {
      return has_parent(e, r, other.parent) && has_parent(e, r, best.parent);
    });
    const bool same = (!stem.empty() && e.words[other.parent].stem == stem) ||
                      (together && e.is_one_to_one(other.parent, best.parent));
    if (!same && links_records(e, other) == links_records(e, best) &&
        e.found(other.parent, other.child) >= 0.5) {
      refuse_links(e, best, other);
    }
  }
}

// Identifies nodes by id if records with different ids share a name or some parents are ids,
// even if most parents are given by name.
void separate_namesakes(const Evidence& e, TableLayout& layout) {
  const std::size_t name = layout.child, parent = layout.parents[0];
  const Columns ids = find_id_columns(e, name);
  const bool names =
      e.words[name].role != Role::child && !e.words[name].is_id() && !e[name].numbers;
  if (ids.empty() || !names || layout.parents.size() > 1 || layout.relation ||
      e.found(parent, name) < 0.5) {
    return;
  }
  const auto by_name = e.map_values(name, name), by_id = e.map_values(ids[0], name);
  const auto is_id = [&](std::string_view v) {
    return v != "0" && by_id.contains(v) && !by_name.contains(v);
  };
  if (e[name].distinct == e[name].filled &&
      !((e.marks_roots(parent) || e.count(parent, "NA") > 0) && e.any_value(parent, is_id)))
    return;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::string_view above = e.value(r, parent);
    if (above.empty() || e.count(name, above) < 2) continue;
    refuse_ambiguous(e,
                     text("'", shown(above), "' in ", e.describe(parent),
                          ", as several records in ", e.describe(name), " are called"),
                     e.columns_option({name, parent}) + " makes one node of them");
  }
  layout.child = ids[0];
  layout.label = name;
  layout.parent_label.reset();
  layout.by_label = true;
}

// Whether a column such as "ID" has an id for each row, and most of them are IRIs.
bool holds_own_iris(const Evidence& e, std::size_t column) {
  if (!io::is_listed("id identifier conceptid termid", e.words[column].word) || !e.is_key(column)) {
    return false;
  }
  const auto has_iri = [&](std::size_t r) { return is_absolute_iri(e.value(r, column)); };
  return 2 * e.count_rows(has_iri) > e.rows();
}

bool names_children_by_label(const Evidence& e, const TableLayout& layout) {
  const auto title = parse_concept_title(e.title(layout.child));
  return title && title->property->role == TextRole::preferred;
}

// Keeps the IRIs of a thesaurus's concepts, even if their relatives are given by label.
void keep_iris(const Evidence& e, TableLayout& layout) {
  if (!names_children_by_label(e, layout)) return;
  const Columns iris = e.select_columns([&](std::size_t c) {
    return io::is_listed("uri iri concepturi conceptiri", e.words[c].word) && e.is_filled(c);
  });
  if (iris.empty()) return;
  layout.label = std::exchange(layout.child, iris[0]);
  layout.parent_label.reset();
}

// Whether all of a column's values are relations such as "is_a", whatever its title.
bool holds_relations(const Evidence& e, std::size_t column) {
  return e.rows() > 0 &&
         !e.any_value(column, [](std::string_view v) { return parse_relation(v).rank == 0; });
}

// The layout of a table whose parents are in some of these columns.
TableLayout parent_layout(const Evidence& e, const Columns& parents) {
  const std::vector<Link> links = rank_links(e, parents);
  if (links.empty()) refuse_table(e, ", of which none names the child");

  // Reject links that only appear to join a child and a parent.
  const Link& best = links[0];
  reject_folder_contents(e, best);
  reject_numbers(e, best);
  reject_ids_per_family(e, best);

  // Add further parents, the weight and the relation.
  TableLayout out = labelled_pair_layout(e, best);
  add_parent_columns(e, links, out);
  if (out.parents.size() == 1) reject_rival_links(e, links);
  for (std::size_t c = 0; c < e.words.size(); ++c) {
    if (e.words[c].role == Role::weight && e[c].numbers) out.weight = c;
    const bool taken = c == best.child || c == best.parent;
    const bool titled = e.words[c].role == Role::relation;
    if (titled || (!taken && !out.relation && holds_relations(e, c))) out.relation = c;
  }
  keep_iris(e, out);
  separate_namesakes(e, out);
  add_iris_as_aliases(e, out);

  // Decide which edges are read.
  mark_records(e, out, false);
  out.direction_stated = e.states(out.child, Role::child) || e.states(best.parent, Role::parent);
  if (out.relation) choose_relations(e, out);
  return out;
}

}  // namespace

Columns find_id_columns(const Evidence& e, std::size_t name) {
  return e.select_columns([&](std::size_t c) {
    return e.words[c].is_id() && e.words[c].role == Role::none && e.is_key(c) &&
           (e.words[c].stem.empty() || e.words[c].stem == e.words[name].stem);
  });
}

void add_iris_as_aliases(const Evidence& e, TableLayout& layout) {
  if (layout.alias || !names_children_by_label(e, layout)) return;
  const Columns iris = e.select_columns([&](std::size_t c) { return holds_own_iris(e, c); });
  if (!iris.empty()) layout.alias = iris[0];
}

void mark_records(const Evidence& e, TableLayout& layout, bool has_ids) {
  const std::size_t above = layout.parents[0];
  const ColumnTitle &child = e.words[layout.child], &parent = e.words[above];
  // Numbered nodes with only a weight or a row index beside them are still a list of edges, unless
  // no edge to 0 has a weight.
  const auto is_weighted_edge_to_zero = [&](std::size_t r) {
    const std::string_view weight = e.value(r, *layout.weight);
    return e.value(r, above) == "0" && holds_name(weight) &&
           weight.find_first_not_of("0.") != std::string_view::npos;
  };
  const bool edges =
      child.role == Role::child && e[layout.child].whole &&
      (!layout.weight || e.count(above, "0") == 0 || e.any_row(is_weighted_edge_to_zero));
  const auto is_index = [](const auto& name) {
    return name.empty() || name == "index" || io::is_frame_index(name);
  };
  const auto further = std::ranges::count_if(e.titles, is_index) + (layout.weight ? 1 : 0);
  const bool wide = std::cmp_greater(e.sample.columns(), 2 + (edges ? further : 0));
  // A child column that is titled as an id suggests one record per node, not per edge.
  const bool records = child.is_id() && child.role != Role::child;
  const bool several = records && (parent.is_id() || e.states(above, Role::parent)) &&
                       e.found(above, layout.child) >= 0.5;  // several records share an id
  layout.own_records =
      (e.is_key(layout.child) && (wide || records || has_ids)) || (several && wide);
  layout.among_records =
      (layout.own_records || wide) && child.role != Role::child && e.states(above, Role::parent);
}

void choose_relations(const Evidence& e, TableLayout& layout) {
  if (!e.options.relations.empty()) {
    layout.relations = parse_relation(e.options.relations[0]).rank;
    return;
  }
  std::vector<std::string_view> seen;
  for (std::size_t r = 0; r < e.rows(); ++r) {
    const std::string_view value = e.value(r, *layout.relation);
    if (std::find(seen.begin(), seen.end(), value) != seen.end()) continue;
    seen.push_back(value);
    const int rank = parse_relation(value).rank;
    if (rank != 0 && (layout.relations == 0 || rank < layout.relations)) layout.relations = rank;
  }
  if (layout.relations != 0 || seen.size() < 2 || e.states(layout.child, Role::child)) return;
  refuse_ambiguous(e,
                   text("several relations in ", e.describe(*layout.relation), ", '",
                        shown(seen[0]), "' and '", shown(seen[1]), "' among them"),
                   e.columns_option({layout.child, layout.parents[0]}) + " takes them all");
}

Match match_untitled_parents(const Evidence& e) {
  if (e.parents_refer || (e.parents.empty() && e.levels.empty())) return {};
  const Columns referring = find_referring_columns(e);
  if (referring.empty()) return {};
  TableLayout out = parent_layout(e, referring);
  const ColumnTitle& parent = e.words[out.parents[0]];
  const bool has_numbers =  // possibly with one word that marks the roots
      e[out.parents[0]].numbers || (e[out.child].numbers && e.found(out.parents[0], out.child) < 1);
  out.by_values = has_numbers && parent.role == Role::none && parent.kind == NameKind::plain;
  return out;
}

// Matches tables in which a title names the parent column. "Parent industry, category, subcategory,
// product" is left to the rules for levels, since its parents appear in no other column.
Match match_parent_columns(const Evidence& e) {
  const bool path = e.levels.size() > 2 && !e.parents_refer;
  return e.parents.empty() || path ? Match() : parent_layout(e, e.parents);
}

// Matches "id, name, children", where each record lists its children. A column that counts the
// children does not match, since it refers to no record.
Match match_children_column(const Evidence& e) {
  const Columns lists = e.select_columns([&](std::size_t c) { return lists_children(e.title(c)); });
  if (lists.size() != 1 || !e.parents.empty() || e.sample.columns() < 3 || e.options.reverse)
    return {};
  const std::size_t list = lists[0];
  const bool is_skos = e.words[list].word != "children";
  if (!is_skos && e[list].numbers && e[list].distinct < e[list].filled) return {};

  // The records are named by the column that contains most of the children, or else by an id.
  const auto fit = [&](std::size_t c) {
    const std::size_t known = e.count_rows([&](std::size_t r) {
      const std::string_view cell = e.value(r, list);
      return !cell.empty() && e.count(c, stripped(cell.substr(0, cell.find_first_of("|;,")))) > 0;
    });
    return std::pair(known, e.words[c].is_id());
  };
  const Columns names =
      e.select_columns([&](std::size_t c) { return c != list && e.is_filled(c); });
  if (names.empty()) return {};
  const std::size_t record = std::ranges::max(names, {}, fit);
  if (!is_skos && 2 * fit(record).first <= e[list].filled) return {};
  TableLayout out = children_layout(e, record, list);
  keep_iris(e, out);
  return out;
}

// Matches a column of components. Their parents are in the only other column, or in the one whose
// title means assemblies.
Match match_assemblies(const Evidence& e) {
  const Columns children = e.with_role(Role::child);
  if (children.size() != 1) return {};
  Columns rest = e.select_columns([&](std::size_t c) {
    const ColumnTitle& word = e.words[c];
    // Exclude amounts, such as a price.
    const bool amount = e[c].numbers && !word.known && e.found(c, children[0]) == 0;
    return word.role != Role::child && word.role != Role::relation && word.role != Role::weight &&
           !word.is_attribute && !amount && !e.holds_dates(c);
  });
  if (rest.size() > 1) {
    std::erase_if(rest, [&](std::size_t c) { return !e.words[c].has("assembly"); });
  }
  return rest.size() == 1 ? parent_layout(e, rest) : Match();
}

Match match_one_level(const Evidence& e) {
  if (e.levels.size() != 1) return {};
  const std::size_t level = e.levels[0];
  if (e.is_key(level) || find_foreign_key(e) || find_doubtful_link(e)) return {};
  if (Match layout = match_indented_levels(e)) return layout;
  if (Match layout = find_nested_levels(e); layout && layout->levels.size() > 2) return layout;
  const Columns texts = e.select_columns([&](std::size_t c) { return !e[c].numbers; });
  const bool groups = e.any_column([&](std::size_t c) {
    const bool plain = e.words[c].kind == NameKind::plain;
    return c != level && e.is_key(c) && (!plain || (!e[c].numbers && texts.size() == 2));
  });
  if (!groups || e.leader || e.words[level].is_leaf || e[level].numbers || !e.is_filled(level)) {
    return {};
  }
  return parent_layout(e, e.levels);
}

}  // namespace spiraltorch::read
