// Reading rank, world size and rendezvous address from a launcher's environment.
#pragma once

#include <optional>
#include <string>

#include "dist/rendezvous.hpp"
#include "spiraltorch/dist/communicator.hpp"

// What mpirun, srun or torchrun says in environment variables.
namespace spiraltorch::distributed {

struct Launched {
  Seat seat{};
  std::optional<int> local_rank{};
  int local_ranks = 0;  ///< the number of ranks on this host; 0 if unknown
  std::string mpi{};    ///< "openmpi" or "mpich" under their launchers
};

/// `invalid_value` for numbers that are missing or contradict each other.
[[nodiscard]] Launched read_launch(const InitOptions& options);
/// The endpoint of MASTER_ADDR and MASTER_PORT, if they are set.
[[nodiscard]] std::optional<Endpoint> given_endpoint();
/// Where a launcher of one host gives no secret: a file of this user's, by which rank 0 hands a
/// random token to the others. Empty if there is a secret, or no folder for the file.
[[nodiscard]] std::string token_file(const Endpoint& given);
/// An endpoint at this process, with a fresh token and no port yet.
[[nodiscard]] Endpoint own_endpoint();

}  // namespace spiraltorch::distributed
