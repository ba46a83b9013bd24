#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "dist/group.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/nn/state_file.hpp"
#include "spiraltorch/train/distribution.hpp"

namespace spiraltorch::train {

/// By parameter: what compression has not sent yet.
using Residuals = std::map<std::string, Tensor>;

/// What a checkpoint holds of one rank.
struct RankState {
  std::optional<PhiloxState> generator{};
  Residuals residuals{};
};

/// What a trainer keeps about ranks between its calls.
struct Distribution {
  std::shared_ptr<distributed::Group> chosen{};  ///< by `distribute`
  distributed::DistributeOptions options{};
  distributed::Traffic traffic{};
  Residuals residuals{};

  /// Null where steps are those of a process on its own.
  [[nodiscard]] std::shared_ptr<distributed::Group> group() const;
  /// Adds what each rank keeps for itself. Rank 0 writes, and all learn how that went. After a
  /// failure, and where not `together`, this process writes what it has.
  void write_checkpoint(nn::StateFile& file, bool together,
                        const std::function<void()>& write) const;
  /// Takes all of that out of a file again, and returns this rank's part.
  [[nodiscard]] RankState take_own(nn::StateFile& file, const nn::NamedParameters& all) const;
};

/// A tensor may be undefined, and comes out on the host.
void put_tensor(Packet& packet, const Tensor& x);
[[nodiscard]] Tensor take_tensor(Packet& packet);

}  // namespace spiraltorch::train
