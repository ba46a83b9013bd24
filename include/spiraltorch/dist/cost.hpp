// An analytical model of the time and memory of distributed jobs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch::distributed {

/// The speeds of one rank and its network link. The defaults are one core with AVX2 and 10 Gbit/s;
/// bench/bench_scaling.py measures another machine's.
struct Cluster {
  double latency = 3e-5;             ///< seconds for a short message to arrive
  double message_seconds = 2e-6;     ///< that a rank spends on each further message
  double bandwidth = 1.25e9;         ///< bytes a second that a rank sends while it receives as many
  double flops = 9e10;               ///< achieved in training a neural network
  double memory_bandwidth = 1.6e10;  ///< bytes a second of a pass over a tensor
  double host_bandwidth = 1.6e10;    ///< the same for host memory, which holds embeddings
  double tile_pairs = 1.8e8;         ///< pairs a second that tiles train, at 10 dimensions
  double ranked_pairs = 1.3e9;       ///< pairs a second of an evaluation, at 10 dimensions
  double ranks_per_core = 1;         ///< above 1 where ranks take turns on fewer cores
};

/// The sizes of a job, for all ranks together.
struct Workload {
  std::int64_t nodes = 10'000'000;       ///< of a hierarchy
  double ancestors = 15;                 ///< of a node, on average
  std::int64_t dim = 10;                 ///< of its points
  std::int64_t negatives = 200;          ///< negative samples for each tile
  std::string dtype = "float32";         ///< or "float64"
  std::int64_t sample = 10'000;          ///< nodes that an evaluation ranks
  std::int64_t parameters = 25'000'000;  ///< of a neural network
  std::int64_t batch = 65'536;           ///< rows in a training step
  double density = 0.001;                ///< fraction of a compressed gradient that is sent
  std::int64_t rows = 1024;              ///< of a matrix to select from
  std::int64_t cols = 10'000'000;        ///< which the ranks divide
  std::int64_t k = 100;                  ///< to select in each row
};

/// The cost of one epoch, step or call for each rank.
struct SPIRALTORCH_API Cost {
  double divided_seconds = 0;   ///< computation that is divided among the ranks
  double repeated_seconds = 0;  ///< computation that every rank repeats
  double transfer_seconds = 0;  ///< bytes over bandwidth
  double latency_seconds = 0;   ///< fixed cost of the messages
  double bytes_sent = 0;        ///< by one rank
  double memory_bytes = 0;      ///< peak of one rank, without the program itself

  /// Returns the sum of the four times.
  [[nodiscard]] double seconds() const noexcept;
  /// Returns a description of the cost of that many epochs, steps or calls.
  [[nodiscard]] std::string text(std::int64_t times = 1) const;
  [[nodiscard]] std::string repr() const;
};

/// Estimates the cost of a part by the model of src/dist/cost-model.md. The parts are
/// "embedding", "sharded embedding", "evaluation", "training", "compressed training" and
/// "selection". Throws `InvalidArgument` if the part is unknown or a number is not positive.
[[nodiscard]] SPIRALTORCH_API Cost cost(std::string_view part, int ranks, const Workload& work = {},
                                        const Cluster& cluster = {});
/// Returns a table of each part's time on 1, 2, 4, … ranks, and where and why the part stops
/// scaling.
[[nodiscard]] SPIRALTORCH_API std::string simulate(const Workload& work = {},
                                                   const Cluster& cluster = {},
                                                   int most_ranks = 1024);

}  // namespace spiraltorch::distributed
