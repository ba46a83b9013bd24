#include "io/workbook_parts.hpp"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <unordered_map>
#include <utility>

#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode.hpp"
#include "io/xml.hpp"
#include "spiraltorch/base/text.hpp"

// The parts, relationships and elements of a workbook are specified in ECMA-376.
namespace spiraltorch::io {
namespace {

// Normalises a part's name, which is case-insensitive and may have backslashes.
std::string plain_part(std::string_view part) {
  std::string out;
  for (const char c : part) {
    if (out.empty() && (c == '/' || c == '\\')) continue;
    out.push_back(c == '\\' ? '/' : small_letter(c));
  }
  return out;
}

struct Relationship {
  std::string id;
  std::string type;  // the last segment of its URI
  std::string target;
};

class RelationshipEvents final : public XmlEvents {
 public:
  explicit RelationshipEvents(std::string part) : part_(std::move(part)) {}
  void begin(XmlName name, const XmlAttributes& attributes) override {
    if (name.local != "Relationship") return;
    const std::string_view type = attributes.value("Type");
    std::string target(attributes.value("Target"));
    std::replace(target.begin(), target.end(), '\\', '/');
    const auto place = std::filesystem::path(part_).parent_path() / target;
    found.push_back({std::string(attributes.value("Id")),
                     std::string(type.substr(std::min(type.rfind('/') + 1, type.size()))),
                     place.lexically_normal().generic_string()});
  }

  std::vector<Relationship> found;

 private:
  std::string part_;
};

class WorkbookEvents final : public XmlEvents {
 public:
  void begin(XmlName name, const XmlAttributes& attributes) override {
    if (name.local == "workbookPr") {  // Excel also writes x15:workbookPr, which has no date1904
      const std::string_view value = attributes.value("date1904");
      if (!value.empty()) from_1904 = value == "1" || value == "true";
    }
    if (name.local != "sheet") return;
    const std::string_view state = attributes.value("state");
    sheets.push_back({std::string(attributes.value("name")), std::string(attributes.value("id")),
                      !state.empty() && state != "visible"});
  }

  struct Sheet {
    std::string name;
    std::string relationship;
    bool hidden;
  };
  std::vector<Sheet> sheets;
  bool from_1904 = false;
};

// Reads shared strings: joins the runs of rich text, and skips phonetic annotations.
class StringEvents final : public XmlEvents {
 public:
  explicit StringEvents(SharedStrings& into) : into_(into) {}
  void begin(XmlName name, const XmlAttributes&) override {
    if (name.local == "si") text_.clear();
    if (name.local == "rPh") spoken_ = true;
    taken_ = name.local == "t" && !spoken_;
  }
  void end(XmlName name) override {
    taken_ = false;
    if (name.local == "rPh") spoken_ = false;
    if (name.local == "si") into_.add(without_escapes(std::exchange(text_, {})));
  }
  void text(std::string_view piece) override {
    if (taken_) text_.append(piece);
  }

 private:
  SharedStrings& into_;
  std::string text_;
  bool taken_ = false;
  bool spoken_ = false;
};

// Classifies a number format code. "yyyy\-mm\-dd" and "h:mm" are dates, "[h]:mm" is a duration, and
// "0.00" and "[Red]0" are plain numbers.
NumberStyle style_of_code(std::string_view code) {
  bool has_time = false, is_elapsed = false;
  for (std::size_t i = 0; i < code.size() && code[i] != ';'; ++i) {
    const char c = code[i];
    if (c == '"' || c == '[') {
      const std::size_t end = std::min(code.find(c == '"' ? '"' : ']', i + 1), code.size());
      is_elapsed |= c == '[' && end > i + 1 && code.find_first_not_of("hmsHMS", i + 1) == end;
      i = end;
    } else if (c == '\\' || c == '_' || c == '*') {
      ++i;
    } else if (std::string_view("dmyhsDMYHS").find(c) != std::string_view::npos) {
      has_time = true;
    }
  }
  if (!has_time) return NumberStyle::plain;
  return is_elapsed ? NumberStyle::duration : NumberStyle::date;
}

// Classifies one of Excel's built-in number formats, whose ids are below 164.
NumberStyle built_in_style(int n) {
  if (n == 46) return NumberStyle::duration;
  const bool is_date =
      (n >= 14 && n <= 22) || (n >= 27 && n <= 36) || (n >= 45 && n <= 47) || (n >= 50 && n <= 58);
  return is_date ? NumberStyle::date : NumberStyle::plain;
}

class StyleEvents final : public XmlEvents {
 public:
  void begin(XmlName name, const XmlAttributes& attributes) override {
    if (name.local == "numFmts" || name.local == "cellXfs") within_ = name.local;
    int number = 0;
    const std::string_view id = attributes.value("numFmtId");
    std::from_chars(id.data(), id.data() + id.size(), number);
    if (name.local == "numFmt" && within_ == "numFmts") {
      own_[number] = style_of_code(attributes.value("formatCode"));
    }
    if (name.local == "xf" && within_ == "cellXfs") numbers_.push_back(number);
  }
  void end(XmlName name) override {
    if (name.local == within_) within_.clear();
  }

