#include <deque>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <sstream>
#include <tuple>

#include "base/cache_folder.hpp"
#include "base/per_process.hpp"
#include "ops/rank_device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/probe.hpp"
#include "system/file.hpp"

// Plans by problem, and the tables that tuning stored.
namespace spiraltorch {
namespace {

constexpr std::size_t kMemo = 1024;

using Key =
    std::tuple<RankKind, std::int64_t, std::int64_t, std::int64_t, std::string, std::string>;

struct Memo {
  std::mutex lock;
  std::map<Key, SharedPlan> plans;
  std::deque<Key> order;
  std::map<std::string, std::shared_ptr<const TuningTable>> tables;  // by fingerprint
  std::map<std::string, DeviceCaps> devices;                         // other than the CPU
  bool survives_fork() { return is_free_after_fork(lock); }

  SharedPlan find(const Key& key) {
    const std::scoped_lock held(lock);
    const auto found = plans.find(key);
    return found == plans.end() ? nullptr : found->second;
  }

  // The entry of `name`. A missing one is made outside the lock.
  template <class Value, class Make>
  Value cached(std::map<std::string, Value>& all, const std::string& name, Make make) {
    std::unique_lock held(lock);
    if (const auto found = all.find(name); found != all.end()) return found->second;
    held.unlock();
    Value made = make();
    held.lock();
    return all.emplace(name, std::move(made)).first->second;
  }

  // Returns the plan of another thread that was first.
  SharedPlan add(Key key, SharedPlan made) {
    const std::scoped_lock held(lock);
    if (!plans.emplace(key, made).second) return plans.at(key);
    order.push_back(std::move(key));
    if (order.size() > kMemo) {
      plans.erase(order.front());
      order.pop_front();
    }
    return made;
  }
};

Memo& memo() { return PerProcess<Memo>::get(); }

// Why a stored table cannot be used; empty where it can.
std::string unfit(const TuningTable& table, const std::string& wanted) {
  if (table.planner_version != kPlannerVersion) {
    return text("planner version ", table.planner_version, ", expected ", kPlannerVersion);
  }
  if (table.fingerprint != wanted) {
    return text("fingerprint ", table.fingerprint, ", expected ", wanted);
  }
  return {};
}

std::shared_ptr<const TuningTable> read_table(const std::string& path, const std::string& wanted) {
  std::ifstream in(system::path_of(path), std::ios::binary);
  if (!in) return nullptr;
  std::stringstream content;
  content << in.rdbuf();
  std::string problem;
  try {
    auto table = std::make_shared<TuningTable>(tuning_from_json(content.str()));
    problem = unfit(*table, wanted);
    if (problem.empty()) return table;
  } catch (const Error& e) {
    problem = e.what();
  }
  warn_device(text("tuning table ", path, " is ignored: ", problem));
  return nullptr;
}

}  // namespace

// Asking an absent device opens libraries: once.
DeviceCaps ranking::caps_of(DeviceId device) {
  if (device.is_cpu()) return find_backend(device.type)->driver->describe(device.index);
  Memo& m = memo();
  return m.cached(m.devices, to_text(device), [&] { return describe_device(device); });
}

RankPlan replace(const RankPlan& plan, const PlanOverrides& overrides) {
  return replace(plan, ranking::caps_of(plan->device), overrides);
}

std::string tuning_path(const DeviceCaps& caps) {
  const std::string folder = cache_folder();
  return folder.empty() ? std::string() : text(folder, "/rank-", fingerprint(caps), ".json");
}

std::shared_ptr<const TuningTable> tuning_table(const DeviceCaps& caps) {
  const std::string print = fingerprint(caps);
  Memo& m = memo();
  return m.cached(m.tables, print, [&] {
    const std::string path = tuning_path(caps);
    return path.empty() ? nullptr : read_table(path, print);
  });
}

void forget_plans() {
  Memo& m = memo();
  const std::scoped_lock lock(m.lock);
  m.plans.clear();
  m.order.clear();
  m.tables.clear();
  m.devices.clear();
}

SharedPlan ranking::memo_plan(const RankProblem& problem, const DeviceCaps& caps,
                              std::string_view requested) {
  Memo& m = memo();
  Key key{problem.kind, problem.rows,           problem.cols,
          problem.k,    std::string(requested), fingerprint(caps)};
  if (SharedPlan found = m.find(key)) return found;
  const auto table = caps.available ? tuning_table(caps) : nullptr;
  return m.add(std::move(key),
               std::make_shared<const RankPlan>(plan(problem, caps, requested, table.get())));
}

// A GPU's description is cached as long as the plans are, so its name can replace the fingerprint.
SharedPlan ranking::memo_plan(const RankProblem& problem, DeviceId gpu) {
  Key key{problem.kind, problem.rows, problem.cols, problem.k, to_text(gpu), ""};
  if (SharedPlan found = memo().find(key)) return found;
  return memo().add(std::move(key), memo_plan(problem, caps_of(gpu), to_text(gpu)));
}

SharedPlan plan_for(const RankProblem& problem, std::string_view device) {
  const DeviceId wanted = requested_device("plan", device);
  return ranking::memo_plan(
      problem, lacks_metal("plan", device) ? template_caps(wanted) : ranking::caps_of(wanted),
      device);
}

}  // namespace spiraltorch
