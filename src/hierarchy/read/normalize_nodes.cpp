#include "hierarchy/read/normalize_nodes.hpp"

#include <algorithm>
#include <unordered_map>

#include "base/index.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/statements.hpp"
#include "hierarchy/totals.hpp"
#include "io/formats.hpp"
#include "io/split.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::read {
namespace {

// Strips a prefix up to its separator: "t1_x2" becomes "x2".
std::string_view behind_sign(std::string_view name) {
  const std::size_t sign = name.find_first_of("_:/#-");
  return sign == std::string_view::npos ? std::string_view{} : name.substr(sign + 1);
}

// Returns the separator of a list of names, or 0. "Acme, Inc.; Bolt" is a list of two names.
char list_sign(std::string_view name) {
  for (const char sign : {'|', ';', ','}) {
    if (name.find(sign) != std::string_view::npos) return sign;
  }
  return '\0';
}

// Whether a name marks roots in some tables, and is a node in others.
bool is_root_mark(std::string_view name) { return name == "0" || name == "-1" || name == "NA"; }

class NodeNormalizer {
 public:
  NodeNormalizer(HierarchyBuilder builder, const TableLayout& layout, const io::Table& source)
      : builder_(std::move(builder)), layout_(layout), source_(source), sides_(at(count()), 0) {
    for (const Edge& e : builder_.edges()) {
      sides_[at(e.child)] |= kChild;
      sides_[at(e.parent)] |= kParent;
    }
    for (const std::int32_t root : builder_.roots()) sides_[at(root)] |= kChild;
  }

  HierarchyBuilder run(std::vector<std::string>* root_marks) {
    const bool pairs = layout_.kind == TableLayout::Kind::pairs;
    if (pairs) index_labels();
    if (pairs) find_lists();  // first, since a line "x, a|b" is linked only through its parts
    if (layout_.maybe_header) find_header();

    if (layout_.by_label || !by_label_.empty()) {
      find_labels();
    } else if (pairs && layout_.label && root_marks == nullptr) {
      find_stray_labels();
    }
    if (pairs) {
      find_root_marks();
      find_floats();
      if (layout_.among_records) find_prefixes();
    }
    find_totals();
    find_compositions();
    if (!unsplit_.empty()) doubt_commas();
    if (root_marks != nullptr) keep_root_marks(*root_marks);
    return into_.empty() && lists_.empty() ? std::move(builder_) : rebuilt();
  }

 private:
  using Ids = std::vector<std::int32_t>;
  static constexpr unsigned char kChild = 1, kParent = 2;
  static constexpr std::int32_t kGone = -1;

  [[nodiscard]] std::int32_t count() const {
    return static_cast<std::int32_t>(builder_.names().size());
  }
  [[nodiscard]] const std::string& name(std::int32_t node) const { return builder_.names()[node]; }
  [[nodiscard]] bool is_gone(std::int32_t node) const {
    return !into_.empty() && into_[at(node)] == kGone;
  }
  void move(std::int32_t node, std::int32_t into) {
    if (into_.empty()) {
      into_.resize(at(count()));
      for (std::int32_t i = 0; i < count(); ++i) into_[at(i)] = i;
    }
    into_[at(node)] = into;
  }

  // Counts records whose nodes are removed.
  void skip_records(std::string_view reason, std::int64_t records) {
    builder_.add_skipped(reason, records);
    builder_.trace().removed += records;
  }

  // Detects a header that has no known words: the first record is one if it is the only record that
  // is linked to no other.
  void find_header() {
    check_interrupt();
    const std::vector<Edge>& edges = builder_.edges();
    if (edges.empty() || edges[0].child != 0 || edges[0].parent != 1 || lists_.contains(1)) return;
    if (has_digit(name(0)) && has_digit(name(1))) return;  // column titles rarely have digits
    if (edges.size() < 2 || edges.size() + builder_.roots().size() < 3) return;
    std::vector<std::int32_t> links(at(count()));
    for (const Edge& e : edges) {
      ++links[at(e.child)];
      ++links[at(e.parent)];
    }
    for (const std::int32_t root : builder_.roots()) ++links[at(root)];
    const auto is_alone = [&](const Edge& e) {
      return links[at(e.child)] + links[at(e.parent)] == 2;
    };
    if (!is_alone(edges[0])) return;
    if (std::ranges::count_if(edges, is_alone) > 1 || may_be_names(builder_.names().names())) {
      refuse_first_line(source_, name(0), name(1));
    }
    move(0, kGone);
    move(1, kGone);
    skip_records(text("header ('", shown(name(0)), "', '", shown(name(1)), "')"), 1);
  }

