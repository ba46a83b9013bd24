#include "io/json.hpp"

#include <utility>

#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

JsonTable::JsonTable(const char* op, const std::string& path, std::unique_ptr<ByteSource> text,
                     const TableOptions& options)
    : json_(op, path, std::move(text), options.longest_object, options.code),
      longest_(options.longest) {
  op_ = op;
  path_ = path;
  code_ = options.code;
}

bool JsonTable::next() {
  for (const std::size_t column : given_) cells_[column] = kAbsent;
  given_.clear();
  if (!json_.next_record()) return false;
  const Token kind = json_.next();
  if (kind == Token::list && !names_.empty()) refuse("a list", "an object as before");
  if (kind != Token::list && kind != Token::object) {
    const Json value = kind == Token::text ? Json("") : Json::parse(json_.text());
    refuse(value.is_null() ? "null" : spiraltorch::text("a ", value.type_name()), "an object");
  }
  while (json_.next() != Token::end) {
    read_cell(kind == Token::object ? column_of(json_.name()) : given_.size());
  }
  json_.check_record_end();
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

void JsonTable::read_cell(std::size_t column) {
  if (column >= cells_.size()) {
    cells_.resize(column + 1, kAbsent);
    texts_.resize(column + 1);
  }
  given_.push_back(column);
  const Token kind = json_.kind();
  const std::string& token = json_.text();
  if (kind == Token::text) {
    if (token.size() > longest_) {
      refuse(spiraltorch::text("a text of ", token.size(), " bytes"),
             spiraltorch::text("at most ", longest_), column);
    }
    cells_[column] = {.quoted = true};
    texts_[column] = token;
    return;
  }
  cells_[column] = {.kind = kind == Token::number  ? Cell::Kind::number
                            : kind != Token::other ? Cell::Kind::nested
                            : token == "null"      ? Cell::Kind::null
                                                   : Cell::Kind::truth};
  texts_[column].clear();
  append_value(texts_[column]);
}

// Appends the current value as compact JSON. Numbers keep their spelling, since converting to
// double would merge 1.1 with 1.10, and distinct long ids with each other.
void JsonTable::append_value(std::string& out) {
  const Token kind = json_.kind();
  if (kind == Token::text) return append_json(out, json_.text());
  if (kind != Token::object && kind != Token::list) {
    out += json_.text() == "-0" ? std::string_view("0") : json_.text();
    return;
  }
  out += kind == Token::object ? '{' : '[';
  for (bool is_first = true; json_.next() != Token::end;) {
    if (!std::exchange(is_first, false)) out += ',';
    if (kind == Token::object) {
      append_json(out, json_.name());
      out += ':';
    }
    append_value(out);
  }
  out += kind == Token::object ? '}' : ']';
}

}  // namespace spiraltorch::io
