#include "base/near_names.hpp"

#include <doctest/doctest.h>

using namespace spiraltorch;
using Names = std::vector<std::string>;

namespace {

const Names kNames{"animal.n.01", "dog.n.01",    "dogma.n.01", "golden_retriever.n.01",
                   "fog.n.01",    "poodle.n.01", "dog.n.03",   "standard_poodle.n.01",
                   "NATO",        "burn_in",     "k\u00e4se",  "hotdog.n.01"};

}  // namespace

TEST_CASE("near names: suggestions for an unknown name") {
  CHECK(near_names("dog", kNames) == Names{"dog.n.01", "dog.n.03"});
  CHECK(near_names("dgo", kNames) == Names{"dog.n.01", "dog.n.03"});       // swapped
  CHECK(near_names("dog.n.02", kNames) == Names{"dog.n.01", "dog.n.03"});  // changed
  CHECK(near_names("anmal.n.01", kNames) == Names{"animal.n.01"});         // left out
  CHECK(near_names("pooddle.n.01", kNames) == Names{"poodle.n.01"});       // doubled
  CHECK(near_names("Golden Retriever", kNames) == Names{"golden_retriever.n.01"});
  CHECK(near_names("retriever", kNames) == Names{"golden_retriever.n.01"});  // a word within
  CHECK(near_names("nato", kNames) == Names{"NATO"});
  CHECK(near_names("burn-in", kNames) == Names{"burn_in"});
  CHECK(near_names("kase", kNames).empty());  // two bytes: beyond one slip
  CHECK(near_names("k\u00e4sse", kNames) == Names{"k\u00e4se"});
  CHECK(near_names("dog", kNames, 1) == Names{"dog.n.01"});
  for (const char* none : {"", "x", "entirely different", "do"}) {
    CAPTURE(none);
    CHECK(near_names(none, kNames).empty());
  }
  CHECK(near_names("dog", Names{}).empty());
}

TEST_CASE("near names: the suggestion at the end of a message") {
  CHECK(did_you_mean("poodel", kNames) == "; did you mean 'poodle.n.01'?");
  CHECK(did_you_mean("dog", kNames) == "; did you mean 'dog.n.01' or 'dog.n.03'?");
  CHECK(did_you_mean("hogwlid", {"auto", "pools", "hogwild"}) == "; did you mean 'hogwild'?");
  CHECK(did_you_mean("fast", {"auto", "pools"}).empty());
}
