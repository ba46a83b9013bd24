#pragma once

#include <cstddef>

// What the library asks of MPI. The implementations of MPI have no common binary interface, so
// plugin.cpp is compiled for each, and the library opens it by this one.
namespace spiraltorch::distributed {

/// `count` adds whole numbers of 32 bits. The others take float32.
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

/// The plug-in's `const MpiCalls* ()`. Its number changes with the struct.
inline constexpr const char* kMpiEntry = "spiraltorch_mpi_1";

}  // namespace spiraltorch::distributed
