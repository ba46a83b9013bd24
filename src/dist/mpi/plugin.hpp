#pragma once

#include <cstddef>

// The interface of the MPI plug-in. MPI implementations have no common ABI, so plugin.cpp is
// compiled for each, and the library loads one through this table.
namespace spiraltorch::distributed {

/// Reduction operations. `count` sums 32-bit integers, and the others take float32.
enum class Fold : int { sum, max, min, count };

/// The plug-in's functions, which return 0 on success. Transfers are non-blocking, and `test`
/// reports whether all transfers of a group have finished.
struct MpiCalls {
  int (*start)(int* rank, int* ranks);
  int (*finish)();
  /// Splits a group, and waits for all ranks of `parent`. A null parent means the whole job.
  int (*split)(void* parent, int color, void** group);
  /// Reduces `values` across all ranks, in place.
  int (*reduce)(void* group, void* values, std::size_t count, Fold fold);
  /// `count` is the size of each rank's block, and must be below 2³¹.
  int (*reduce_scatter)(void* group, const void* from, void* to, std::size_t count, Fold fold);
  int (*broadcast)(void* group, void* bytes, std::size_t count, int root);
  /// `count` is the number of 32-bit words from each rank, and must be below 2³¹.
  int (*gather)(void* group, const void* from, void* to, std::size_t count);
  int (*send)(void* group, void* bytes, std::size_t count, int rank);
  int (*receive)(void* group, void* bytes, std::size_t count, int rank);
  int (*test)(void* group, int* is_done);
  const char* (*error_text)(int code);
};

/// The name of the plug-in's entry point, a `const MpiCalls* ()`. The number in the name changes
/// whenever MpiCalls does.
inline constexpr const char* kMpiEntry = "spiraltorch_mpi_1";

}  // namespace spiraltorch::distributed
