#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "runtime/calls/optim.hpp"
#include "runtime/offer.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/runtime/buffer.hpp"

/// An optional back-end interface that runs whole training steps of a dense network in one launch.
/// The ordinary kernels compute the same, operation by operation.
namespace spiraltorch::dense {

enum class Activation : std::uint8_t { none, relu, tanh, sigmoid };
/// The mean squared error, or the cross entropy with class indices or probabilities as targets.
enum class Loss : std::uint8_t { squares, classes, probabilities };

struct Layer {
  std::int64_t in = 0;
  std::int64_t out = 0;
  Activation activation = Activation::none;
  /// The weight, then its optimiser moments in the order of `optim_step`.
  std::vector<const Buffer*> weight{};
  std::vector<const Buffer*> bias{};  ///< likewise for the bias; empty if there is none
};

/// One batch. Each buffer is on the network's device or on the host.
struct Samples {
  const Buffer* input = nullptr;
  const Buffer* target = nullptr;
};

struct Training {
  DeviceId device{};
  std::vector<Layer> layers{};
  Loss loss = Loss::squares;
  OptimStepCall rule{};  ///< without bias corrections, which follow from `steps_before`
  std::int64_t steps_before = 0;
  std::optional<double> clip_norm{};
  std::int64_t rows = 0;  ///< rows in every batch
  std::vector<Samples> batches{};
};

struct Figures {
  double loss = 0.0;
  double norm = 0.0;  ///< the gradient's norm before clipping
};

struct Trainer {
  /// Returns whether the back end supports this device, these layer sizes and this batch size.
  bool (*serves)(const Training& training) = nullptr;
  /// Takes one step for each of the leading batches, synchronises, and returns their losses and
  /// gradient norms. It stops before a step with an invalid target or a non-finite number, and
  /// takes no step if the driver rejects the launch. A step's result does not depend on how batches
  /// are grouped.
  std::vector<Figures> (*train)(const Training& training) = nullptr;
};

}  // namespace spiraltorch::dense
