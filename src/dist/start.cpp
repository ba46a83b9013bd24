// Creates process groups, and shuts them down.
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "base/checks.hpp"
#include "base/per_process.hpp"
#include "base/per_thread.hpp"
#include "base/process_limits.hpp"
#include "dist/control.hpp"
#include "dist/group.hpp"
#include "dist/launcher.hpp"
#include "dist/rendezvous.hpp"
#include "dist/wait.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/version.hpp"
#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "system/file.hpp"
#include "system/process.hpp"

namespace spiraltorch::distributed {
namespace {

using SharedGroup = std::shared_ptr<Group>;

// A group is kept until all its ranks have left, because the others need rank 0's Control.
struct Groups {
  std::mutex mutex;
  OneThread starting;
  SharedGroup world;
  std::vector<SharedGroup> living;
  bool ends_at_exit = false;
  static bool survives_fork() { return false; }
};
Groups& groups() { return PerProcess<Groups>::get(); }

SharedGroup& in_scope() { return per_thread<SharedGroup, Scope>(); }

// Waits for the live ranks at exit. Launchers kill all ranks as soon as one exits with an error,
// which every rank does after a failure. A rank that has aborted the job waits only briefly, just
// long enough for the others to raise their errors too.
void end_process() {
  constexpr double kAfterFailure = 2;
  if (!groups().ends_at_exit) return;  // a forked child
  const NoInterrupt whole;
  const std::vector<SharedGroup>& all = groups().living;
  for (const SharedGroup& group : all) group->close();
  const auto are_over = [&] {
    return std::ranges::all_of(all, [](const auto& g) { return g->control().is_over(); });
  };
  const auto has_failed = [&] { return std::ranges::any_of(all, &Group::has_failed); };
  const auto has_ended = [&](const SharedGroup& g) {
    return g->is_abandoned() || g->control().is_over();
  };
  const SharedGroup& world = groups().world;
  // After a timeout in any group, the missing rank may never exit, so skip the unlimited wait.
  if ((!world || !world->is_abandoned()) && std::ranges::none_of(all, &Group::has_timed_out))
    (void)wait_for(HUGE_VAL, [&] { return std::ranges::all_of(all, has_ended); });
  (void)wait_for(kAfterFailure, are_over);
  try {
    for (const SharedGroup& group : all) group->end();
  } catch (const Error&) {
    return;  // another thread is still using a group
  }
  if (!has_failed()) finish_mpi();
}

// Call this after the libraries have started, so that end_process runs before their exit handlers.
void end_at_exit() {
  if (!std::exchange(groups().ends_at_exit, true)) (void)std::atexit(end_process);
}

SharedGroup started(const Membership& member, std::vector<Line> lines,
                    std::unique_ptr<Transport> transport) {
  auto out = std::make_shared<Group>(
      member, std::make_unique<Control>(member.seat.rank, std::move(lines)), std::move(transport));
  out->await_start();
  return out;
}

// `parent` and `color` are used only by MPI.
SharedGroup group_of(const Membership& member, Rendezvous& rendezvous, Transport* parent,
                     int color) {
  SharedGroup out =
      started(member, std::move(rendezvous.lines),
              rendezvous.id.empty() ? mpi_transport(parent, color)
                                    : nccl_transport(member.device, member.seat, rendezvous.id));
  const std::scoped_lock lock(groups().mutex);
  std::erase_if(groups().living, [](const SharedGroup& g) {
    return g.use_count() == 1 && g->control().is_over() && !g->has_failed();
  });
  groups().living.push_back(out);
  end_at_exit();
  return out;
}

Rendezvous make_rendezvous(const Membership& member, std::string_view backend) {
  Rendezvous out{member.seat, member.timeout, text(backend, ", release ", version())};
  if (backend != "mpi" && member.seat.rank == 0) out.id = nccl_id(member.device);
  return out;
}

// Connects a new group by sending its endpoint through the existing `group`. `host` is the rank in
// `group` that becomes the new rank 0.
void connect_through_group(Group& group, int host, Rendezvous& rendezvous) {
  Endpoint own = own_endpoint();
  Packet packet;
  system::Socket listener;
  if (group.rank() == host) {
    listener = listen_at(own);
    packet.put_list(own.text());
  }
  auto given = Endpoint::of(group.gather(packet)[static_cast<std::size_t>(host)].take_text());
  listener.is_open() ? rendezvous.host(listener, own.token)
                     : rendezvous.join([&] { return given; });
}

void connect_by_mpi(const Membership& member, const std::string& flavor, Rendezvous& rendezvous) {
  const Seat seat = start_mpi(flavor, member.timeout);
  if (seat.rank != member.seat.rank || seat.ranks != member.seat.ranks) {
    fail(Errc::invalid_value, "init",
         text("got rank ", member.seat.rank, " of ", member.seat.ranks, ", expected ", seat.rank,
              " of ", seat.ranks, " as ", flavor,
              " says. If the launcher is another MPI's, SPIRALTORCH_MPI names it"));
  }
  connect_through_group(*started(member, {}, mpi_transport(nullptr, 0)), 0, rendezvous);
}

std::optional<Endpoint> read_endpoint(const std::string& path) {
  std::string line(1 << 16, '\0');
  std::ifstream file(system::path_of(path));
  file.read(line.data(), std::ssize(line));
  return Endpoint::of({line.data(), static_cast<std::size_t>(file.gcount())});
}

// Connects the ranks through a file that holds the token, so only its owner may read it. A file
// left by a killed job is replaced. If the file never appears, the other ranks' error includes
// `reason`.
void connect_by_file(const std::string& path, Endpoint own, Rendezvous& rendezvous,
                     const std::string& reason = Rendezvous::kNoAddress) {
  if (rendezvous.seat.rank > 0) return rendezvous.join([&] { return read_endpoint(path); }, reason);
  if (const auto there = system::facts_of(path);
      there && (!there->is_regular || (there->size > 0 && !read_endpoint(path)))) {
    fail(Errc::io, "init",
         text("SPIRALTORCH_ID_FILE: got '", path,
              "', which holds something else, expected a new name"));
  }
  const system::Socket listener = listen_at(own);
  const std::string partial = text(path, '.', random_token()), line = own.text();
  const std::shared_ptr<void> remove_files(nullptr, [&](void*) {
    std::error_code ignored;
    for (const auto& name : {partial, path})
      std::filesystem::remove(system::path_of(name), ignored);
  });
  const int file = system::create(partial, true);
  const bool is_whole =
      file >= 0 && system::write(file, line.data(), line.size()) == std::ssize(line);
  if (file < 0 || !system::close(file) || !is_whole || !system::replace(partial, path)) {
    fail(Errc::io, "init",
         text("SPIRALTORCH_ID_FILE: got '", path, "' (", std::generic_category().message(errno),
              "), expected a file that can be written"));
  }
  rendezvous.host(listener, own.token);
}

// GPU ranks need no MPI plug-in if the environment gives an endpoint or an id file.
void connect_ranks(const Membership& member, const Launched& launch, bool needs_mpi,
                   Rendezvous& rendezvous) {
  if (auto given = needs_mpi ? std::nullopt : given_endpoint()) {
    if (given->token.empty()) {
      const std::string path = token_file(*given);
      return connect_by_file(path, {given->hosts, given->port, random_token()}, rendezvous,
                             text("it has left no token in '", path,
                                  "'; ranks with different cache folders or containers need "
                                  "SPIRALTORCH_TOKEN"));
    }
    if (member.seat.rank > 0) return rendezvous.join([&] { return given; });
    return rendezvous.host(listen_at(*given), given->token);
  }
  const std::string path = system::variable("SPIRALTORCH_ID_FILE").value_or("");
  if (!needs_mpi && !path.empty()) return connect_by_file(path, own_endpoint(), rendezvous);
  if (!launch.mpi.empty()) return connect_by_mpi(member, launch.mpi, rendezvous);
  fail(Errc::device, "init",
       text("launcher: got ", member.seat.ranks, " ranks that MPI has not started, expected mpirun",
            needs_mpi ? " for the back end 'mpi'"
                      : ", or MASTER_ADDR and MASTER_PORT, or SPIRALTORCH_ID_FILE"));
}

// A GPU without an index means the local rank's GPU, or the only one that the process can see.
DeviceId device_for(const InitOptions& o, int local_rank) {
  const std::string& b = o.backend;
  const std::string name = o.device.value_or(b == "nccl"   ? "cuda"
                                             : b == "rccl" ? "hip"
                                             : b == "mpi"  ? "cpu"
                                                           : "auto");
  DeviceId device = requested_device("init", name);
  if (device.type == DeviceType::wgpu && parse_device("init", name).is_auto) return {};
  const BackendInfo* backend = find_backend(device.type);
  const bool has_several = backend != nullptr && backend->driver->device_count() > 1;
  if (has_several && device.index == 0 && name.find(':') == std::string::npos)
    device.index = local_rank;
  return resolve_device("init", to_text(device), true);
}

std::string backend_for(const std::string& requested, DeviceId device) {
  const char* own = device.type == DeviceType::cuda  ? "nccl"
                    : device.type == DeviceType::hip ? "rccl"
                                                     : "mpi";
  if (requested == "mpi" || requested == own) return requested;
  if (requested == "auto" && device.type != DeviceType::wgpu) return own;
  fail(Errc::device, "init",
       text("backend: got '", requested, "' for the device ", to_text(device), ", expected '", own,
            '\''));
}

void check_options(const InitOptions& o) {
  check_word("init", "backend", o.backend, {"auto", "nccl", "rccl", "mpi"});
  if (!(o.timeout > 0))
    fail(Errc::invalid_value, "init", text("timeout: got ", o.timeout, ", expected seconds > 0"));
}

// Divides the cores among the ranks of this host. It respects a thread count that the user has set,
// and the cores to which a launcher has bound the process.
void share_cores(int local_ranks) {
  if (local_ranks < 2 || system::variable("SPIRALTORCH_NUM_THREADS") ||
      thread_count() != usable_cores())
    return;
  const std::int64_t quota = group_limits().cores;
  const auto cores = static_cast<int>(quota > 0 ? quota : std::thread::hardware_concurrency());
  set_thread_count(std::clamp(cores / local_ranks, 1, usable_cores()));
}

SharedGroup world_of(const InitOptions& options) {
  const Launched launch = read_launch(options);
  const int local_rank = launch.local_rank.value_or(launch.seat.rank);
  const Membership member{launch.seat, local_rank, device_for(options, local_rank),
                          options.timeout};
  const std::string backend = backend_for(options.backend, member.device);
  const bool is_single = launch.seat.ranks == 1;
  if (is_single && (options.backend == "auto" || backend == "mpi")) return started(member, {}, {});
  if (const std::string why = backend == "mpi" ? "" : nccl_absence(member.device.type);
      !why.empty()) {
    if (is_single) return started(member, {}, {});
    fail(Errc::device, "init",
         text("lib", backend, " is not available (", why,
              "): install it, or use the back end 'mpi'"));
  }
  Rendezvous rendezvous = make_rendezvous(member, backend);
  if (!is_single) connect_ranks(member, launch, backend == "mpi", rendezvous);
  share_cores(launch.local_ranks);
  return group_of(member, rendezvous, nullptr, 0);
}

SharedGroup open_world() {
  const std::scoped_lock lock(groups().mutex);
  return groups().world && !groups().world->is_closed() ? groups().world : nullptr;
}

}  // namespace

Communicator::Communicator() : group_(started({}, {}, {})) {}

Communicator init(const InitOptions& options) {
  check_options(options);
  const auto alone = groups().starting.enter("init", "process");
  require(!is_initialized(), Errc::invalid_value, "init",
          "already initialised: current() returns the communicator, and close() ends it");
  const SharedGroup world = world_of(options);
  const std::scoped_lock lock(groups().mutex);
  groups().world = world;
  return Communicator(world);
}

Communicator Communicator::split(int color) const {
  check_count("split", "color", color, 0);
  SharedGroup out;
  group_->together("split", "", [&] {
    Packet own;
    own.put(color);
    std::vector<int> ranks;
    int rank = 0;
    for (Packet& from : group_->gather(own)) {
      if (from.take<int>() == color) ranks.push_back(rank);
      ++rank;
    }
    Membership member = group_->member();
    member.seat = {static_cast<int>(std::ranges::find(ranks, group_->rank()) - ranks.begin()),
                   static_cast<int>(ranks.size())};
    if (group_->transport() == nullptr) {
      out = started(member, {}, {});
      return;
    }
    const InterruptScope watching([&] { group_->check_sound(); });
    Rendezvous rendezvous = make_rendezvous(member, backend());
    connect_through_group(*group_, ranks.front(), rendezvous);
    out = group_of(member, rendezvous, group_->transport(), color);
  });
  return Communicator(out);
}

bool is_initialized() { return open_world() != nullptr; }

Communicator current() {
  const SharedGroup group = in_scope() ? in_scope() : open_world();
  return group ? Communicator(group) : Communicator();
}

std::shared_ptr<Group> current_group() {
  SharedGroup group = in_scope() ? in_scope() : open_world();
  return group && group->transport() != nullptr ? group : nullptr;
}

Scope::Scope(const Communicator& communicator)
    : outer_(std::exchange(in_scope(), communicator.group())) {}
Scope::~Scope() { in_scope() = std::move(outer_); }

}  // namespace spiraltorch::distributed
