#include "io/workbook.hpp"

#include <fstream>
#include <iterator>

#include "io/workbook_sheet.hpp"
#include "tables.hpp"

using namespace spiraltorch;
using tables::Rows;

namespace {

std::string workbook(const std::string& name) {
  std::ifstream file(std::string(SPIRALTORCH_SOURCE_DIR "/tests/files/formats/workbook_") + name,
                     std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

io::TableOptions sheet(const std::string& name) {
  io::TableOptions out;
  out.part = name;
  return out;
}

}  // namespace

TEST_CASE("cells as people see them") {
  const Rows right{{"name", "parent", "since", "weight", "wild", "share"},
                   {"dog", "mammal", "2020-01-31", "1", "true", "0.3"},
                   {"cat", "mammal", "1900-01-01T10:30:00", "2", "false"},
                   {"mammal", "animal", "23:59:59", "1e+20", "", "7"}};
  const std::string bytes = workbook("types.xlsx");
  CHECK(tables::rows(bytes) == right);
  const auto table = tables::open(bytes);
  REQUIRE(table->next());
  REQUIRE(table->next());
  CHECK((*table)[0].kind == io::Cell::Kind::text);
  CHECK((*table)[3].kind == io::Cell::Kind::number);
  CHECK((*table)[4].kind == io::Cell::Kind::truth);
  REQUIRE(table->next());
  REQUIRE(table->next());
  CHECK(table->missing(4));
  CHECK(table->where() == "t, line 5");
  CHECK(!table->next());
  CHECK(table->skipped().others ==
        std::vector<std::pair<std::string, std::int64_t>>{
            {"other sheets", 1}, {"hidden sheets", 1}, {"cells with an error", 1}});
}

TEST_CASE("a sheet by its name, a hidden one too") {
  const std::string bytes = workbook("types.xlsx");
  CHECK(tables::rows(bytes, sheet("More")) == Rows{{"x"}});
  CHECK(tables::rows(bytes, sheet("Old")) == Rows{{"y"}});
  CHECK(tables::failure(bytes, sheet("Tee")) ==
        "[test] t: got the unknown sheet 'Tee', expected one of 'Tree', 'More', 'Old'");
}

TEST_CASE("prefixes, absolute targets, texts in runs, gaps, and a first sheet without a value") {
  const Rows right{{"dog", "mammal"}, {"mammal", "animal"}};
  CHECK(tables::rows(workbook("prefixes.xlsx")) == right);
}

TEST_CASE("places of cells") {
  CHECK(io::sheet_position("A1").column == 0);
  CHECK(io::sheet_position("AB12").column == 27);
  CHECK(io::sheet_position("AB12").row == 12);
  CHECK(io::sheet_position("XFD1048576").column == io::kMostSheetColumns - 1);
  for (const char* none : {"", "7", "a1", "AAAA1"}) {
    CHECK(io::sheet_position(none).column >= io::kMostSheetColumns);
  }
}

TEST_CASE("numbers and dates of sheets") {
  CHECK(io::shown_number("1.0") == "1");
  CHECK(io::shown_number("12345678901234567") == "12345678901234567");
  CHECK(io::shown_number("1.2E+3") == "1200");
  CHECK(io::shown_number("0.10000000000000001") == "0.1");
  CHECK(io::shown_number("-2.50") == "-2.5");
  CHECK(io::shown_number("x") == "x");
  CHECK(io::date_text("59", false) == "1900-02-28");
  CHECK(io::date_text("61", false) == "1900-03-01");
  CHECK(io::date_text("0.5", false) == "12:00:00");
  CHECK(io::date_text("42400", true) == "2020-02-01");
  CHECK(!io::date_text("-1", false));
  CHECK(!io::date_text("2958466", false));
}

TEST_CASE("a damaged workbook is an error, whatever its bytes") {
  for (const char* name : {"types.xlsx", "prefixes.xlsx"}) {
    const std::string whole = workbook(name);
    for (std::size_t i = 4; i < whole.size(); i += 5) {
      std::string bytes = whole;
      bytes[i] = static_cast<char>(bytes[i] ^ 0x55);
      try {
        (void)tables::rows(*tables::open(bytes));
      } catch (const Error& e) {
        CHECK(e.code() == Errc::io);
      }
    }
  }
}