  [[nodiscard]] std::vector<NumberStyle> styles() const {
    std::vector<NumberStyle> out;
    for (const int n : numbers_) {
      const auto own = own_.find(n);
      const bool is_time = own != own_.end() && own->second != NumberStyle::plain;
      out.push_back(is_time ? own->second : built_in_style(n));
    }
    return out;
  }

 private:
  std::string within_;
  std::unordered_map<int, NumberStyle> own_;  // formats that the workbook defines
  std::vector<int> numbers_;
};

// The documents in an archive, by name.
class OfficeParts {
 public:
  OfficeParts(const Archive& archive, Errc code) : archive_(archive), options_{.code = code} {
    for (std::size_t i = 0; i < archive.names().size(); ++i) {
      places_.emplace(plain_part(archive.names()[i]), i);
    }
  }

  [[nodiscard]] std::size_t find(std::string_view part) const {
    const auto found = places_.find(plain_part(part));
    if (found != places_.end()) return found->second;
    archive_.bytes().refuse(text("a workbook without '", shown(part), "'"), "a whole one");
  }

  void read(std::string_view part, XmlEvents& events) const {
    const std::size_t file = find(part);
    XmlReader reader(archive_.bytes().op, archive_.path_of(file), archive_.open(file), options_,
                     events);
    while (reader.next()) {
    }
  }

  // "xl/workbook.xml" has its relationships in "xl/_rels/workbook.xml.rels".
  [[nodiscard]] std::vector<Relationship> relationships(const std::string& part) const {
    const std::filesystem::path place(part);
    const std::string file = place.filename().generic_string() + ".rels";
    RelationshipEvents events(part);
    read((place.parent_path() / "_rels" / file).generic_string(), events);
    return std::move(events.found);
  }

 private:
  const Archive& archive_;
  TableOptions options_{};  // the caller's encoding does not apply, since XML declares its own
  std::unordered_map<std::string, std::size_t> places_;
};

std::string main_part(const Archive& archive, const OfficeParts& parts) {
  std::string main;
  for (const Relationship& r : parts.relationships("")) {
    if (r.type == "officeDocument") main = r.target;
  }
  if (main.ends_with(".bin")) {
    archive.bytes().refuse("a workbook in the binary format (.xlsb)", "it saved as .xlsx or CSV");
  }
  return main;
}

}  // namespace

void SharedStrings::add(std::string_view text) {
  text_.append(text);
  ends_.push_back(text_.size());
}

std::string without_escapes(std::string text) {
  constexpr std::size_t kSize = 7, kDigits = 4;
  std::size_t to = 0;
  for (std::size_t at = 0; at < text.size();) {
    const std::string_view rest = std::string_view(text).substr(at, kSize);
    std::uint32_t code = 0;
    const char* digits = rest.data() + 2;
    if (rest.size() == kSize && rest.starts_with("_x") && rest.back() == '_' &&
        std::from_chars(digits, digits + kDigits, code, 16).ptr == digits + kDigits && code > 0 &&
        (code < 0xD800 || code > 0xDFFF)) {
      std::string character;
      append_utf8(character, code);
      to += character.copy(text.data() + to, character.size());
      at += kSize;
    } else {
      text[to++] = text[at++];
    }
  }
  text.resize(to);
  return text;
}

bool is_office(const Archive& archive) {
  return std::any_of(archive.names().begin(), archive.names().end(), [](const std::string& name) {
    return plain_part(name) == "[content_types].xml";
  });
}

WorkbookParts read_workbook(const Archive& archive, Errc code) {
  const OfficeParts parts(archive, code);
  const std::string main = main_part(archive, parts);
  WorkbookEvents events;
  if (!main.empty()) parts.read(main, events);
  if (events.sheets.empty()) {
    archive.bytes().refuse(text("a document without sheets, '", shown(main), "'"),
                           "an Excel workbook, or a table as text");
  }
  WorkbookParts out;
  out.shared.from_1904 = events.from_1904;
  std::unordered_map<std::string, std::string> sheets;  // the part of each relationship id
  for (const Relationship& r : parts.relationships(main)) {
    if (r.type == "worksheet") sheets.emplace(r.id, r.target);
    if (r.type == "sharedStrings") {
      StringEvents strings(out.shared.strings);
      parts.read(r.target, strings);
    }
    if (r.type == "styles") {
      StyleEvents styles;
      parts.read(r.target, styles);
      out.shared.styles = styles.styles();
    }
  }
  for (WorkbookEvents::Sheet& sheet : events.sheets) {
    const auto part = sheets.find(sheet.relationship);
    if (part == sheets.end()) continue;  // a chart sheet
    out.sheets.push_back({std::move(sheet.name), parts.find(part->second), sheet.hidden});
  }
  return out;
}

}  // namespace spiraltorch::io
