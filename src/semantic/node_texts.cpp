#include "semantic/node_texts.hpp"

#include <algorithm>
#include <map>
#include <unordered_map>

#include "base/index.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/read/cell_name.hpp"
#include "hierarchy/read/column_roles.hpp"
#include "hierarchy/statements.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::semantic {
namespace {

bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }

bool is_iri(std::string_view text) {
  return text.find("://") != text.npos || text.starts_with("urn:");
}

// "GO:0008150" and the like, which are listed among synonyms as former ids.
bool is_identifier(std::string_view text) {
  const bool has_prefix = text.find(' ') == text.npos && text.find(':') != text.npos;
  return !read::has_letter(text) || (has_prefix && (read::is_digit(text.back()) || is_iri(text)));
}

// Returns a prefix such as "wine:" if most labels are compact URIs with it. It carries no meaning.
std::string_view common_prefix(const Hierarchy& hierarchy) {
  std::unordered_map<std::string_view, std::int64_t> counts;
  for (std::int32_t node = 0; node < hierarchy.size(); ++node) {
    const std::string_view label = short_label(hierarchy, node);
    if (label.find(' ') != label.npos || is_iri(label)) continue;
    const std::string_view prefix = label.substr(0, label.find(':') + 1);
    if (2 * ++counts[prefix] > hierarchy.size()) return prefix;
  }
  return {};
}

std::string_view after_last(std::string_view text, std::string_view separators) {
  const std::string_view last = io::stripped(text.substr(text.find_last_of(separators) + 1));
  return last.empty() ? text : last;
}

bool adds_text(std::string_view synonym, const std::string& name) {
  return !is_identifier(synonym) && readable_name(synonym) != name;
}

// The nodes' other names that are only notations or ids, such as "A1".
std::set<std::pair<std::int32_t, std::string_view>> notations_of(const Hierarchy& hierarchy) {
  std::set<std::pair<std::int32_t, std::string_view>> out;
  const Statements& statements = statements_of(hierarchy);
  if (statements.rows.empty() && !statements.traits.aliases_are_ids) return out;
  for (std::int32_t node = 0; node < hierarchy.size(); ++node) {
    const std::vector<Fact> facts = facts_of(hierarchy, node);
    for (const Fact& fact : facts) {
      if (fact.role == TextRole::notation || fact.role == TextRole::identifier)
        out.emplace(node, io::stripped(fact.value));
    }
    for (const Fact& fact : facts) {
      if (fact.role <= TextRole::hidden) out.erase({node, io::stripped(fact.value)});
    }
  }
  return out;
}

}  // namespace

bool NameLanguages::agree(const NameLanguages& other) const {
  if (tags.empty() || other.tags.empty()) return is_shown && other.is_shown;
  return std::ranges::any_of(tags,
                             [&](const std::string& tag) { return other.tags.contains(tag); });
}

std::vector<NameLanguages> name_languages(const Hierarchy& hierarchy, const NodeTexts& texts,
                                          std::int64_t count) {
  const Statements& statements = statements_of(hierarchy);
  std::map<std::pair<std::int32_t, std::string>, std::set<std::string>> tags;  // by node and text
  for (const Statements::Row& row : statements.rows) {
    const Fact fact = statements.fact(row);
    if (row.node < 0 || row.role > TextRole::related || fact.language().empty()) continue;
    tags[{row.node, readable_name(io::stripped(fact.value))}].insert(primary_language(fact.tag));
  }

  std::vector<NameLanguages> out(at(count));
  for (std::size_t i = 0; i < out.size() && !tags.empty(); ++i) {
    const auto found = tags.find({texts.nodes[i], texts.texts[i]});
    if (found == tags.end()) continue;
    const NameLanguages& label = out[at(texts.nodes[i])];
    out[i].tags = found->second;
    out[i].is_shown = !label.tags.empty() && label.agree(out[i]);
  }
  return out;
}

std::string readable_name(std::string_view name) {
  if (name.find(' ') != name.npos) return std::string(name);
  if (is_iri(name) && read::has_letter(after_last(name, "#/:"))) name = after_last(name, "#/:");
  const std::size_t size = name.size();
  if (size > 5 && name[size - 5] == '.' && is_lower(name[size - 4]) && name[size - 3] == '.' &&
      read::is_digit(name[size - 2]) && read::is_digit(name[size - 1])) {
    name.remove_suffix(5);  // WordNet's sense suffix
  }
  std::string out;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (i > 1 && is_upper(name[i]) && is_lower(name[i - 1])) out += ' ';  // but not in "iPhone"
    out += name[i] == '_' ? ' ' : name[i];
  }
  return out;
}

NodeTexts node_texts(const Hierarchy& hierarchy) {
  NodeTexts out;
  const auto add = [&out](std::int32_t node, std::string text) {
    out.texts.push_back(std::move(text));
    out.nodes.push_back(node);
  };
  const std::string_view prefix = common_prefix(hierarchy);
  for (std::int32_t node = 0; node < hierarchy.size(); ++node) {
    const std::string_view label = short_label(hierarchy, node);
    const bool has_prefix =
        label.starts_with(prefix) && read::has_letter(label.substr(prefix.size()));
    add(node, readable_name(label.substr(has_prefix ? prefix.size() : 0)));
  }
  require(std::ranges::any_of(out.texts, read::has_letter), Errc::invalid_value, "SemanticIndex",
          "the nodes have no names in words: read the hierarchy with a column of labels");
  const HierarchyParts parts = hierarchy.parts();
  auto synonyms = parts.aliases;
  std::erase_if(synonyms, [notations = notations_of(hierarchy)](const auto& alias) {
    return notations.contains({alias.second, alias.first});
  });
  std::ranges::copy(parts.related_synonyms, std::back_inserter(synonyms));
  for (const auto& [alias, node] : synonyms) {
    if (adds_text(alias, out.texts[at(node)])) add(node, readable_name(alias));
  }
  for (const auto& [definition, node] : parts.definitions) add(node, definition);
  return out;
}

std::int64_t count_related(const Hierarchy& hierarchy, const NodeTexts& texts) {
  const HierarchyParts parts = hierarchy.parts();
  std::int64_t count = 0;
  for (const auto& [synonym, node] : parts.related_synonyms)
    count += adds_text(synonym, texts.texts[at(node)]) ? 1 : 0;
  return count;
}

}  // namespace spiraltorch::semantic
