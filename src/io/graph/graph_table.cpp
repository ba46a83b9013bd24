#include "io/graph/graph_table.hpp"

#include <algorithm>

#include "base/unicode.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {

GraphTable::GraphTable(const Opening& opening)
    : title_(opening.title), is_text_key_(opening.options.is_text_key) {
  op_ = opening.op;
  path_ = opening.path;
  code_ = opening.options.code;
  cells_.resize(kColumns, kAbsent);
}

bool GraphTable::next() {
  while (at_ == count_) {
    at_ = count_ = 0;
    if (finished_) return false;
    finished_ = !read();
  }
  const StoredRecord& reported = records_[at_++];
  line_ = reported.line;
  for (std::size_t c = 0; c < kColumns; ++c) {
    const std::string& text = reported.texts[c];
    cells_[c] = text.empty() ? kAbsent : Cell{.text = text};
  }
  return true;
}

GraphTable::StoredRecord& GraphTable::add(Record kind, std::string_view node) {
  if (count_ == records_.size()) records_.emplace_back();
  StoredRecord& reported = records_[count_++];
  reported.kind = kind;
  reported.line = line_;
  for (std::string& text : reported.texts) text.clear();
  put(reported, kNode, node);
  return reported;
}

void GraphTable::put(StoredRecord& record, Column column, std::string_view text) {
  if (const auto byte = find_invalid_utf8(text)) {
    refuse(spiraltorch::text("a name with invalid UTF-8 at its byte ", *byte),
           "UTF-8, or encoding= (such as windows-1252)");
  }
  if (text.find('\0') != std::string_view::npos) refuse("a name with a NUL byte", "text");
  record.texts[column] = text;
}

void GraphTable::add_edge(std::string_view node, std::string_view parent, std::string_view relation,
                          std::string_view weight) {
  StoredRecord& reported = add(Record::edge, node);
  put(reported, kParent, parent);
  put(reported, kRelation, relation);
  put(reported, kWeight, weight);
}

void GraphTable::add_child(std::string_view node, std::string_view parent, std::string_view label) {
  StoredRecord& reported = add(Record::edge, node);
  put(reported, kParent, parent);
  put(reported, kLabel, label);
}

bool GraphTable::is_text_key(std::string_view key) {
  if (is_text_key_ == nullptr || key.empty()) return false;
  const auto found = known_keys_.find(key);
  return found != known_keys_.end() ? found->second
                                    : known_keys_.emplace(key, is_text_key_(key)).first->second;
}

void GraphTable::add_cell(std::string_view node, std::string_view key, std::string_view text) {
  StoredRecord& reported = add(Record::cell, node);
  put(reported, kRelation, key);
  put(reported, kLabel, text);
}

void GraphTable::add_statement(Record kind, std::string_view subject, std::string_view property,
                               std::string_view value, std::string_view tag) {
  StoredRecord& reported = add(kind, {});
  reported.texts[kNode] = subject;
  reported.texts[kRelation] = property;
  reported.texts[kLabel] = value;
  reported.texts[kWeight] = tag;
}

void GraphTable::leave_out(std::string_view what, std::int64_t count) {
  auto& others = skipped_.others;
  const auto found = std::ranges::find_if(others, [&](const auto& o) { return o.first == what; });
  if (found != others.end()) {
    found->second += count;
  } else {
    others.emplace_back(what, count);
  }
}

GraphTable::Ends DrawnTable::ends() const noexcept {
  if (edges_ == 0) return Ends::known;
  return undirected_ == edges_ ? Ends::undirected : Ends::drawn;
}

void DrawnTable::draw_edge(std::string_view from, std::string_view to, bool directed,
                           std::string_view relation, std::string_view weight) {
  ++edges_;
  if (!directed) ++undirected_;
  nested_.clear();
  add_edge(from, to, relation, weight);
}

bool DrawnTable::read() {
  if (!is_parsed_) {
    is_parsed_ = !parse_next();
    return true;
  }
  for (std::size_t i = 0; i < kBatchRecords && next_ < nested_.size(); ++i, ++next_) {
    add_edge(nested_[next_].first, nested_[next_].second);
  }
  return next_ < nested_.size();
}

}  // namespace spiraltorch::io
