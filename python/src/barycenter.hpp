// Python's barycenters, whose stages and energies are computed when they are first asked for.
#pragma once

#include <cstddef>
#include <optional>
#include <spiraltorch/zspace/barycenter.hpp>
#include <string>
#include <vector>

#include "arrays.hpp"

/// The Python class `ZSpaceBarycenter`. It is modified only under the GIL.
struct LazyBarycenter {
  st::ZSpaceBarycenter known;
  // The arguments. `densities` is cleared once all stages and energies are known.
  std::vector<st::Tensor> densities;
  std::optional<std::vector<double>> weights;
  st::BarycenterOptions options;
  bool progress = false;

  /// The parts of a result that a caller needs. Energies that are not computed yet are NaN.
  struct Needs {
    bool stages, energies;
  };
  /// Computes the missing parts that `needs` names, and returns `known`.
  [[nodiscard]] st::ZSpaceBarycenter with(Needs needs);
};

/// The class `BarycenterIntermediate`.
struct LazyStage {
  nb::object of;  // the LazyBarycenter, shared by all copies and pickles of its stages
  std::size_t index = 0;

  [[nodiscard]] st::BarycenterIntermediate get(bool energies) const;
};

using GivenBarycenter = Given<"ZSpaceBarycenter | dict[str, typing.Any]">;

[[nodiscard]] LazyBarycenter solve_barycenter(GivenTensors densities, GivenNumbers weights,
                                              st::BarycenterOptions options, bool progress);
/// Reads a `ZSpaceBarycenter`, or the dict of one.
[[nodiscard]] LazyBarycenter& barycenter_of(const char* op, nb::handle given);
/// Reads a barycenter or a sequence of `BarycenterIntermediate`, for their densities.
[[nodiscard]] std::vector<st::BarycenterIntermediate> stages_of(nb::handle list);

void bind_barycenter(nb::module_& m);
/// Makes barycenters and the other plain results picklable. Their classes must be bound.
void bind_result_copies();
