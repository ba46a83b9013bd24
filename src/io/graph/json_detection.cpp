#include "io/graph/json_detection.hpp"

#include <utility>
#include <vector>

#include "base/small_letters.hpp"
#include "io/json_tokenizer.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/format_error.hpp"

namespace spiraltorch::io {

bool begins_json(std::string_view head) {
  const std::size_t first = head.find_first_not_of(" \t\r\n");
  return first != std::string_view::npos && (head[first] == '{' || head[first] == '[');
}

Json json_beginning(std::string_view head) {
  constexpr std::size_t kDeepest = 100;
  using Kind = JsonTokenizer::Kind;
  Json out;
  std::vector<std::pair<std::string, Json>> open;
  const auto add = [&](const std::string& name, Json value) {
    if (open.empty()) {
      out = std::move(value);
    } else if (open.back().second.is_object()) {
      open.back().second.set(name, std::move(value));
    } else {
      open.back().second.push_back(std::move(value));
    }
  };
  const auto close = [&] {
    auto [name, value] = std::move(open.back());
    open.pop_back();
    add(name, std::move(value));
  };
  JsonTokenizer json("read", "", std::make_unique<TextBytes>(head), head.size());
  try {
    do {
      const Kind kind = json.next();
      if (kind == Kind::object || kind == Kind::list) {
        open.emplace_back(json.name(), kind == Kind::object ? Json::object() : Json::array());
        if (open.size() < kDeepest) continue;
        json.skip();
        close();
      } else if (kind == Kind::end) {
        close();
      } else if (kind == Kind::text) {
        add(json.name(), json.text());
      } else if (kind != Kind::finish) {
        const bool known = kind == Kind::number || json.text() == "null";
        add(json.name(), known ? Json::parse(json.text()) : Json(true));
      }
    } while (!open.empty());
  } catch (const FormatError&) {
    while (!open.empty()) close();
  }
  return out;
}

std::string json_key(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c == '_' || c == '-' || c == ' ' || c == '@' || c == '$' || c == '#') continue;
    out.push_back(small_letter(c));
  }
  return out;
}

const Json* json_member(const Json& object, std::string_view keys) {
  if (!object.is_object()) return nullptr;
  for (const JsonMember& m : object.items()) {
    if (const std::string key = json_key(m.name); key == keys || is_listed(keys, key))
      return &m.value;
  }
  return nullptr;
}

}  // namespace spiraltorch::io
