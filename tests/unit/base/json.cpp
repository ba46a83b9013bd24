#include "base/json.hpp"

#include <doctest/doctest.h>

#include <cmath>
#include <limits>
#include <random>

#include "check_error.hpp"

using namespace spiraltorch;

namespace {

// What an error that is not about a text says.
template <class F>
std::string error_of(F&& f) {
  try {
    std::forward<F>(f)();
  } catch (const JsonError& e) {
    return e.what();
  }
  return "nothing thrown";
}

std::string written(const std::string& text) { return Json::parse(text).dump(); }

std::string nested(int levels) {
  const auto count = static_cast<std::size_t>(levels);
  return std::string(count, '[') + std::string(count, ']');
}

// Any value of few levels.
Json random_value(std::mt19937_64& random, int levels) {
  const std::uint64_t bits = random();
  switch (random() % (levels > 0 ? 8 : 6)) {
    case 0:
      return {};
    case 1:
      return bits % 2 == 0;
    case 2:
      return bits >> bits % 64;
    case 3:
      return -static_cast<std::int64_t>(bits >> (1 + bits % 63));
    case 4:
      return std::ldexp(static_cast<double>(bits), static_cast<int>(random() % 1900) - 1100);
    case 5: {
      std::string out;
      for (std::uint64_t i = bits % 20; i > 0; --i) out += static_cast<char>(random() % 128);
      return out + "\u00f6\U0001f40d";
    }
    case 6: {
      Json out = Json::array();
      for (std::uint64_t i = bits % 5; i > 0; --i) out.push_back(random_value(random, levels - 1));
      return out;
    }
    default: {
      Json out = Json::object();
      for (std::uint64_t i = bits % 30; i > 0; --i) {
        out.set(std::to_string(random() % 40), random_value(random, levels - 1));
      }
      return out;
    }
  }
}

}  // namespace

TEST_CASE("json: whole numbers up to the ends of their types") {
  for (const char* exact : {"0", "-1", "9223372036854775807", "9223372036854775808",
                            "18446744073709551615", "-9223372036854775808"}) {
    CHECK(written(exact) == exact);
    CHECK(Json::parse(exact).is_number_integer());
  }
  CHECK(written("18446744073709551616") == "1.8446744073709552e+19");
  CHECK(written("-9223372036854775809") == "-9.223372036854776e+18");
  CHECK(written("-0") == "0");
  const Json most = std::numeric_limits<std::uint64_t>::max();
  const Json least = std::numeric_limits<std::int64_t>::min();
  CHECK(most.get<std::uint64_t>() == std::numeric_limits<std::uint64_t>::max());
  CHECK(least.get<std::int64_t>() == std::numeric_limits<std::int64_t>::min());
  CHECK(most.is_number_unsigned());
  CHECK(!least.is_number_unsigned());
  CHECK(least.get<double>() == -0x1p63);
}

TEST_CASE("json: a whole number is read whole or refused") {
  CHECK(Json::parse("3.0").get<int>() == 3);
  CHECK(Json::parse("-3e2").get<std::int16_t>() == -300);
  CHECK(error_of([] { (void)Json(3.5).get<int>(); }) ==
        "3.5 instead of an integer from -2147483648 to 2147483647");
  CHECK(error_of([] { (void)Json(-1).get<std::uint64_t>(); }) ==
        "-1 instead of an integer from 0 to 18446744073709551615");
  CHECK(error_of([] { (void)Json(256).get<std::uint8_t>(); }) ==
        "256 instead of an integer from 0 to 255");
  for (const double beyond : {0x1p64, -0x1.8p63, 1e300, double(INFINITY), double(NAN)}) {
    CAPTURE(beyond);
    CHECK_THROWS_AS((void)Json(beyond).get<std::int64_t>(), JsonError);
    CHECK_THROWS_AS((void)Json(beyond).get<std::uint64_t>(), JsonError);
  }
}

