#include "spiraltorch/semantic/semantic_index.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <unordered_map>
#include <utility>

#include "base/checks.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/table_head.hpp"
#include "semantic/decisions.hpp"
#include "semantic/index_state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

using semantic::RankedIds;

constexpr float kDuplicateNames = 0.8F;  // the least similarity of the names of duplicates

// Code lists repeat a label down to the level at which records are coded, which gives a chain of
// equally named nodes. If a source leaf matches the top of such a chain, its score is moved to the
// leaf at the bottom. Equivalences stay one-to-one.
void follow_namesakes(const semantic::MatchSide& source, const semantic::MatchSide& target,
                      const semantic::MatchConstraints& given, bool one_to_one,
                      std::vector<RankedIds>& rankings) {
  const semantic::Tree &ours = source.space.tree, &theirs = target.space.tree;
  const auto label = [&](std::int32_t y) -> const std::string& {
    return target.texts.texts[at(theirs[y].id)];
  };
  std::set<std::int32_t> taken;
  for (const RankedIds& ranked : rankings) {
    if (one_to_one && !ranked.empty()) taken.insert(ranked[0].first);
  }

  for (std::size_t id = 0; id < rankings.size(); ++id) {
    const std::int32_t v = ours.position[id];
    if (ours[v].children > 0) continue;
    RankedIds& ranked = rankings[id];
    for (std::size_t i = 0; i < ranked.size(); ++i) {
      const std::int32_t top = theirs.position[at(ranked[i].first)];
      std::int32_t y = top;
      while (theirs[y].children == 1 && label(y + 1) == label(y)) ++y;
      if (y == top || theirs[y].children > 0 || !given.allows(v, y)) continue;
      if (one_to_one && !taken.insert(theirs[y].id).second) continue;
      auto leaf = std::ranges::find(ranked, theirs[y].id, &RankedIds::value_type::first);
      if (leaf == ranked.end()) leaf = ranked.emplace(leaf, theirs[y].id, 0);
      leaf->second = std::min(1.0, leaf->second + std::exchange(ranked[i].second, 0));
    }
    std::ranges::stable_sort(ranked, std::greater{}, &RankedIds::value_type::second);
  }
}

// Among nodes with the same label, pairs those that also have the same id, as if confirmed. Ids are
// used only if most shared ids have a name in common, which rules out row numbers.
void pair_namesakes(const Hierarchy& source, const semantic::MatchSide& ours,
                    const Hierarchy& target, const semantic::MatchSide& theirs,
                    semantic::MatchConstraints& given) {
  const auto has_namesakes = [](const Hierarchy& h, std::int32_t node) {
    return labels_of(h).nodes.size(labels_of(h).label_of[at(node)]) > 1;
  };
  std::vector<std::pair<std::int32_t, std::int32_t>> pairs;
  std::int64_t common = 0, alike = 0;
  for (std::int32_t node = 0; node < source.size(); ++node) {
    const std::int32_t other =
        HierarchyBuilder::names_of(target)->find_id(source.nodes()[at(node)]);
    if (other < 0 || !has_id(source, node) || !has_id(target, other)) continue;
    ++common;
    const std::int32_t v = ours.space.tree.position[at(node)];
    const std::int32_t y = theirs.space.tree.position[at(other)];
    const bool has_same_label = short_label(source, node) == short_label(target, other);
    if (!has_same_label && shared_name(ours, v, theirs, y) < semantic::Shared::synonym) continue;
    ++alike;
    if (has_namesakes(source, node) || has_namesakes(target, other)) pairs.emplace_back(v, y);
  }
  if (2 * alike <= common) return;

  const std::set<std::int32_t> taken(given.confirmed.begin(), given.confirmed.end());
  for (const auto& [v, y] : pairs) {
    if (given.allows(v, y) && !taken.contains(y)) given.confirmed[at(v)] = y;
  }
}

// Returns the first k of each ranking by name. The id -1 (the top level) gets the empty name.
std::vector<RankedNodes> named(const Hierarchy& hierarchy,
                               const std::vector<semantic::RankedIds>& rankings, std::int64_t k) {
  std::vector<RankedNodes> out;
  for (const semantic::RankedIds& ranking : rankings) {
    RankedNodes& nodes = out.emplace_back();
    for (const auto& [id, score] : std::span(ranking).first(std::min(at(k), ranking.size()))) {
      nodes.emplace_back(id < 0 ? "" : hierarchy.nodes()[at(id)], score);
    }
  }
  return out;
}

