// Reads the learning rates of a session or a trainer, and whether the caller gave any.
#pragma once

#include "bind.hpp"

using GivenRate = Given<"float">;

/// The default arguments. They are recognised by identity, so an equal number counts as chosen.
[[nodiscard]] inline nb::handle default_hyper_rate() {
  static const nb::handle rate = nb::float_(0.05).release();
  return rate;
}
[[nodiscard]] inline nb::handle default_fallback_rate() {
  static const nb::handle rate = nb::float_(0.01).release();
  return rate;
}

/// Sets the rates of `SessionOptions` or `TrainerOptions`.
template <class Options>
void set_rates(const char* op, Options& options, nb::handle hyper, nb::handle fallback) {
  if (!nb::try_cast(hyper, options.hyper_learning_rate) ||
      !nb::try_cast(fallback, options.fallback_learning_rate)) {
    raise_type_error("[", op, "] hyper_learning_rate and fallback_learning_rate: expected numbers");
  }
  options.has_chosen_rate =
      !hyper.is(default_hyper_rate()) || !fallback.is(default_fallback_rate());
}
