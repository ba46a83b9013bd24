#include "io/graph/rdf_names.hpp"

#include <algorithm>

namespace spiraltorch::io {
namespace {

// The scheme of an IRI, such as "http"; empty if it has none.
std::string_view address_scheme(std::string_view address) {
  const std::size_t end = address.find_first_of(":/?#");
  if (end == std::string_view::npos || end == 0 || address[end] != ':') return {};
  const std::string_view scheme = address.substr(0, end);
  const bool named = std::all_of(scheme.begin(), scheme.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '+' ||
           c == '-' || c == '.';
  });
  return named ? scheme : std::string_view{};
}

// Removes dot segments: "/a/b/../c" becomes "/a/c".
std::string path_without_dots(std::string_view path) {
  std::string out;
  while (!path.empty()) {
    const std::size_t end = std::min(path.find('/', 1), path.size());
    const std::string_view part = path.substr(0, end);
    path.remove_prefix(end);
    if (part == "/." || part == "/..") {
      if (part == "/..") out.erase(std::min(out.rfind('/'), out.size()));
      if (path.empty()) out += '/';
    } else {
      out += part;
    }
  }
  return out;
}

}  // namespace

std::int32_t RdfNames::number(std::string_view name) {
  const auto known = numbers_.find(name);
  if (known != numbers_.end()) return known->second;
  const auto number = static_cast<std::int32_t>(names_.size());
  names_.push_back(&numbers_.emplace(name, number).first->first);
  return number;
}

std::string resolved(std::string_view base, std::string_view reference) {
  const std::string_view scheme = address_scheme(base);
  if (scheme.empty() || !address_scheme(reference).empty()) return std::string(reference);
  base = base.substr(0, base.find('#'));
  if (reference.empty() || reference[0] == '#') return std::string(base).append(reference);
  if (reference.starts_with("//")) return std::string(scheme).append(":").append(reference);
  const std::string_view position = base.substr(0, base.find('?'));
  if (reference[0] == '?') return std::string(position).append(reference);
  std::size_t path = scheme.size() + 1;
  const bool host = position.substr(path).starts_with("//");
  if (host) path = std::min(position.find('/', path + 2), position.size());
  const std::size_t end = std::min(reference.find_first_of("?#"), reference.size());
  std::string whole;
  if (reference[0] != '/') {
    const std::size_t folder = position.substr(path).rfind('/') + 1;  // 0 where there is none
    whole = position.substr(path, folder);
    if (host && folder == 0) whole = "/";
  }
  whole += reference.substr(0, end);
  std::string out(position.substr(0, path));
  return out.append(path_without_dots(whole)).append(reference.substr(end));
}

}  // namespace spiraltorch::io