// Adds `other` to `ranking`. A node that is in both keeps its higher score.
void merge_rankings(RankedIds& ranking, const RankedIds& other) {
  ranking.insert(ranking.end(), other.begin(), other.end());
  std::ranges::stable_sort(ranking, std::greater{}, &RankedIds::value_type::second);
  std::set<std::int32_t> seen;
  std::erase_if(ranking, [&](const auto& one) { return !seen.insert(one.first).second; });
}

// The equivalences that reach the threshold. Those that no reviewer confirmed get their grades.
std::vector<RankedIds> graded_equivalences(const std::vector<semantic::Equivalence>& found,
                                           double threshold, HierarchyMapping& mapping) {
  std::vector<RankedIds> out(found.size());
  for (std::size_t id = 0; id < found.size(); ++id) {
    const auto& [target, score, is_exact, reason] = found[id];
    if (target < 0 || score < threshold) continue;
    out[id] = {{target, score}};
    if (!mapping.confirmed[id])
      mapping.grades[id] = {is_exact ? semantic::kExactMatch : semantic::kCloseMatch, reason};
  }
  return out;
}

// Splits a text such as "name: definition" in two. The definition is empty for any other text.
std::pair<std::string, std::string> name_and_definition(const std::string& text) {
  std::pair<std::string, std::string> out{text, ""};
  for (const std::string_view mark : {": ", "\t", " - ", " \u2013 ", " \u2014 ", " (", " is "}) {
    const std::size_t end = out.first.find(mark);
    if (end == text.npos || semantic::words_of(text.substr(0, end)).count == 0) continue;
    out = {text.substr(0, end), text.substr(end + mark.size())};
  }
  return out;
}

}  // namespace

SemanticIndex::SemanticIndex(Hierarchy hierarchy, std::optional<SentenceEncoder> encoder) {
  semantic::NodeTexts texts = semantic::node_texts(hierarchy);
  state_ = std::make_shared<const State>(std::move(hierarchy), std::move(encoder), std::move(texts),
                                         Tensor());
}

const Hierarchy& SemanticIndex::hierarchy() const& noexcept { return state_->hierarchy; }
const std::optional<SentenceEncoder>& SemanticIndex::encoder() const noexcept {
  return state_->encoder;
}

std::string SemanticIndex::repr() const {
  return text("SemanticIndex(", hierarchy().size(), " nodes, ",
              encoder() ? text("encoder='", encoder()->name(), "')")
                        : "n-grams only: a SentenceEncoder would also relate different words)");
}

std::vector<RankedNodes> SemanticIndex::search(List<std::string> texts, std::int64_t k) const {
  const State& s = *state_;
  const semantic::TextVectors queries = s.queries("search", {texts.begin(), texts.end()}, k, true);
  std::vector<RankedIds> found = s.search(queries, s.vectors.size(), at(k));

  // Splitting at capitals suits "RedWine" but not "IgA", so also search the query as it was typed.
  std::vector<std::string> typed;
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    if (queries.words[i].count <= semantic::words_of(texts[i]).count) continue;
    typed.push_back(texts[i]);
    positions.push_back(i);
  }
  if (!typed.empty()) {
    const Tensor encoded = s.centred_queries ? s.centred_queries->encode(typed) : Tensor();
    const auto more = s.search({typed, encoded, s.weights}, s.vectors.size(), at(k));
    for (std::size_t i = 0; i < more.size(); ++i) merge_rankings(found[positions[i]], more[i]);
  }
  return named(hierarchy(), found, k);
}

std::vector<RankedNodes> SemanticIndex::suggest_parents(List<std::string> names, std::int64_t k,
                                                        List<std::string> definitions) const {
  constexpr const char* kOp = "suggest_parents";
  const State& s = *state_;
  check_count(kOp, "k", k, 1);
  if (!definitions.empty() && definitions.size() != names.size()) {
    fail(Errc::length_mismatch, kOp,
         text("definitions: got ", definitions.size(), ", expected ", names.size(),
              ", one for each name"));
  }
  std::vector<std::string> plain, defined, meanings;
  std::vector<bool> is_defined;
  for (std::size_t i = 0; i < names.size(); ++i) {
    std::string name = names[i], definition = definitions.empty() ? "" : definitions[i];
    semantic::check_text(kOp, text(name, definition), i);
    if (io::stripped(name).empty()) fail(Errc::invalid_value, kOp, text("text ", i, " is blank"));
    if (io::stripped(definition).empty() && semantic::words_of(name).count > s.most_words + 1)
      std::tie(name, definition) = name_and_definition(name);
    is_defined.push_back(!io::stripped(definition).empty());
    (is_defined.back() ? defined : plain).push_back(std::move(name));
    if (is_defined.back()) meanings.push_back(std::move(definition));
  }
  const std::array found{s.suggest(std::move(plain), {}), s.suggest(std::move(defined), meanings)};
  std::array next{found[0].begin(), found[1].begin()};
  std::vector<semantic::RankedIds> rankings;
  rankings.reserve(is_defined.size());
  for (const bool has_definition : is_defined) rankings.push_back(*next[has_definition ? 1 : 0]++);
  return named(hierarchy(), rankings, k);
}

