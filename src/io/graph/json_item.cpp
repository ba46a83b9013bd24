#include "io/graph/json_item.hpp"

#include <initializer_list>

#include "io/word_list.hpp"

namespace spiraltorch::io {

void JsonItem::read(JsonTokenizer& json) {
  using Kind = JsonTokenizer::Kind;
  const std::size_t outside = json.depth() - 1;
  size_ = 0;
  std::string way;
  std::vector<std::size_t> lengths;  // the key path's length at each open level
  while (json.next() != Kind::end || json.depth() > outside) {
    if (json.kind() == Kind::end) {
      way.resize(lengths.back());
      lengths.pop_back();
    } else if (json.kind() == Kind::object || json.kind() == Kind::list) {
      lengths.push_back(way.size());
      way.append(json_key(json.name())).push_back('/');
    } else if (json.kind() != Kind::other || json.text() == "true" || json.text() == "false") {
      if (size_ == values_.size()) values_.emplace_back();
      Value& value = values_[size_++];
      value.way.assign(way).append(json_key(json.name()));
      value.text = json.text();
      value.number = json.kind() == Kind::number;
    }
  }
}

const JsonItem::Value* JsonItem::find(std::string_view keys) const {
  const Value* found = nullptr;
  std::size_t best = std::string_view::npos;
  for (const std::string_view within : {"", "data/", "attributes/", "metadata/", "properties/"}) {
    for (std::size_t i = 0; i < size_; ++i) {
      std::string_view way = values_[i].way;
      if (!way.starts_with(within)) continue;
      way.remove_prefix(within.size());
      if (const std::size_t rank = find_word(keys, way); rank < best) {
        best = rank;
        found = &values_[i];
      }
    }
    if (found != nullptr) break;
  }
  return found;
}

std::string_view JsonItem::text(std::string_view keys) const {
  const Value* value = find(keys);
  return value == nullptr ? std::string_view{} : std::string_view(value->text);
}

}  // namespace spiraltorch::io
