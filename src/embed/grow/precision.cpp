#include "embed/grow/precision.hpp"

#include <numeric>

#include "embed/evaluate/evaluation.hpp"
#include "embed/goal.hpp"
#include "embed/grow/fixed_points.hpp"
#include "embed/query/point_table.hpp"
#include "embed/train/schedule.hpp"

namespace spiraltorch::grow {
namespace {

constexpr std::int64_t kMaxSampled = 2048;  // sampled from the moving nodes, and from all nodes

// Marks an evenly spaced sample of at most kMaxSampled nodes.
void mark_sample(const std::vector<std::int32_t>& nodes, std::vector<char>& chosen) {
  const std::int64_t step = (std::ssize(nodes) + kMaxSampled - 1) / kMaxSampled;
  for (std::int64_t i = 0; i < std::ssize(nodes); i += step) chosen[at(nodes[at(i)])] = 1;
}

NodeRows select_rows(const NodeRows& links, const std::vector<char>& chosen) {
  NodeRows out{{0}, {}};
  for (std::int32_t node = 0; std::cmp_less(node, chosen.size()); ++node) {
    const auto row = links.row(node);
    if (chosen[at(node)] != 0) out.ids.insert(out.ids.end(), row.begin(), row.end());
    out.offsets.push_back(std::ssize(out.ids));
  }
  return out;
}

}  // namespace

Precision::Precision(const Hierarchy& hierarchy, const NodeRows& links,
                     const EmbeddingOptions& options, const std::vector<std::int32_t>& nodes)
    : flat_(options.manifold == "euclidean") {
  std::vector<std::int32_t> all(links.offsets.size() - 1);
  std::iota(all.begin(), all.end(), 0);
  std::vector<char> chosen(all.size(), 0);
  mark_sample(nodes, chosen);
  mark_sample(all, chosen);
  relations_.push_back(select_rows(links, chosen));
  if (!puts_parents_first(options)) return;
  relations_.push_back(select_rows(TrainingLinks("extend", hierarchy, false).links, chosen));
}

double Precision::score(const EmbeddingTable& table) const {
  const PointTable points(table.narrow.to({}), table.wide, 1.0, flat_);
  double sum = 0.0;
  for (const NodeRows& links : relations_) {
    if (links.ids.empty()) continue;
    const std::vector<double> each = precisions_of(points, links);
    sum = std::accumulate(each.begin(), each.end(), sum);
  }
  return sum;
}

}  // namespace spiraltorch::grow
