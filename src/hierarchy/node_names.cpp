#include "hierarchy/node_names.hpp"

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
  const auto place = static_cast<std::size_t>(node);
  if (place >= labels_.size()) labels_.resize(place + 1, -1);
  const std::int32_t id = intern_alias(node, label);
  if (labels_[place] < 0) labels_[place] = id;
  if (labels_[place] != id) synonyms_.emplace_back(id, node);
}

const std::string& NodeNames::label(std::int32_t node) const {
  const auto place = static_cast<std::size_t>(node);
  if (place >= labels_.size() || labels_[place] < 0) return names()[place];
  return others_.names()[static_cast<std::size_t>(labels_[place])];
}

std::int32_t NodeNames::find_any(std::string_view name) const {
  if (const std::int32_t node = find(name); node >= 0) return node;
  if (const std::int32_t other = others_.find(name); other >= 0) return meant(other);
  if (!may_compose(name)) return kUnknown;
  const std::string whole = composed(name);
  return whole == name ? kUnknown : find_any(whole);
}

}  // namespace spiraltorch
