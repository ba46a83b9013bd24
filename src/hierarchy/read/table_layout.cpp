#include "hierarchy/read/table_layout.hpp"

#include <algorithm>

#include "base/small_letters.hpp"
#include "hierarchy/read/header.hpp"

namespace spiraltorch::read {

namespace {

// "; columns not used: 'price', 'stock'".
std::string describe_unused(const TableLayout& layout, const Header& header) {
  constexpr std::size_t kMostShown = 8;
  std::string out;
  std::size_t count = 0;
  for (std::size_t c = 0; c < layout.titles.size(); ++c) {
    if (layout.uses(c) || layout.titles[c].empty() || ++count > kMostShown) continue;
    out += (count == 1 ? "; columns not used: " : ", ") + header.describe(c);
  }
  return count > kMostShown ? out + " and " + std::to_string(count - kMostShown) + " more" : out;
}

}  // namespace

std::optional<std::size_t> TableLayout::definition() const {
  for (const char* wanted : {"definition", "description"}) {
    for (std::size_t c = 0; c < titles.size(); ++c) {
      const bool is_free = c != child && c != label && std::ranges::count(parents, c) == 0;
      if (is_free && small_letters(titles[c]) == wanted) return c;
    }
  }
  return {};
}

bool TableLayout::uses(std::size_t column) const {
  const auto has_it = [column](const Level& l) { return l.id == column || l.label == column; };
  return label == column || alias == column || depth == column ||
         (kind == Kind::levels ? std::ranges::any_of(levels, has_it) : child == column);
}

std::string TableLayout::text() const {
  const Header header{.titles = titles};
  const auto name = [&](std::size_t column) { return header.describe(column); };
  if (kind == Kind::children) return "a parent and its children a line";
  if (kind == Kind::lines) return "names with the line of their parent";
  std::string out;
  if (kind == Kind::levels) {
    out = "one column per level: ";
    for (const Level& level : levels) {
      out += (&level == levels.data() ? "" : ", ") + name(level.id);
    }
  } else if (kind == Kind::codes) {
    out = "codes in " + name(child);
  } else if (kind == Kind::depth) {
    out = "rows in order: " + name(child) + (depth ? ", depth " + name(*depth) : ", indented");
  } else {
    out = "child " + name(child) + ", parent " + name(parents[0]);
  }
  for (std::size_t i = 1; i < parents.size(); ++i) out += " and " + name(parents[i]);
  if (label) out += ", label " + name(*label);
  if (alias) out += ", other name " + name(*alias);
  if (relation) out += ", relation " + name(*relation);
  if (weight) out += ", weight " + name(*weight);
  return kind == Kind::pairs ? out : out + describe_unused(*this, header);
}

}  // namespace spiraltorch::read