  void doubt_commas() {
    const std::string cause =
        text("cells with commas may be lists or single names: ", shown_names(unsplit_),
             ". '|' between the names makes them lists");
    if (layout_.given) return builder_.add_warning(cause);
    std::vector<std::size_t> ends{layout_.child, layout_.parents[0]};
    if (layout_.has_children) std::swap(ends[0], ends[1]);
    std::vector<PlausibleReading> readings{
        {"read each as one name", layout_.header().options_for(ends)}};
    const auto* file = dynamic_cast<const io::TableHead*>(&source_);
    if (file != nullptr && io::is_listed(".yaml .yml", io::suffix_of(file->path()))) {
      readings.push_back({"read lines of the form 'parent: child, child'", {.format = "arrows"}});
    }
    refuse_readings(source_, cause, readings);
  }

  // Restores the removed parents, which are all root marks, and lists them in `marks`.
  void keep_root_marks(std::vector<std::string>& marks) {
    for (std::int32_t i = 0; i < count(); ++i) {
      if (!is_gone(i) || sides_[at(i)] != kParent) continue;
      move(i, i);
      marks.push_back(name(i));
    }
  }

  // Whether there are several parent columns. In such a pedigree, founders often have no record.
  [[nodiscard]] bool is_pedigree() const { return layout_.parents.size() > 1; }

  // Whether a node is a parent such as "2.0" whose record is "2".
  [[nodiscard]] bool is_float_of_record(std::int32_t node) const {
    const std::string_view whole = sides_[at(node)] == kParent ? whole_part(name(node)) : "";
    const std::int32_t record = whole.empty() ? -1 : builder_.names().find(whole);
    return record >= 0 && (sides_[at(record)] & kChild) != 0;
  }

  // Whether a node is a parent that `find_labels` has resolved to a record.
  [[nodiscard]] bool is_label_of_record(std::int32_t node) const {
    return (layout_.by_label || has_stray_labels_) && !into_.empty() && into_[at(node)] != node &&
           !is_gone(node);
  }

  void find_root_marks() {
    check_interrupt();
    for (std::int32_t i = 0; i < count(); ++i) {
      if (sides_[at(i)] != kParent) continue;
      if (is_missing_value(name(i)) || !has_letter_or_digit(name(i))) move(i, kGone);
    }
    if (stands_for_none("-1")) move(builder_.names().find("-1"), kGone);
    if (!layout_.own_records && !is_pedigree()) return;
    for (const std::string_view zero : {"0", "0.0"}) {
      if (stands_for_none(zero)) skip_root_mark(builder_.names().find(zero));
    }
    // "NA" is R's missing value, or Namibia.
    if (stands_for_none("NA")) move(builder_.names().find("NA"), kGone);
    const std::int32_t word = word_among_numbers();
    if (word >= 0 && is_no_parent_word(name(word))) skip_root_mark(word);
  }

  // Removes a marker that might be a node, and lists it in the report.
  void skip_root_mark(std::int32_t mark) {
    move(mark, kGone);
    const auto below = std::ranges::count(builder_.edges(), mark, &Edge::parent);
    builder_.add_skipped(text("parent '", shown(name(mark)), "' (marks roots)"), below);
  }

  // Finds a root marker such as "NO_MANAGER" or "(blank)": the only parent that has no record and
  // is not a number, if all other names are numbers. Otherwise -1.
  [[nodiscard]] std::int32_t word_among_numbers() const {
    std::int32_t word = -1;
    bool linked = false;
    for (std::int32_t i = 0; i < count(); ++i) {
      linked = linked || is_label_of_record(i);
      if (is_gone(i) || is_label_of_record(i)) continue;
      const bool counts = name(i).find_first_of("123456789") != std::string::npos;
      linked = linked || sides_[at(i)] == (kChild | kParent);
      if (is_number(name(i)) && (counts || sides_[at(i)] != kParent)) continue;
      if (counts || word >= 0 || sides_[at(i)] != kParent) return -1;
      word = i;
    }
    return linked ? word : -1;
  }

