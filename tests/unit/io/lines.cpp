#include "io/lines.hpp"

#include <vector>

#include "check_error.hpp"
#include "pieces.hpp"
#include "spiraltorch/base/format_error.hpp"

using namespace spiraltorch;
using io::ByteSource;
using io::LineReader;

namespace {

constexpr std::size_t kLongest = io::LineRules{}.longest;

std::vector<std::string> lines(const std::string& bytes, std::size_t piece = 1 << 16) {
  LineReader reader("test", "", pieces(bytes, piece));
  std::vector<std::string> out;
  while (reader.next()) {
    out.emplace_back(reader.line());
    CHECK(reader.number() == std::ssize(out));
  }
  return out;
}

// Gives one byte for ever, and counts.
class Endless final : public ByteSource {
 public:
  explicit Endless(std::size_t& given) : given_(given) {}
  std::string_view next() override {
    given_ += piece_.size();
    return piece_;
  }

 private:
  std::size_t& given_;
  std::string piece_ = std::string(1 << 16, 'x');
};

std::string failure(LineReader& reader) {
  try {
    while (reader.next()) reader.check_text();
  } catch (const Error& e) {
    CHECK(e.code() == Errc::io);
    return e.what();
  }
  return "";
}

}  // namespace

TEST_CASE("lines, whatever the pieces") {
  const std::vector<std::string> expected{"a", "", "bcd", "e\rf", "", "last"};
  for (const std::size_t piece : {1U, 2U, 3U, 5U, 100U}) {
    CHECK(lines("a\n\nbcd\r\ne\rf\n\r\nlast", piece) == expected);
    CHECK(lines("a\n\nbcd\r\ne\rf\n\r\nlast\n", piece) == expected);
  }
  CHECK(lines("").empty());
  CHECK(lines("\n") == std::vector<std::string>{""});
}

TEST_CASE("a line has at most 1 MiB, and no more of it is read") {
  const std::string longest(kLongest, 'x');
  CHECK(lines("a\n" + longest + "\nb")[1] == longest);
  CHECK(lines("a\n" + longest)[1] == longest);
  LineReader in_one("test", "", pieces("a\n" + longest + "x\nb", 1 << 22));
  CHECK(failure(in_one).starts_with("[test] line 2, 'xxxx"));
  std::size_t given = 0;
  LineReader endless("test", "", std::make_unique<Endless>(given));
  const std::string message = failure(endless);
  CHECK(message ==
        "[test] line 1, '" + std::string(80, 'x') + "': the line is longer than 1048576 bytes");
  CHECK(given <= kLongest + (1 << 17));
}

TEST_CASE("errors for invalid text give its position") {
  LineReader utf8("test", "", pieces("ab\r\nc\xC3(\n", 4));
  CHECK(failure(utf8) ==
        "[test] line 2: got invalid UTF-8 at byte 5 of the text, expected UTF-8: name the file's "
        "encoding, as in encoding=\"windows-1252\"");
  LineReader nul("test", "", pieces(std::string("ab\nc\0d", 6), 4));
  CHECK(failure(nul) ==
        "[test] line 2: got a NUL at byte 4 of the text, expected UTF-8: name the file's encoding, "
        "as in encoding=\"utf-16\"");
}

TEST_CASE("lines end with CR where no LF comes") {
  for (const std::size_t piece : {1U, 2U, 100U}) {
    CHECK(lines("a\rb\r\rc", piece) == std::vector<std::string>{"a", "b", "", "c"});
  }
}

TEST_CASE("joined lines are one, and have their limit together") {
  for (const std::size_t piece : {1U, 3U, 100U}) {
    LineReader reader("test", "x.csv", pieces("ab\r\ncd\r\n\nef", piece), {.longest = 7});
    CHECK(reader.next());
    CHECK(reader.offset() == 0);
    CHECK(reader.join());
    CHECK(reader.line() == "ab\ncd");
    CHECK(reader.join());
    CHECK(reader.line() == "ab\ncd\n");
    CHECK(reader.number() == 1);
    CHECK_THROWS_WITH_AS((void)reader.join(),
                         "[test] x.csv, line 1, 'ab\\x0Acd\\x0A\\x0Aef': the line is longer than 7 "
                         "bytes; a closing quote may be missing",
                         FormatError);
  }
  LineReader reader("test", "", pieces("ab\ncd"));
  CHECK(reader.next());
  CHECK(reader.next());
  CHECK_FALSE(reader.join());
  CHECK(reader.line() == "cd");
  CHECK(reader.number() == 2);
  CHECK_FALSE(reader.next());
}

TEST_CASE("a look ahead changes nothing") {
  for (const std::size_t piece : {1U, 2U, 100U}) {
    LineReader reader("test", "", pieces("ab\ncd\nef\n", piece));
    CHECK(reader.next());
    CHECK(reader.ahead(4).substr(0, 4) == "cd\ne");
    CHECK(reader.line() == "ab");
    CHECK(reader.next());
    CHECK(reader.line() == "cd");
    CHECK(reader.ahead(100) == "ef\n");
    CHECK(reader.next());
    CHECK(reader.line() == "ef");
    CHECK_FALSE(reader.next());
  }
}
