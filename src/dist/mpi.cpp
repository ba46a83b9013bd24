#include <atomic>
#include <future>
#include <mutex>
#include <utility>

#include "dist/transport.hpp"
#include "dist/wait.hpp"
#include "runtime/library.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::distributed {
namespace {

// The process-wide state of MPI, which is initialised and finalised once, on the same thread.
// Threads call MPI one at a time.
struct MpiJob {
  const MpiCalls* calls = nullptr;
  std::mutex turn;
  Seat seat;
  std::atomic<bool> has_started{false}, is_broken{false};
  std::promise<void> may_finish;
  std::function<bool()> has_finished;

  template <class... Arguments>
  void call(const char* name, int (*MpiCalls::*function)(Arguments...),
            std::type_identity_t<Arguments>... arguments) {
    require(!is_broken, Errc::device, "mpi", "the start of MPI was abandoned: start a new job");
    const std::scoped_lock lock(turn);
    const int code = (calls->*function)(arguments...);
    if (code == 0) return;
    const std::string words = calls->error_text(code);
    fail_device("mpi", text(name, ": got ", words, " (", code, "), expected success"),
                {name, code, words, {}});
  }
};

MpiJob& mpi() {
  static auto& job = *new MpiJob;
  return job;
}

std::atomic<bool> mpi_was_aborted{false};

const MpiCalls* open_plugin(const std::string& flavor) {
  const Library plugin = open_library("libspiraltorch_" + flavor);
  if (const auto entry = plugin.function<const MpiCalls* (*)()>(kMpiEntry)) return entry();
  fail(Errc::device, "init",
       text("the plug-in for ", flavor, plugin ? " is of another release" : " is missing", " (",
            plugin ? plugin.path : plugin.error,
            "). Install MPI's headers and build the library again, or compile "
            "mpi/plugin.cpp alone as docs/distributed.md shows"));
}

class Mpi final : public Transport {
 public:
  Mpi(const Mpi* parent, int color)
      : is_made_(
            run_aside([from = parent == nullptr ? nullptr : *parent->group_, color, made = group_] {
              mpi().call("MPI_Comm_split", &MpiCalls::split, from, color, made.get());
            })) {}

  [[nodiscard]] std::string_view name() const override { return "mpi"; }
  [[nodiscard]] DeviceId memory() const override { return {}; }

  void reduce(Buffer& values, std::size_t count, Fold fold) override {
    mpi().call("MPI_Iallreduce", &MpiCalls::reduce, *group_, values.native(), count, fold);
  }
  void reduce_scatter(Buffer& from, Buffer& to, std::size_t each, Fold fold) override {
    mpi().call("MPI_Ireduce_scatter_block", &MpiCalls::reduce_scatter, *group_, from.native(),
               to.native(), fitting(each), fold);
  }
  void broadcast(Buffer& values, std::size_t count, int root) override {
    mpi().call("MPI_Ibcast", &MpiCalls::broadcast, *group_, values.native(), 4 * count, root);
  }
  void gather(Buffer& from, Buffer& to, std::size_t each) override {
    mpi().call("MPI_Iallgather", &MpiCalls::gather, *group_, from.native(), to.native(),
               fitting(each));
  }
  void exchange(std::span<const Parcel> parcels) override {
    for (const Parcel& p : parcels) {
      mpi().call(p.is_sent ? "MPI_Isend" : "MPI_Irecv",
                 p.is_sent ? &MpiCalls::send : &MpiCalls::receive, *group_, p.buffer->native(),
                 p.size, p.rank);
    }
  }

  bool is_done() override {
    if (is_made_ && !is_made_()) return false;
    is_made_ = nullptr;
    int done = 0;
    mpi().call("MPI_Test", &MpiCalls::test, *group_, &done);
    return done != 0;
  }

  void abort() noexcept override {
    mpi_was_aborted = true;
    if (is_made_) mpi().is_broken = true;  // an MPI call may hold the lock for ever
  }

 private:
  static std::size_t fitting(std::size_t each) {
    if (std::in_range<int>(each)) return each;
    fail(Errc::unsupported, "mpi", text("numbers of a rank: got ", each, ", expected below 2^31"));
  }

  std::shared_ptr<void*> group_ = std::make_shared<void*>();
  std::function<bool()> is_made_;
};

}  // namespace

Seat start_mpi(const std::string& flavor, double timeout) {
  MpiJob& job = mpi();
  if (job.calls == nullptr) {
    job.calls = open_plugin(flavor);
    job.has_finished = run_aside([&job] {
      job.call("MPI_Init_thread", &MpiCalls::start, &job.seat.rank, &job.seat.ranks);
      job.has_started = true;
      job.may_finish.get_future().wait();
      (void)job.calls->finish();
    });
  }
  if (!wait_for(timeout, [&] { return job.has_started || job.has_finished(); })) {
    mpi_was_aborted = true;
    fail(Errc::device, "init",
         text("MPI did not start within ", timeout, " s: every rank must call init"));
  }
  return job.seat;
}

std::unique_ptr<Transport> mpi_transport(Transport* parent, int color) {
  return std::make_unique<Mpi>(static_cast<const Mpi*>(parent), color);
}

void finish_mpi() noexcept {
  if (!mpi().has_started || mpi_was_aborted) return;
  mpi().may_finish.set_value();
  // Wait without a timeout: other ranks may run for hours after their last collective.
  while (!wait_for(1, mpi().has_finished)) continue;
}

}  // namespace spiraltorch::distributed