  // The parents in a thesaurus may be given by a preferred label in any language.
  void index_labels() {
    const Statements& statements = statements_of(builder_.names());
    for (const Statements::Row& row : statements.rows) {
      if (row.role != TextRole::preferred) continue;
      std::int32_t& node =
          by_label_.try_emplace(statements.terms[row.value], row.node).first->second;
      if (node != row.node) node = NodeNames::kSeveral;
    }
  }

  // The record with this label, or `NodeNames::kUnknown` or `kSeveral`.
  [[nodiscard]] std::int32_t find_labelled(std::string_view label) const {
    if (const auto found = by_label_.find(label); found != by_label_.end()) return found->second;
    const std::int32_t other = builder_.names().others().find(label);
    const bool counts = other >= 0 && (layout_.by_label || !by_label_.empty());
    return counts ? builder_.names().meant(other) : NodeNames::kUnknown;
  }

  // Whether a parent that is given by label is an ancestor of the record with that label.
  [[nodiscard]] bool is_above_its_record(std::int32_t label) const {
    const NodeRows parents = rows_by(count(), builder_.edges(), &Edge::child, &Edge::parent);
    std::vector<bool> seen(at(count()), false);
    for (Ids open{into_[at(label)]}; !open.empty();) {
      const std::int32_t node = open.back();
      open.pop_back();
      for (const std::int32_t parent : parents.row(node)) {
        if (!seen[at(parent)] && !is_gone(parent)) open.push_back(into_[at(parent)]);
        seen[at(parent)] = true;
      }
    }
    return seen[at(label)];
  }

  // Resolves parents that are given by label to the records with those labels.
  void find_labels() {
    check_interrupt();
    for (std::int32_t i = 0; i < count(); ++i) {
      if (sides_[at(i)] != kParent) continue;
      const std::int32_t record = find_labelled(name(i));
      if (record >= 0) move(i, record);
      if (record != NodeNames::kSeveral || !holds_name(name(i))) continue;
      source_.fail_file(text("the parent '", shown(name(i)),
                             "' is the label of several records. Give it by its id"));
    }

    // A label such as "None" is a real parent, unless the record with that label lies below it.
    for (std::int32_t i = 0; i < count() && !into_.empty(); ++i) {
      const bool is_mark = is_missing_value(name(i)) || name(i) == "NA";
      if (is_mark && into_[at(i)] != i && !is_gone(i) && !is_above_its_record(i))
        sides_[at(i)] |= kChild;
    }
  }

  // In a table that lists its roots, a parent without a row is the only record with that label.
  // A number is not, since it may be a missing id, and neither is the name of a level's group.
  void find_stray_labels() {
    check_interrupt();
    const NodeNames& names = builder_.names();
    bool lists_roots = !builder_.roots().empty();
    Ids found;
    for (std::int32_t i = 0; i < count(); ++i) {
      if (sides_[at(i)] != kParent) continue;
      const bool is_mark = !holds_name(name(i)) || is_root_mark(name(i));
      lists_roots = lists_roots || is_mark || is_no_parent_word(name(i));
      const std::int32_t label = is_mark || is_number(name(i)) ? -1 : names.others().find(name(i));
      if (label >= 0 && names.meant(label) >= 0 && names.meant(label) != i) found.push_back(i);
    }
    if (!lists_roots || parse_title(layout_.header().title(layout_.parents[0])).role == Role::level)
      return;
    for (const std::int32_t i : found) move(i, names.meant(names.others().find(name(i))));
    has_stray_labels_ = !found.empty();
  }

  // If no parent has a record, tries the parents without their prefix: "t1_x2" for the record x2.
  void find_prefixes() {
    check_interrupt();
    std::vector<std::pair<std::int32_t, std::int32_t>> found;
    bool numbers = true;  // all suffixes are numbers, which may follow any name: "group 1"
    for (std::int32_t i = 0; i < count(); ++i) {
      if (is_gone(i) || sides_[at(i)] == kChild) continue;
      if (sides_[at(i)] != kParent) return;
      const std::string_view own = behind_sign(name(i));
      const std::int32_t node = own.empty() ? -1 : builder_.names().find(own);
      if (node < 0 || sides_[at(node)] != kChild) continue;
      found.emplace_back(i, node);
      numbers = numbers && is_whole(own);
    }
    if (numbers) return;
    for (const auto& [parent, record] : found) move(parent, record);
  }