HierarchyAudit SemanticIndex::audit(std::int64_t k) const {
  const State& s = *state_;
  check_count("audit", "k", k, 1);
  const semantic::Tree& tree = s.finder().space().tree;
  const semantic::Rows routes(s.finder().routes());
  const auto name = [&](std::int32_t v) { return s.name_of(tree[v].id); };
  HierarchyAudit out;
  std::set<std::pair<std::int32_t, std::int32_t>> listed;
  const auto label = [&](std::int32_t v) -> const std::string& {
    return s.texts.texts[at(tree[v].id)];
  };
  std::set<std::int32_t> with_namesake;
  const auto add_duplicate = [&](std::int32_t v, std::int32_t twin, double similarity) {
    const auto [first, second] = std::minmax(v, twin);
    if (twin > 0 && label(v) == label(twin)) {
      similarity = 1;
      with_namesake.insert({v, twin});
    }
    if (similarity < kDuplicateNames || !listed.emplace(first, second).second) return;
    // Score duplicates lower in distant branches, where equal names are often intended.
    const std::int32_t one = tree[first].parent, other = tree[second].parent;
    const float location = one == other ? 1 : semantic::dot(routes[one], routes[other]);
    out.duplicates.push_back(
        {name(first), name(second), std::min(0.75 * similarity + 0.25 * location, 1.0)});
  };
  for (const semantic::Audited& a : s.audit(s.finder())) {
    if (!a.fits && std::ssize(out.suspects) < k) {
      out.suspects.push_back(
          {name(a.node), name(tree[a.node].parent), name(a.better_parent), a.suspicion});
    }
    add_duplicate(a.node, a.twin, a.twin_similarity);
  }

  // Also report equal names that the similarity search missed because their definitions differ.
  std::unordered_map<std::string_view, std::int32_t> latest;
  for (std::int32_t v = 1; v < tree.size(); ++v) {
    const std::int32_t former = std::exchange(latest[label(v)], v);
    if (former > 0 && !(with_namesake.contains(former) && with_namesake.contains(v)))
      add_duplicate(v, former, 1);
  }
  std::ranges::stable_sort(out.duplicates, std::greater{}, &DuplicateNodes::score);
  out.duplicates.resize(std::min(out.duplicates.size(), at(k)));
  return out;
}

std::vector<NodeMark> HierarchyAudit::marks(const Hierarchy& hierarchy) const {
  const auto path = [&](const std::string& node) {
    return node.empty() ? "the top level" : listed_path(hierarchy, hierarchy.index(node));
  };
  std::vector<NodeMark> out;
  for (const SuspectNode& suspect : suspects) {
    out.push_back({suspect.node, "suspect", "Fits better under " + path(suspect.better_parent)});
  }
  for (const DuplicateNodes& pair : duplicates) {
    out.push_back({pair.first, "duplicate", "Resembles " + path(pair.second)});
    out.push_back({pair.second, "duplicate", "Resembles " + path(pair.first)});
  }
  return out;
}

ResultTable HierarchyAudit::table(std::optional<Hierarchy> hierarchy) const {
  ResultTable out{{{"kind"}}};
  for (const std::string name : {"node", "parent", "better_parent", "duplicate"}) {
    out.columns.push_back({name});
    if (hierarchy) out.columns.push_back({name + "_label"});
  }
  out.columns.push_back({"score", ResultTable::Type::number});

  out.for_each_row = [audit = *this, h = std::move(hierarchy)](const ResultTable::Visitor& visit) {
    const auto put = [&](std::string_view kind, List<std::string_view> nodes, double score) {
      ResultTable::Row row{kind};
      for (const std::string_view node : nodes) {
        row.emplace_back(node);
        if (h) row.emplace_back(node.empty() ? node : std::string_view(h->label(node)));
      }
      row.emplace_back(score);
      visit(row);
    };
    for (const SuspectNode& s : audit.suspects)
      put("suspect", {s.node, s.parent, s.better_parent, ""}, s.score);
    for (const DuplicateNodes& d : audit.duplicates)
      put("duplicate", {d.first, "", "", d.second}, d.score);
  };
  return out;
}

