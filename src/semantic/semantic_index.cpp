#include <algorithm>
#include <set>

#include "base/checks.hpp"
#include "base/shown.hpp"
#include "hierarchy/node_lookup.hpp"
#include "io/table_head.hpp"
#include "semantic/index_state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constexpr float kDuplicateNames = 0.8F;  // the least similarity of the names of duplicates
constexpr double kEquivalence = 0.75;    // the default threshold

// The first k of each ranking. The id -1, the top level, gets the empty name.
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

// "name: definition" and the like as their two parts. The second is empty for another text.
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

const Hierarchy& SemanticIndex::hierarchy() const noexcept { return state_->hierarchy; }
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
  return named(hierarchy(), s.search(queries, s.vectors.size(), at(k)), k);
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
    if (io::stripped(definition).empty() &&
        semantic::words_of(name).count > s.most_words + semantic::K("MORE", 1))
      std::tie(name, definition) = name_and_definition(name);
    is_defined.push_back(!io::stripped(definition).empty());
    (is_defined.back() ? defined : plain).push_back(std::move(name));
    if (is_defined.back()) meanings.push_back(std::move(definition));
  }
  const std::array found{s.suggest(std::move(plain), {}), s.suggest(std::move(defined), meanings)};
  std::array next{found[0].begin(), found[1].begin()};
  std::vector<semantic::RankedIds> rankings;
  for (const bool has_definition : is_defined) rankings.push_back(*next[has_definition ? 1 : 0]++);
  return named(hierarchy(), rankings, k);
}

HierarchyAudit SemanticIndex::audit(std::int64_t k) const {
  const State& s = *state_;
  check_count("audit", "k", k, 1);
  const semantic::Tree& tree = s.finder().space().tree;
  const semantic::Rows routes(s.finder().space().routes);
  const auto name = [&](std::int32_t v) { return s.name_of(tree[v].id); };
  HierarchyAudit out;
  std::set<std::pair<std::int32_t, std::int32_t>> listed;
  for (const semantic::Audited& a : s.audit(s.finder())) {
    if (!a.fits && std::ssize(out.suspects) < k) {
      out.suspects.push_back(
          {name(a.node), name(tree[a.node].parent), name(a.better_parent), a.suspicion});
    }
    const auto [first, second] = std::minmax(a.node, a.twin);
    // Different definitions must not hide equal names.
    const bool is_namesake =
        a.twin > 0 && s.texts.texts[at(tree[first].id)] == s.texts.texts[at(tree[second].id)];
    const double similarity = is_namesake ? 1 : a.twin_similarity;
    if (similarity < kDuplicateNames || !listed.emplace(first, second).second) continue;
    // Namesakes in distant branches are often intended.
    const std::int32_t one = tree[first].parent, other = tree[second].parent;
    const float location = one == other ? 1 : semantic::dot(routes[one], routes[other]);
    out.duplicates.push_back(
        {name(first), name(second), std::min(0.75 * similarity + 0.25 * location, 1.0)});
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

HierarchyMapping SemanticIndex::match(const SemanticIndex& other, std::int64_t k,
                                      const NodePairs& confirmed) const {
  return match(other, MatchOptions{k, confirmed});
}

HierarchyMapping SemanticIndex::match(const SemanticIndex& other,
                                      const MatchOptions& options) const {
  const auto& [k, confirmed, equivalent, threshold] = options;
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
  semantic::NgramWeights weights;  // of both hierarchies
  for (const State* s : {state_.get(), other.state_.get()}) {
    for (const std::string& one : s->texts.texts) weights.count(one);
  }
  const auto side_of = [&weights](const State& s) {
    semantic::TextVectors vectors(s.texts.texts, s.encoder ? s.vectors.dense : Tensor(), weights);
    semantic::TreeSpace space(semantic::Tree(semantic::first_parents(s.hierarchy)), s.texts,
                              vectors);
    return semantic::MatchSide{s.texts, s.names, std::move(vectors), std::move(space)};
  };
  semantic::MatchSide source = side_of(*state_), target = side_of(*other.state_);
  std::vector<std::int32_t> given(at(source.space.tree.size()));
  std::set<std::int32_t> taken;
  for (const auto& [from, to] : confirmed) {
    const std::int32_t y = target.space.tree.position[at(other.hierarchy().index(to))];
    const std::int32_t former =
        std::exchange(given[at(source.space.tree.position[at(hierarchy().index(from))])], y);
    if (former == y || (former == 0 && (!equivalent || taken.insert(y).second))) continue;
    fail(Errc::invalid_value, "match",
         text("'", shown(former == 0 ? to : from),
              "' has two confirmed counterparts: keep one of them"));
  }
  auto ranked = semantic::match_trees(source, target, given, encoder().has_value());
  if (equivalent)
    ranked =
        semantic::equivalences(source, target, ranked, given, threshold.value_or(kEquivalence));
  HierarchyMapping out{
      hierarchy(), other.hierarchy(), named(other.hierarchy(), ranked, k), {}, equivalent};
  for (const std::int32_t v : source.space.tree.position) out.confirmed.push_back(given[at(v)] > 0);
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
