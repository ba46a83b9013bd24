#include "search/query.hpp"

#include <algorithm>
#include <cmath>

#include "base/per_thread.hpp"
#include "search/walk.hpp"

// The candidates of the SIMD traversal are checked here, in double and without fused operations.
// The traversal reads the query u and a point v rounded to u' and v'. With e ≥ |u−u'| + |v−v'| and
// any s > 0, |u'−v'|² ≤ (1+s)|u−v|² + (1+1/s)e², and likewise with the pairs exchanged. Sums of
// squares that start from −(1+1/s)e² therefore give at most (1+s)f, where f = |u−v|²/(1−|v|²) is
// the exact distance key, and they also give a bound on f. If nothing was rounded, e is 0. A
// float32 sum of n terms is off by at most n·2⁻²⁴.
namespace spiraltorch::search {
namespace {

constexpr double kFloatEps = 0x1p-24;
constexpr double kSpread = 0x1p-5;  // the s of the error bound above
constexpr auto kMost = std::numeric_limits<float>::max();

struct Scratch {
  std::vector<float> point, best;
  std::vector<Seen> seen;
  std::vector<std::uint64_t> waiting;
  std::vector<double> row;
};

// The exact coordinates of the point at a position.
const double* coordinates(const Tree& tree, std::int64_t position, std::vector<double>& room) {
  if (!tree.wide.empty()) return &tree.wide[at(tree.row(position) * tree.dim)];
  const float* from =
      tree.groups.data() + position / kGroup * group_floats(tree.dim) + position % kGroup;
  for (std::int64_t j = 0; j < tree.dim; ++j) room[static_cast<std::size_t>(j)] = from[j * kGroup];
  return room.data();
}

double order_between(const double* u, const double* v, std::int64_t dim, bool flat) {
  double apart = 0.0;
  for (std::int64_t j = 0; j < dim; ++j) {
    const double x = u[j] - v[j];
    apart += x * x;
  }
  return flat ? apart : apart / gap_of(v, dim);
}

struct Asked {
  const Tree& tree;
  const Query& query;
  double square;  // the query's squared norm
  Scratch& scratch;
};

bool is_inner(const Walk& walk, std::int32_t position) {
  const auto& asked = *static_cast<const Asked*>(walk.asked);
  const double* v = coordinates(asked.tree, position, asked.scratch.row);
  return square_of(v, asked.tree.dim) < asked.square;
}

Scratch& scratch_here() { return per_thread<Scratch, struct Own>(); }

void grow(Walk& w) {
  Scratch& s = scratch_here();
  const auto enlarge = [](auto& all, std::int64_t count) {
    if (std::ssize(all) - count < kGroup) all.resize(2 * all.size() + 256);
  };
  enlarge(s.seen, w.seen_count);
  enlarge(s.waiting, w.waiting_count);
  w.seen = s.seen.data();
  w.seen_room = std::ssize(s.seen);
  w.waiting = s.waiting.data();
  w.waiting_room = std::ssize(s.waiting);
}

// Rounds the query to float32, and sets the bounds on the rounding error.
void set_rounding(const Tree& tree, const double* point, Scratch& s, Walk& w) {
  double lost = 0.0;
  for (std::int64_t j = 0; j < tree.dim; ++j) {
    const auto rounded = static_cast<float>(point[j]);
    s.point[static_cast<std::size_t>(j)] = rounded;
    lost += (point[j] - rounded) * (point[j] - rounded);
  }
  const double margin = 2.0 * static_cast<double>(tree.dim + 8) * kFloatEps;
  const double apart = std::sqrt(lost) * 1.001 + (tree.wide.empty() ? 0.0 : 1.001 * kFloatEps);
  const double spread = apart > 0 ? kSpread : 0.0;
  const double square = apart > 0 ? (1 + 1 / spread) * apart * apart * (1 + 4 * margin) : 0.0;
  w.start = static_cast<float>(-square * (1 + 0x1p-20));
  w.up = static_cast<float>((1 + spread) * (1 + 2 * margin));
  w.more = static_cast<float>((2 + spread) * square * (1 + 2 * margin));
  w.reach = w.up;
  // Allow for squares that underflow float32. They are multiplied by 1/(1−|v|²), at most 2⁵³.
  w.least = static_cast<float>(static_cast<double>(tree.dim + 2) * 0x1p-149 * 0x1p54);
}

void set_inner(const Tree& tree, Asked& asked, Walk& w) {
  w.most_inverse = w.doubtful = kMost;
  if (!asked.query.inner) return;
  asked.square = square_of(asked.query.point, tree.dim);
  const double inverse = tree.flat ? 1.0 : 1.0 / (1.0 - asked.square);
  w.most_inverse = static_cast<float>(inverse * (1 + 0x1p-21));
  w.doubtful = static_cast<float>(inverse * (1 - 0x1p-21));
  w.admits = is_inner;
  w.asked = &asked;
}

// Returns an initial search limit that the k-th neighbour's distance key rarely exceeds. It is
// larger if a filter admits only some rows.
double first_limit(const Tree& tree, const Query& q) {
  double k = static_cast<double>(q.k);
  if (q.inner) k *= 4.0;
  if (q.among != nullptr) {
    const auto allowed = static_cast<double>(std::max<std::size_t>(1, q.among->rows.size()));
    k *= std::max(1.0, static_cast<double>(tree.count) / allowed);
  }
  for (std::size_t r = 0; r < tree.reaches.size(); ++r) {
    if (k <= static_cast<double>(std::int64_t{1} << (2 * r))) return tree.reaches[r];
  }
  return kMost;
}

// Traverses the tree until the k nearest points are certain.
void find(const Tree& tree, const Query& q, Scratch& s, Walk& w) {
  constexpr double kNone = kMost;
  double wanted = std::min(q.limit, q.k > 0 ? first_limit(tree, q) : kNone);
  const WalkFunction walk = walk_function();
  for (;;) {
    w.limit = static_cast<float>(std::min(kNone, wanted * w.reach + w.least));
    w.seen_count = 0;
    std::fill(s.best.begin(), s.best.end(), kMost);
    walk(w);
    if (q.k == 0 || wanted >= std::min(q.limit, kNone)) return;
    if (s.best[w.k <= Walk::kSorted ? at(w.k - 1) : 0] <= wanted) return;
    wanted = std::min(q.limit, wanted < 1e6 ? wanted * 4 : kNone);
  }
}

// Whether a filter admits so few rows that scanning them is faster than a search.
bool are_few(const Tree& tree, const Query& q) {
  if (q.among == nullptr) return false;
  const auto rows = static_cast<double>(q.among->rows.size());
  return rows * rows <= 0.16 * static_cast<double>(q.k + 8) * static_cast<double>(tree.count);
}

void compare(const Tree& tree, const Query& q, Scratch& s, std::vector<Hit>& out) {
  const double own = square_of(q.point, tree.dim);
  const auto& rows = q.among->rows;
  auto at = std::lower_bound(rows.begin(), rows.end(), q.first);
  for (; at != rows.end() && *at < q.first + tree.count; ++at) {
    const std::int32_t position = tree.positions[static_cast<std::size_t>(*at - q.first)];
    const double* v = coordinates(tree, position, s.row);
    if (*at == q.skip || (q.inner && !(square_of(v, tree.dim) < own))) continue;
    const double order = order_between(q.point, v, tree.dim, tree.flat);
    if (order <= q.limit) out.push_back({order, *at});
  }
}

void walk_tree(const Tree& tree, const Query& query, Scratch& s, std::vector<Hit>& out) {
  Walk w;
  w.boxes = tree.boxes.data();
  w.children = tree.children.data();
  w.groups = tree.groups.data();
  w.dim = tree.dim;
  w.root = tree.root;
  w.point = s.point.data();
  const std::int64_t skip = query.skip - query.first;
  if (skip >= 0 && skip < tree.count) w.skip = static_cast<std::int32_t>(skip);
  if (query.among != nullptr) w.allowed = query.among->bits.data();
  w.allowed_from = query.first;
  w.k = std::min(query.k, tree.count);
  s.best.resize(at(std::max(w.k, kGroup)));
  w.best = s.best.data();
  w.grow = grow;
  set_rounding(tree, query.point, s, w);
  w.reach *= static_cast<float>(1 + query.slack);
  Asked asked{tree, query, 0.0, s};
  set_inner(tree, asked, w);
  find(tree, query, s, w);
  for (std::int64_t i = 0; i < w.seen_count; ++i) {
    const auto [rounded, position] = s.seen[static_cast<std::size_t>(i)];
    if (rounded > w.limit) continue;
    const double* v = coordinates(tree, position, s.row);
    const double order = order_between(query.point, v, tree.dim, tree.flat);
    if (order > query.limit) continue;
    out.push_back({order, query.first + tree.row(position)});
  }
}

}  // namespace

void keep_nearest(const Query& query, std::vector<Hit>& hits) {
  if (query.k == 0 || std::ssize(hits) <= query.k) return;
  const double last = hits[static_cast<std::size_t>(query.k) - 1].order * (1 + query.slack);
  auto end = hits.begin() + query.k;
  while (query.slack > 0 && end != hits.end() && end->order <= last) ++end;
  hits.erase(end, hits.end());
}

void search_tree(const Tree& tree, const Query& query, std::vector<Hit>& out) {
  Scratch& s = scratch_here();
  s.point.resize(static_cast<std::size_t>(tree.dim));
  s.row.resize(static_cast<std::size_t>(tree.dim));
  out.clear();
  are_few(tree, query) ? compare(tree, query, s, out) : walk_tree(tree, query, s, out);
  std::sort(out.begin(), out.end());
  keep_nearest(query, out);
}

double distance_to(const Tree& tree, const double* point, std::int64_t row) {
  std::vector<double>& room = scratch_here().row;
  room.resize(static_cast<std::size_t>(tree.dim));
  const double* v = coordinates(tree, tree.positions[static_cast<std::size_t>(row)], room);
  const double apart = order_between(point, v, tree.dim, true);
  if (tree.flat) return std::sqrt(apart);
  const double gaps = (1.0 - square_of(point, tree.dim)) * (1.0 - square_of(v, tree.dim));
  return 2.0 * std::asinh(std::sqrt(apart / gaps));
}

}  // namespace spiraltorch::search
