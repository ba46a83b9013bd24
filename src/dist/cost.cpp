#include "spiraltorch/dist/cost.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "base/columns.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

// A message costs a fixed latency plus a time per byte (Hockney 1994). src/dist/cost-model.md
// explains each count.
namespace spiraltorch::distributed {
namespace {

constexpr std::array<std::string_view, 6> kModelled{
    "embedding", "sharded embedding", "evaluation", "training", "compressed training", "selection"};

double real(std::int64_t n) { return static_cast<double>(n); }

class Model {
 public:
  Model(int ranks, const Workload& work, const Cluster& cluster)
      : p_(ranks), w_(work), c_(cluster) {}

  Cost of(std::string_view part) {
    if (part.ends_with("embedding")) embedding(part != "embedding");
    if (part.ends_with("training")) training(part != "training");
    if (part == "evaluation") evaluation();
    if (part == "selection") selection();
    out_.divided_seconds *= c_.ranks_per_core;
    out_.repeated_seconds *= c_.ranks_per_core;
    out_.transfer_seconds = out_.bytes_sent / c_.bandwidth;
    return out_;
  }

 private:
  void collectives(double count) {
    out_.latency_seconds += count * std::ceil(std::log2(p_)) * c_.latency;
  }
  void with_every_rank(double count) {
    if (p_ > 1) out_.latency_seconds += count * (c_.latency + (p_ - 2) * c_.message_seconds);
  }
  [[nodiscard]] double pass(double bytes) const { return bytes / c_.memory_bandwidth; }
  [[nodiscard]] double host_pass(double bytes) const { return bytes / c_.host_bandwidth; }
  // Returns the cost of one point, relative to a point with 10 float32 coordinates. `fixed` is the
  // overhead that does not grow with the dimension, expressed as a number of coordinates.
  [[nodiscard]] double width(double fixed) const {
    return (real(w_.dim) + fixed) / (10 + fixed) * number_ / 4;
  }

  void embedding(bool is_sharded) {
    // Nodes per tile, and nodes that a rank trains between two exchanges.
    constexpr double kTile = 16, kWave = 8192;
    const double own = n_ / p_, kin = kTile + w_.ancestors;
    const double met = std::min(n_, 0.85 * real(w_.negatives) + kin) / kTile;  // points per node
    const double message = 4 + point_ + (is_sharded ? point_ + number_ : 0);
    const double padded = 32 * std::ceil((point_ + number_) / 32), tiles = 40 * kin / kTile + 4;
    out_.divided_seconds = own * met * kTile * width(20) / c_.tile_pairs;
    if (is_sharded || p_ > 1) out_.divided_seconds += host_pass(4 * own * met * message);
    out_.bytes_sent = own * met * message * others_ + (is_sharded ? 0 : n_ * point_ * others_);
    with_every_rank(std::ceil(own / kWave) * (is_sharded ? 6 : 4));
    collectives(3);
    out_.memory_bytes = own * (2 * padded + tiles + 8) + 2 * std::min(own, kWave) * met * message;
    if (is_sharded) {
      out_.memory_bytes =
          std::max(out_.memory_bytes + own * (kName + point_) + n_ * 34, own * kName + n_ * 50);
    } else {
      if (p_ > 1) out_.repeated_seconds = host_pass(n_ * (20 * point_ + 6 * padded));
      out_.memory_bytes +=
          n_ * (kName + 62 + 4 * w_.ancestors + 2 * point_ + (p_ > 1 ? padded + point_ : 0));
    }
  }

  void evaluation() {
    constexpr double kAtOnce = 32768;  // pairs per round
    const double requested = std::min(n_, real(w_.sample)), pairs = requested * w_.ancestors;
    const double rounds = std::ceil(pairs / kAtOnce), guests = std::min(n_, 0.45 * pairs / rounds);
    const double each = requested * width(2) / c_.ranked_pairs;
    out_.divided_seconds = each * n_ / p_;
    out_.repeated_seconds = each * guests * 5 * others_ + host_pass(100 * n_);
    out_.bytes_sent = (rounds * guests * (point_ + 24) + 8 * pairs) * others_;
    out_.memory_bytes = n_ / p_ * (kName + 3 * point_ + 48) + n_ * 32;
    collectives(3 * rounds);
    with_every_rank(rounds);
  }

  void training(bool compresses) {
    const double bytes = 4 * real(w_.parameters), buckets = std::ceil(bytes / 0x1p24);
    out_.divided_seconds = 6 * real(w_.parameters) * real(w_.batch) / p_ / c_.flops;
    out_.bytes_sent = compresses ? 2 * w_.density * bytes * (p_ - 1) : 2 * bytes * others_;
    out_.repeated_seconds =
        pass(compresses ? 26 * bytes + 30 * out_.bytes_sent : (p_ > 1 ? 22 : 12) * bytes);
    out_.memory_bytes = compresses ? 7 * bytes + out_.bytes_sent : 5 * bytes;
    collectives(3 + 2 * buckets);
  }

  void selection() {
    const double own = real(w_.cols) / p_, best = 8 * real(w_.rows) * std::min(real(w_.k), own);
    out_.divided_seconds = pass(4 * real(w_.rows) * own);
    out_.repeated_seconds = host_pass(10 * best * p_);
    out_.bytes_sent = best * (p_ - 1);
    out_.memory_bytes = 4 * real(w_.rows) * own + 2 * best * p_;
    collectives(3);
    with_every_rank(1);
  }

