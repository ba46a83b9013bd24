// Python's barycenters, whose stages are computed when they are first asked for.
#pragma once

#include <cstddef>
#include <optional>
#include <spiraltorch/zspace/barycenter.hpp>
#include <string>
#include <vector>

#include "arrays.hpp"

/// The class `ZSpaceBarycenter`. It changes only under the interpreter's lock.
struct LazyBarycenter {
  st::ZSpaceBarycenter known;
  // The arguments, until all stages are known; then there are no densities.
  std::vector<st::Tensor> densities;
  std::optional<std::vector<double>> weights;
  st::BarycenterOptions options;
  bool progress = false;

  /// Returns the result with all of its stages.
  [[nodiscard]] st::ZSpaceBarycenter whole();
};

/// The class `BarycenterIntermediate`.
struct LazyStage {
  nb::object of;  // a LazyBarycenter, which copies and pickles of its stages share
  std::size_t index = 0;

  [[nodiscard]] st::BarycenterIntermediate get() const;
};

using GivenBarycenter = Given<"ZSpaceBarycenter | dict[str, typing.Any]">;

[[nodiscard]] LazyBarycenter solve_barycenter(GivenTensors densities, GivenNumbers weights,
                                              st::BarycenterOptions options, bool progress);
/// Reads a `ZSpaceBarycenter`, or the dict of one.
[[nodiscard]] st::ZSpaceBarycenter barycenter_of(const char* op, nb::handle given);
/// Reads a sequence of `BarycenterIntermediate`.
[[nodiscard]] std::vector<st::BarycenterIntermediate> stages_of(nb::handle list);

void bind_barycenter(nb::module_& m);
/// Makes barycenters and the other plain results picklable. Their classes must be bound.
void bind_result_copies();