  // Finds summary rows, such as "Grand Total" at the end of an export and "Total" in each group.
  void find_totals() {
    check_interrupt();
    const bool levels = layout_.kind == TableLayout::Kind::levels;
    const std::size_t read = levels ? layout_.levels.size() : layout_.weight ? 3 : 2;
    if (layout_.titles.size() <= read) return;
    const NodeNames& names = builder_.names();
    std::vector<std::int32_t> totals;
    for (const std::int32_t root : builder_.roots()) {
      if (means_total(name(root)) || adds_up(name(root))) totals.push_back(root);
    }
    for (std::int32_t i = 0; i < count() && levels; ++i) {
      const std::string& label = names.label(i);
      const bool is_subtotal = (sides_[at(i)] & kParent) == 0 && adds_up(label);
      // A lone "Total" may be a company's name, so it counts only as a subtotal or as a label.
      if (is_subtotal || (names.has_labels() && label != name(i) && means_total(label)))
        totals.push_back(i);
    }
    if (totals.empty()) return;
    if (layout_.kind != TableLayout::Kind::codes) {  // "Total" is no code
      const auto confirmed = levels ? confirmed_totals : confirmed_root_totals;
      totals = confirmed(builder_, builder_.trace().amounts, totals);
    }
    std::vector<bool> parents(at(count()), false), children(parents);
    for (const Edge& e : builder_.edges()) parents[at(e.parent)] = children[at(e.child)] = true;
    std::int64_t dropped = 0;
    for (const std::int32_t node : totals) {
      if (parents[at(node)] || (children[at(node)] && !levels) || is_gone(node)) continue;
      move(node, kGone);
      ++dropped;
    }
    skip_records("totals", dropped);
  }

  // Whether a title is a subtotal of another node: "Europe Total" or "Total Europe" for "Europe".
  [[nodiscard]] bool adds_up(std::string_view title) const {
    const std::size_t first = title.find(' '), last = title.rfind(' ');
    if (last == std::string_view::npos) return false;
    const auto is_group = [&names = builder_.names()](std::string_view group) {
      return names.find(group) >= 0 || (names.has_labels() && names.others().find(group) >= 0);
    };
    return (is_group(title.substr(0, last)) && means_total(title.substr(last))) ||
           (is_group(title.substr(first + 1)) && means_total(title.substr(0, first)));
  }

  // Whether a marker without a record means "no parent". It does if all other parents have records.
  // "-1" also does if all other names are larger integers, and "0" if some parents have a record.
  [[nodiscard]] bool stands_for_none(std::string_view mark) const {
    const std::int32_t node = builder_.names().find(mark);
    if (node < 0 || sides_[at(node)] != kParent) return false;
    bool linked = false, has_unknown_parents = false;
    for (std::int32_t i = 0; i < count(); ++i) {
      // The files of one export may have different marks.
      const bool is_other_mark =
          layout_.own_records && sides_[at(i)] == kParent && is_root_mark(name(i));
      if (i == node || is_gone(i) || is_other_mark) continue;
      linked = linked || sides_[at(i)] == (kChild | kParent) || is_float_of_record(i) ||
               is_label_of_record(i);
      const bool has_record = (sides_[at(i)] & kChild) != 0 || is_float_of_record(i);
      if (is_label_of_record(i) || (layout_.own_records && has_record)) continue;
      has_unknown_parents = true;
      if (mark == "NA" && !is_pedigree() && !is_whole(name(i))) return false;
      if (name(i)[0] == '-' || (mark == "-1" && !is_whole(name(i)))) return false;
    }
    return !has_unknown_parents || linked || mark == "-1" || (is_pedigree() && mark != "NA");
  }

  // Merges "2.0" with "2" if a whole column is written so and no number has a fraction.
  void find_floats() {
    check_interrupt();
    bool is_mixed = false;  // pandas writes floats only in the columns and files that have gaps
    for (std::int32_t i = 0; i < count(); ++i) is_mixed |= is_float_of_record(i);
    if (!is_mixed && !all_floats(kParent) && !all_floats(kChild)) return;
    for (std::int32_t i = 0; i < count(); ++i) {
      if (is_number(name(i)) && !is_whole(name(i)) && whole_part(name(i)).empty()) return;
    }
    for (std::int32_t i = 0; i < count(); ++i) {
      const std::string_view whole = whole_part(name(i));
      if (whole.empty() || is_gone(i)) continue;
      const std::int32_t other = builder_.names().find(whole);
      if (other >= 0) {
        move(i, other);
      } else {
        move(i, i);
        whole_ = true;
      }
    }
  }