  static constexpr double kName = 50;  // bytes per name of up to 15 letters, with its table entry
  const double p_;
  const Workload& w_;
  const Cluster& c_;
  const double others_ = (p_ - 1) / p_, n_ = real(w_.nodes);
  const double number_ = w_.dtype == "float64" ? 8 : 4, point_ = number_ * real(w_.dim);
  Cost out_;
};

void check_model(int ranks, const Workload& w, const Cluster& c) {
  const std::initializer_list<std::pair<const char*, double>> numbers{
      {"ranks", ranks},
      {"nodes", real(w.nodes)},
      {"ancestors", w.ancestors},
      {"dim", real(w.dim)},
      {"negatives", real(w.negatives)},
      {"sample", real(w.sample)},
      {"parameters", real(w.parameters)},
      {"batch", real(w.batch)},
      {"density", w.density},
      {"rows", real(w.rows)},
      {"cols", real(w.cols)},
      {"k", real(w.k)},
      {"latency", c.latency},
      {"message_seconds", c.message_seconds},
      {"bandwidth", c.bandwidth},
      {"flops", c.flops},
      {"memory_bandwidth", c.memory_bandwidth},
      {"host_bandwidth", c.host_bandwidth},
      {"tile_pairs", c.tile_pairs},
      {"ranked_pairs", c.ranked_pairs},
      {"ranks_per_core", c.ranks_per_core}};
  for (const auto& [name, value] : numbers) {
    if (value >= 1e-30 && value <= 1e30) continue;
    fail(Errc::invalid_value, "cost",
         text(name, ": got ", value, ", expected a number from 1e-30 to 1e30"));
  }
  check_word("cost", "dtype", w.dtype, {"float32", "float64"});
}

// Formats a value in the largest unit in which it is at least 1.
std::string in_units(double value, std::initializer_list<std::pair<double, const char*>> units) {
  const auto* unit =
      std::find_if(units.begin(), units.end() - 1, [&](const auto& u) { return value >= u.first; });
  value /= unit->first;
  return text(fixed(value, value > 0 && value < 10 ? 1 : 0), ' ', unit->second);
}
std::string time_text(double s) {
  return in_units(s, {{3600, "h"}, {60, "min"}, {1, "s"}, {1e-3, "ms"}, {1e-6, "us"}});
}
std::string bytes_text(double b) {
  return in_units(b, {{1e12, "TB"}, {1e9, "GB"}, {1e6, "MB"}, {1e3, "kB"}});
}

const char* limit_of(const Cost& c) {
  if (c.repeated_seconds > std::max(c.transfer_seconds, c.latency_seconds))
    return "work that every rank repeats";
  return c.transfer_seconds > c.latency_seconds ? "bandwidth" : "latency";
}

}  // namespace

double Cost::seconds() const noexcept {
  return divided_seconds + repeated_seconds + transfer_seconds + latency_seconds;
}

std::string Cost::text(std::int64_t times) const {
  const double n = real(times);
  return spiraltorch::text(
      "A rank needs about ", bytes_text(memory_bytes), " of memory, and sends ",
      bytes_text(n * bytes_sent), ".\nIt takes about ", time_text(n * seconds()), ": ",
      time_text(n * (divided_seconds + repeated_seconds)), " to compute, and ",
      time_text(n * (transfer_seconds + latency_seconds)), " to communicate.\n");
}

std::string Cost::repr() const {
  return spiraltorch::text("Cost(seconds=", seconds(), ", bytes_sent=", bytes_sent,
                           ", memory_bytes=", memory_bytes, ')');
}

Cost cost(std::string_view part, int ranks, const Workload& work, const Cluster& cluster) {
  if (std::ranges::find(kModelled, part) == kModelled.end()) {
    std::string all;
    for (const std::string_view known : kModelled)
      all += text(all.empty() ? "'" : ", '", known, '\'');
    fail(Errc::invalid_value, "cost", text("part: got '", shown(part), "', expected one of ", all));
  }
  check_model(ranks, work, cluster);
  return Model(ranks, work, cluster).of(part);
}

std::string simulate(const Workload& work, const Cluster& cluster, int most_ranks) {
  constexpr double kWorthIt = 1.25;  // least speed-up that justifies twice the ranks
  check_model(most_ranks, work, cluster);
  std::vector<std::vector<std::string>> table{{"ranks"}};
  for (std::int64_t ranks = 1; ranks <= most_ranks; ranks *= 2) table.push_back({text(ranks)});
  std::string verdicts;
  for (const std::string_view part : kModelled) {
    table.front().emplace_back(part);
    std::vector<Cost> costs;
    std::size_t best = 0;
    for (std::size_t i = 0; i + 1 < table.size(); ++i) {
      const double seconds = costs.emplace_back(cost(part, 1 << i, work, cluster)).seconds();
      table[i + 1].push_back(time_text(seconds));
      if (i > 0 && seconds * kWorthIt <= std::min(costs[i - 1].seconds(), costs[0].seconds()))
        best = i;
    }
    const bool goes_on = best + 1 == costs.size();
    verdicts += text(part, goes_on ? ": still scales at " : ": stops scaling at ", 1 << best, " (",
                     bytes_text(costs[best].memory_bytes), " a rank)",
                     goes_on ? "" : text(", for ", limit_of(costs[best + 1])), '\n');
  }
  return text(in_columns(table, 0), '\n', verdicts);
}

}  // namespace spiraltorch::distributed
