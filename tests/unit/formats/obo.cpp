#include "formats.hpp"
#include "io/graph/formats.hpp"

using formats::edges;
using formats::Edges;
using formats::failure;
using spiraltorch::Hierarchy;

namespace {

constexpr std::string_view kAnatomy = R"(format-version: 1.2
ontology: x
! a comment

[Term]
id: X:1
name: animal {"source"} ! no more

[Term]
id: X:2
name: dog\, barking\! {xref="Y:1"} ! a dog
def: "An animal: \"woof\" ! [Term]" [Y:2]
is_a: X:1 {source="Y:3"} ! animal
synonym: "hound \"dog\"" EXACT [Y:4]
synonym: "canid" BROAD []
synonym: "bow wow"
alt_id: X:20
xref: Y:5

[Term]
id: X:3
name: leg
relationship: part_of X:2 ! dog
relationship: RO:0002131 X:1

[Term]
id: X:4
is_obsolete: true
is_a: X:1
replaced_by: X:3 ! leg

[Term]
id: X:5
intersection_of: X:1 ! animal
intersection_of: has_part X:3 ! leg

[Term]
id: X:6
is_a: X:5
intersection_of: X:1
intersection_of: has_part X:3

[Typedef]
id: part_of
name: part of
is_a: overlaps

[Typedef]
id: RO:0002131
name: overlaps

[Instance]
id: X:7
instance_of: X:2

[Annotation]
subject X:1
)";

}  // namespace

TEST_CASE("OBO: terms with labels, synonyms and relations") {
  const Hierarchy h = Hierarchy::read_text(kAnatomy);
  CHECK(edges(h) == Edges{{"X:2", "X:1"}, {"X:5", "X:1"}, {"X:6", "X:5"}, {"X:7", "X:2"}});
  CHECK(h.len() == 6);
  CHECK(h.label(h.index("X:1")) == "animal {\"source\"}");
  CHECK(h.label(h.index("X:2")) == "dog, barking!");
  CHECK(h.index("hound \"dog\"") == h.index("X:2"));
  CHECK(h.index("bow wow") == h.index("X:2"));
  CHECK(h.index("X:20") == h.index("X:2"));
  CHECK_FALSE(h.contains("canid"));
  CHECK(h.index("X:4") == h.index("X:3"));
  bool counted = false;
  for (const auto& [what, count] : h.report().skipped) {
    counted = counted || (what == "obsolete terms" && count == 1);
  }
  CHECK(counted);
}

TEST_CASE("OBO: other relations by name, a numbered one by what it is called") {
  CHECK(edges(kAnatomy, {.relations = {"part_of"}}) == Edges{{"X:3", "X:2"}});
  CHECK(edges(kAnatomy, {.relations = {"overlaps"}}) == Edges{{"X:3", "X:1"}});
}

TEST_CASE("OBO: lines that go on, and end with CR LF") {
  CHECK(edges("[Term]\r\nid: X:2\r\nname: a \\\r\n  long \\\r\nname\r\nis_a: X:1 \r\n") ==
        Edges{{"X:2", "X:1"}});
  const Hierarchy h =
      Hierarchy::read_text("[Term]\r\nid: X:2\r\nname: a \\\r\nlong \\\r\nname\r\nis_a: X:1\r\n");
  CHECK(h.label(h.index("X:2")) == "a long name");
}

TEST_CASE("OBO: malformed input is refused with its line") {
  CHECK(failure("format-version: 1.2\n[Term]\nname: a\n")
            .find("line 2: got a stanza without an id") != std::string::npos);
  CHECK(
      failure("format-version: 1.2\n[Term]\nid: a\nis_a b\n").find("line 4: got a line without") !=
      std::string::npos);
  CHECK(failure("format-version: 1.2\n[Term]\nid: a\nrelationship: b\n").find("without a term") !=
        std::string::npos);
}

TEST_CASE("OBO is distinguished from other texts") {
  using spiraltorch::io::is_obo;
  CHECK(is_obo("format-version: 1.2\r\n"));
  CHECK(is_obo("! a\nremark: x\n\n[Term]\nid: X:1\n"));
  CHECK_FALSE(is_obo("[Term]\nname = x\n"));
  CHECK_FALSE(is_obo("child,parent\n[Term],id:\n"));
  CHECK_FALSE(is_obo("id: 1\nname: a\n"));
  CHECK_FALSE(is_obo(""));
}
