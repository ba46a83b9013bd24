#include "io/json.hpp"

#include "check_error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "tables.hpp"

using namespace spiraltorch;
using io::Cell;
using tables::failure;
using tables::open;
using tables::rows;
using tables::Rows;

TEST_CASE("objects by line, in a list, and over several lines") {
  const Rows expected{{"dog", "mammal"}, {"cat", "mammal"}};
  const std::string dog = R"({"child": "dog", "parent": "mammal"})";
  const std::string cat = R"({"parent": "mammal", "child": "cat"})";
  for (const std::string& content :
       {dog + "\n\n" + cat, "\xEF\xBB\xBF" + dog + "\r\n" + cat + "\r\n",
        "[" + dog + "," + cat + "]", "[\n  " + dog + ",\n  " + cat + "\n]\n",
        std::string("{\n \"child\": \"dog\",\n \"parent\": \"mammal\"\n}\n") + cat}) {
    CAPTURE(content);
    CHECK(rows(content) == expected);
    CHECK(open(content)->format() == "JSON");
  }
  CHECK(rows(R"([["dog", "mammal"], ["cat", "mammal"]])") == expected);
  CHECK(rows("[\"dog\", \"mammal\"]\n[\"cat\", \"mammal\"]\n") == expected);
  CHECK(rows("[]").empty());
}

TEST_CASE("kinds of values, keys that come late or not at all") {
  const auto table = open(
      "{\"a\": 7, \"b\": 1.0, \"c\": \"1.0\"}\n"
      "{\"b\": null, \"d\": true, \"a\": {\"x\": [1, \"\\\"\", {}], \"y\": null}}\n");
  CHECK(table->next());
  CHECK(table->names() == std::vector<std::string>{"a", "b", "c"});
  CHECK(table->text(0) == "7");
  CHECK(table->text(1) == "1.0");
  CHECK((*table)[1].kind == Cell::Kind::number);
  CHECK((*table)[2].kind == Cell::Kind::text);
  CHECK(table->next());
  CHECK(table->names().size() == 4);
  CHECK((*table)[0].kind == Cell::Kind::nested);
  CHECK(table->text(0) == R"({"x":[1,"\"",{}],"y":null})");
  CHECK((*table)[1].kind == Cell::Kind::null);
  CHECK((*table)[2].kind == Cell::Kind::absent);
  CHECK((*table)[3].kind == Cell::Kind::truth);
  CHECK(table->where(0) == "t, line 2, column 'a'");
}

TEST_CASE("escapes are decoded, and numbers keep their spelling") {
  CHECK(rows(R"(["\u00e9\ud83d\ude00\/\t", 1.10, 1e-07, 12345678901234567890123])") ==
        Rows{{"\xC3\xA9\xF0\x9F\x98\x80/\t", "1.10", "1e-07", "12345678901234567890123"}});
  for (const std::string bad :
       {R"("\ud83d")", R"("\ude00\ud83d")", R"("\u12")", "01", "1.", "NaN"}) {
    CAPTURE(bad);
    CHECK(failure("{\"a\": " + bad + "}").find("got a syntax error") != std::string::npos);
  }
}

TEST_CASE("malformed JSON names line and column") {
  const auto check = [](const std::string& content, const std::string& part) {
    const std::string message = failure(content);
    CAPTURE(message);
    CHECK(message.find(part) != std::string::npos);
  };
  check("{\"a\": 1}\n{\"a\": 1,}\n", "t, line 2, column 9: got a syntax error");
  check("{\"a\": 1}\n{\"a\": 1\n{\"a\": 1}\n", "line 2");
  check("{\"a\": 1}\n{\"a: 1}\n", "line 2, column");
  check("{\"a\": 1}\n3\n", "line 2, '3': got a number, expected an object");
  check("[{\"a\": 1}\n {\"a\": 2}]", "line 2, column 2: a comma is missing");
  check("[{\"a\": 1}", "got the end within a list");
  check("{\n \"a\": 1,\n \"b\": x\n}", "line 3, column 7: got a syntax error");
  check("{\"a\": 1e999}", "a number beyond double");
  check("{\"a\": 1}\n[1]\n", "line 2, '[1]': got a list, expected an object as before");
  CHECK(failure("[" + std::string(100, ' ') + "{\"a\": \"" + std::string(200, 'x') + "\"}]",
                {.longest_object = 100})
            .find("more than 100 bytes") != std::string::npos);
}

// Each line brings a key of its own: the columns of earlier lines must cost nothing.
TEST_CASE("many keys" * doctest::timeout(20)) {
  std::string content;
  for (int i = 0; i < 100000; ++i) content += "{\"k" + std::to_string(i) + "\": 1}\n";
  const auto table = open(content);
  std::int64_t count = 0;
  while (table->next()) ++count;
  CHECK(count == 100000);
  CHECK(table->names().size() == 100000);
}
