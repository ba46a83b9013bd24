#include "io/graph/rdf_classes.hpp"

#include <utility>

namespace spiraltorch::io {

void RdfClasses::tell(RdfSays part, std::int32_t node, std::int32_t value) {
  Parts& parts = parts_[node];
  switch (part) {
    case RdfSays::property:
      parts.property = value;
      break;
    case RdfSays::filler:
      parts.filler = value;
      break;
    case RdfSays::members:
      parts.members = value;
      break;
    case RdfSays::either:
      parts.either = value;
      break;
    case RdfSays::first:
      parts.first = value;
      break;
    default:
      parts.rest = value;
  }
}

// Returns a list's items and consumes it, so that a circular list ends and a shared one is walked
// only once.
std::vector<std::int32_t> RdfClasses::take_list(std::int32_t& list) {
  std::vector<std::int32_t> out;
  std::int32_t cell = std::exchange(list, -1);
  while (cell >= 0) {
    const auto item = parts_.find(cell);
    if (item == parts_.end()) break;
    const std::int32_t member = std::exchange(item->second.first, -1);
    if (member >= 0) out.push_back(member);
    cell = std::exchange(item->second.rest, -1);
  }
  return out;
}

std::vector<std::int32_t> RdfClasses::below(std::int32_t node) {
  const auto found = parts_.find(node);
  return found == parts_.end() ? std::vector<std::int32_t>{} : take_list(found->second.either);
}

std::vector<RdfClasses::Above> RdfClasses::above(std::int32_t node, const RdfNames& names) {
  std::vector<Above> out;
  std::vector<std::int32_t> open{node};
  while (!open.empty()) {
    const auto found = parts_.find(open.back());
    open.pop_back();
    if (found == parts_.end()) continue;
    const Parts& parts = found->second;
    if (parts.property >= 0 && parts.filler >= 0 && !names.is_blank(parts.property) &&
        !names.is_blank(parts.filler)) {
      out.push_back({parts.property, parts.filler});
    }
    for (const std::int32_t member : take_list(found->second.members)) {
      if (names.is_blank(member)) {
        open.push_back(member);
      } else {
        out.push_back({-1, member});
      }
    }
  }
  return out;
}

}  // namespace spiraltorch::io
