// Any bytes give a sound hierarchy or one Error; all else (another exception, a crash, what a
// sanitizer sees) is a finding.
#include "readers.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <optional>
#include <set>

#include "base/unicode.hpp"
#include "hierarchy/ancestors.hpp"
#include "hierarchy/read/multi_table.hpp"
#include "hierarchy/readers.hpp"
#include "io/archive.hpp"
#include "io/table.hpp"
#include "io/unpack.hpp"
#include "pieces.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/hierarchy/concept.hpp"
#include "spiraltorch/hierarchy/diff.hpp"

using namespace spiraltorch;

namespace {

enum Reader : std::uint8_t {
  any_table,
  given_columns,
  json_keys,
  wordnet,
  records,
  any_form,
  training,
  model
};
constexpr std::uint8_t kReaders = 8;
constexpr std::string_view kDamaged = "damaged data";
constexpr char kBetween = '\f';            // stands between data.noun and index.noun
constexpr const char* kNextFile = "\f\f";  // stands between two tables of one hierarchy

void demand(bool ok, const char* what) {
  if (ok) return;
  std::cerr << "finding: " << what << '\n';
  std::abort();
}

std::unique_ptr<io::Table> table(const std::string& bytes, std::size_t piece,
                                 const io::TableOptions& options = {}) {
  return io::open_table("fuzz", "", pieces(bytes, piece), options);
}

io::LineReader lines(const std::string& bytes, std::size_t piece) {
  return {"fuzz", "", io::unpacked("fuzz", "", pieces(bytes, piece))};
}

// Reads the bytes before and after the `kNextFile` at `between` as two files of one hierarchy.
Hierarchy read_pair(const std::string& bytes, std::size_t between, std::size_t piece) {
  const auto file = [piece](const char* name, const std::string& part) {
    return read::TableFile{
        name, name, [=](const io::TableOptions& options) { return table(part, piece, options); }};
  };
  return read::read_several(
      {file("first", bytes.substr(0, between)), file("second", bytes.substr(between + 2))}, {});
}

Hierarchy read_by(std::uint8_t choice, const std::string& bytes) {
  const std::size_t piece = choice >= 128 ? 3 : 1 << 16;
  const TableOrigin origin{"fuzz"};
  switch (choice % kReaders) {
    case given_columns:
      return read_table(origin,
                        *table(bytes, piece, {.format = "csv", .delimiter = ';', .comment = "//"}),
                        GivenColumns{.child = 2, .parent = 0, .weight = 1});
    case json_keys:
      return read_table(
          origin, *table(bytes, piece, {.format = "json"}),
          GivenColumns{
              .child = "child", .parent = "parent", .weight = "weight", .every_key = true});
    case wordnet: {
      const std::size_t between = std::min(bytes.find(kBetween), bytes.size());
      return read_wordnet(lines(bytes.substr(0, between), piece),
                          lines(bytes.substr(std::min(between + 1, bytes.size())), piece));
    }
    case any_form: {
      const auto any = table(bytes, piece, {.graphs = true});
      const auto* several = dynamic_cast<const io::ArchivedTables*>(any.get());
      return several != nullptr ? read::read_archived(*several, {}) : read_table(origin, *any);
    }
    default:
      if (const std::size_t between = bytes.find(kNextFile); between != std::string::npos) {
        return read_pair(bytes, between, piece);
      }
      return read_table(origin, *table(bytes, piece));
  }
}

// What a table gives, and how it ends.
std::string told(const std::string& bytes, std::size_t piece) {
  std::string out;
  try {
    const auto all = table(bytes, piece);
    while (all->next()) {
      for (std::size_t i = 0; i < all->size(); ++i) {
        demand(!find_invalid_utf8(all->text(i)), "a cell that is not UTF-8");
        out.append(all->text(i)).append(all->quoted(i) ? "\"\x1F" : "\x1F");
      }
      out += '\x1E';
    }
  } catch (const Error& e) {
    demand(e.code() != Errc::internal, e.what());
    const std::string message = e.what();
    out += message.starts_with("[fuzz] file: got ") ? kDamaged : message;
  }
  return out;
}

void check(const Hierarchy& h, bool cycles_merged = false) {
  // Where every edge is in a cycle, merging leaves nodes without any edge.
  demand(h.len() >= 1 && (cycles_merged || !h.edges().empty()), "no nodes or edges");
  for (std::int32_t i = 0; i < h.len(); ++i) {
    const std::string& name = h.nodes()[static_cast<std::size_t>(i)];
    demand(!name.empty() && !find_invalid_utf8(name), "a bad name");
    demand(h.index(name) == i, "a name that is not found");
  }
  std::set<std::pair<std::int32_t, std::int32_t>> seen;
  for (const Edge& e : h.edges()) {
    demand(e.child >= 0 && e.child < h.len() && e.parent >= 0 && e.parent < h.len(), "a bad id");
    demand(e.child != e.parent && seen.emplace(e.child, e.parent).second, "a bad edge");
    demand(std::isfinite(e.weight) && e.weight > 0, "a bad weight");
  }
}

// Whatever was read, its SKOS is well-formed Turtle, unless `write` refuses it.
void check_skos(const Hierarchy& h) {
  const WarningScope quiet([](std::string_view) {});
  for (const std::string& language : h.languages()) check(h.with_language(language));
  (void)h.concept_of(h.nodes()[0]);
  (void)h.table("edges");
  const std::string turtle = h.write_text("skos");
  constexpr std::size_t kLongestIri = 10000;  // that the reader takes
  if (turtle.size() > kLongestIri) return;
  try {
    (void)Hierarchy::read_text(turtle, {.format = "turtle"});
  } catch (const FormatError& e) {
    demand(false, e.what());
  }
}

// A hierarchy equals itself, and can be compared with its table of concepts.
void check_concepts(const Hierarchy& h) {
  const WarningScope quiet([](std::string_view) {});
  demand(h.diff(h).empty(), "a difference from itself");
  const std::string sheet = h.write_text("csv", WriteOptions{.layout = "concepts"});
  (void)h.diff(Hierarchy::read_text(sheet, {.format = "csv"})).json();
}

void use(const Hierarchy& h) {
  (void)h.roots();
  (void)h.leaves();
  (void)h.subtree(h.nodes()[static_cast<std::size_t>(h.edges()[0].parent)]);
  const Hierarchy closed = h.closure(CyclePolicy::collapse);
  check(closed, /*cycles_merged=*/closed.len() < h.len());
  demand(ancestors_of("fuzz", closed).ids.size() == closed.edges().size(), "an open closure");
  const auto [train, test] = closed.split(0.5, 1);
  demand(train.edges().size() + test.edges().size() == closed.edges().size(), "a bad split");
  check_skos(h);
  check_concepts(h);
}

// The squares of 1 to 59, modulo 97, in a dynamic block (Python's zlib, level 9).
std::string dynamic_gzip() {
  return std::string(
      "\x1F\x8B\x08\x00\x00\x00\x00\x00\x02\x03\x15\x4F\xC7\x11\x00\x41\x08\x7A\x43\x35\x67\xC0\xD0"
      "\x7F\x63\xE7\x7E\x1C\x06\x09\x6A\x30\x3A\x92\x81\x65\xC2\x8A\x82\x8B\x85\x28\x36\x72\x39\xA8"
      "\xE4\x62\x8C\xF6\x21\x68\x06\x4F\xDA\x39\x9A\x16\x68\xA7\x25\x6E\x08\x71\x8A\x42\x1D\x6E\xAC"
      "\x68\x83\x38\xF9\xA2\x3F\xFA\x07\x73\xBA\x41\x41\x77\x6C\xD1\x03\x99\xF4\xC4\x5E\xBB\x90\xC7"
      "\x17\xF6\x98\x86\x4E\x3F\x18\xFA\xA2\xC4\xF8\xE0\xCD\x30\xCC\x30\x1C\xBA\x43\x03\xEE\x8C\xC4"
      "\x2C\x43\x28\x63\xDC\xB5\xA7\x6C\xD8\xE1\xB3\x16\xE3\xBC\xC5\xFC\x90\xC3\x34\x84\x33\x1D\x76"
      "\x38\x70\xF4\xB5\x06\x53\x18\x31\x0B\x7D\x7F\x37\xFA\xF0\xA0\x8F\xDF\x37\xF5\x3D\x46\xF6\xB6"
      "\xF2\xA7\x54\x3C\x97\xF2\x02\xA4\x97\xA5\x7A\xB9\xEA\xD7\xA1\x79\x7D\xDA\xD7\xFD\x03\xCE\x7E"
      "\x45\x23\x51\x01\x00\x00",
      190);
}

}  // namespace

