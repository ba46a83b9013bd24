// Needs nothing but MPI:
//   mpicxx -std=c++17 -O2 -shared -fPIC plugin.cpp -o libspiraltorch_openmpi.so
#include "plugin.hpp"

#define OMPI_SKIP_MPICXX 1
#define MPICH_SKIP_MPICXX 1
#include <mpi.h>

#include <algorithm>
#include <list>
#include <vector>

namespace spiraltorch::distributed {
namespace {

struct Ranks {
  MPI_Comm handle = MPI_COMM_NULL;
  std::vector<MPI_Request> pending;
};

constexpr int kNoThreads = -1, kFinished = -2;
bool is_ours = false;  // whether `start` has initialised MPI

MPI_Comm handle(void* group) { return static_cast<Ranks*>(group)->handle; }
MPI_Request* request(void* group) {
  return &static_cast<Ranks*>(group)->pending.emplace_back(MPI_REQUEST_NULL);
}
MPI_Datatype type_of(Fold fold) { return fold == Fold::count ? MPI_UINT32_T : MPI_FLOAT; }
MPI_Op op_of(Fold fold) {
  return fold == Fold::max ? MPI_MAX : fold == Fold::min ? MPI_MIN : MPI_SUM;
}

// Splits a transfer into parts, because MPI's counts are of type int.
template <class T, class Begin>
int in_parts(void* values, std::size_t count, Begin begin) {
  constexpr std::size_t kPart = std::size_t{1} << 28U;
  int code = 0;
  for (std::size_t at = 0; at < count && code == 0; at += kPart) {
    code = begin(static_cast<T*>(values) + at, static_cast<int>(std::min(kPart, count - at)));
  }
  return code;
}

int start(int* rank, int* ranks) {
  int is_over = 0, has_begun = 0, level = 0;
  MPI_Finalized(&is_over);
  if (is_over != 0) return kFinished;
  MPI_Initialized(&has_begun);
  is_ours = has_begun == 0;
  const int code = is_ours ? MPI_Init_thread(nullptr, nullptr, MPI_THREAD_SERIALIZED, &level)
                           : MPI_Query_thread(&level);
  if (code != 0) return code;
  if (level < MPI_THREAD_SERIALIZED) return kNoThreads;
  MPI_Comm_rank(MPI_COMM_WORLD, rank);
  return MPI_Comm_size(MPI_COMM_WORLD, ranks);
}

int finish() {
  int is_over = 0;
  MPI_Finalized(&is_over);
  return is_ours && is_over == 0 ? MPI_Finalize() : 0;
}

// Groups live until MPI is finalised, because freeing one would be another collective call.
int split(void* parent, int color, void** group) {
  static auto& all = *new std::list<Ranks>;
  Ranks& made = all.emplace_back();
  *group = &made;
  const int code =
      MPI_Comm_split(parent == nullptr ? MPI_COMM_WORLD : handle(parent), color, 0, &made.handle);
  return code != 0 ? code : MPI_Comm_set_errhandler(made.handle, MPI_ERRORS_RETURN);
}

int reduce(void* group, void* values, std::size_t count, Fold fold) {
  return in_parts<float>(values, count, [=](void* part, int n) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): MPI's own constant
    return MPI_Iallreduce(MPI_IN_PLACE, part, n, type_of(fold), op_of(fold), handle(group),
                          request(group));
  });
}

int reduce_scatter(void* group, const void* from, void* to, std::size_t count, Fold fold) {
  return MPI_Ireduce_scatter_block(from, to, static_cast<int>(count), type_of(fold), op_of(fold),
                                   handle(group), request(group));
}

int broadcast(void* group, void* bytes, std::size_t count, int root) {
  return in_parts<char>(bytes, count, [=](void* part, int n) {
    return MPI_Ibcast(part, n, MPI_BYTE, root, handle(group), request(group));
  });
}

int gather(void* group, const void* from, void* to, std::size_t count) {
  const auto n = static_cast<int>(count);
  return MPI_Iallgather(from, n, MPI_UINT32_T, to, n, MPI_UINT32_T, handle(group), request(group));
}

int send(void* group, void* bytes, std::size_t count, int rank) {
  return in_parts<char>(bytes, count, [=](void* part, int n) {
    return MPI_Isend(part, n, MPI_BYTE, rank, 0, handle(group), request(group));
  });
}

int receive(void* group, void* bytes, std::size_t count, int rank) {
  return in_parts<char>(bytes, count, [=](void* part, int n) {
    return MPI_Irecv(part, n, MPI_BYTE, rank, 0, handle(group), request(group));
  });
}

int test(void* group, int* is_done) {
  auto& pending = static_cast<Ranks*>(group)->pending;
  for (*is_done = 1; !pending.empty(); pending.pop_back()) {
    MPI_Status status;
    const int code = MPI_Test(&pending.back(), is_done, &status);
    if (code != 0 || *is_done == 0) return code;
  }
  return 0;
}

const char* error_text(int code) {
  if (code == kNoThreads) return "MPI was initialised without MPI_THREAD_SERIALIZED";
  if (code == kFinished) return "MPI is finalised";
  static char words[MPI_MAX_ERROR_STRING];
  int kind = 0, length = 0;
  MPI_Error_class(code, &kind);
  return MPI_Error_string(kind, words, &length) == 0 ? words : "error";
}

constexpr MpiCalls kCalls{start,  finish, split,   reduce, reduce_scatter, broadcast,
                          gather, send,   receive, test,   error_text};

}  // namespace

extern "C" __attribute__((visibility("default"))) const MpiCalls* spiraltorch_mpi_1() {
  return &kCalls;
}

}  // namespace spiraltorch::distributed
