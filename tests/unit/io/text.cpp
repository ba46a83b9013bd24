// What lies between bytes and lines: encodings, formats, numbers, stored texts.
#include <clocale>
#include <cmath>

#include "check_error.hpp"
#include "io/encoding.hpp"
#include "io/formats.hpp"
#include "io/number.hpp"
#include "io/stored_text.hpp"
#include "pieces.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "tables.hpp"
#include "temporary.hpp"

using namespace spiraltorch;
using namespace std::string_literals;

namespace {

std::string whole(io::ByteSource& from) {
  std::string out;
  for (auto part = from.next(); !part.empty(); part = from.next()) out += part;
  return out;
}

std::string decoded(const std::string& bytes, const std::optional<std::string>& encoding = {}) {
  const std::string out = whole(*io::decoded("test", "t", pieces(bytes), encoding));
  for (const std::size_t piece : {1U, 3U}) {
    CHECK(whole(*io::decoded("test", "t", pieces(bytes, piece), encoding)) == out);
  }
  return out;
}

}  // namespace

TEST_CASE("a byte order mark names the encoding, and is skipped") {
  const std::string text = "a\xC3\xA9\xE6\xBC\xA2\xF0\x9F\x90\x95\n";  // a, é, U+6F22, U+1F415
  const std::string little = "a\0\xE9\0\x22\x6F\x3D\xD8\x15\xDC\n\0"s;
  const std::string big = "\0a\0\xE9\x6F\x22\xD8\x3D\xDC\x15\0\n"s;
  CHECK(decoded("\xFF\xFE" + little) == text);
  CHECK(decoded("\xFE\xFF" + big) == text);
  CHECK(decoded("\xEF\xBB\xBF" + text) == text);
  CHECK(decoded("\xEF\xBB\xBF" + text, "windows-1252") == text);
  CHECK(decoded("\xFF\xFE\0\0a\0\0\0"s) == "a");
  CHECK(decoded(little) == little);
  CHECK(decoded(little, "utf_16") == text);
  CHECK(decoded(big, "UTF-16BE") == text);
  CHECK(decoded(text) == text);
  CHECK_THROWS_AS((void)decoded("\xFF\xFE" + little + "x"), FormatError);
  CHECK_THROWS_AS((void)decoded("\xFF\xFE\x15\xDC" + little + little), FormatError);
}

// Bytes and characters of the Unicode consortium's mapping tables.
TEST_CASE("encodings by name") {
  CHECK(decoded("h\xE9ron", "latin-1") == "h\xC3\xA9ron");
  CHECK(decoded("\x80 \x9C", "Windows-1252") == "\xE2\x82\xAC \xC5\x93");
  CHECK(decoded("\xB9\xE8", "cp1250") == "\xC4\x85\xC4\x8D");
  CHECK(decoded("\x82\xFF", "cp850") == "\xC3\xA9\xC2\xA0");
  CHECK(decoded("\x9F", "cp852") == "\xC4\x8D");
  CHECK(decoded("\xE1\xDB", "cp437") == "\xC3\x9F\xE2\x96\x88");
  CHECK(decoded("\xC1", "koi8-r") == "\xD0\xB0");
  CHECK(decoded("\xA4", "ISO-8859-15") == "\xE2\x82\xAC");
  CHECK(decoded("\x85", "iso-8859-2") == "\xC2\x85");
  CHECK(decoded("\xE9", "latin_1") == "\xC3\xA9");
  CHECK(decoded("\x8E", "Mac Roman") == "\xC3\xA9");
  CHECK(decoded("\xD5", "IBM_858") == "\xE2\x82\xAC");
  CHECK(decoded("ba", "windows-1258") == "ba");  // whose converter waits for a combining mark
  check_error(Errc::invalid_value, [] { (void)decoded("a", "utf-seven-and-a-half"); });
  try {
    (void)whole(*io::decoded("test", "t", pieces("a\nb\x81\n"), "windows-1252"));
    FAIL("no error");
  } catch (const FormatError& e) {
    CHECK(std::string(e.what()).starts_with("[test] t, line 2: got '\\x81' at byte 3 of the file"));
  }
}