TEST_CASE("json: the text of doubles, which files keep") {
  const std::pair<double, const char*> cases[]{
      {0.0, "0.0"},
      {-0.0, "-0.0"},
      {1.0, "1.0"},
      {0.1, "0.1"},
      {-2.5e-5, "-2.5e-05"},
      {0.0001, "0.0001"},
      {1e14, "100000000000000.0"},
      {1e15, "1e+15"},
      {std::numeric_limits<double>::max(), "1.7976931348623157e+308"},
      {std::numeric_limits<double>::min(), "2.2250738585072014e-308"},
      {std::numeric_limits<double>::denorm_min(), "5e-324"},
      {double(INFINITY), "null"},
      {double(NAN), "null"}};
  for (const auto& [value, want] : cases) CHECK(Json(value).dump() == want);
  CHECK(written("1e-400") == "0.0");
  CHECK(Json(0.1F).dump() == "0.10000000149011612");
}

TEST_CASE("json: strings are escaped where they must be") {
  const std::string plain = "\"\\/\b\t\n\f\r\x01\x1f\x7f\u00f6\U0001f40d" + std::string(1, '\0');
  const std::string want = "\"\\\"\\\\/\\b\\t\\n\\f\\r\\u0001\\u001f\x7f\u00f6\U0001f40d\\u0000\"";
  CHECK(Json(plain).dump() == want);
  CHECK(Json::parse(want).string() == plain);
  CHECK(Json::parse("\"\\/\\u00F6\\ud83D\\udc0d\"").string() == "/\u00f6\U0001f40d");
  CHECK(Json{{plain, 1}}.dump() == "{" + want + ":1}");
}

TEST_CASE("json: what is not UTF-8 is refused, or replaced on demand") {
  CHECK_THROWS_AS((void)Json::parse("\"\xff\""), JsonTextError);
  check_error(Errc::invalid_value, [] { (void)Json("a\xc3").dump(); });
  check_error(Errc::invalid_value, [] { (void)Json{{"a\xc3", 1}}.dump(); });
  // The Unicode Standard 15, table 3-8.
  const std::string bad = "\x61\xf1\x80\x80\xe1\x80\xc2\x62\x80\x63\x80\xbf\x64";
  CHECK(Json(bad).dump({.repair = true}) ==
        "\"a\ufffd\ufffd\ufffd"
        "b\ufffd"
        "c\ufffd\ufffd"
        "d\"");
}

TEST_CASE("json: members keep their order, or are sorted") {
  const Json j{{"b", {{"z", 1}, {"y", Json::array({1, "2", 3.0, true, {}})}}},
               {"a", Json::object()},
               {"c", Json::array()}};
  CHECK(j.dump() == R"({"b":{"z":1,"y":[1,"2",3.0,true,null]},"a":{},"c":[]})");
  CHECK(j.dump({.sorted = true}) == R"({"a":{},"b":{"y":[1,"2",3.0,true,null],"z":1},"c":[]})");
  CHECK(Json::parse(j.dump()).dump() == j.dump());
  const Json small{{"b", Json::array({1, {{"a", 2}}})}, {"a", Json::array()}};
  CHECK(small.dump({.indent = 1}) ==
        "{\n \"b\": [\n  1,\n  {\n   \"a\": 2\n  }\n ],\n \"a\": []\n}");
}

TEST_CASE("json: of a name given twice the last value counts, or none") {
  CHECK(written(R"({"a":1,"b":2,"a":[3]})") == R"({"a":[3],"b":2})");
  std::string many = "{";
  for (int i = 0; i < 100; ++i)
    many += "\"" + std::to_string(i % 60) + "\":" + std::to_string(i) + ",";
  const Json merged = Json::parse(many + "\"x\":0}");
  CHECK(merged.size() == 61);
  CHECK(merged.at("39").get<int>() == 99);
  CHECK(merged.at("40").get<int>() == 40);
  const auto strict = [](const std::string& text) {
    return error_of([&] { (void)Json::parse(text, JsonNames::unique); });
  };
  CHECK(strict(R"({"a":{"b":1},"b":{"a":1}})") == "nothing thrown");
  CHECK(strict(R"([{"a":1,"b":2,"a":1}])") == "a duplicate name 'a'");
  CHECK(strict(many + "\"x\":0}").find("a duplicate name '") == 0);
}

