// An analytical model of the time and memory of distributed jobs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"

namespace spiraltorch::distributed {

/// The speeds of one rank and its network link. The defaults are one core with AVX2 and 10 Gbit/s;
/// bench_scaling.py measures another machine's.
struct Cluster {
  double latency = 3e-5;          ///< seconds for a short message to arrive
  double message_seconds = 2e-6;  ///< the time that a rank spends on each further message
  /// Bytes per second that a rank can send while it receives at the same rate.
  double bandwidth = 1.25e9;
  /// Floating-point operations per second, as achieved in training a neural network.
  double flops = 9e10;
  double memory_bandwidth = 1.6e10;  ///< bytes per second of a pass over a tensor
  /// Bytes per second of a pass over host memory, which holds the embeddings.
  double host_bandwidth = 1.6e10;
  double tile_pairs = 1.8e8;  ///< Pairs per second that the mode "tiles" trains, at 10 dimensions.
  double ranked_pairs = 1.3e9;  ///< Pairs per second that an evaluation ranks, at 10 dimensions.
  double ranks_per_core = 1;    ///< above 1 if several ranks share a core
};

/// The sizes of a job, for all ranks together.
struct Workload {
  std::int64_t nodes = 10'000'000;       ///< the number of nodes in the hierarchy
  double ancestors = 15;                 ///< the mean number of ancestors of a node
  std::int64_t dim = 10;                 ///< the dimension of the embedding
  std::int64_t negatives = 200;          ///< negative samples for each tile
  std::string dtype = "float32";         ///< or "float64"
  std::int64_t sample = 10'000;          ///< nodes that an evaluation ranks
  std::int64_t parameters = 25'000'000;  ///< the number of a neural network's parameters
  std::int64_t batch = 65'536;           ///< rows in a training step
  double density = 0.001;                ///< fraction of a compressed gradient that is sent
  std::int64_t rows = 1024;              ///< rows of the matrix for top-k selection
  std::int64_t cols = 10'000'000;        ///< columns of that matrix, sharded across the ranks
  std::int64_t k = 100;                  ///< elements to select in each row
};

/// The cost of one epoch, step or call for each rank.
struct SPIRALTORCH_API Cost {
  double divided_seconds = 0;   ///< computation that is divided among the ranks
  double repeated_seconds = 0;  ///< computation that every rank repeats
  double transfer_seconds = 0;  ///< the bytes sent, divided by the bandwidth
  double latency_seconds = 0;   ///< fixed cost of the messages
  double bytes_sent = 0;        ///< bytes that one rank sends
  double memory_bytes = 0;      ///< peak memory of one rank, without the program itself

  /// Returns the sum of the four times.
  [[nodiscard]] double seconds() const noexcept;
  /// Returns a description of the cost, multiplied by `times` epochs, steps or calls.
  [[nodiscard]] std::string text(std::int64_t times = 1) const;
  [[nodiscard]] std::string repr() const;
};

/// Estimates the cost of one part of a job, by the model in src/dist/cost-model.md. The parts are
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
