#include "embed/train/tiles/plan.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>

#include "base/index.hpp"
#include "base/large_lists.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::tiles {
namespace {

// the most ancestors of a tile whose subtrees are separate sampling strata (layers)
constexpr int kMaxLayers = 64;

// Returns a node's sampling weight. It grows with the subtree's size, since the root of a large
// subtree is nearer the origin, and so nearer to every negative.
std::int64_t tickets_of(std::int32_t size) {
  return std::lround(std::min(std::pow(size, 0.3), 64.0));
}

// Collects the relatives of a range of preorder positions, possibly with duplicates.
std::vector<Relative> collect_relatives(const Forest& forest, const LinksOf& links,
                                        std::span<const std::int32_t> positions,
                                        std::int64_t first) {
  const std::int64_t nodes = std::ssize(positions);
  std::vector<Relative> out;
  std::vector<Link> own;
  const auto add = [&](std::int32_t node, std::uint16_t linked, bool direct) {
    const std::int32_t position = positions[at(node)];
    out.push_back(
        {position, forest.sizes[at(position)], 0, linked, direct ? linked : std::uint16_t{0}});
  };
  for (std::int64_t lane = 0; lane < std::min(kTile, nodes - first); ++lane) {
    const std::int32_t node = forest.preorder[at(first + lane)];
    add(node, 0, false);
    own.clear();
    links(node, own);
    for (const Link link : own)
      add(link.node, static_cast<std::uint16_t>(1U << lane), link.is_direct);
  }
  // Only the first node's ancestors are needed: they include all ancestors outside the tile.
  std::int32_t above = forest.parent[at(forest.preorder[at(first)])];
  for (int i = 0; i < kMaxLayers && above >= 0; ++i, above = forest.parent[at(above)]) {
    add(above, 0, false);
  }
  return out;
}

std::vector<Relative> merge_duplicates(std::vector<Relative> all) {
  std::ranges::sort(all, {}, &Relative::position);
  auto last = all.begin();
  for (const Relative& relative : all) {
    if (relative.position != last->position) *++last = relative;
    last->linked |= relative.linked;
    last->direct |= relative.direct;
  }
  return {all.begin(), last + 1};
}

LinksOf links_from(const TrainingLinks& links) {
  return [&links](std::int32_t node, std::vector<Link>& out) {
    for (std::size_t i = at(links.links.begin(node)); i < at(links.links.begin(node + 1)); ++i) {
      out.push_back({links.links.ids[i], !links.direct.empty() && links.direct[i] != 0});
    }
  };
}

}  // namespace

Plan::Plan(const TrainingLinks& links, std::int64_t draws, Partition partition)
    : Plan(links.forest, links_from(links), draws, partition) {}

Plan::Plan(const Forest& forest, const LinksOf& links, std::int64_t draws, Partition partition)
    : partition_(partition), count_((std::ssize(forest.preorder) + kTile - 1) / kTile) {
  const std::int64_t nodes = std::ssize(forest.preorder);
  tiles_.resize(at((partition.count(nodes) + kTile - 1) / kTile));
  std::vector<std::int32_t> positions(at(nodes));
  std::vector<std::int64_t> first_tickets(at(nodes) + 1);
  for (std::int32_t position = 0; position < nodes; ++position) {
    check_interrupt();
    positions[at(forest.preorder[at(position)])] = position;
    first_tickets[at(position) + 1] =
        first_tickets[at(position)] + tickets_of(forest.sizes[at(position)]);
  }
  reserve_large(tickets_, at(first_tickets.back()));
  for (std::int32_t position = 0; position < nodes; ++position) {
    const std::int64_t count = first_tickets[at(position) + 1] - first_tickets[at(position)];
    tickets_.insert(tickets_.end(), at(count), {position, 1.0F / static_cast<float>(count)});
  }
  parallel_for(std::ssize(tiles_), 16, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      Tile& tile = tiles_[at(i)];
      tile.relatives = merge_duplicates(
          collect_relatives(forest, links, positions, partition.position(i * kTile)));
      find_ranges(tile, first_tickets);
      allocate_draws(tile, nodes, draws);
    }
  });
}

// Returns the processing order of tiles. Short runs of tiles stay together for cache locality.
// Consecutive runs are far apart, so that the gradients of a batch spread over all threads' rows.
std::vector<std::int64_t> Plan::runs() const {
  const std::int64_t part = (count_ / (kRun * kParts) + 1) * kRun;
  std::vector<std::int64_t> out;
  for (std::int64_t offset = 0; offset < part; offset += kRun) {
    for (std::int64_t first = offset; first < count_; first += part) out.push_back(first);
  }
  return out;
}

