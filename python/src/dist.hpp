// The bindings of `spiraltorch.dist`.
#pragma once

#include <optional>
#include <spiraltorch/dist/communicator.hpp>

#include "bind.hpp"

/// Binds communicators, and the trainer's distribution options.
void bind_dist(nb::module_& m);
/// Binds the cost model.
void bind_dist_cost(nb::module_& m);
/// Binds sharded selection, search and embeddings.
void bind_dist_shards(nb::module_& m);

using GivenCommunicator = std::optional<st::distributed::Communicator>;
[[nodiscard]] inline st::distributed::Communicator or_current(const GivenCommunicator& comm) {
  return comm ? *comm : st::distributed::current();
}
