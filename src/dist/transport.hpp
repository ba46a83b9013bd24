// The interface of the communication libraries: MPI, NCCL and RCCL.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/non_copyable.hpp"
#include "dist/mpi/plugin.hpp"
#include "spiraltorch/runtime/buffer.hpp"

namespace spiraltorch::distributed {

/// A point-to-point message: the bytes to send to one rank, or to receive from one.
struct Parcel {
  int rank = 0;
  bool is_sent = false;
  std::shared_ptr<Buffer> buffer{};
  std::size_t size = 0;
};

/// A library that moves data between ranks. No call waits for another rank: each call, and the
/// constructor, begins one operation, and `is_done` reports its completion. Buffers are on the
/// device `memory`, and counts are in 32-bit words. The library's errors become DeviceError.
class Transport : NonCopyable {
 public:
  virtual ~Transport() = default;

  [[nodiscard]] virtual std::string_view name() const = 0;
  [[nodiscard]] virtual DeviceId memory() const = 0;

  virtual void reduce(Buffer& values, std::size_t count, Fold fold) = 0;
  virtual void reduce_scatter(Buffer& from, Buffer& to, std::size_t each, Fold fold) = 0;
  virtual void broadcast(Buffer& values, std::size_t count, int root) = 0;
  virtual void gather(Buffer& from, Buffer& to, std::size_t each) = 0;
  virtual void exchange(std::span<const Parcel> parcels) = 0;
  [[nodiscard]] virtual bool is_done() = 0;
  /// Cancels the operations in progress. Nothing is called afterwards.
  virtual void abort() noexcept = 0;
};

/// A process's rank and the number of ranks.
struct Seat {
  int rank = 0;
  int ranks = 1;
};

/// Opens the plug-in of "openmpi" or "mpich" and initialises MPI, once in a process.
[[nodiscard]] Seat start_mpi(const std::string& flavor, double timeout);
/// Returns a transport among the ranks that pass the same color. A null parent means the whole job.
[[nodiscard]] std::unique_ptr<Transport> mpi_transport(Transport* parent, int color);
/// Finalises MPI at the end of the process. It does nothing after an abort, when finalising would
/// hang.
void finish_mpi() noexcept;

/// Returns why NCCL (for cuda) or RCCL (for hip) cannot be used, or an empty string if it can.
[[nodiscard]] std::string nccl_absence(DeviceType type);
/// Creates the unique id of a new group. Rank 0 calls this, and all ranks need the result.
[[nodiscard]] std::string nccl_id(DeviceId device);
[[nodiscard]] std::unique_ptr<Transport> nccl_transport(DeviceId device, Seat seat,
                                                        const std::string& id);

}  // namespace spiraltorch::distributed
