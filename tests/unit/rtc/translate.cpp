// Where WGSL and C++ look alike and differ.
#include "backend/rtc/translate.hpp"

#include <doctest/doctest.h>

#include <string>

#include "check_error.hpp"

using namespace spiraltorch;

namespace {

// The translation of a function's body, without blanks.
std::string translated(const std::string& body) {
  const std::string made = rtc::translate("test",
                                          "struct P { x: u32, n: u32 }\n"
                                          "@group(0) @binding(0) var<uniform> p: P;\n"
                                          "@compute @workgroup_size(64)\nfn main() { " +
                                              body + " }\n")
                               .text;
  std::string out;
  for (const char c : made) {
    if (c != ' ' && c != '\n') out += c;
  }
  return out;
}

void check(const std::string& wgsl, const std::string& cuda) {
  const std::string got = translated(wgsl);
  CAPTURE(got);
  CHECK_MESSAGE(got.find(cuda) != std::string::npos, cuda);
}

}  // namespace

TEST_CASE("translate ends each case with a break, and splits shared cases") {
  check("switch (x) { case 1u, 2u: { a(); } default: { b(); } }",
        "case1u:case2u:{a();}break;default:{b();}break;");
}

TEST_CASE("shifts count modulo 32") {
  check("let y = x << n;", "x<<((n)&31u);");
  check("let y = x >> 5u;", "x>>5u;");
  check("let y = a < b;", "a<b;");
}

TEST_CASE("numbers") {
  check("let y = 0x1p-24 + 1.5 + 2e3 + 7 + 0x1Fu + 3i + 1f;", "0x1p-24f+1.5f+2e3f+7+0x1Fu+3+1.f;");
}

TEST_CASE("components in another order, but not fields of that name") {
  check("let y = v.yx;", "v.yx_();");
  check("let y = p.x;", "p.x;");
}

TEST_CASE("names that C++ keeps for itself") { check("let half = 1;", "half_=1;"); }

TEST_CASE("values with braces") {
  check("let y = P(1u, 2u);", "P{1u,2u};");
  check("let y = array<u32, 2>(1u, 2u);", "array<u32,(2)>{1u,2u};");
}

TEST_CASE("native parts take the places of pairs, their functions and main") {
  const std::string made =
      rtc::translate("test",
                     "alias Pair = vec2<f32>;\n"
                     "fn twice(a: Pair) -> Pair { return replaced; }\n"
                     "@compute @workgroup_size(64)\nfn main() { let high = twice(q.y).x; }",
                     {.pairs = "DEVICE Pair twice(Pair a);", .main = "the native main"})
          .text;
  for (const char* part : {"x_of(twice(y_of(q)))", "the native main", "native_main(kernel);"}) {
    CHECK_MESSAGE(made.find(part) != std::string::npos, part);
  }
  for (const char* part : {"using Pair", "replaced", "kernel.main_"}) {
    CHECK_MESSAGE(made.find(part) == std::string::npos, part);
  }
}

TEST_CASE("the number of threads") {
  CHECK(rtc::translate("test",
                       "const WG: u32 = 96u;\nconst ALL: u32 = WG;\n"
                       "@compute @workgroup_size(ALL)\nfn main() {}")
            .threads == 96);
}

TEST_CASE("translate refuses a workgroup size that is not a literal") {
  check_error(Errc::internal,
              [] { (void)rtc::translate("test", "@workgroup_size(2 * 64)\nfn main() {}"); });
}

TEST_CASE("a text that is not WGSL names the place") {
  check_error(Errc::internal, [] { (void)rtc::translate("test", "fn main( {"); });
  check_error(Errc::internal, [] { (void)rtc::translate("test", "struct P { x"); });
  check_error(Errc::internal, [] { (void)rtc::translate("test", "@compute fn main() { if (x"); });
}
