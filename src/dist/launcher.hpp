// Reads the environment variables of mpirun, srun or torchrun: the rank, the world size and the
// address of the rendezvous.
#pragma once

#include <optional>
#include <string>

#include "dist/rendezvous.hpp"
#include "spiraltorch/dist/communicator.hpp"

namespace spiraltorch::distributed {

/// The place of this process in its job.
struct Launched {
  Seat seat{};
  std::optional<int> local_rank{};
  int local_ranks = 0;  ///< the number of ranks on this host; 0 if unknown
  std::string mpi{};    ///< "openmpi" or "mpich" under their launchers
};

/// Reads the launcher's variables, which `options` override. Throws `invalid_value` if numbers are
/// missing or contradict each other.
[[nodiscard]] Launched read_launch(const InitOptions& options);

/// Returns the endpoint of MASTER_ADDR and MASTER_PORT, if they are set. Throws `invalid_value` if
/// other hosts can reach it and SPIRALTORCH_TOKEN is not set.
[[nodiscard]] std::optional<Endpoint> given_endpoint();

/// Returns the path of a file by which rank 0 hands a random token to the other ranks of its host.
/// Throws `invalid_value` if the cache folder is not writable.
[[nodiscard]] std::string token_file(const Endpoint& given);

/// Returns an endpoint on this host, with a fresh token and no port yet.
[[nodiscard]] Endpoint own_endpoint();

}  // namespace spiraltorch::distributed