bool reads(std::string_view input) {
  if (input.empty()) return false;
  if (static_cast<std::uint8_t>(input[0]) % kReaders == records) {
    const std::string bytes(input.substr(1));
    const std::string whole = told(bytes, 1 << 20);
    const std::string again = told(bytes, 3);
    // Unpackers find a fault where a piece ends: how much they give before differs.
    const bool damaged = whole.ends_with(kDamaged) || again.ends_with(kDamaged);
    demand(damaged || again == whole, "pieces that change a table");
    return !whole.empty();
  }
  if (static_cast<std::uint8_t>(input[0]) % kReaders == training) {
    return reads_to_train(std::string(input.substr(1)));
  }
  if (static_cast<std::uint8_t>(input[0]) % kReaders == model) return opens_model(input.substr(1));
  std::optional<Hierarchy> h;
  try {
    h = read_by(static_cast<std::uint8_t>(input[0]), std::string(input.substr(1)));
    check(*h);
    if (h->len() < 200) use(*h);
  } catch (const Error& e) {
    // Only the options that a message spells for pasting may make it long.
    const std::string_view message = e.what();
    const std::size_t limit = message.find(" (command: ") == std::string_view::npos ? 2000 : 12000;
    demand(e.code() != Errc::internal && message.size() < limit, e.what());
  }
  return h.has_value();
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  (void)reads({reinterpret_cast<const char*>(data), size});
  return 0;
}

