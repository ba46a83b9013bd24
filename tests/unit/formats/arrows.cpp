// Names joined by arrows.
#include <doctest/doctest.h>

#include <string>

#include "formats.hpp"

using formats::edges;
using formats::Edges;
using formats::failure;

namespace {

const Edges kHounds{{"sea lion", "mammal"}, {"dog", "mammal"}, {"mammal", "animal"}};

}  // namespace

TEST_CASE("arrows lead up or down, to the right or the left") {
  for (const std::string text : {
           "sea lion -> mammal\ndog -> mammal\nmammal -> animal\n",
           "sea lion→mammal\ndog → mammal\nmammal → animal\n",
           "sea lion => mammal\ndog => mammal\nmammal => animal\n",
           "mammal <- sea lion\nmammal <- dog\nanimal <- mammal\n",
           "animal --> mammal\nmammal --> sea lion\nmammal --> dog\n",
           "sea lion -> mammal -> animal\ndog -> mammal\n",
           "# who is what\n\"sea lion\" -> mammal;\ndog -> mammal;\nmammal -> animal;\n",
           "sea lion -> mammal : is_a\ndog -> mammal : is_a\nmammal -> animal : is_a\n",
           "animal > mammal\nmammal > sea lion\nmammal > dog\n",
           "sea lion > mammal\ndog > mammal\nmammal > animal\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == kHounds);
  }
  CHECK(edges("Ann > Bob\nBob > Cid\n") == Edges{{"Bob", "Ann"}, {"Cid", "Bob"}});
  CHECK(edges("dog -> mammal : is a\ntail -> dog : part of\nmammal -> animal : is a\n") ==
        Edges{{"dog", "mammal"}, {"mammal", "animal"}});
}

TEST_CASE("an arrow may lead to a list") {
  CHECK(edges("animal -> mammal, bird\nmammal -> dog, sea lion\n") ==
        Edges{{"mammal", "animal"}, {"bird", "animal"}, {"dog", "mammal"}, {"sea lion", "mammal"}});
  CHECK(edges("eel -> Fish, bony\ncod -> Fish, bony\n") ==
        Edges{{"eel", "Fish, bony"}, {"cod", "Fish, bony"}});
}

TEST_CASE("an arrow or a colon may lead to several names") {
  const Edges tree{
      {"mammal", "animal"}, {"bird", "animal"}, {"dog", "mammal"}, {"sea lion", "mammal"}};
  for (const std::string text : {
           "animal -> mammal; bird\nmammal -> dog; sea lion\n",
           "animal -> mammal;bird;\nmammal -> dog;sea lion;\n",
           "animal <- mammal; bird\nmammal <- dog; sea lion\n",
           "animal: mammal, bird\nmammal: dog, sea lion\n",
           "animal: mammal,bird\nmammal: dog,sea lion\n",
           "animal: [mammal, bird]\nmammal: [dog, sea lion]\n",
           "# who is what\nanimal: mammal; bird\n\nmammal: dog; sea lion\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == tree);
  }
  CHECK(edges("animal: mammal, bird\nmammal: dog\n") ==
        Edges{{"mammal", "animal"}, {"bird", "animal"}, {"dog", "mammal"}});
  CHECK(edges("mammal: dog, cat\nbird: owl, kiwi\n") ==
        Edges{{"dog", "mammal"}, {"cat", "mammal"}, {"owl", "bird"}, {"kiwi", "bird"}});
  CHECK(
      edges("dog -> mammal; pet\ncat -> mammal; pet\ncow -> mammal\n") ==
      Edges{
          {"dog", "mammal"}, {"dog", "pet"}, {"cat", "mammal"}, {"cat", "pet"}, {"cow", "mammal"}});
}

TEST_CASE("a colon beside or inside a single name starts no list") {
  CHECK(edges("dog: mammal\ncat: mammal\nmammal: animal\n") ==
        Edges{{"dog", "mammal"}, {"cat", "mammal"}, {"mammal", "animal"}});
  CHECK(edges("Dune: Part Two,Films\nAlien: Covenant,Films\nFilms,Media\n") ==
        Edges{{"Dune: Part Two", "Films"}, {"Alien: Covenant", "Films"}, {"Films", "Media"}});
  CHECK(edges("Dune: Part Two,Films\nAlien: Covenant,Films\n") ==
        Edges{{"Dune: Part Two", "Films"}, {"Alien: Covenant", "Films"}});
  for (const std::string text :
       {"animal: mammal bird\nmammal: dog cat\n", "all: tool docs\ntool: main\nmain: lexer\n",
        "animal: mammal, bird\nmammal: dog, bat\nbird: owl, bat\n"}) {
    CAPTURE(text);
    CHECK(failure(text).find("behind a colon") != std::string::npos);
  }
}

TEST_CASE("lines of 'key: value' are refused as no hierarchy") {
  CHECK(failure("Colour: red\nCity: Rome, Italy\nBorn: 3 May\n").find("no hierarchy") !=
        std::string::npos);
}

TEST_CASE("lists, marks and relations beside arrows") {
  CHECK(edges("animal -> mammal,bird\nmammal -> dog,cat\n") ==
        Edges{{"mammal", "animal"}, {"bird", "animal"}, {"dog", "mammal"}, {"cat", "mammal"}});
  CHECK(edges("dog -> mammal; mammal -> animal\ncat -> mammal  # fur\n") ==
        Edges{{"dog", "mammal"}, {"mammal", "animal"}, {"cat", "mammal"}});
  CHECK(edges("- dog -> mammal\n- mammal -> animal\n") ==
        Edges{{"dog", "mammal"}, {"mammal", "animal"}});
  CHECK(edges("dog -> mammal: is_a\nmammal -> animal: is_a\n") ==
        Edges{{"dog", "mammal"}, {"mammal", "animal"}});
  CHECK(edges("Riker -> Star Trek: TNG\nTroi -> Star Trek: TNG\n") ==
        Edges{{"Riker", "Star Trek: TNG"}, {"Troi", "Star Trek: TNG"}});
}

TEST_CASE("Mermaid's flowcharts") {
  const Edges right{{"B", "A"}, {"C", "B"}, {"D", "B"}};
  for (const std::string text : {
           "graph TD\n    A[animal] --> B[mammal]\n    B --> C[dog]\n    B --> D[cat]\n",
           "graph TD;\nA-->B;\nB-->C;\nB-->D;\n",
           "graph TD; A-->B; B-->C & D\n",
           "```mermaid\nflowchart LR\n%% pets\nA((animal)) --- B{\"mammal (all)\"}\nB -->|kind| C\n"
           "B -- kind --> D:::small\nclassDef small fill:#fff\n```\n",
           "---\ntitle: pets\n---\nflowchart TB\nA ==> B -.-> C\nB -. maybe .-> D\n",
           "graph BT\nC --> B\nD --> B\nB --> A\n",
           "graph\n  A --> B\n  B --> C\n  B --> D\n",
           "# Pets\n\n```mermaid\ngraph TD\n  A --> B\n  B --> C & D\n```\n\nThat is all.\n",
           "flowchart TD\nA@{ shape: rect, label: \"animal\" } --> B\nB --> C & D\n",
       }) {
    CAPTURE(text);
    CHECK(edges(text) == right);
  }
  CHECK(edges("graph LR\nA --> B\nB --> C\n") == Edges{{"B", "A"}, {"C", "B"}});
  const auto h = formats::Hierarchy::read_text("graph TD\nx-1[animal] --> x-2([sea lion])\n");
  CHECK(h.nodes() == std::vector<std::string>{"x-1", "x-2"});
  CHECK(h.label(0) == "animal");
  CHECK(h.label(1) == "sea lion");
}

TEST_CASE("arrows that cannot be read are refused") {
  struct Bad {
    const char* text;
    const char* message;
  };
  for (const Bad& bad : {
           Bad{"a -> b\nb <-> c\n", "line 2: got an arrow with two heads"},
           Bad{"graph TD\nA --> B\nA[b --> C\n", "line 3: got 'A[b --> C'"},
       }) {
    CAPTURE(bad.text);
    const std::string message = failure(bad.text);
    CAPTURE(message);
    CHECK(message.find(bad.message) != std::string::npos);
  }
  // Beyond what tells the form.
  std::string text;
  while (text.size() < 100000) text += "dog -> mammal\n";
  CHECK(failure(text + "cat\n").find("got 'cat', expected names joined by an arrow") !=
        std::string::npos);
}

TEST_CASE("arrows in cells are text") {
  CHECK(edges("id,note,parent\n1,a -> b,\n2,b -> c,1\n3,c -> d,1\n") ==
        Edges{{"2", "1"}, {"3", "1"}});
}
