#pragma once

#include <optional>
#include <spiraltorch/dist/communicator.hpp>

#include "bind.hpp"

/// Communicators, and what trainers get of them.
void bind_dist(nb::module_& m);
/// The cost model.
void bind_dist_cost(nb::module_& m);
/// Selection, search and embeddings over shards.
void bind_dist_shards(nb::module_& m);

using GivenCommunicator = std::optional<st::distributed::Communicator>;
[[nodiscard]] inline st::distributed::Communicator or_current(const GivenCommunicator& comm) {
  return comm ? *comm : st::distributed::current();
}
