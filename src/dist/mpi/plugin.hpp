#pragma once

#include <cstddef>

// The interface of the MPI plug-in. MPI implementations have no common ABI, so plugin.cpp is
// compiled for each, and the library loads one through this table.
namespace spiraltorch::distributed {

/// Reduction operations. `count` sums 32-bit integers, and the others take float32.
enum class Fold : int { sum, max, min, count };

/// 0 means success. A transfer begins and returns; `test` says when all of a group have ended.
struct MpiCalls {
  int (*start)(int* rank, int* ranks);
  int (*finish)();
  /// Waits for all ranks of `parent`, which is null for those of the job.
  int (*split)(void* parent, int color, void** group);
  /// In place.
  int (*reduce)(void* group, void* values, std::size_t count, Fold fold);
  /// `count` is that of each rank's block, below 2³¹.
  int (*reduce_scatter)(void* group, const void* from, void* to, std::size_t count, Fold fold);
  int (*broadcast)(void* group, void* bytes, std::size_t count, int root);
  /// `count` is that of each rank's words of 32 bits, below 2³¹.
  int (*gather)(void* group, const void* from, void* to, std::size_t count);
  int (*send)(void* group, void* bytes, std::size_t count, int rank);
  int (*receive)(void* group, void* bytes, std::size_t count, int rank);
  int (*test)(void* group, int* is_done);
  const char* (*error_text)(int code);
};

/// The plug-in's entry point, a `const MpiCalls* ()`. Its number changes with the struct.
inline constexpr const char* kMpiEntry = "spiraltorch_mpi_1";

}  // namespace spiraltorch::distributed