HierarchyMapping SemanticIndex::match(const SemanticIndex& other, std::int64_t k,
                                      const NodePairs& confirmed) const {
  return match(other, MatchOptions{k, confirmed});
}

HierarchyMapping SemanticIndex::match(const SemanticIndex& other,
                                      const MatchOptions& options) const {
  const auto& [k, confirmed, equivalent, threshold, decisions] = options;
  check_count("match", "k", k, 1);
  check_range("match", "threshold", threshold.value_or(0), 0.0, 1.0);
  require(equivalent ? k == 1 : !threshold, Errc::invalid_value, "match",
          equivalent ? "a node has at most one equivalent: leave k out"
                     : "only equivalences have a threshold: add equivalent=True (--equivalent)");
  const auto model = [](const SemanticIndex& x) {
    return x.encoder() ? x.encoder()->fingerprint() : "";
  };
  require(model(*this) == model(other), Errc::invalid_value, "match",
          "the two indexes have different encoders: build both with the same one");

  semantic::NgramWeights weights;  // fitted on both hierarchies
  for (const State* s : {state_.get(), other.state_.get()}) {
    for (const std::string& one : s->texts.texts) weights.count(one);
  }
  const auto side_of = [&](const State& s) {
    semantic::TextVectors vectors(s.texts.texts, s.vectors.dense, weights);
    if (options.equivalent) vectors.fill_dense();
    semantic::TreeSpace space(semantic::Tree(semantic::first_parents(s.hierarchy)), s.texts,
                              vectors);
    std::vector<semantic::NameKey> keys(at(s.names));
    std::vector<std::vector<std::int32_t>> rows(at(space.tree.size()));
    for (std::int32_t row = 0; row < s.names; ++row) {
      keys[at(row)] = semantic::name_key(s.texts.texts[at(row)]);
      rows[at(space.tree.position[at(s.texts.nodes[at(row)])])].push_back(row);
    }
    const std::int64_t proper = s.names - semantic::count_related(s.hierarchy, s.texts);
    return semantic::MatchSide{s.texts,
                               proper,
                               s.names,
                               std::move(keys),
                               std::move(vectors),
                               std::move(space),
                               semantic::name_languages(s.hierarchy, s.texts, s.names),
                               std::move(rows)};
  };
  semantic::MatchSide source = side_of(*state_), target = side_of(*other.state_);

  HierarchyMapping out{hierarchy(), other.hierarchy(), {}, {}, equivalent};
  const semantic::Tree &ours = source.space.tree, &theirs = target.space.tree;
  const semantic::MatchConstraints given = semantic::apply_decisions(options, ours, theirs, out);
  semantic::MatchConstraints paired = given;
  pair_namesakes(hierarchy(), source, other.hierarchy(), target, paired);
  std::vector<RankedIds> ranked =
      semantic::match_trees(source, target, paired, encoder().has_value());
  if (equivalent) {
    const auto found = semantic::equivalences(source, target, ranked, paired);
    ranked = graded_equivalences(found, threshold.value_or(semantic::kEquivalence), out);
  }
  follow_namesakes(source, target, paired, equivalent, ranked);
  for (std::size_t id = 0; id < ranked.size(); ++id) {
    std::erase_if(ranked[id], [&](const auto& one) {
      return !given.allows(ours.position[id], theirs.position[at(one.first)]);
    });
  }
  out.matches = named(other.hierarchy(), ranked, k);
  return out;
}

std::string SemanticIndex::train_ranker(List<SemanticIndex> indexes) {
  semantic::RankerExamples examples;
  for (const SemanticIndex& index : indexes) {
    const std::vector<std::int32_t> leaves = index.state_->leaves(0);
    examples.add(index.state_->finder(), index.state_->leaf_queries(leaves, false), leaves);
  }
  require(!examples.sizes.empty(), Errc::empty_input, "train_ranker",
          "there are no leaves to train on");
  return semantic::Ranker::trained(examples).json();
}

}  // namespace spiraltorch
