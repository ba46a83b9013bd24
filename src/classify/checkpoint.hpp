// The file from which an interrupted training of a text classifier resumes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/non_copyable.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Saves the layers of a running training and `missed_rows`, if its options name a file. The rest
/// of the training state can be recomputed from the texts and options, whose hash is `identity`.
class Checkpoint {
 public:
  static constexpr const char* kOfSoftmax = "spiraltorch.filing-checkpoint/1";
  static constexpr const char* kOfSigmoids = "spiraltorch.filing-checkpoint/2";
  static constexpr const char* kOfUpdate = "spiraltorch.filing-checkpoint/3";
  static constexpr const char* kOfTwoPasses = "spiraltorch.filing-checkpoint/4";

  [[nodiscard]] static const char* format_of(const Model& model, bool is_update) {
    if (is_update) return kOfUpdate;
    return model.has_sigmoids ? kOfSigmoids : kOfSoftmax;
  }

  Checkpoint(const char* op, const PathFitOptions& options, std::uint64_t identity,
             const char* format = kOfSoftmax)
      : op_(op), options_(options), identity_(identity), format_(format) {}

  /// Whether the options name an existing checkpoint of this format. A training resumes as the kind
  /// that it was: up to 0.10.0 all had a softmax, and up to 0.12.0 all updates had one pass.
  [[nodiscard]] static bool exists(const char* op, const PathFitOptions& options,
                                   const char* format);

  [[nodiscard]] const char* format() const { return format_; }
  [[nodiscard]] bool is_of_two_passes() const { return std::string_view(format_) == kOfTwoPasses; }

  /// Loads the layers from the file, or starts a new file. Returns the number of texts that were
  /// already processed.
  [[nodiscard]] std::size_t resume(Layers& layers);
  void save(const Layers& layers, std::size_t looks);
  [[nodiscard]] bool is_due() const;
  void remove() const;

  /// The sorted rows that an update's first pass has left wrong (see `has_two_passes`). It is empty
  /// until the second pass begins, or `resume` finds that it has begun.
  std::vector<std::uint32_t> missed_rows{};

 private:
  const char* op_;
  const PathFitOptions& options_;
  std::uint64_t identity_;
  const char* format_;
  std::chrono::steady_clock::time_point saved_ = std::chrono::steady_clock::now();
};

/// While it lives, a training on this thread leaves its checkpoint when it ends, so that the caller
/// can remove it after saving the classifier.
struct CheckpointHold : NonCopyable {
  CheckpointHold() noexcept { ++count; }
  ~CheckpointHold() { --count; }

  static inline thread_local int count = 0;
};

}  // namespace spiraltorch::classify