TEST_CASE("json: nesting depth is limited") {
  const Json deepest = Json::parse(nested(Json::kDepth));
  CHECK(deepest.dump() == nested(Json::kDepth));
  CHECK(Json(deepest) == deepest);
  CHECK(error_of([&] { (void)Json::array({deepest}); }) == Json::kTooDeep);
  CHECK(error_of([&] { (void)Json{{"a", deepest}}; }) == Json::kTooDeep);
  for (const int levels : {Json::kDepth + 1, 1'000'000}) {
    for (const char* before : {"", "{\"[[\\\"\":1,\"a\":"}) {
      const std::string text = before + nested(levels);
      try {
        (void)Json::parse(text);
        FAIL_CHECK("nothing thrown");
      } catch (const JsonTextError& e) {
        const std::size_t position = text.find("[[[") + Json::kDepth + (*before == '{' ? 0 : 1);
        CHECK(e.byte() == position);
        CHECK(e.what() == std::string(Json::kTooDeep) + " at byte " + std::to_string(position));
      }
    }
  }
}

TEST_CASE("json: errors name the cause and the position") {
  const std::pair<std::string, const char*> cases[]{
      {"", "a syntax error at byte 1 (unexpected end of input)"},
      {"{\"a\":", "a syntax error at byte 6 (unexpected end of input)"},
      {"[1,]", "a syntax error at byte 4 (unexpected ']')"},
      {"[1] x", "a syntax error at byte 5 (invalid literal)"},
      {std::string("[1]\0\0 [2]", 9), "a syntax error at byte 7 (text after a NUL)"},
      {"[1e999]", "a number beyond double at byte 6"},
      {"[\"" + std::string(100'000, 'x'),
       "a syntax error at byte 100003 (invalid string: missing closing quote)"}};
  for (const auto& [text, want] : cases) {
    CHECK(error_of([&] { (void)Json::parse(text); }) == want);
  }
  CHECK(written(std::string("[1] \0\n\0", 7)) == "[1]");
}

TEST_CASE("json: values of another kind are refused") {
  const Json j = Json::parse(R"({"a":[1,2],"b":"x","n":null})");
  CHECK(error_of([&] { (void)j.at("c"); }) == "no 'c'");
  CHECK(error_of([&] { (void)j.at(0); }) == "object instead of array");
  CHECK(error_of([&] { (void)j.at("a").at("b"); }) == "array instead of object");
  CHECK(error_of([&] { (void)j.at("a").at(2); }) == "no item 2 in an array of 2");
  CHECK(error_of([&] { (void)j.at("b").get<double>(); }) == "string instead of number");
  CHECK(error_of([&] { (void)j.at("a").get<std::array<int, 3>>(); }) ==
        "an array of another length");
  CHECK(error_of([&] { (void)j.at("n").get<std::vector<int>>(); }) == "null instead of array");
  CHECK(j.at("a").get<std::array<int, 2>>() == std::array{1, 2});
  CHECK(j.value("b", std::string("y")) == "x");
  CHECK(j.value("c", 2.5) == 2.5);
  CHECK(j.find("c") == nullptr);
  CHECK(j.at("b").find("c") == nullptr);
}

TEST_CASE("json: any value is read as it was written, and copies are equal") {
  std::mt19937_64 random(16);
  for (int i = 0; i < 2000; ++i) {
    const Json value = random_value(random, 3);
    const std::string text = value.dump();
    CAPTURE(text);
    REQUIRE(Json::parse(text).dump() == text);
    REQUIRE(Json::parse(value.dump({.indent = 2, .sorted = true})) == value);
    Json copy = value;
    Json moved = std::move(copy);
    REQUIRE(moved == value);
    copy = moved;
    REQUIRE(copy == moved);
    REQUIRE(Json::array({copy, 1}) != Json::array({moved, 2}));
  }
}