// Computes the nested subtree ranges of a tile, and sets `Relative::above`.
void Plan::find_ranges(Tile& tile, std::span<const std::int64_t> first_tickets) {
  std::int64_t next = 0;
  std::int32_t layer = 0;
  const auto add = [&](std::int64_t end) {
    if (next < end) {
      tile.ranges.push_back({first_tickets[at(next)], first_tickets[at(end)], layer, 1.0F});
    }
    next = end;
  };
  const auto go_to = [&](std::int64_t position) {
    while (layer > 0) {
      const Relative& top = tile.relatives[at(layer - 1)];
      if (top.position + top.size > position) break;
      add(top.position + top.size);
      layer = top.above;
    }
    add(position);
  };
  std::int32_t number = 0;
  for (Relative& relative : tile.relatives) {
    go_to(relative.position);
    relative.above = layer;
    layer = ++number;
    ++next;
  }
  go_to(std::ssize(first_tickets) - 1);
  tile.ranges.shrink_to_fit();
}

// Divides a tile's negative samples: one part is spread over all nodes by sampling weight, and the
// rest equally among the strata (layers).
void Plan::allocate_draws(Tile& tile, std::int64_t nodes, std::int64_t draws) {
  constexpr double kNearby = 0.4;
  std::vector<double> sizes(tile.relatives.size() + 1, 0.0);
  for (const TicketRange& s : tile.ranges)
    sizes[at(s.layer)] += static_cast<double>(s.end - s.begin);
  const double all = std::accumulate(sizes.begin(), sizes.end(), 0.0);
  const auto layers = static_cast<double>(std::ssize(sizes) - std::ranges::count(sizes, 0.0));
  const bool takes_all = nodes - std::ssize(tile.relatives) <= draws;
  double samples = 2;  // two spare: for the random offset and for rounding
  for (TicketRange& s : tile.ranges) {
    const double share = (1 - kNearby) / all + kNearby / (layers * sizes[at(s.layer)]);
    const double apart = 1 / (static_cast<double>(draws) * share);
    s.apart = takes_all ? 1.0F : std::max(1.0F, static_cast<float>(apart));
    samples += static_cast<double>(s.end - s.begin) / s.apart;
  }
  tile.capacity = (std::ssize(tile.relatives) + static_cast<std::int64_t>(samples) + kUnroll - 1) /
                  kUnroll * kUnroll;
}

// Tickets (units of sampling weight) are drawn at equal steps from a random offset (systematic
// sampling; Madow 1949). A node is weighted by its inverse probability, which keeps sums unbiased
// (Horvitz & Thompson 1952).
Candidates Plan::draw(std::int64_t tile, std::uint32_t word, std::int32_t* positions,
                      std::int32_t* layers, float* weights) const {
  const Tile& own = find(tile);
  std::int64_t count = 0;
  const auto put = [=](std::int64_t i, std::int32_t position, std::int64_t layer, float weight) {
    positions[i] = position;
    layers[i] = static_cast<std::int32_t>(layer);
    weights[i] = weight;
  };
  for (; count < std::ssize(own.relatives); ++count)
    put(count, own.relatives[at(count)].position, count + 1, 1.0F);
  double ahead = word * 0x1p-32;  // distance to the next sample, as a fraction of the step
  std::int64_t samples = count;
  for (const TicketRange s : own.ranges) {
    const Ticket* tickets = tickets_.data() + s.begin;
    const auto length = static_cast<double>(s.end - s.begin);
    double cursor = ahead * s.apart;
    for (; cursor < length; ++samples) {
      const Ticket ticket = tickets[static_cast<std::int64_t>(cursor)];
      put(samples, ticket.position, s.layer, std::max(1.0F, s.apart * ticket.part));
      cursor += s.apart;
    }
    ahead = (cursor - length) / s.apart;
  }
  // Merge duplicates in a separate pass, so that the loads of the loop above are independent.
  for (std::int64_t i = count, last = -1; i < samples; ++i) {
    const std::int32_t position = positions[i];
    put(count, position, layers[i], weights[i]);
    count += position != last ? 1 : 0;
    last = position;
  }
  const Candidates out{
      static_cast<std::int32_t>(tile * kTile), own.relatives, count, positions, layers, weights};
  for (; count % kUnroll != 0; ++count) put(count, out.first, 0, 0.0F);
  return out;
}

}  // namespace spiraltorch::tiles
