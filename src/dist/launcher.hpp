#pragma once

#include <optional>
#include <string>

#include "dist/meeting.hpp"
#include "spiraltorch/dist/communicator.hpp"

// What launchers say by the environment.
namespace spiraltorch::distributed {

struct Launched {
  Seat seat{};
  std::optional<int> local_rank{};
  int local_ranks = 0;  ///< on this host; 0: unknown
  std::string mpi{};    ///< "openmpi" or "mpich" under their launchers
};

/// `invalid_value` for numbers that are missing or contradict each other.
[[nodiscard]] Launched read_launch(const InitOptions& options);
/// That of MASTER_ADDR and MASTER_PORT, where they are set.
[[nodiscard]] std::optional<Invitation> given_invitation();
/// One to this process, with a fresh token and no port yet.
[[nodiscard]] Invitation own_invitation();

}  // namespace spiraltorch::distributed