TEST_CASE("formats without tables are named, with a conversion") {
  const auto check = [](const std::string& content, const std::string& title) {
    const std::string message = tables::failure(content);
    CAPTURE(message);
    CHECK(message.starts_with("[test] t: cannot read " + title + ": "));
  };
  check("PAR1\x15", "a Parquet file");
  check("BZh91AY&SY", "a bzip2 file");
  check("ARROW1\0\0"s, "an Arrow file");
  check("SQLite format 3\0"s, "an SQLite database");
  for (const io::Format& format : io::formats()) {
    CAPTURE(std::string(format.name));
    CHECK((format.open != nullptr || !format.instead.empty()));
  }
  for (const char* unknown : {"abacus", "pdf", "gml"}) {
    check_error(Errc::invalid_value, [&] { (void)tables::open("a,b", {.format = unknown}); });
  }
  for (const char* name : {"PAR1", "BZhang", "ARROW1", "FEA1"}) {
    CHECK(tables::rows(name + ",b\n"s)[0][0] == name);
  }
  CHECK(tables::rows("{a},b\n", {.format = "csv"})[0][0] == "{a}");
  CHECK(tables::open("", {}, 9, "x.JSONL.gz.txt")->format() == "CSV");
  CHECK(tables::open("", {}, 9, "x.JSONL")->format() == "JSON");
}

TEST_CASE("numbers without the locale") {
  const std::string before = std::setlocale(LC_ALL, nullptr);
  (void)std::setlocale(LC_ALL, "de_DE.UTF-8");  // where it is installed
  CHECK(io::number_of(" +1.5e3\t") == 1500.0);
  CHECK(io::number_of("-.5") == -0.5);
  CHECK(io::number_of("1.5e-400") == 0.0);
  CHECK(io::number_of("-2.5e-330") == 0.0);
  CHECK(io::number_of("0." + std::string(400, '0') + "1") == 0.0);
  CHECK(io::number_of("1.5e400") == INFINITY);
  CHECK(io::number_of("-1" + std::string(400, '0')) == -INFINITY);
  CHECK(io::number_of("1" + std::string(400, '0') + "e-400") == 1.0);
  CHECK(io::number_of("0,5", ',') == 0.5);
  CHECK(io::number_of("5", ',') == 5.0);
  for (const char* bad : {"", " ", "x", "1x", "+-1", "0,5", "1 2", "0x1"}) {
    CAPTURE(std::string(bad));
    CHECK_FALSE(io::number_of(bad));
  }
  CHECK_FALSE(io::number_of("0.5", ','));
  CHECK_FALSE(io::number_of("1,2,3", ','));
  (void)std::setlocale(LC_ALL, before.c_str());
}

TEST_CASE("a stored text gives the same parts, whatever its file is") {
  const TemporaryFolder folder;
  const std::string plain = folder.write("a.txt", "first\nsecond\n");
  const std::string wide = folder.write("b.txt",
                                        "\xFF\xFE"
                                        "f\0i\0r\0s\0t\0\n\0"s);
  const io::StoredText a("test", plain);
  CHECK(whole(*a.whole()) == "first\nsecond\n");
  CHECK(whole(*a.part(6, 12)) == "second");
  CHECK(whole(*a.part(12, 99)) == "\n");
  const io::StoredText b("test", wide);
  const io::StoredText marked("test",
                              folder.write("c.txt", std::string(io::kByteOrderMark) + "first\n"));
  for (const io::StoredText* text : {&b, &marked}) {
    CHECK(whole(*text->whole()) == "first\n");
    CHECK(whole(*text->part(1, 5)) == "irst");
    CHECK(whole(*text->whole()) == "first\n");
  }
  check_error(Errc::io, [&] { io::StoredText("test", folder.file("absent")); });
  check_error(Errc::io, [&] { io::StoredText("test", folder.file("")); });
}