  [[nodiscard]] bool all_floats(unsigned char side) const {
    bool any = false;
    for (std::int32_t i = 0; i < count(); ++i) {
      if ((sides_[at(i)] & side) == 0 || is_gone(i)) continue;
      if (whole_part(name(i)).empty()) return false;
      any = true;
    }
    return any;
  }

  // "GO:2|GO:3" in the column of parents, where GO:2 is a child: two parents in one cell. A column
  // of children may hold such lists too.
  void find_lists() {
    check_interrupt();
    split_lists(kParent);
    if (layout_.child < layout_.titles.size() && means_children(layout_.titles[layout_.child])) {
      split_lists(kChild);
    }
  }

  // Splits the lists in the child cells or in the parent cells. A cell with '|' or ';' is a list if
  // one of its parts occurs on the other side. Names may contain commas, so a cell with commas is a
  // list only if all its parts do.
  void split_lists(unsigned char side) {
    std::unordered_map<std::int32_t, std::vector<std::string>> found;
    bool known_bars = side == kChild || layout_.has_children;  // the column's title is a plural
    for (std::int32_t i = 0; i < count(); ++i) {
      if (sides_[at(i)] != side) continue;
      const char sign = list_sign(name(i));
      if (sign == 0 || (!by_label_.empty() && find_labelled(name(i)) >= 0)) continue;

      // Split the cell, and count the parts that occur on the other side.
      std::vector<std::string> parts;
      std::size_t known = 0;
      for (std::string_view rest = name(i); !rest.empty();) {
        const std::string_view part = stripped(io::take_until(rest, {&sign, 1}));
        if (part.empty()) continue;
        const std::int32_t node = builder_.names().find(part);
        known += (node >= 0 && (sides_[at(node)] & ~side) != 0) || find_labelled(part) >= 0 ? 1 : 0;
        parts.emplace_back(part);
      }

      // Keep the parts if the cell may be a list.
      const bool comma = sign == ',';
      if (comma && (known < parts.size() || known < 2)) {
        if (known > 0 || side == kChild) unsplit_.push_back(name(i));
        continue;
      }
      known_bars = known_bars || (!comma && known > 0);
      found.emplace(i, std::move(parts));
    }

    // If any part is known, treat all cells with '|' or ';' as lists.
    for (auto& [node, parts] : found) {
      if (known_bars || list_sign(name(node)) == ',') lists_.emplace(node, std::move(parts));
    }
  }

  // Merges names with the same NFC: into the composed name if there is one, else into the first.
  void find_compositions() {
    check_interrupt();
    std::unordered_map<std::string, std::int32_t> first_spelling;
    for (std::int32_t i = 0; i < count(); ++i) {
      if (!may_compose(name(i))) continue;
      const std::string whole = composed(name(i));
      if (whole == name(i)) continue;
      std::int32_t other = builder_.names().find(whole);
      if (other < 0) other = first_spelling.try_emplace(whole, i).first->second;
      if (other != i) move(i, other);
    }
  }

  // Adds the nodes that remain to `out`, with their labels. Returns each former node's id there, or
  // `kGone`.
  Ids copy_nodes(HierarchyBuilder& out) const {
    const NodeNames& names = builder_.names();
    Ids ids(at(count()), kGone);
    for (std::int32_t i = 0; i < count(); ++i) {
      std::int32_t target = i;  // the end of this node's chain of merges
      while (target != kGone && into_[at(target)] != target) target = into_[at(target)];
      if (target == kGone) continue;
      if (ids[at(target)] == kGone) {
        const std::string_view whole = whole_ ? whole_part(name(target)) : std::string_view{};
        ids[at(target)] = out.node(whole.empty() ? std::string_view(name(target)) : whole);
      }
      ids[at(i)] = ids[at(target)];
      if (names.has_labels() && names.label(i) != name(i))
        out.names().set_label(ids[at(i)], names.label(i));
      if (names.has_id_record()) out.names().set_has_id(ids[at(i)], names.has_id(i));
    }
    return ids;
  }

