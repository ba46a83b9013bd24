#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Keeps the layers of a running training, if its options name a file. All else follows from the
/// texts and options, which `identity` stands for.
class Checkpoint {
 public:
  Checkpoint(const char* op, const PathFitOptions& options, std::uint64_t identity)
      : op_(op), options_(options), identity_(identity) {}

  /// Takes the layers from the file, or begins one. Returns how many texts were looked at.
  [[nodiscard]] std::size_t resume(Layers& layers);
  void save(const Layers& layers, std::size_t looks);
  [[nodiscard]] bool is_due() const;
  void remove() const;

 private:
  const char* op_;
  const PathFitOptions& options_;
  std::uint64_t identity_;
  std::chrono::steady_clock::time_point saved_ = std::chrono::steady_clock::now();
};

}  // namespace spiraltorch::classify
