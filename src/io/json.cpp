#include "io/json.hpp"

#include <algorithm>
#include <utility>

#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

JsonTable::JsonTable(const char* op, const std::string& path, std::unique_ptr<ByteSource> text,
                     const TableOptions& options)
    : values_(op, path, std::move(text), options.longest_object, options.code),
      longest_(options.longest) {
  op_ = op;
  path_ = path;
  code_ = options.code;
}

bool JsonTable::next() {
  for (const std::size_t column : given_) cells_[column] = kAbsent;
  given_.clear();
  if (!values_.next()) return false;
  unscanned_ = values_.value();
  numbers_ = 0;
  try {
    read_json(values_.value(), *this);
  } catch (const JsonTextError& e) {
    values_.refuse(e.byte(), spiraltorch::text("got ", e.fault(), ", expected a JSON object"));
  }
  for (const std::size_t column : given_) cells_[column].text = texts_[column];
  return true;
}

std::size_t JsonTable::column_of(const std::string& name) {
  const std::size_t expected = given_.empty() ? 0 : given_.back() + 1;
  if (expected < names_.size() && names_[expected] == name) return expected;
  const auto [place, is_new] = places_.emplace(name, names_.size());
  if (is_new) names_.push_back(name);
  return place->second;
}

void JsonTable::use_column(std::size_t column) {
  column_ = column;
  if (column >= cells_.size()) {
    cells_.resize(column + 1, kAbsent);
    texts_.resize(column + 1);
  }
}

std::string& JsonTable::start_cell(Cell::Kind kind) {
  if (brackets_ == "[") use_column(given_.size());
  given_.push_back(column_);
  cells_[column_] = {.kind = kind, .quoted = kind == Cell::Kind::text};
  texts_[column_].clear();
  return texts_[column_];
}

// The text of a nested value, ready for its next part.
std::string& JsonTable::nested_text() {
  std::string& out = texts_[column_];
  if (out.back() != '[' && out.back() != '{' && out.back() != ':') out.push_back(',');
  return out;
}

// The number at hand as the file has it. Its double would merge 1.1 with 1.10, and long ids.
std::string_view JsonTable::spelling() {
  const std::string_view rest = unscanned_;
  std::size_t begin = 0, end = 0;
  for (bool quoted = false; numbers_ > 0 && end < rest.size();) {
    const char c = rest[end++];
    if (c == '"') quoted = !quoted;
    if (quoted && c == '\\') ++end;
    if (quoted || (c != '-' && (c < '0' || c > '9'))) continue;
    begin = end - 1;
    end = std::min(rest.find_first_not_of("0123456789+-.eE", end), rest.size());
    --numbers_;
  }
  unscanned_ = rest.substr(std::min(end, rest.size()));
  return rest.substr(begin, end - begin);
}

void JsonTable::begin(char bracket) {
  if (brackets_.size() == 1) {
    start_cell(Cell::Kind::nested).push_back(bracket);
  } else if (brackets_.size() > 1) {
    nested_text().push_back(bracket);
  } else if (bracket == '[' && !names_.empty()) {
    refuse("a list", "an object as before");
  }
  brackets_.push_back(bracket);
}

void JsonTable::end() {
  const char closing = brackets_.back() == '[' ? ']' : '}';
  brackets_.pop_back();
  if (!brackets_.empty()) texts_[column_].push_back(closing);
}

void JsonTable::name(std::string& item) {
  if (brackets_.size() == 1) return use_column(column_of(item));
  std::string& out = nested_text();
  append_json(out, item);
  out.push_back(':');
}

void JsonTable::string(std::string& item) {
  if (brackets_.empty()) refuse("a string", "an object");
  if (brackets_.size() > 1) return append_json(nested_text(), item);
  std::string& out = start_cell(Cell::Kind::text);
  if (item.size() > longest_) {
    refuse(spiraltorch::text("a text of ", item.size(), " bytes"),
           spiraltorch::text("at most ", longest_), column_);
  }
  out.swap(item);
}

void JsonTable::value(Json item) {
  if (brackets_.empty()) {
    refuse(item.is_null() ? "null" : spiraltorch::text("a ", item.type_name()), "an object");
  }
  if (item.is_number()) ++numbers_;
  const bool is_real = item.is_number() && !item.is_number_integer();
  const std::string written = is_real ? std::string(spelling()) : item.dump();
  if (brackets_.size() > 1) {
    nested_text().append(written);
    return;
  }
  const auto kind = item.is_null()      ? Cell::Kind::null
                    : item.is_boolean() ? Cell::Kind::truth
                                        : Cell::Kind::number;
  start_cell(kind).append(written);
}

}  // namespace spiraltorch::io
