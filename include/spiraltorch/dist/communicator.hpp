// Collective communication between the processes of a distributed job.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/tensor/tensor.hpp"

/// Collective communication between processes, by MPI, NCCL or RCCL. Python calls the module
/// `dist`; in C++ that name would hide `geometry::dist` from programs that use both namespaces.
namespace spiraltorch::distributed {

class Group;

/// Settings of `init`. Numbers that are not given come from the launcher's environment.
struct InitOptions {
  /// The communication library: "nccl" for CUDA, "rccl" for HIP, or "mpi", which supports any
  /// device through host memory. "auto" chooses by the device.
  std::string backend = "auto";
  std::optional<int> rank{};        ///< the rank of this process, from 0
  std::optional<int> world_size{};  ///< the number of processes
  std::optional<int> local_rank{};  ///< the index of this process among those of its host
  /// This rank's device; by default the back end's device type. A GPU without an index gets the
  /// index `local_rank`.
  std::optional<std::string> device{};
  double timeout = 300.0;  ///< seconds that a rank waits for another
};

/// A handle to a group of processes, which are called its ranks. Copies refer to the same group.
///
/// Every rank makes the same calls in the same order, from one thread at a time. Tensors may be on
/// any device, results are on the same device, and no gradient is recorded.
///
/// A rank that dies, a timeout, or calls that differ between ranks abort the group. Every rank then
/// gets a DeviceError that names rank and operation, and so does each later call. Tensors keep
/// their contents.
///
/// @code
///   const distributed::Communicator comm = distributed::init();
///   Tensor x = Tensor::full(1, 3, comm.rank());
///   comm.all_reduce(x, "mean");
/// @endcode
class SPIRALTORCH_API Communicator {
 public:
  /// Creates a group of only this process, in which every collective is the identity.
  Communicator();
  /// Wraps a group. It is for the library's internal use.
  explicit Communicator(std::shared_ptr<Group> group) noexcept;
  // There is no move constructor, so a moved-from communicator still has its group.
  Communicator(const Communicator&) = default;
  Communicator& operator=(const Communicator&) = default;
  ~Communicator() = default;

  /// Returns the rank of this process, from 0.
  [[nodiscard]] int rank() const noexcept;
  /// Returns the number of ranks.
  [[nodiscard]] int world_size() const noexcept;
  /// Returns the index of this process among those of its host.
  [[nodiscard]] int local_rank() const noexcept;
  /// Returns "mpi", "nccl" or "rccl"; "none" for a single rank without a library.
  [[nodiscard]] std::string backend() const;
  /// Returns the device on which this rank should place its model.
  [[nodiscard]] DeviceId device() const noexcept;
  /// Returns the bytes that this rank has sent so far, assuming that collectives use ring
  /// algorithms.
  [[nodiscard]] std::int64_t bytes_sent() const noexcept;
  [[nodiscard]] std::string repr() const;

  /// Replaces the tensor by the "sum", "mean", "max" or "min" over all ranks. The result is
  /// bit-identical on every rank. A NaN on any rank gives NaN.
  void all_reduce(Tensor& tensor, std::string_view op = "sum") const;
  /// Replaces the tensor by that of rank `root`.
  void broadcast(Tensor& tensor, int root = 0) const;
  /// Returns the tensors of all ranks, concatenated by rows in rank order.
  [[nodiscard]] Tensor all_gather(const Tensor& tensor) const;
  /// Returns this rank's block of the rows that `all_reduce` would give. Throws `InvalidArgument`
  /// (`shape_mismatch`) if the number of ranks does not divide the rows.
  [[nodiscard]] Tensor reduce_scatter(const Tensor& tensor, std::string_view op = "sum") const;
  /// Returns once every rank has called it.
  void barrier() const;
  /// Creates a new group of the ranks that pass the same `color` (>= 0), in their order in this
  /// group.
  [[nodiscard]] Communicator split(int color) const;

  /// Makes every rank's current or next call throw. Any thread may call it.
  void abort(std::string_view reason = "by the program") const;
  /// Leaves the group, after which this rank must make no further call. Exiting the process also
  /// leaves the group.
  void close() const;

  /// Returns the group. It is for the library's internal use.
  [[nodiscard]] const std::shared_ptr<Group>& group() const noexcept { return group_; }

 private:
  std::shared_ptr<Group> group_;
};

/// Joins the processes that mpirun, srun or torchrun has started; without a launcher there is one
/// rank. Until `close`, trainers and `fit` of embeddings use all ranks.
///
/// Throws `InvalidArgument` if ranks or sizes are missing or inconsistent, or on a second call.
/// Throws `DeviceError` if the back end's library is missing, or if not all ranks join within the
/// timeout.
SPIRALTORCH_API Communicator init(const InitOptions& options = {});
/// Returns whether the communicator of `init` is open.
[[nodiscard]] SPIRALTORCH_API bool is_initialized();
/// Returns the communicator of this thread's Scope, or else that of `init`, or else a group of only
/// this process.
[[nodiscard]] SPIRALTORCH_API Communicator current();

/// A scope in which `current` returns the given communicator on this thread. The default is a group
/// of only this process.
class SPIRALTORCH_API Scope {
 public:
  [[nodiscard]] explicit Scope(const Communicator& communicator = {});
  ~Scope();
  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;

 private:
  std::shared_ptr<Group> outer_;
};

}  // namespace spiraltorch::distributed
