// A trainer's state for distributed training, and its part of checkpoints.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "dist/group.hpp"
#include "nn/state_file.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/train/distribution.hpp"

namespace spiraltorch::train {

/// For each parameter, the error-feedback residual that compression has not sent yet.
using Residuals = std::map<std::string, Tensor>;

/// One rank's state in a checkpoint.
struct RankState {
  std::optional<PhiloxState> generator{};
  std::optional<PhiloxState> first_generator{};  ///< at the start of the running epoch
  Residuals residuals{};
};

/// The distributed state that persists between a trainer's calls.
struct Distribution {
  std::shared_ptr<distributed::Group> chosen{};  ///< set by `distribute`
  distributed::DistributeOptions options{};
  distributed::Traffic traffic{};
  Residuals residuals{};
  std::int64_t next_own_step = -1;  ///< the trainer's step after the last `apply_step`

  /// The group to train with, or null for single-process training.
  [[nodiscard]] std::shared_ptr<distributed::Group> group() const;
  /// Adds each rank's own state to a checkpoint. Rank 0 writes the file, and all ranks learn
  /// whether that succeeded. After a failure, or if `together` is false, this process writes only
  /// its local state.
  void write_checkpoint(nn::StateFile& file, std::optional<PhiloxState> first_generator,
                        bool together, const std::function<void()>& write) const;
  /// Removes the ranks' states from a loaded file, and returns this rank's.
  [[nodiscard]] RankState take_own(nn::StateFile& file, const nn::NamedParameters& all) const;
};

/// Serialise a tensor, which may be undefined. It is deserialised on the host.
void put_tensor(Packet& packet, const Tensor& x);
[[nodiscard]] Tensor take_tensor(Packet& packet);

}  // namespace spiraltorch::train
