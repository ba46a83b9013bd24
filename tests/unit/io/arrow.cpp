#include "io/arrow.hpp"

#include <cmath>

#include "arrow_stream.hpp"
#include "check_error.hpp"
#include "spiraltorch/base/format_error.hpp"

using namespace spiraltorch;
using arrow_stream::Column;
using io::Cell;

namespace {

Column batch(std::vector<Column> columns) {
  const std::int64_t rows = columns[0].length;
  return {rows, {""}, std::move(columns)};
}

}  // namespace

TEST_CASE("rows of batches: names, texts of numbers, nulls, chosen columns") {
  Column with_null = arrow_stream::numbers(std::vector<std::int32_t>{7, 8});
  with_null.buffers[0] = std::string(1, '\x01');
  with_null.nulls = 1;
  {
    ArrowArrayStream stream = arrow_stream::stream(
        {"+s", "", {{"g", "x"}, {"i", "y"}, {"z", "day"}}},
        {batch({arrow_stream::numbers(std::vector<double>{1.0, NAN}), with_null,
                arrow_stream::numbers(std::vector<std::int32_t>{1, 2})})});
    const auto table = io::open_table("test", &stream);
    CHECK(table->names() == std::vector<std::string>{"x", "y", "day"});
    CHECK(table->next());
    CHECK(table->text(0) == "1.0");
    CHECK(table->text(1) == "7");
    CHECK((*table)[1].kind == Cell::Kind::number);
    CHECK(table->next());
    CHECK(table->missing(0));
    CHECK(table->missing(1));
    CHECK(table->where(1) == "column 1 'y': row 1");
    CHECK_FALSE(table->next());
    const std::array<std::size_t, 1> day{2};
    CHECK_THROWS_WITH_AS(table->only(day),
                         "[test] column 2 'day': got type 'z', expected strings or numbers",
                         FormatError);
  }
  CHECK(arrow_stream::live() == 0);
}
