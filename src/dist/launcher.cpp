#include "dist/launcher.hpp"

#include <array>
#include <charconv>
#include <filesystem>
#include <sstream>

#include "base/checks.hpp"
#include "base/checksum.hpp"
#include "base/shown.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch::distributed {
namespace {

constexpr int kMostRanks = 1 << 16, kLastPort = 65535;

struct Variables {
  const char *ranks, *rank, *local_rank, *local_ranks;
};
// Launchers can be nested, so the innermost is listed first.
constexpr std::array<Variables, 4> kLaunchers{{
    {"WORLD_SIZE", "RANK", "LOCAL_RANK", "LOCAL_WORLD_SIZE"},
    {"OMPI_COMM_WORLD_SIZE", "OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_LOCAL_RANK",
     "OMPI_COMM_WORLD_LOCAL_SIZE"},
    {"PMI_SIZE", "PMI_RANK", "MPI_LOCALRANKID", "MPI_LOCALNRANKS"},
    {"SLURM_STEP_NUM_TASKS", "SLURM_PROCID", "SLURM_LOCALID", ""},
}};

std::string text_in(const char* name) { return system::variable(name).value_or(""); }

std::optional<int> number_in(const char* name) {
  const std::string given = text_in(name);
  if (given.empty()) return {};
  int value = 0;
  const auto [end, code] = std::from_chars(given.data(), given.data() + given.size(), value);
  if (code == std::errc() && end == given.data() + given.size()) return value;
  fail(Errc::invalid_value, "init", text(name, ": got '", shown(given), "', expected an integer"));
}

std::optional<int> launched(const char* Variables::* which) {
  for (const Variables& launcher : kLaunchers) {
    // A Slurm batch script has SLURM_PROCID set, although it is not a rank.
    if (&launcher == &kLaunchers.back() && !number_in(launcher.ranks)) break;
    if (const auto value = number_in(launcher.*which)) return value;
  }
  return {};
}

std::string mpi_flavor() {
  std::string given = text_in("SPIRALTORCH_MPI");
  if (!given.empty()) {
    check_word("init", "SPIRALTORCH_MPI", given, {"openmpi", "mpich"});
    return given;
  }
  if (!text_in("TORCHELASTIC_RUN_ID").empty()) return {};
  if (number_in("OMPI_COMM_WORLD_SIZE")) return "openmpi";
  if (number_in("PMI_SIZE")) return "mpich";
  return number_in("PMIX_RANK") ? "openmpi" : "";
}

// srun lists the tasks of all nodes: "2(x3),1" is two on each of three nodes, and one on the last.
std::optional<int> slurm_local_ranks() {
  const auto ranks = number_in("SLURM_STEP_NUM_TASKS");
  if (!ranks || number_in("SLURM_STEP_NUM_NODES") == 1) return ranks;
  std::int64_t node = number_in("SLURM_NODEID").value_or(0);
  std::istringstream list(text_in("SLURM_STEP_TASKS_PER_NODE"));
  for (int tasks = 0; list >> tasks; list.ignore()) {
    int nodes = 1;
    if (list.peek() == '(') (list.ignore(2) >> nodes).ignore();
    node -= nodes;
    if (node < 0) return tasks;
  }
  return {};
}

// Slurm's count applies only if its tasks are the ranks, with no other launcher inside them.
std::optional<int> ranks_on_this_host() {
  if (const auto count = launched(&Variables::local_ranks)) return count;
  const bool are_tasks = launched(&Variables::ranks) == number_in("SLURM_STEP_NUM_TASKS");
  return are_tasks ? slurm_local_ranks() : std::nullopt;
}

bool is_one_host() {
  const auto here = ranks_on_this_host();
  return here && here == launched(&Variables::ranks);
}

}  // namespace

Launched read_launch(const InitOptions& options) {
  const auto ranks = options.world_size ? options.world_size : launched(&Variables::ranks);
  auto rank = options.rank ? options.rank : launched(&Variables::rank);
  if (options.world_size == 1 && !options.rank) rank = 0;
  if (ranks ? (!rank && *ranks > 1) : rank.has_value()) {
    fail(Errc::invalid_value, "init",
         text("got ", ranks ? "a world_size without a rank" : "a rank without a world_size",
              ", expected both: as arguments, or as RANK and WORLD_SIZE"));
  }
  Launched out{{rank.value_or(0), ranks.value_or(1)},
               options.local_rank ? options.local_rank : launched(&Variables::local_rank),
               ranks_on_this_host().value_or(0),
               mpi_flavor()};
  check_count("init", "world_size", out.seat.ranks, 1, kMostRanks);
  check_count("init", "rank", out.seat.rank, 0, out.seat.ranks - 1);
  check_count("init", "local_rank", out.local_rank.value_or(0), 0, kMostRanks - 1);
  return out;
}

std::optional<Endpoint> given_endpoint() {
  const std::string host = text_in("MASTER_ADDR");
  const auto own = number_in("SPIRALTORCH_PORT"), master = number_in("MASTER_PORT");
  if (host.empty() || (!own && !master)) return {};
  Endpoint out{
      {is_one_host() ? "127.0.0.1" : host}, own ? *own : *master, text_in("SPIRALTORCH_TOKEN")};
  check_count("init", own ? "SPIRALTORCH_PORT" : "MASTER_PORT", out.port, 1, kLastPort);
  // In this mode torchrun itself listens on MASTER_PORT, so use an adjacent port.
  if (!own && text_in("TORCHELASTIC_USE_AGENT_STORE") == "True")
    out.port += out.port < kLastPort ? 1 : -1;
  require(!out.token.empty() || is_loopback(out.hosts.front()), Errc::invalid_value, "init",
          "SPIRALTORCH_TOKEN is not set: give all ranks the same secret, as rank 0 listens to "
          "other hosts");
  return out;
}

// Hosts may share a home folder, so the file name identifies the host as well as the port.
std::string token_file(const Endpoint& given) {
  const std::string home = system::cache_home(), folder = home + "/spiraltorch";
  std::error_code ignored;
  if (!home.empty()) std::filesystem::create_directories(system::path_of(folder), ignored);
  require(!home.empty() && system::is_writable(folder), Errc::invalid_value, "init",
          "SPIRALTORCH_TOKEN is not set, and the ranks cannot share a random token, because the "
          "cache folder is not writable: give all ranks the same secret, or set XDG_CACHE_HOME");
  return text(folder, "/token-", hex_digits(checksum_of(system::process_space())), '-', given.port);
}

Endpoint own_endpoint() {
  Endpoint out{.token = random_token()};
  if (const std::string given = text_in("SPIRALTORCH_ADDRESS"); !given.empty()) {
    out.hosts = {given};
  } else if (!is_one_host() && !is_loopback(text_in("MASTER_ADDR"))) {
    out.hosts = system::own_addresses();
  }
  if (out.hosts.empty()) out.hosts = {"127.0.0.1"};
  return out;
}

}  // namespace spiraltorch::distributed
