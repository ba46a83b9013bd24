#pragma once

#include <doctest/doctest.h>

#include <cstdlib>
#include <cstring>
#include <spiraltorch/spiraltorch.hpp>

#include "check_error.hpp"
#include "dist/group.hpp"
#include "temporary.hpp"

namespace st = spiraltorch;
using st::Errc;
using st::Tensor;

/// The ranks of whatever has started this program.
inline const st::distributed::Communicator& world() {
  static const auto kAll = [] {
    const auto variable = [](const char* name) {
      const char* value = std::getenv(name);
      return value == nullptr ? std::nullopt : std::optional<std::string>(value);
    };
    const std::string backend = variable("SPIRALTORCH_TEST_BACKEND").value_or("mpi");
    auto out =
        st::distributed::init({.backend = backend, .device = variable("SPIRALTORCH_TEST_CARD")});
    if (backend != "mpi" || out.world_size() > 1) REQUIRE(out.backend() == backend);
    return out;
  }();
  return kAll;
}

inline bool same_bits(const Tensor& a, const Tensor& b) {
  return a.shape() == b.shape() &&
         (a.size() == 0 ||
          std::memcmp(a.host().get(), b.host().get(), 4 * static_cast<std::size_t>(a.size())) == 0);
}

/// A name in rank 0's folder.
inline std::string of_all_ranks(const TemporaryFolder& folder, const std::string& name) {
  st::Packet own;
  own.put_list(folder.file(name));
  return std::string(world().group()->gather(own).front().take_text());
}
