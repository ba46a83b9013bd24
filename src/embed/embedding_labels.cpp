// `EmbeddedNodes`: finds a row by name, label or alias in any Unicode form, and stores labels and
// aliases in the metadata of a file.
#include <map>
#include <stdexcept>
#include <utility>

#include "base/json.hpp"
#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "embed/state.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {

namespace {

std::shared_ptr<const NameTable> table_of(const std::vector<std::string>& names) {
  auto out = std::make_shared<NameTable>();
  out->reserve(names.size());
  for (const std::string& name : names) out->add(name);
  return out;
}

}  // namespace

EmbeddedNodes::EmbeddedNodes(const std::vector<std::string>& all)
    : table(table_of(all)), names(table->names()) {
  for (std::size_t i = 0; i < names.size(); ++i) {  // a repeated name resolves to its last row
    check_interrupt();
    if (std::cmp_not_equal(table->find(names[i]), i)) is_distinct = false;
  }
}

EmbeddedNodes::EmbeddedNodes(const EmbeddedNodes& former, std::shared_ptr<const NameTable> all)
    : table(std::move(all)), names(table->names()), labels(former.labels), others(former.others) {
  others.erase(names.back());  // the new name may have been another node's label
  if (!labels.empty()) labels.push_back(names.back());
}

EmbeddedNodes::EmbeddedNodes(const Hierarchy& hierarchy)
    : table(HierarchyBuilder::names_of(hierarchy)), names(table->names()) {
  HierarchyParts parts = hierarchy.parts();
  check_interrupt();
  labels = std::move(parts.labels);
  for (std::size_t i = 0; i < labels.size(); ++i) {
    check_interrupt();
    const std::int64_t row = static_cast<std::int64_t>(i);
    if (table->find(labels[i]) < 0 && hierarchy.contains(labels[i])) {
      others.emplace(labels[i], row);
    }
  }
  for (const auto& [name, row] : parts.aliases) {
    if (table->find(name) < 0 && hierarchy.contains(name)) others.emplace(name, row);
  }
}

// Hierarchies read from files have names in Unicode's composed form.
std::int64_t EmbeddedNodes::find(std::string_view name) const {
  if (const std::int32_t row = table->find(name); row >= 0) return row;
  if (!others.empty()) {
    if (const auto found = others.find(std::string(name)); found != others.end()) {
      return found->second;
    }
  }
  if (!may_compose(name)) return -1;
  const std::string whole = composed(name);
  return whole == name ? -1 : find(whole);
}

std::int64_t EmbeddedNodes::index(std::string_view name, std::string_view op) const {
  const std::int64_t row = find(name);
  if (row >= 0) return row;
  std::vector<std::string> labelled;  // the nodes that share `name` as their label
  for (std::size_t i = 0; i < labels.size(); ++i) {
    if (labels[i] == name) labelled.push_back(names[i]);
  }
  const bool several = !labelled.empty();
  fail(Errc::out_of_range, op,
       text("name: got '", shown(name), several ? "', a label that several nodes have" : "'",
            ", expected one of the ", names.size(), " nodes",
            several ? ": " + shown_names(labelled) : did_you_mean(name, names)));
}

std::int64_t EmbeddingState::find(std::string_view name) const {
  const std::int64_t row = nodes->find(name);
  return row < 0 && hierarchy && hierarchy->contains(name) ? index(name) : row;
}

std::int64_t EmbeddingState::index(std::string_view name, std::string_view op) const {
  if (const std::int64_t row = nodes->find(name); row >= 0) return row;
  if (!hierarchy) return nodes->index(name, op);
  return nodes->index(hierarchy->nodes()[static_cast<std::size_t>(hierarchy->index(name, op))], op);
}

const std::string& EmbeddedNodes::label(std::int64_t row) const {
  if (row < 0 || row >= std::ssize(names)) {
    fail(Errc::out_of_range, "label",
         text("row: got ", row, ", expected a value in [0, ", names.size(), ")"));
  }
  return (labels.empty() ? names : labels)[static_cast<std::size_t>(row)];
}

// Stores labels and aliases as JSON lists in the metadata.
void EmbeddedNodes::put_labels(std::map<std::string, std::string>& metadata) const {
  if (!labels.empty()) metadata["labels"] = Json(labels).dump();
  if (others.empty()) return;
  std::vector<std::string> other_names;
  std::vector<std::int64_t> other_rows;
  // sorted, so that files are deterministic
  for (const auto& [name, row] : std::map(others.begin(), others.end())) {
    other_names.push_back(name);
    other_rows.push_back(row);
  }
  metadata["other_names"] = Json(other_names).dump();
  metadata["other_rows"] = Json(other_rows).dump();
}

void EmbeddedNodes::read_labels(const std::map<std::string, std::string>& metadata) {
  if (const auto found = metadata.find("labels"); found != metadata.end()) {
    labels = Json::parse(found->second).get<std::vector<std::string>>();
    if (labels.size() != names.size()) throw std::out_of_range("labels of other nodes");
  }
  if (metadata.find("other_names") == metadata.end()) return;
  const auto called = Json::parse(metadata.at("other_names")).get<std::vector<std::string>>();
  const auto theirs = Json::parse(metadata.at("other_rows")).get<std::vector<std::int64_t>>();
  if (called.size() != theirs.size()) throw std::out_of_range("names without rows");
  for (std::size_t i = 0; i < theirs.size(); ++i) {
    if (theirs[i] < 0 || theirs[i] >= std::ssize(names)) {
      throw std::out_of_range("a name of no row");
    }
    if (table->find(called[i]) < 0) others.emplace(called[i], theirs[i]);
  }
}

}  // namespace spiraltorch
