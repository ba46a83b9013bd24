#include <spiraltorch/base/text.hpp>
#include <spiraltorch/dist/cost.hpp>

#include "dist.hpp"
#include "embed.hpp"

using st::distributed::Cluster;
using st::distributed::Cost;
using st::distributed::Workload;

namespace {

template <class T, class Value>
struct Setting {
  const char* name;
  Value T::* member;
  const char* help;
};
template <class T, class Value>
Setting(const char*, Value T::*, const char*) -> Setting<T, Value>;

// Binds a struct of settings. Each member becomes a keyword argument with the struct's default.
template <class T, class... Values>
void bind_settings(nb::module_& m, const char* name, const char* help, Setting<T, Values>... all) {
  nb::class_<T> c(m, name, help);
  const std::string listed = (st::text("- `", all.name, "`: ", all.help, '\n') + ...);
  c.def(nb::init<Values...>(), nb::kw_only(), (nb::arg(all.name) = T().*all.member)...,
        listed.c_str());
  (c.def_ro(all.name, all.member, all.help), ...);
  c.def("__repr__", [=](const T& x) {
    const std::string each =
        (st::text(", ", all.name, '=', nb::repr(nb::cast(x.*all.member)).c_str()) + ...);
    return st::text(name, '(', each.substr(2), ')');
  });
  bind_state(c, all.member...);
}

void bind_job(nb::module_& m) {
  bind_settings(
      m, "Cluster",
      "The performance of one rank and its network link. The defaults are one core with AVX2 and "
      "10 Gbit/s.",
      Setting{"latency", &Cluster::latency, "Seconds for a short message to arrive."},
      Setting{"message_seconds", &Cluster::message_seconds,
              "The time that a rank spends on each further message."},
      Setting{"bandwidth", &Cluster::bandwidth,
              "Bytes per second that a rank sends while it receives at the same rate."},
      Setting{"flops", &Cluster::flops,
              "Floating-point operations per second in a network's training."},
      Setting{"memory_bandwidth", &Cluster::memory_bandwidth,
              "Bytes per second in a pass over a tensor."},
      Setting{"host_bandwidth", &Cluster::host_bandwidth,
              "The bandwidth of host memory, where embeddings are stored."},
      Setting{"tile_pairs", &Cluster::tile_pairs,
              "Pairs per second in training with mode='tiles', at 10 dimensions."},
      Setting{"ranked_pairs", &Cluster::ranked_pairs,
              "Pairs per second in an evaluation, at 10 dimensions."},
      Setting{"ranks_per_core", &Cluster::ranks_per_core,
              "The oversubscription factor: above 1 if there are more ranks than cores."});
  bind_settings(
      m, "Workload", "The sizes of a job, for all ranks together.",
      Setting{"nodes", &Workload::nodes, "Nodes of the hierarchy."},
      Setting{"ancestors", &Workload::ancestors, "The mean number of ancestors per node."},
      Setting{"dim", &Workload::dim, "Dimensions of the points."},
      Setting{"negatives", &Workload::negatives, "Negative samples per tile."},
      Setting{"dtype", &Workload::dtype, "'float32' or 'float64'."},
      Setting{"sample", &Workload::sample, "Nodes that an evaluation ranks."},
      Setting{"parameters", &Workload::parameters, "Parameters of the network."},
      Setting{"batch", &Workload::batch, "The number of rows in a training step."},
      Setting{"density", &Workload::density, "Density of compressed gradients."},
      Setting{"rows", &Workload::rows, "Rows of the matrix to select from."},
      Setting{"cols", &Workload::cols,
              "Columns of the matrix to select from, which are divided among the ranks."},
      Setting{"k", &Workload::k, "Elements to select in each row."});
}

}  // namespace

constexpr const char* kCostDoc =
    "Estimates what one epoch, step or call costs each rank.\n\n"
    "Parameters\n----------\n"
    "part : str\n"
    "    'embedding', 'sharded embedding', 'evaluation', 'training', 'compressed\n"
    "    training' or 'selection'.\n"
    "ranks : int\n"
    "    The number of ranks.\n"
    "work : Workload, optional\n"
    "    The sizes of the job; `Workload()` by default.\n"
    "cluster : Cluster, optional\n"
    "    The speed of a rank and its link; `Cluster()` by default.\n\n"
    "Returns\n-------\n"
    "Cost\n"
    "    Times, bytes and memory.";

void bind_dist_cost(nb::module_& m) {
  bind_job(m);
  auto cost =
      nb::class_<Cost>(m, "Cost", "What one epoch, step or call costs each rank.")
          .def_ro("divided_seconds", &Cost::divided_seconds,
                  "Time of the work that is divided among the ranks.")
          .def_ro("repeated_seconds", &Cost::repeated_seconds,
                  "Time of the work that every rank repeats.")
          .def_ro("transfer_seconds", &Cost::transfer_seconds, "Bytes divided by bandwidth.")
          .def_ro("latency_seconds", &Cost::latency_seconds,
                  "Time spent on the latency of messages.")
          .def_ro("bytes_sent", &Cost::bytes_sent, "Bytes that one rank sends.")
          .def_ro("memory_bytes", &Cost::memory_bytes,
                  "Peak memory of one rank, without the program's own.")
          .def_prop_ro("seconds", &Cost::seconds, "The sum of the four times.")
          .def("text", &Cost::text, "times"_a = 1,
               "A description of the cost of `times` epochs, steps or calls.")
          .def("__repr__", &Cost::repr);
  bind_state(cost, &Cost::divided_seconds, &Cost::repeated_seconds, &Cost::transfer_seconds,
             &Cost::latency_seconds, &Cost::bytes_sent, &Cost::memory_bytes);
  m.def(
      "cost",
      [](const std::string& part, int ranks, const std::optional<Workload>& work,
         const std::optional<Cluster>& cluster) {
        return st::distributed::cost(part, ranks, work.value_or(Workload()),
                                     cluster.value_or(Cluster()));
      },
      "part"_a, "ranks"_a, "work"_a = nb::none(), "cluster"_a = nb::none(), kCostDoc);
  m.def(
      "simulate",
      [](const std::optional<Workload>& work, const std::optional<Cluster>& cluster,
         int most_ranks) {
        return st::distributed::simulate(work.value_or(Workload()), cluster.value_or(Cluster()),
                                         most_ranks);
      },
      "work"_a = nb::none(), "cluster"_a = nb::none(), "most_ranks"_a = 1024,
      "Estimates each part's time on 1, 2, 4, ... ranks, and where and why it stops\n"
      "scaling.\n\n"
      "Parameters\n----------\n"
      "work : Workload, optional\n"
      "    The sizes of the job; `Workload()` by default.\n"
      "cluster : Cluster, optional\n"
      "    The speed of a rank and its link; `Cluster()` by default.\n"
      "most_ranks : int, default 1024\n"
      "    The largest number of ranks.\n\n"
      "Returns\n-------\n"
      "str\n"
      "    A table.");
}
