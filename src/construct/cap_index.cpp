#include "construct/cap_index.hpp"

#include <algorithm>

#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::construct {

CapIndex::CapIndex(const Scaffold& scaffold_of_rows, std::int64_t dim)
    : scaffold(scaffold_of_rows),
      caps(dim, scaffold.size()),
      norms(large_list<double>(scaffold.rows.size())) {
  clear();
}

void CapIndex::clear() {
  parallel_for(scaffold.size(), 1 << 16, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t row = begin; row < end; ++row) {
      caps.inner(row) = caps.outer(row) = CapBlocks::kNever;
    }
  });
}

void CapIndex::set(std::int64_t row, const float* centre, float size) {
  caps.set_centre(row, centre);
  caps.inner(row) = size;
}

void CapIndex::collect_extents(std::int64_t row, const float* centre, float size,
                               Extents& out) const {
  for (std::int32_t above = scaffold.rows[at(row)].parent; above > 0;
       above = scaffold.rows[at(above)].parent) {
    if (scaffold.rows[at(above)].count == 0) continue;
    const float extent = caps.chord(above, centre) + size;
    if (extent > caps.outer(above)) out.emplace_back(above, extent);
  }
}

void CapIndex::apply(const Extents& extents) {
  for (const auto& [row, extent] : extents) caps.outer(row) = std::max(caps.outer(row), extent);
}

void CapIndex::cover(std::span<const std::int32_t> rows) {
  constexpr std::int64_t kBlock = 1024;
  std::vector<Extents> found(rows.size() / kBlock + 1);
  parallel_blocks(std::ssize(rows), kBlock,
                  [&](std::int64_t block, std::int64_t begin, std::int64_t end) {
                    std::vector<float> centre(at(caps.dim()));
                    for (const std::int32_t row : rows.subspan(at(begin), at(end - begin))) {
                      caps.get_centre(row, centre.data());
                      collect_extents(row, centre.data(), caps.inner(row), found[at(block)]);
                    }
                  });
  for (const Extents& extents : found) apply(extents);
}

}  // namespace spiraltorch::construct
