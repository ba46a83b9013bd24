#include <doctest/doctest.h>

#include <sstream>
#include <thread>

#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/semantic.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

Hierarchy drinks(const std::string& parent_of_lemon_tea) {
  return Hierarchy::from_edges({{"tea", "drinks"},
                                {"juice", "drinks"},
                                {"green tea", "tea"},
                                {"black tea", "tea"},
                                {"mint tea", "tea"},
                                {"lemon tea", parent_of_lemon_tea},
                                {"apple juice", "juice"},
                                {"grape juice", "juice"},
                                {"orange juice", "juice"}});
}

}  // namespace

TEST_CASE("n-grams search, suggest, audit and match") {
  const SemanticIndex index(drinks("tea"));
  CHECK(index.search({"green teas"}, 1)[0][0].first == "green tea");
  CHECK(index.suggest_parents({"pear juice"})[0][0].first == "juice");
  const SemanticIndex spoiled(drinks("juice"));
  const HierarchyAudit audit = spoiled.audit(1);
  REQUIRE(audit.suspects.size() == 1);
  CHECK(audit.suspects[0].node == "lemon tea");
  CHECK(audit.suspects[0].better_parent == "tea");
  CHECK(audit.marks(spoiled.hierarchy())[0].text == "Fits better under drinks > tea");
  CHECK(index.match(spoiled).write_text("csv").starts_with(
      "source,source_label,target,target_label,rank,score\ntea,tea,tea,tea,1,"));
}

TEST_CASE("threads share an index, and a saved one gives the same results") {
  const SemanticIndex index(drinks("tea"));
  std::vector<RankedNodes> theirs;
  std::thread other([&] { theirs = index.suggest_parents({"white tea"}); });
  const std::vector<RankedNodes> mine = index.suggest_parents({"white tea"});
  other.join();
  CHECK(mine == theirs);
  const TemporaryFolder folder;
  index.save(folder.file("index"));
  CHECK(SemanticIndex::is_saved(folder.file("index")));
  CHECK(SemanticIndex::load(folder.file("index")).suggest_parents({"white tea"}) == mine);
}

TEST_CASE("a model that is not in the cache is not downloaded") {
  CHECK_THROWS_WITH_AS((void)SentenceEncoder("nobody/no-model"),
                       doctest::Contains("hf download nobody/no-model"), FileNotFound);
}

TEST_CASE("equivalences leave nodes unmatched, and definitions place new names") {
  const SemanticIndex index(drinks("tea"));
  const SemanticIndex other(Hierarchy::from_edges({{"Green teas", "Teas"}, {"Kettles", "Teas"}}));
  const HierarchyMapping mapping = index.match(other, {.equivalent = true});
  const auto found = [&](const char* node) {
    return mapping.matches[static_cast<std::size_t>(index.hierarchy().index(node))];
  };
  CHECK(found("green tea").at(0).first == "Green teas");
  CHECK(found("apple juice").empty());
  CHECK(mapping.write_text("csv").ends_with(",,Kettles,Kettles,,,,\n"));
  CHECK(index.suggest_parents({"xyz"}, 1, {"the juice of a fruit"})[0][0].first == "juice");
}

TEST_CASE("match grades equal names as exact, and others as close") {
  const SemanticIndex index(drinks("tea"));
  const SemanticIndex other(Hierarchy::from_edges({{"Green Tea", "Teas"}, {"Tea, mint", "Teas"}}));
  const HierarchyMapping mapping = index.match(other, {.equivalent = true});
  CHECK(mapping.tier("green tea") == "exact");
  CHECK(mapping.reason("green tea") == "same label");
  CHECK(mapping.tier("mint tea") == "close");
  CHECK(mapping.tier("apple juice").empty());
  CHECK_THROWS_AS((void)mapping.tier("coffee"), OutOfRange);
}

TEST_CASE("match keeps a reviewer's decisions, also after a round trip through a file") {
  const TemporaryFolder folder;
  const SemanticIndex index(drinks("tea"));
  MatchOptions options{.equivalent = true,
                       .decisions = {{"green tea", "green tea", "", true},
                                     {"mint tea", ""},
                                     {"black tea", "black tea", "skos:closeMatch"}}};
  for (const char* name : {"first.sssom.tsv", "second.csv", "third.tsv"}) {
    const HierarchyMapping mapping = index.match(index, options);
    CHECK(mapping.tier("green tea").empty());
    CHECK(mapping.tier("mint tea").empty());
    CHECK(mapping.tier("black tea") == "close");
    CHECK(mapping.tier("lemon tea") == "exact");
    mapping.write(folder.file(name));
    options.decisions =
        HierarchyMapping::read_decisions(folder.file(name), mapping.source, mapping.target, true);
  }
}

TEST_CASE("from_bytes restores what to_bytes returned, and refuses truncated bytes") {
  const SemanticIndex index(drinks("tea"));
  std::vector<std::byte> bytes = index.to_bytes();
  CHECK(SemanticIndex::from_bytes(bytes).search({"white tea"}) == index.search({"white tea"}));
  std::vector<std::string> names;
  for (const auto& name : SemanticIndex::from_bytes(bytes).hierarchy().nodes())
    names.push_back(name);
  CHECK(names == index.hierarchy().nodes());
  bytes.pop_back();
  CHECK_THROWS_AS((void)SemanticIndex::from_bytes(bytes), FormatError);
}

TEST_CASE("match takes empty braces as the default options") {
  const SemanticIndex index(drinks("tea"));
  CHECK(index.match(index, {}).matches == index.match(index).matches);
  CHECK(index.match(index, {.k = 2}).matches == index.match(index, 2).matches);
}

TEST_CASE("audits, mappings, scores and tables print with <<") {
  const auto printed = [](const auto& x) { return (std::ostringstream() << x).str(); };
  const HierarchyAudit audit{{{"lemon tea", "juice", "", 2.5}}, {{"tea", "juice", 0.5}}};
  CHECK(printed(audit) ==
        "kind\tnode\tparent\tbetter_parent\tduplicate\tscore\n"
        "suspect\tlemon tea\tjuice\t\t\t2.5\nduplicate\ttea\t\t\tjuice\t0.5\n");
  CHECK(printed(audit.table(drinks("juice")))
            .ends_with("duplicate\ttea\ttea\t\t\t\t\tjuice\tjuice\t0.5\n"));
  CHECK(printed(HierarchyAudit{{}, {{"a\tb", "\x1B", 0.5}}}).ends_with("a b\t\t\t\\x1B\t0.5\n"));
  CHECK(printed(ResultTable{}).empty());
  CHECK(printed(RankingScores{4, 0.25, 0.75, 0.5}) ==
        "RankingScores(queries=4, top1=0.25, top5=0.75, mrr=0.5)");
  const SemanticIndex index(drinks("tea"));
  CHECK(printed(index.match(index)).starts_with("source\tsource_label\ttarget\t"));
}
