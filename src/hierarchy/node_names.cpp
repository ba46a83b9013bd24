#include "hierarchy/node_names.hpp"

#include "base/index.hpp"
#include "base/unicode_nfc.hpp"

namespace spiraltorch {

std::int32_t NodeNames::intern_alias(std::int32_t node, std::string_view name) {
  const std::int32_t known = others_.find(name);
  if (known < 0) {
    meant_.push_back(node);
    return others_.add(name);
  }
  std::int32_t& meant = meant_[static_cast<std::size_t>(known)];
  if (meant != node) meant = kSeveral;
  return known;
}

void NodeNames::set_label(std::int32_t node, std::string_view label) {
  const auto position = static_cast<std::size_t>(node);
  if (position >= labels_.size()) labels_.resize(position + 1, -1);
  const std::int32_t id = intern_alias(node, label);
  if (labels_[position] < 0) labels_[position] = id;
  if (labels_[position] != id) synonyms_.emplace_back(id, node);
}

const std::string& NodeNames::label(std::int32_t node) const {
  const auto position = static_cast<std::size_t>(node);
  if (position >= labels_.size() || labels_[position] < 0) return names()[position];
  return others_.names()[static_cast<std::size_t>(labels_[position])];
}

bool NodeNames::has_id(std::int32_t node) const {
  return at(node) < has_id_.size() ? has_id_[at(node)] : is_spelled_as_id(node);
}

void NodeNames::set_has_id(std::int32_t node, bool is_id) {
  while (has_id_.size() <= at(node))
    has_id_.push_back(is_spelled_as_id(static_cast<std::int32_t>(has_id_.size())));
  has_id_[at(node)] = is_id;
}

// Readers derive "Men/Shoes", "Shoes'" and "Shoes (3)". Stored files rely on this exact rule.
bool NodeNames::is_spelled_as_id(std::int32_t node) const {
  const std::string_view name = (*this)[node], own = label(node);
  const std::size_t position = name.rfind(own);
  if (position == std::string_view::npos || (position > 0 && name[position - 1] != '/'))
    return true;
  const std::string_view rest = name.substr(position + own.size());
  return !rest.empty() && rest != "'" && !rest.starts_with(" (");
}

std::int32_t NodeNames::find_id(std::string_view name) const {
  const std::int32_t node = find(name);
  return node < 0 && may_compose(name) ? find(composed(name)) : node;
}

std::int32_t NodeNames::find_any(std::string_view name) const {
  if (const std::int32_t node = find(name); node >= 0) return node;
  if (const std::int32_t other = others_.find(name); other >= 0) return meant(other);
  if (!may_compose(name)) return kUnknown;
  const std::string whole = composed(name);
  return whole == name ? kUnknown : find_any(whole);
}

}  // namespace spiraltorch