std::vector<std::string> good_inputs() {
  const std::string object_text = "{\"child\": \"a\", \"parent\": \"b\"}";
  const std::string edges = "dog,mammal\n\"big, cat\",mammal\r\n# a note\nmammal,animal\n";
  const std::string objects =
      "{\"child\": \"d\\u00f6g\", \"parent\": \"mammal\", \"weight\": 2.5, \"more\": [1, {}]}\n\n"
      "{\"parent\": 17, \"child\": -3, \"weight\": 1e-3}\n";
  const std::string nouns =
      "  1 a licence\n"
      "00001740 03 n 01 entity 0 001 ~ 00001930 n 0000 | all  \n"
      "00001930 03 n 02 Physical_entity 0 thing 1 002 @ 00001740 n 0000 @i 00001740 n 0000 | x\n";
  const std::string index =
      "  1 a licence\nentity n 1 1 ~ 1 1 00001740\nphysical_entity n 1 2 @ ~ 1 1 00001930\n";
  // "dog\tmammal\ncat\tmammal\n" in a fixed block, and stored.
  const std::string fixed(
      "\x1F\x8B\x08\0\0\0\0\0\x02\x03\x4B\xC9\x4F\xE7\xCC\x4D\xCC\xCD\x4D\xCC\xE1\x4A\x4E\x2C\x81"
      "\x31\x01\x33\x2E\x6E\x2C\x16\0\0\0",
      35);
  const std::string stored(
      "\x1F\x8B\x08\0\0\0\0\0\x04\x03\x01\x16\0\xE9\xFF"
      "dog\tmammal\ncat\tmammal\n\x33\x2E\x6E\x2C\x16\0\0\0",
      45);
  const std::string object(  // {"child":"a","parent":"b"}
      "\x1F\x8B\x08\x00\x00\x00\x00\x00\x02\x03\xAB\x56\x4A\xCE\xC8\xCC\x49\x51\xB2\x52\x4A\x54\xD2"
      "\x51\x2A\x48\x2C\x4A\xCD\x2B\x01\x72\x92\x94\x6A\xB9\x00\x07\x4F\xEF\x38\x1B\x00\x00\x00",
      45);
  std::vector<std::string> out;
  const auto add = [&](std::uint8_t reader, const std::string& bytes) {
    out.push_back(static_cast<char>(reader) + bytes);
    out.push_back(static_cast<char>(reader + 26 * kReaders) + bytes);  // in pieces of three bytes
  };
  add(any_form, "digraph { a -> b -> a; c }");  // its closure has two nodes and no edge
  // The same two edges in one raw block of zstd, and by Python's lzma.
  const std::string zstd =
      "\x28\xB5\x2F\xFD\x20\x16\xB1" + std::string(2, '\0') + "dog\tmammal\ncat\tmammal\n";
  const std::string xz(
      "\xFD\x37\x7A\x58\x5A\x00\x00\x04\xE6\xD6\xB4\x46\x02\x00\x21\x01\x16\x00\x00\x00\x74\x2F\xE5"
      "\xA3\xE0\x00\x15\x00\x14\x5D\x00\x32\x1B\xC9\x13\x04\xEB\x0C\x6C\xFD\x7E\xB0\x13\xF5\xC2\xBA"
      "\xB6\xC5\x9C\x00\x00\x00\xAB\x03\x6B\x53\xA0\x95\xB0\xB1\x00\x01\x30\x16\x89\x36\x14\x0B\x1F"
      "\xB6\xF3\x7D\x01\x00\x00\x00\x00\x04\x59\x5A",
      80);
  const std::string wide(
      "\xFF\xFE"
      "a\0;\0b\0\n\0c\0;\0b\0\n\0",
      18);
  const std::string mark =
      "\xEF\xBB\xBF"
      "child\tparent\na\tb\nc\tb\nb\tr\na\tb\nr\tr\nd\tc\nd\tb\n";
  const std::string quoted =
      "sep=;\n\"two\nlines\";\"a \"\"b\"\"\"\n \"x\";y\n;\ny;\"a \"\"b\"\"\"\n";
  for (const Reader reader : {any_table, records}) {
    for (const std::string& good : {edges, mark, objects, quoted, fixed + stored, dynamic_gzip(),
                                    object + std::string(3, '\0'), zstd, xz, wide,
                                    "[" + object_text + ",\n" + object_text + "]"}) {
      add(reader, good);
    }
  }
  for (const auto& file : std::filesystem::directory_iterator(SPIRALTORCH_FORMATS)) {
    std::ifstream in(file.path(), std::ios::binary);
    add(any_form, {std::istreambuf_iterator<char>(in), {}});
  }
  add(given_columns, "mammal;0.5;dog\n// no\nanimal;2;mammal\nanimal;1e3;cat\n");
  add(any_table,
      "id,parent,prefLabel@en,prefLabel@fr,altLabel(separator=\";\"),notation^^<urn:t>,related\n"
      "1,,Tools,Outils,,10,2\n2,1,Saws,Scies,Blades;a\\;b,10.1|10.2,http://example.org/a\n");
  add(any_table,
      "id,skos:prefLabel@en,skos:narrower,conceptScheme,exactMatch\n"
      "urn:a,Tools,Saws|urn:c,urn:s,urn:x\nurn:b,Saws,,,\nurn:c,Drills,,urn:s|urn:t,\n");
  add(any_table, "ancestor,descendant,depth\na,a,0\na,b,1\nb,c,1\na,c,2\n");
  for (const char* second : {"", "[]", "{}", "name,parent\n", "child,parent\nanimal,life\n",
                             "id,name\ndog,Dog\nmammal,Mammal\n"}) {
    add(any_table, edges + kNextFile + second);
  }
  add(json_keys, objects);
  for (const std::string& good : training_tables()) add(training, good);
  for (const std::string& good : model_descriptions()) add(model, good);
  add(wordnet, nouns + kBetween + index);
  return out;
}