  // Copies the definitions and synonyms to the nodes of `out`.
  void copy_texts(const Ids& ids, HierarchyBuilder& out) {
    const NodeNames& names = builder_.names();
    for (const auto& [node, definition] : names.definitions) {
      if (ids[at(node)] != kGone) out.names().definitions.emplace(ids[at(node)], definition);
    }
    const bool only_name_parents = layout_.kind == TableLayout::Kind::pairs && !layout_.synonyms;
    for (const auto& [alias, node] : names.synonyms()) {
      if (only_name_parents || ids[at(node)] == kGone) continue;
      out.names().add_alias(ids[at(node)], names.others()[alias]);
    }
    if (names.statements) add_statements(out.names(), *names.statements, names.names(), ids);
  }

  // The nodes of `out` that a name stands for: none, its own, or those of a list.
  Ids nodes_meant(std::int32_t node, const Ids& ids, HierarchyBuilder& out) const {
    const auto list = lists_.find(node);
    if (list == lists_.end()) return ids[at(node)] == kGone ? Ids() : Ids{ids[at(node)]};
    Ids nodes;
    for (const std::string& part : list->second) {
      std::int32_t known = builder_.names().find(part);
      if (known < 0) known = find_labelled(part);
      nodes.push_back(known >= 0 && ids[at(known)] != kGone ? ids[at(known)] : out.node(part));
    }
    return nodes;
  }

  // Copies edges and roots. A child whose parent was removed becomes a root.
  void copy_edges(const Ids& ids, HierarchyBuilder& out) const {
    auto source = builder_.trace().edge_sources.begin();
    for (const Edge& e : builder_.edges()) {
      if (*source != RecordTrace::Source::same_record) out.trace().source = *source;
      ++source;
      if (lists_.empty() && ids[at(e.child)] != kGone && ids[at(e.parent)] != kGone) {
        out.edge(ids[at(e.child)], ids[at(e.parent)], e.weight);
        continue;
      }
      const Ids parents = nodes_meant(e.parent, ids, out);
      for (const std::int32_t child : nodes_meant(e.child, ids, out)) {
        for (const std::int32_t parent : parents) out.edge(child, parent, e.weight);
        if (parents.empty()) out.root(child);
      }
    }

    out.trace().source = RecordTrace::Source::implied;
    for (const std::int32_t root : builder_.roots()) {
      if (ids[at(root)] != kGone) out.root(ids[at(root)]);
    }
    for (const std::int32_t root : builder_.trace().roots) {
      if (ids[at(root)] != kGone) out.trace().roots.push_back(ids[at(root)]);
    }
  }

  // Returns the hierarchy with all merges, removals and lists applied.
  HierarchyBuilder rebuilt() {
    // A list is not a node: it is replaced by its parts.
    if (into_.empty()) move(0, 0);
    for (const auto& [list, parts] : lists_) move(list, kGone);

    HierarchyBuilder out(builder_.op());
    out.has_weights = builder_.has_weights;
    const Ids ids = copy_nodes(out);
    copy_texts(ids, out);
    copy_edges(ids, out);

    // The report keeps what was counted before.
    HierarchyReport& report = out.report();
    report.duplicate_edges += builder_.report().duplicate_edges;
    report.self_edges += builder_.report().self_edges;
    report.skipped = std::move(builder_.report().skipped);
    report.warnings = std::move(builder_.report().warnings);
    out.trace().removed = builder_.trace().removed;
    out.trace().has_gaps = builder_.trace().has_gaps;
    return out;
  }

  HierarchyBuilder builder_;
  const TableLayout& layout_;
  const io::Table& source_;
  std::vector<unsigned char> sides_;  // for each node, the columns in which it occurs
  std::vector<std::int32_t> into_;    // the node that each is merged into; empty if none is
  // the parts of each name that is a list
  std::unordered_map<std::int32_t, std::vector<std::string>> lists_;
  std::unordered_map<std::string_view, std::int32_t> by_label_;  // the node of each preferred label
  std::vector<std::string> unsplit_;  // cells with commas that may be lists
  bool has_stray_labels_ = false;     // whether `find_stray_labels` resolved a parent
  bool whole_ = false;                // whether ".0" is removed from names
};

}  // namespace

HierarchyBuilder normalize_nodes(HierarchyBuilder builder, const TableLayout& layout,
                                 const io::Table& source, std::vector<std::string>* root_marks) {
  return NodeNormalizer(std::move(builder), layout, source).run(root_marks);
}

}  // namespace spiraltorch::read
