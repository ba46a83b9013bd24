// What columns' names mean, and how names are compared.
#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "base/unicode_nfc.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/read/word_lists.hpp"

using namespace spiraltorch::read;
using spiraltorch::composed;
using spiraltorch::may_compose;

TEST_CASE("a parent is one in any letter case and with any separator") {
  for (const char* name : {"parent",
                           "Parent",
                           "PARENT_ID",
                           "parentId",
                           "parent-id",
                           "ParentID",
                           "parentid",
                           "Parent Name",
                           "parent_taxid",
                           "parentNameUsageID",
                           "manager",
                           "Reports To",
                           "reports_to",
                           "ReportsTo",
                           "is_a",
                           "isA",
                           "broader",
                           "skos:broader",
                           "depends_on",
                           "superclass",
                           "Hypernym",
                           "\xC3\x9C"
                           "bergeordnet",
                           "Sup\xC3\xA9rieur",
                           "\xE7\x88\xB6ID",
                           "reports_to_id",
                           "belongs_to_unit_id",
                           "Upper Unit ID",
                           "replied_to_id",
                           "\xD0\xA0\xD0\xBE\xD0\xB4\xD0\xB8\xD1\x82\xD0\xB5\xD0\xBB\xD1\x8C"}) {
    CAPTURE(name);
    const ColumnTitle word = parse_title(name);
    CHECK(word.role == Role::parent);
    CHECK(word.known);
  }
  for (const char* name :
       {"parent_type", "number_of_parents", "manager email", "apparent", "name", "transparent",
        "id", "weight", "is_a_person", "start", "destination", ""}) {
    CAPTURE(name);
    CHECK(parse_title(name).role != Role::parent);
  }
}

TEST_CASE("ids, labels, levels and loose ends") {
  CHECK(parse_title("taxid").kind == NameKind::id);
  CHECK(parse_title("taxid").stem == parse_title("parent_taxid").stem);
  CHECK(parse_title("childName").kind == NameKind::label);
  CHECK(parse_title("childName").role == Role::child);
  CHECK(parse_title("grid").kind == NameKind::plain);
  CHECK(parse_title("source").is_edge_end);
  CHECK(parse_title("id2").role == Role::parent);
  CHECK(parse_title("Level 3").number == 3);
  CHECK(parse_title("LEVEL_2_CATEGORY").number == 2);
  CHECK(parse_title("year 3").role == Role::none);
  // From the root down, in a scheme that has them all.
  const auto falls = [](const std::vector<const char*>& names) {
    std::vector<ColumnTitle> levels;
    for (const char* name : names) levels.push_back(parse_title(name));
    const auto all = level_ranks(levels);
    return std::any_of(all.begin(), all.end(), [](const std::vector<int>& ranks) {
      return std::is_sorted(ranks.begin(), ranks.end(), std::less_equal<>());
    });
  };
  CHECK(falls({"Kingdom", "Phylum"}));
  CHECK(falls({"Segment", "Family", "Class", "Commodity"}));
  CHECK(falls({"main_category", "category", "Sub Category", "subsubcategory"}));
  CHECK(falls({"level0", "level1"}));
  CHECK_FALSE(falls({"city", "country"}));
  CHECK_FALSE(falls({"city", "genus"}));
}

TEST_CASE("parse_title marks unrelated columns, leaders, things and plurals") {
  for (const char* name : {"Related item", "See also", "previous_manager", "Assigned To"}) {
    CAPTURE(name);
    CHECK(parse_title(name).is_unrelated);
  }
  CHECK_FALSE(parse_title("Next Assembly").is_unrelated);
  CHECK(parse_title("Store Manager").is_leader);
  CHECK(parse_title("store_id").is_thing);
  CHECK_FALSE(parse_title("Employee ID").is_thing);
  CHECK(parse_title("Stores").is_plural);
  CHECK_FALSE(parse_title("Species").is_plural);
}

TEST_CASE("words that stand for no parent, and for sums") {
  for (const char* name : {"NO_MANAGER", "Unassigned", "(blank)", "#REF!", "0000", "n.a."}) {
    CAPTURE(name);
    CHECK(is_no_parent_word(name));
  }
  CHECK_FALSE(is_no_parent_word("Animals"));
  CHECK(means_total("Grand Total"));
  CHECK(means_total("Summe:"));
  CHECK_FALSE(means_total("TotalEnergies"));
}

TEST_CASE("relations of triples") {
  CHECK(parse_relation("_hypernym").rank == 1);
  CHECK(parse_relation("<http://www.w3.org/2004/02/skos/core#broader>").rank == 1);
  CHECK(parse_relation("has_part").inverse);
  CHECK(parse_relation("likes").rank == 0);
}

TEST_CASE("numbers that are names, and white space that is none") {
  CHECK(whole_part("2.0") == "2");
  CHECK(whole_part("-7,0") == "-7");
  CHECK(whole_part("2.000000") == "2");
  for (const char* name : {"2", "2.000", "2,000", "1.10", "2.", ".0", "a.0", "1.0.0", ""}) {
    CAPTURE(name);
    CHECK(whole_part(name).empty());
  }
  CHECK(is_number("-1.5"));
  CHECK_FALSE(is_number("1.2.3"));
  CHECK_FALSE(is_number("a"));
  CHECK(stripped(" \t\xC2\xA0 a b\xE3\x80\x80\r") == "a b");
  CHECK(stripped(" \xC3\xA9 ") == "\xC3\xA9");
  CHECK(stripped("\xC2\xA0").empty());
}

TEST_CASE("a letter and its mark are one character in form C") {
  CHECK(composed("cafe\xCC\x81") == "caf\xC3\xA9");
  CHECK(composed("\xE1\x84\x92\xE1\x85\xA1\xE1\x86\xAB") == "\xED\x95\x9C");  // a Korean syllable
  CHECK(composed("\xE3\x81\x8B\xE3\x82\x99") == "\xE3\x81\x8C");  // kana with a voice mark
  CHECK(composed("e\xCC\xA3\xCC\x82") == "\xE1\xBB\x87");         // two marks
  CHECK(composed("x\xCC\x81") == "x\xCC\x81");
  CHECK_FALSE(may_compose("caf\xC3\xA9"));
}

TEST_CASE("known words are written as titles are compared") {
  using namespace word_lists;
  for (std::string_view list : {kIds, kLabels, kParents, kParentNames, kChildren, kChildNames,
                                kAside, kRelations, kWeights, kAbout, kGeneral, kThings, kLed}) {
    while (!list.empty()) {
      const std::string_view word = list.substr(0, list.find(' '));
      list.remove_prefix(std::min(word.size() + 1, list.size()));
      CHECK(parse_title(word).word == word);
    }
  }
  for (const char* parent : {"Nadřazený", "PRZEŁOŻONY", "Yläluokka", "Szülő", "Gehört zu"}) {
    CAPTURE(parent);
    CHECK(parse_title(parent).role == Role::parent);
  }
}