std::vector<std::string> tokens() {
  return {"\n",
          "\r\n",
          "\t",
          ",",
          ";",
          "\"",
          "\"\"",
          "#",
          "//",
          "{",
          "}",
          "[",
          "\"child\"",
          "\"parent\"",
          ":",
          "null",
          "1e999",
          "-1",
          "\\ud800",
          "\xFF",
          "\xEF\xBB\xBF",
          "\xC3\xA9",
          "\f",
          kNextFile,
          " n ",
          "@",
          "@i",
          "00001740",
          "ffffffff",
          "\x1F\x8B\x08",
          "\x28\xB5\x2F\xFD",
          "\xFD\x37zXZ",
          "sep=",
          "\r",
          "|",
          " ",
          "\\\"",
          "child",
          " > ",
          "/",
          "  ",
          "- ",
          "├── ",
          "(",
          ")",
          "->",
          "--",
          "[Term]\nid: ",
          "is_a: ",
          "<a>",
          "</a>",
          "<!--",
          "\"children\":",
          "<http://www.w3.org/2004/02/skos/core#broader>",
          " .\n",
          "&a ",
          "*a",
          "<<: ",
          "---\n",
          "\"@id\":",
          "\"@context\":",
          "00",
          "-",
          std::string(1, '\0')};
}
