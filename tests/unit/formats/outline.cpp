// Names indented by depth, in all the ways that people and programs write them.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "formats.hpp"

using formats::edges;
using formats::Edges;
using formats::failure;

namespace {

const Edges kPets{{"mammal", "animal"}, {"dog", "mammal"}, {"cat", "mammal"}, {"bird", "animal"}};

}  // namespace

TEST_CASE("indents and lists show depth") {
  for (const std::string text : {
           "animal\n\tmammal\n\t\tdog\n\t\tcat\n\tbird\n",
           "animal\n  mammal\n    dog\n    cat\n  bird\n",
           "animal\r\n mammal\r\n  dog\r\n  cat\r\n bird",
           "animal\n  mammal\n       dog\n       cat\n  bird\n",
           "    animal\n      mammal\n        dog\n        cat\n      bird\n",
           "# by hand\nanimal\n\n  mammal\n    dog\n    cat\n\n  bird\n",
           "- animal\n  - mammal\n    - dog\n    - cat\n  - bird\n",
           "* animal\n\t+ mammal\n\t\t- dog\n\t\t- cat\n\t+ bird\n",
           "- [ ] animal\n  - [x] mammal\n    - dog\n    - **cat**\n  - [bird](#bird)\n",
           "1. animal\n   1. mammal\n      1. dog\n      2. cat\n   2. bird\n",
           "animal\n  a) mammal\n    (1) dog\n    (2) cat\n  b) bird\n",
           "A. animal\n  1. mammal\n    a. dog\n    b. cat\n  2. bird\n",
           "animal\n    mammal\n\t\tdog\n        cat\n\tbird\n",
           "\xC2\xA0\xC2\xA0- animal\n\xC2\xA0\xC2\xA0\xC2\xA0- mammal\n    - dog\n    - cat\n   - "
           "bird\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == kPets);
  }
}

TEST_CASE("a list may stand below a name without an indent") {
  const Edges right{{"dog", "mammal"}, {"cat", "mammal"}, {"hen", "bird"}};
  CHECK(edges("mammal\n- dog\n- cat\nbird\n- hen\n") == right);
  CHECK(edges("mammal:\n- dog\n- cat\nbird:\n- hen\n") == right);
}

TEST_CASE("keys of YAML lose their colons where all have one") {
  CHECK(edges("animal:\n  mammal:\n    dog: {}\n    'cat': null\n  bird:\n") == kPets);
  CHECK(edges("animal:\n  # all of them\n  mammal:\n  - dog\n  - cat\n  bird: []\n") == kPets);
  CHECK(edges("films:\n  one\n  two\n    2:\n") ==
        Edges{{"one", "films:"}, {"two", "films:"}, {"2:", "two"}});
  CHECK(edges("- name: animal\n  children:\n  - name: mammal\n    children:\n    - name: dog\n") ==
        Edges{{"mammal", "animal"}, {"dog", "mammal"}});
}

TEST_CASE("text within lists, and tags") {
  CHECK(edges("- animal, that is\n  what moves\n  - dog\n  - cat\n") ==
        Edges{{"dog", "animal, that is"}, {"cat", "animal, that is"}});
  CHECK(edges("#metal\n  #thrash\n  #doom\n") == Edges{{"#thrash", "#metal"}, {"#doom", "#metal"}});
  CHECK(failure("Animals\n=======\n- dog\n").find("got a heading that is underlined") !=
        std::string::npos);
  CHECK(failure("animal:\n  dog: barks\n  cat: meows\n").find("has one column") !=
        std::string::npos);
}

TEST_CASE("headings, with lists below them") {
  for (const std::string text : {
           "# animal\n## mammal\n### dog\n### cat\n## bird\n",
           "# animal #\n\n## mammal ##\n\n- dog\n- cat\n\n## bird\n",
           "# animal\n- mammal\n  1. dog\n  2. cat\n- bird\n",
           "# animal\n\nAll of *them*, that is,\nwhat we know.\n\n## mammal\n\nThey have fur.\n\n"
           "- dog\n- cat\n\n```\n# no heading\n```\n\n## bird\n",
           "* animal\n** mammal\n*** dog\n*** cat\n** bird\n",
           "#+TITLE: pets\n* animal\n** mammal\n   They have fur.\n   - dog\n   - cat\n** bird\n",
           "* TODO animal :all:\n** mammal :fur:big:\n*** dog\n*** DONE cat\n** bird\n",
           "- animal\n-- mammal\n--- dog\n--- cat\n-- bird\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == kPets);
  }
  const auto report = formats::Hierarchy::read_text("# a\n\nText.\n\n## b\nMore.\n").report();
  CHECK(report.skipped ==
        std::vector<std::pair<std::string, std::int64_t>>{{"blank", 2}, {"lines of text", 2}});
}

TEST_CASE("a heading that comes again goes on") {
  CHECK(edges("# a\n## b\n### c\n# a\n## b\n### d\n") == Edges{{"b", "a"}, {"c", "b"}, {"d", "b"}});
  CHECK(edges("Hats\n\tWomen\n\tMen\nShirts\n\tWomen\n") ==
        Edges{{"Hats/Women", "Hats"}, {"Men", "Hats"}, {"Shirts/Women", "Shirts"}});
}

TEST_CASE("what tree and its like draw") {
  for (const std::string text : {
           "animal\n├── mammal\n│   ├── dog\n│   └── cat\n└── bird\n\n3 directories, 2 files\n",
           "animal\n├── mammal\n│\xC2\xA0\xC2\xA0 ├── dog\n│\xC2\xA0\xC2\xA0 └── cat\n└── bird\n",
           "animal\n|-- mammal\n|   |-- dog\n|   `-- cat\n`-- bird\n\n1 directory, 4 files\n",
           "animal/\n├── mammal/\n│   ├── dog -> ../dog\n│   └── cat\n└── bird\n",
           "animal\n├─┬ mammal\n│ ├── dog\n│ └── cat\n└── bird\n",
           "+-- animal\n    |-> mammal\n    |   |-> dog\n    |   L-> cat\n    L-> bird\n",
           "animal\n+--- mammal\n|    +--- dog\n|    \\--- cat\n\\--- bird\n",
           "Folder PATH listing\nVolume serial number is 12-34\nanimal\n+---mammal\n|   |   dog\n"
           "|   |   cat\n|   |   \n\\---bird\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == kPets);
  }
  CHECK(edges(".\n├── a\n└── b\n\n1 directory, 1 file\n") == Edges{{"a", "."}, {"b", "."}});
  const auto h = formats::Hierarchy::read_text("x\n`-- a\n\n1 directory, 1 file\n");
  CHECK(h.report().skipped.back() == std::pair<std::string, std::int64_t>{"summary lines", 1});
}

TEST_CASE("the other vertical lines of Windows' tree") {
  for (const std::string bar : {"¦", "ª"}) {
    const std::string text = "Folder PATH listing\nanimal\n+---mammal\n" + bar + "   " + bar +
                             "   dog\n" + bar + "       cat\n" + bar + "\n\\---bird\n";
    CAPTURE(text);
    CHECK(edges(text) == kPets);
  }
  CHECK(edges("a\n+---b\n        ªx\n") == Edges{{"b", "a"}, {"ªx", "b"}});
}

TEST_CASE("the captions of cargo tree are counted, and are no nodes") {
  const std::string text =
      "animal\n[build-dependencies]\n└── mammal\n    ├── dog\n    [build-dependencies]\n"
      "    └── cat\n[dev-dependencies]\n└── bird\n";
  CHECK(edges(text) == kPets);
  CHECK(formats::Hierarchy::read_text(text).report().skipped ==
        std::vector<std::pair<std::string, std::int64_t>>{{"captions", 3}});

  // Elsewhere a name may stand in brackets.
  CHECK(edges("a\n└── [id]\n") == Edges{{"[id]", "a"}});
  CHECK(edges("a\n└── b\n[c]\n└── d\n") == Edges{{"b", "a"}, {"d", "[c]"}});
  CHECK(edges("[a]\n└── b\n[c]\n└── d\n") == Edges{{"b", "[a]"}, {"d", "[c]"}});
  CHECK(edges("a\n\\---b\n        [c]\n        d\n") ==
        Edges{{"[c]", "b"}, {"b", "a"}, {"d", "b"}});
}

TEST_CASE("numbers of sections build the tree") {
  const auto h = formats::Hierarchy::read_text(
      "1 Animals\n1.1 Mammals\n1.1.1 Dogs\n1.1.2 Sea lions\n1.2 Birds\n2 Plants\n");
  CHECK(edges(h) == Edges{{"1.1", "1"}, {"1.1.1", "1.1"}, {"1.1.2", "1.1"}, {"1.2", "1"}});
  CHECK(h.label(3) == "Sea lions");
  CHECK(edges("A. Animals\nA.1. Mammals\nA.1.a. Dogs\n") == Edges{{"A.1", "A"}, {"A.1.a", "A.1"}});
  CHECK(edges("1.\tAnimals\n1.1.\tMammals\n1.2.\tBirds\n") == Edges{{"1.1", "1"}, {"1.2", "1"}});
  CHECK(edges("1) Animals\n  1.1) Mammals\n") == Edges{{"1.1", "1"}});
}

TEST_CASE("Mermaid's mind maps") {
  CHECK(edges("mindmap\n  root((animal))\n    mammal\n      ::icon(fa fa-paw)\n      d[dog]\n"
              "      {{cat}}\n    bird\n") == kPets);
}

TEST_CASE("lists as offices, websites and encyclopedias write them") {
  for (const std::string text : {
           "•\tanimal\n\to\tmammal\n\t\t▪\tdog\n\t\t▪\tcat\n\to\tbird\n",
           "1.\tanimal\n\ta.\tmammal\n\t\ti.\tdog\n\t\tii.\tcat\n\tb.\tbird\n",
           "I. animal\n  A. mammal\n    1. dog\n    2. cat\n  B. bird\n",
           "● animal\n  ○ mammal\n    ■ dog\n    ■ cat\n  ○ bird\n",
           "animal\n— mammal\n— — dog\n— — cat\n— bird\n",
           "animal\n* mammal\n** dog\n** cat\n* bird\n",
           "animal\n- mammal\n-- dog\n-- cat\n- bird\n",
           "= animal =\n== mammal ==\n=== dog ===\n=== cat ===\n== bird ==\n",
           "==animal==\n===mammal===\nThey have fur.\n* dog\n* cat\n===bird===\n",
           "animal\n　mammal\n　　dog\n　　cat\n　bird\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == kPets);
  }
  CHECK(
      edges("I. Animals\n  A. Birds\nII. Plants\nIII. Fungi\nIV. Algae\nV. Rest\n  A. Stones\n") ==
      Edges{{"Birds", "Animals"}, {"Stones", "Rest"}});
}

TEST_CASE("notes behind names") {
  CHECK(edges("animal/\n├── mammal/      # fur\n│   ├── dog      # barks\n│   └── cat # meows\n"
              "└── bird\n") == kPets);
  CHECK(edges("animal:  # all\n  mammal: # fur\n    - dog  # barks\n    - cat\n  bird:\n") ==
        kPets);
  CHECK(edges("Songs\n  Opus # 5\n") == Edges{{"Opus # 5", "Songs"}});
}

TEST_CASE("marks that are part of a name stay") {
  CHECK(edges("Escherichia\n  E. coli\n  E. albertii\n") ==
        Edges{{"E. coli", "Escherichia"}, {"E. albertii", "Escherichia"}});
  CHECK(edges("A. Smith\n  A. Jones\n  B. Brown\n") ==
        Edges{{"A. Jones", "A. Smith"}, {"B. Brown", "A. Smith"}});
  CHECK(edges("Clubs\n  1. FC Union\n  Hertha\n") ==
        Edges{{"1. FC Union", "Clubs"}, {"Hertha", "Clubs"}});
}

TEST_CASE("indents without a parent are refused") {
  struct Bad {
    const char* text;
    const char* message;
  };
  for (const Bad& bad : {
           Bad{"\tdog\nanimal\n\tcat\n", "line 2: got a name with less of an indent"},
           Bad{"  dog\nanimal\n  cat\n", "line 2: got a name with less of an indent"},
           Bad{"animal\n\t\t\tdog\n", "line 2: got an indent of several tabs more"},
           Bad{"1 Animals\n1.1.1 Dogs\n", "line 2: got '1.1.1' without a line for '1.1'"},
           Bad{"a\n\tb\n        c\n", "line 3: got an indent whose depth depends"},
       }) {
    CAPTURE(bad.text);
    const std::string message = failure(bad.text);
    CAPTURE(message);
    CHECK(message.find(bad.message) != std::string::npos);
  }
}

TEST_CASE("tables that begin with blanks are no outlines") {
  CHECK(edges(" dog mammal\ncat mammal\n mammal animal\n") ==
        Edges{{"dog", "mammal"}, {"cat", "mammal"}, {"mammal", "animal"}});
  CHECK(edges("  PID  PPID CMD\n    2     1 sh\n   13     2 ls\n") ==
        Edges{{"2", "1"}, {"13", "2"}});
  CHECK(edges("Company\tDepartment\tTeam\nA\tB\tC\n\t\tD\n\tE\tF\n") ==
        Edges{{"B", "A"}, {"C", "B"}, {"D", "B"}, {"E", "A"}, {"F", "E"}});
  CHECK(edges("id,parent,note\n1,,\"Some text\n  goes\n  on\"\n2,1,\"More\n    of it\"\n3,1,\n") ==
        Edges{{"2", "1"}, {"3", "1"}});
  CHECK(failure("init-+-cron\n     |-sshd---bash\n     `-dbus\n") != "nothing thrown");
  CHECK(edges("# by hand\n## again\nchild,parent\ndog,mammal\n") == Edges{{"dog", "mammal"}});
}

TEST_CASE("a deep outline") {
  std::string text;
  constexpr int kDepth = 1500;
  for (int i = 0; i < kDepth; ++i)
    text += std::string(static_cast<std::size_t>(i), '\t') + "n" + std::to_string(i) + "\n";
  const Edges deep = edges(text);
  CHECK(deep.size() == kDepth - 1);
  CHECK(deep.contains({"n1499", "n1498"}));
}
