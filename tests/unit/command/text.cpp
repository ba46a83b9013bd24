#include <doctest/doctest.h>

#include <cstdint>
#include <limits>

#include "command/outcome.hpp"
#include "command/output.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/progress_line.hpp"

using namespace spiraltorch::command;
using spiraltorch::fixed;
using spiraltorch::grouped;

namespace {

using Words = std::vector<std::string>;

template <class Read>
bool refuses(Read read, const std::string& text) {
  try {
    (void)read(text);
  } catch (const Usage& e) {
    return std::string(e.what()).starts_with("got '" + text + "', expected ");
  }
  return false;
}

}  // namespace

TEST_CASE("numbers of options") {
  CHECK(whole("-12") == -12);
  CHECK(whole("+1_000") == 1000);
  CHECK(whole("010") == 10);
  CHECK(whole(" 3\n") == 3);
  CHECK(whole("9223372036854775807") == std::numeric_limits<std::int64_t>::max());
  for (const char* bad :
       {"", "two", "1.5", "5 6", " ", "0x10", "_1", "1_", "--1", "+-1", "9223372036854775808"}) {
    CHECK(refuses(whole, bad));
  }
  CHECK(whole_or_auto("5") == 5);
  CHECK(whole_or_auto("0") == 0);
  CHECK(!whole_or_auto("auto"));
  for (const char* bad : {"", "Auto", "1.5", "9223372036854775808"}) {
    CHECK(refuses(whole_or_auto, bad));
  }
  CHECK(seed("18446744073709551615") == std::numeric_limits<std::uint64_t>::max());
  CHECK(refuses(seed, "-1"));
  CHECK(refuses(seed, "18446744073709551616"));
  CHECK(real("-1e-3") == -0.001);
  CHECK(real("+.5") == 0.5);
  CHECK(real("\t0.1 ") == 0.1);
  CHECK(refuses(real, "0,5"));
  CHECK(threads("2") == 2);
  CHECK(refuses(threads, "0"));
}

TEST_CASE("intervals, columns and delimiters of options") {
  CHECK(interval("20").epochs == 20);
  CHECK(interval("0.5s").seconds == 0.5);
  for (const char* bad : {"0", "-1", "0s", "often", "s", "infs", "nans", "1.5"}) {
    CHECK(refuses(interval, bad));
  }
  CHECK(columns("id,parent_id") == std::vector<Column>{"id", "parent_id"});
  CHECK(columns("2,0,Weight") == std::vector<Column>{std::int64_t{2}, std::int64_t{0}, "Weight"});
  CHECK(columns("Kingdom, Phylum ,Class,Order") ==
        std::vector<Column>{"Kingdom", "Phylum", "Class", "Order"});
  CHECK(columns("code") == std::vector<Column>{"code"});  // for --layout
  for (const char* bad : {"", "id,", ",id", "a, ,b", "-1,2"}) CHECK(refuses(columns, bad));
  CHECK(words("is_a, part_of") == std::vector<std::string>{"is_a", "part_of"});
  for (const char* bad : {"", ",", "a,", "a, ,b"}) CHECK(refuses(words, bad));
  CHECK(delimiter("tab") == '\t');
  CHECK(delimiter("\\t") == '\t');
  CHECK(delimiter(";") == ';');
  CHECK(refuses(delimiter, ";;"));
  CHECK(refuses(delimiter, "\xC2\xA6"));
}

TEST_CASE("numbers as people read them") {
  CHECK(grouped(0.0) == "0");
  CHECK(grouped(999.6) == "1,000");
  CHECK(grouped(1234567.0) == "1,234,567");
  CHECK(grouped(-123456.0) == "-123,456");
  CHECK(fixed(2.0 / 3.0, 4) == "0.6667");
  CHECK(fixed(std::numeric_limits<double>::max(), 0).size() == 309);
  CHECK(fixed(std::numeric_limits<double>::quiet_NaN(), 2) == "nan");
  CHECK(right("7", 3) == "  7");
  CHECK(left("cpu", 5) == "cpu  ");
  CHECK(right("long", 2) == "long");
}

TEST_CASE("a file gets some ten lines of progress") {
  using spiraltorch::detail::has_line;
  const auto lines = [](std::int64_t first, std::int64_t epochs) {
    std::int64_t count = 0;
    for (std::int64_t epoch = first; epoch <= epochs; ++epoch)
      count += has_line(epoch, first, epochs);
    return count;
  };
  CHECK(lines(1, 1) == 1);
  CHECK(lines(1, 7) == 7);
  CHECK(lines(4, 7) == 4);
  CHECK(lines(1, 320) == 11);
  for (std::int64_t epochs = 10; epochs < 5000; epochs += 7) {
    CHECK(lines(1, epochs) >= 6);
    CHECK(lines(1, epochs) <= 12);
    CHECK(has_line(1, 1, epochs));
    CHECK(has_line(epochs, 1, epochs));
  }
}
