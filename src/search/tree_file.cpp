#include "search/tree_file.hpp"

#include <algorithm>
#include <array>

#include "base/json.hpp"
#include "base/stored_arrays.hpp"
#include "search/query.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::search {
namespace {

constexpr const char* kNumbers = "search";  // the metadata key
constexpr std::array<const char*, 3> kModels{"ball", "hyperboloid", "flat"};

// Validates a stored tree: nodes must be numbered in the order of their references, and each group
// must be in exactly one leaf. This guarantees that a search terminates and finds no point twice.
class Children {
 public:
  explicit Children(std::int64_t groups) : seen_(at(groups)) {}

  bool follow(std::int32_t child) {
    if (child >= 0) return child == next_++;
    const std::int64_t first = ~child >> kLeafBits;
    const std::int64_t end = first + (~child & (kMostGroups - 1)) + 1;
    if (end > std::ssize(seen_)) return false;
    for (std::int64_t g = first; g < end; ++g) {
      if (seen_[at(g)]) return false;
      seen_[at(g)] = true;
    }
    return true;
  }
  [[nodiscard]] bool are_all(std::int64_t nodes) const {
    return next_ == nodes && std::find(seen_.begin(), seen_.end(), false) == seen_.end();
  }

 private:
  std::vector<bool> seen_;
  std::int64_t next_ = 0;
};

bool is_whole(const Tree& t) {
  const std::int64_t nodes = std::ssize(t.children) / kGroup;
  const std::int64_t groups = std::ssize(t.groups) / group_floats(t.dim);
  if (t.count < 1 || std::ssize(t.positions) != t.count || groups * kGroup < t.count ||
      std::ssize(t.boxes) != nodes * box_floats(t.dim) ||
      std::ssize(t.groups) != groups * group_floats(t.dim) ||
      (!t.wide.empty() && std::ssize(t.wide) != t.count * t.dim)) {
    return false;
  }
  Children children(groups);
  if (!children.follow(t.root)) return false;
  for (const std::int32_t child : t.children) {
    if (child != 0 && !children.follow(child)) return false;  // a node's unused parts are 0
  }
  if (!children.are_all(nodes)) return false;
  std::int64_t found = 0;
  for (std::int64_t position = 0; position < groups * kGroup; ++position) {
    const std::int32_t row = t.row(position);
    if (row == -1) continue;
    if (row < 0 || row >= t.count || t.positions[static_cast<std::size_t>(row)] != position)
      return false;
    ++found;
  }
  return found == t.count;
}

}  // namespace

void put_tree(const Tree& tree, const Space& space, std::vector<SafetensorsEntry>& entries,
              SafetensorsMetadata& metadata) {
  entries.push_back(entry_of("search.boxes", tree.boxes, box_floats(tree.dim)));
  entries.push_back(entry_of("search.children", tree.children, kGroup));
  entries.push_back(entry_of("search.groups", tree.groups, group_floats(tree.dim)));
  entries.push_back(entry_of("search.places", tree.positions, 1));
  if (!tree.wide.empty()) {
    const auto is_wide = [](const SafetensorsEntry& e) { return e.name == "wide_vectors"; };
    if (std::none_of(entries.begin(), entries.end(), is_wide)) {
      entries.push_back(entry_of("wide_vectors", tree.wide, tree.dim));
    }
  }
  metadata[kNumbers] =
      Json({{"dim", tree.dim},
            {"root", tree.root},
            {"model", kModels[static_cast<std::size_t>(space.model)]},
            {"curvature", space.curvature},
            {"radius", space.radius},
            {"wide", !tree.wide.empty()},
            {"reaches", std::vector<double>(tree.reaches.begin(), tree.reaches.end())}})
          .dump({.sorted = true});
}

StoredTree tree_in(const SafetensorsFile& file, const std::string& path) {
  const auto numbers = file.metadata.find(kNumbers);
  if (numbers == file.metadata.end()) return {};
  const StoredArrays stored{"load", path, "a search index", file};
  auto tree = std::make_shared<Tree>();
  Space space;
  try {
    const Json all = Json::parse(numbers->second);
    all.at("dim").get_to(tree->dim);
    all.at("root").get_to(tree->root);
    all.at("curvature").get_to(space.curvature);
    all.at("radius").get_to(space.radius);
    const auto model = std::ranges::find(kModels, all.at("model").get<std::string>());
    if (model == kModels.end() || !(space.radius > 0)) stored.refuse("another space");
    space.model = static_cast<Model>(model - kModels.begin());
    space.dim = tree->dim;
    tree->flat = space.model == Model::flat;
    if (tree->dim < 1 || tree->dim > (std::int64_t{1} << 30)) stored.refuse("no dimensions");
    tree->boxes = stored.view<float>("search.boxes", box_floats(tree->dim));
    tree->children = stored.view<std::int32_t>("search.children", kGroup);
    tree->groups = stored.view<float>("search.groups", group_floats(tree->dim));
    tree->positions = stored.view<std::int32_t>("search.places", 1);
    if (all.at("wide").get<bool>()) {
      tree->wide = stored.view<double>("wide_vectors", tree->dim);
    }
    const auto reaches = all.at("reaches").get<std::vector<double>>();
    if (reaches.size() != tree->reaches.size()) stored.refuse("other reaches");
    std::transform(reaches.begin(), reaches.end(), tree->reaches.begin(),
                   [](double x) { return static_cast<float>(x); });
  } catch (const JsonError& e) {
    stored.refuse(text("metadata without what is needed (", e.what(), ")"));
  }
  tree->count = std::ssize(tree->positions);
  if (!is_whole(*tree)) stored.refuse("numbers that lead out of its arrays");
  tree->memory = stored.owner();
  return {std::move(tree), space};
}

}  // namespace spiraltorch::search
