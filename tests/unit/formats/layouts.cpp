#include <doctest/doctest.h>

#include <stdexcept>
#include <string>

#include "spiraltorch/base/columnar.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"

TEST_CASE("a layout that is stated reads what is not detected") {
  using spiraltorch::Hierarchy;
  constexpr const char* kStatuses = "code,name\n200,ok\n201,created\n400,bad\n404,missing\n";
  CHECK_THROWS_AS((void)Hierarchy::read_text(kStatuses), spiraltorch::FormatError);
  const Hierarchy statuses = Hierarchy::read_text(kStatuses, {.layout = "codes"});
  CHECK(statuses.path("missing") == std::vector<std::string>{"400", "404"});
}

TEST_CASE("Parquet needs a codec, which gets the table as CSV") {
  const auto pets = spiraltorch::Hierarchy::read_text("child,parent\ndog,mammal\n");
  CHECK_THROWS_WITH((void)pets.write_text("parquet"), doctest::Contains("python -m spiraltorch"));
  static constexpr spiraltorch::ColumnarCodec kCodec{
      [](const std::string&, std::string_view bytes,
         ArrowArrayStream*) -> std::vector<std::size_t> {
        throw std::runtime_error(std::to_string(bytes.size()) + " bytes");
      },
      [](const spiraltorch::ColumnarTable& table) { return std::string(table.csv); }};
  spiraltorch::set_columnar_codec(&kCodec);
  CHECK(pets.write_text("parquet") == "id,parent\ndog,mammal\nmammal,\n");
  CHECK_THROWS_WITH((void)spiraltorch::Hierarchy::read_text("PAR1\x15"),
                    "[read_text] cannot read a Parquet file: 5 bytes");
  spiraltorch::set_columnar_codec(nullptr);
}
