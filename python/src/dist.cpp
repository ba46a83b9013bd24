#include "dist.hpp"

#include <list>
#include <spiraltorch/train/trainer.hpp>

#include "embed.hpp"

using st::distributed::AboveBand;
using st::distributed::Communicator;
using st::distributed::Traffic;

namespace {

struct RankScope {
  Communicator comm;
};

// Returns this thread's open `with` scopes, innermost first.
std::list<st::distributed::Scope>& rank_scopes() {
  thread_local std::list<st::distributed::Scope> all;
  return all;
}

// Closes the communicator, and first aborts the group for any exception except SystemExit.
void leave(const Communicator& self, const nb::args& raised) {
  if (raised.size() > 1 && !raised[0].is_none() && !raised[0].is(nb::handle(PyExc_SystemExit))) {
    self.abort(nb::repr(raised[1]).c_str());
  }
  self.close();
}

void bind_communicator(nb::module_& m) {
  nb::class_<Communicator> c(
      m, "Communicator",
      "A group of processes, called ranks. Every rank makes the same calls in the same order.\n\n"
      "A rank that dies, a timeout, or calls that differ abort the group: every rank gets a\n"
      "DeviceError, and tensors keep their contents.");
  c.def(nb::init<>(),
        "Creates a group of only this process, in which every collective is the identity.");
  c.def_prop_ro("rank", &Communicator::rank, "The rank of this process, counted from 0.");
  c.def_prop_ro("world_size", &Communicator::world_size, "The number of ranks.");
  c.def_prop_ro("local_rank", &Communicator::local_rank,
                "The rank of this process among the processes on its host.");
  c.def_prop_ro("backend", &Communicator::backend,
                "'mpi', 'nccl' or 'rccl'; 'none' for a single rank without a library.");
  c.def_prop_ro(
      "device", [](const Communicator& self) { return st::to_text(self.device()); },
      "The device on which this rank should keep its model.");
  c.def_prop_ro(
      "bytes_sent", &Communicator::bytes_sent,
      "The bytes that this rank has sent so far. Collectives are counted as ring algorithms.");
  c.def(
      "all_reduce",
      [](const Communicator& self, st::Tensor& tensor, const std::string& op) {
        self.all_reduce(tensor, op);
      },
      "tensor"_a, "op"_a = "sum", Unlocked(),
      "Combines the tensors of all ranks in place, with an identical result on each.\n\n"
      "Parameters\n----------\n"
      "tensor : Tensor\n"
      "    Must have the same shape on every rank.\n"
      "op : {'sum', 'mean', 'max', 'min'}, default 'sum'\n"
      "    How the ranks' elements are combined.");
  c.def(
      "broadcast",
      [](const Communicator& self, st::Tensor& tensor, int root) { self.broadcast(tensor, root); },
      "tensor"_a, "root"_a = 0, Unlocked(),
      "Overwrites `tensor` with the tensor of rank `root`, which must have the same shape.");
  c.def("all_gather", &Communicator::all_gather, "tensor"_a, Unlocked(),
        "Returns the `tensor` of every rank, stacked vertically in rank order.");
  c.def("reduce_scatter", &Communicator::reduce_scatter, "tensor"_a, "op"_a = "sum", Unlocked(),
        "Returns this rank's block of the rows that `all_reduce(tensor, op)` would give.");
  c.def("barrier", &Communicator::barrier, Unlocked(), "Returns once every rank has called it.");
  c.def("split", &Communicator::split, "color"_a, Unlocked(),
        "Returns a new group of the ranks that pass the same color >= 0, in their current order.");
  c.def("abort", &Communicator::abort, "reason"_a = "by the program",
        "Makes every rank's current or next call raise a DeviceError. `reason` explains it.");
  c.def("close", &Communicator::close,
        "Closes the communicator, so that this rank makes no further calls. It is also closed at "
        "process exit.");
  c.def(
      "__enter__", [](nb::handle self) -> SelfResult { return nb::borrow(self); },
      "The communicator itself.");
  c.def("__exit__", leave, nb::sig(kExit),
        "Closes the communicator. An exception aborts the group first.");
  c.def("__repr__", &Communicator::repr);
}

void bind_start(nb::module_& m) {
  m.def(
      "init",
      [](std::string backend, std::optional<int> rank, std::optional<int> world_size,
         std::optional<int> local_rank, std::optional<std::string> device, double timeout) {
        return st::distributed::init(
            {std::move(backend), rank, world_size, local_rank, std::move(device), timeout});
      },
      "backend"_a = "auto", nb::kw_only(), "rank"_a = nb::none(), "world_size"_a = nb::none(),
      "local_rank"_a = nb::none(), "device"_a = nb::none(),
      "timeout"_a = st::distributed::InitOptions().timeout, Unlocked(),
      "Joins the processes that mpirun, srun or torchrun has started.\n\n"
      "Until `close`, trainers and `fit` of embeddings use all ranks. Without a launcher\n"
      "there is a single rank.\n\n"
      "Parameters\n----------\n"
      "backend : {'auto', 'mpi', 'nccl', 'rccl'}, default 'auto'\n"
      "    'nccl' is for CUDA, 'rccl' for HIP, and 'mpi' for any device. 'auto' chooses\n"
      "    by the device.\n"
      "rank, world_size, local_rank : int, optional\n"
      "    By default those of the launcher.\n"
      "device : str, optional\n"
      "    The device of this rank. A GPU without an index gets the index `local_rank`.\n"
      "timeout : float\n"
      "    The seconds that a rank waits for another.\n\n"
      "Returns\n-------\n"
      "Communicator\n"
      "    The group of all ranks.");
  m.def("is_initialized", st::distributed::is_initialized,
        "Whether the communicator of `init` is open.");
  m.def("current", st::distributed::current,
        "The communicator of this thread's Scope, else that of `init`, else this process alone.");
  nb::class_<RankScope>(
      m, "Scope",
      "Within `with`, this thread trains with `comm`. By default the process works alone.")
      .def(
          "__init__",
          [](RankScope* self, const GivenCommunicator& comm) {
            new (self) RankScope{comm.value_or(Communicator())};
          },
          "comm"_a = nb::none())
      .def(
          "__enter__",
          [](const RankScope& self) {
            rank_scopes().emplace_front(self.comm);
            return self.comm;
          },
          "Makes the communicator the current one, and returns it.")
      .def(
          "__exit__",
          [](const RankScope&, const nb::args&) {
            if (!rank_scopes().empty()) rank_scopes().pop_front();
          },
          nb::sig(kExit), "Restores the previous communicator.");
}

void bind_training(nb::module_& m) {
  auto band =
      nb::class_<AboveBand>(
          m, "AboveBand",
          "Compression of gradients: a rank sends the largest entries, and adds the rest to\n"
          "its next gradient.\n\n"
          "Parameters\n----------\n"
          "density : float\n"
          "    The fraction of the entries that is sent, in (0, 1].\n"
          "warmup_steps : int, default 0\n"
          "    The number of first steps that send all entries.")
          .def(nb::init<double, std::int64_t>(), "density"_a = AboveBand().density,
               "warmup_steps"_a = 0)
          .def_ro("density", &AboveBand::density,
                  "The fraction of a bucket's entries that is sent, in (0, 1].")
          .def_ro("warmup_steps", &AboveBand::warmup_steps,
                  "The number of a trainer's first steps that send all entries.")
          .def("__repr__", &AboveBand::repr);
  bind_state(band, &AboveBand::density, &AboveBand::warmup_steps);
  auto traffic = nb::class_<Traffic>(m, "Traffic",
                                     "The volume of gradients that a trainer's rank has sent, "
                                     "counted as for a ring all-reduce.")
                     .def_ro("bytes_sent", &Traffic::bytes_sent,
                             "Bytes of gradient entries and their indices.")
                     .def_ro("bytes_saved", &Traffic::bytes_saved, "Bytes saved by compression.")
                     .def_ro("buckets", &Traffic::buckets, "The number of buckets sent.")
                     .def_ro("overlapped_buckets", &Traffic::overlapped_buckets,
                             "The number of buckets sent during the backward pass.")
                     .def("__repr__", &Traffic::repr);
  bind_state(traffic, &Traffic::bytes_sent, &Traffic::bytes_saved, &Traffic::buckets,
             &Traffic::overlapped_buckets);
  class_of<st::ModuleTrainer>()
      .def(
          "distribute",
          [](st::ModuleTrainer& self, const Communicator& comm, std::int64_t bucket_bytes,
             std::optional<AboveBand> compression,
             bool shard) { self.distribute(comm, {bucket_bytes, compression, shard}); },
          "comm"_a, nb::kw_only(),
          "bucket_bytes"_a = st::distributed::DistributeOptions().bucket_bytes,
          "compression"_a = nb::none(), "shard"_a = true,
          "Chooses the ranks that train together, which are otherwise those of `dist.init`.\n\n"
          "Every rank calls `train_epoch`, `fit` and `checkpoint`, which rank 0 writes.\n\n"
          "Parameters\n----------\n"
          "comm : Communicator\n"
          "    The ranks.\n"
          "bucket_bytes : int\n"
          "    Gradients are sent in buckets of this size, while the backward pass continues.\n"
          "compression : AboveBand, optional\n"
          "    By default all entries are sent.\n"
          "shard : bool, default True\n"
          "    Whether every rank has the same batches and takes its part. Otherwise each has\n"
          "    its own batches.")
      .def_prop_ro("traffic", &st::ModuleTrainer::traffic,
                   "The volume of gradients that this rank has sent.");
}

}  // namespace

void bind_dist(nb::module_& m) {
  bind_communicator(m);
  bind_start(m);
  bind_training(m);
}
