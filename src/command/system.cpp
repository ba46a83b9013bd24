// Commands for data sets and hardware: `wordnet`, `devices` and `tune`.
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "command/built_in.hpp"
#include "command/commands.hpp"
#include "command/device_check.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/device.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/probe.hpp"
#include "system/file.hpp"

namespace spiraltorch::command {
namespace {

struct WordnetArguments {
  std::string subtree, out;
  std::optional<std::string> database{};
  bool json = false;
};

// Returns the path of index.noun, which is read with data.noun although no argument names it.
std::string index_beside(const std::string& data) {
  return system::text_of(system::path_of(data).parent_path() / "index.noun");
}

int wordnet(const WordnetArguments& a) {
  constexpr std::string_view kOtherFormats = ".csv .json .dot .gv .graphml .nwk .newick .tree .tre";
  check_extension("--out", a.out, text(".tsv .tab .txt ", kOtherFormats));
  check_out(a.out);
  if (a.database && is_same_file(a.out, index_beside(*a.database))) {
    throw Failure(text("--out: got '", a.out, "', the database's index, expected another file"));
  }
  Hierarchy hierarchy = Hierarchy::wordnet_nouns(a.database);
  if (!a.subtree.empty()) hierarchy = hierarchy.subtree(a.subtree);
  {
    const GracefulInterrupt graceful;
    has_extension(a.out, kOtherFormats) ? hierarchy.write(a.out) : hierarchy.write_tsv(a.out);
  }
  const std::size_t edges = hierarchy.edges().size();
  if (a.json) {
    print_json({{"nodes", hierarchy.len()}, {"edges", edges}, {"out", a.out}});
  } else {
    print(text(hierarchy.len(), " nodes, ", edges, " edges: ", printable(a.out), '\n'));
  }
  return kDone;
}

// Lists the devices. Drivers write to standard error when they are first queried.
std::vector<DeviceCaps> devices_here() {
  const Silence graphics;
  std::vector<DeviceCaps> out;
  for (const DeviceId device : available_devices()) out.push_back(describe_device(device));
  return out;
}

Json or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }
Json or_null(std::int64_t number) { return number == 0 ? Json() : Json(number); }

Json facts_of(const DeviceCaps& caps) {
  Json libraries = Json::object();
  for (const LibraryStatus& library : caps.libraries) {
    const bool is_silent = library.usable && library.text.empty();
    libraries.set(library.name, is_silent ? "version unknown" : library.text);
  }
  return {{"backend", backend_name(caps.device.type)},
          {"lane_width", caps.lane_width},
          {"max_workgroup", caps.max_workgroup},
          {"subgroup", caps.subgroup},
          {"shared_mem_per_workgroup", or_null(caps.shared_bytes)},
          {"device", to_text(caps.device)},
          {"available", caps.available},
          {"source", caps.queried ? "queried" : "template"},
          {"name", or_null(caps.name)},
          {"driver", or_null(caps.driver)},
          {"arch", or_null(caps.arch)},
          {"compute_units", or_null(caps.compute_units)},
          {"memory_bytes", or_null(caps.memory_bytes)},
          {"cache_bytes", or_null(caps.cache_bytes)},
          {"libraries", libraries},
          {"fingerprint", fingerprint(caps)},
          {"error", or_null(caps.error)}};
}

std::string device_line(const DeviceCaps& caps) {
  std::string facts = caps.arch.empty() ? "" : caps.arch + ", ";
  facts += text(caps.compute_units, caps.device.is_cpu() ? " cores" : " units");
  if (caps.memory_bytes > 0) {
    facts += text(", ", fixed(static_cast<double>(caps.memory_bytes) / (1 << 30), 0), " GiB");
  }
  return text(left(to_text(caps.device), 8), ' ', caps.name, "  ", facts, '\n');
}

Json backend_names() {
  Json names = Json::array();
  for (const BackendInfo& backend : backends()) names.push_back(backend.name);
  return names;
}

int devices(bool json) {
  Json all = Json::array();
  for (const DeviceCaps& caps : devices_here()) {
    json ? (void)all.push_back(facts_of(caps)) : print(device_line(caps));
  }
  if (json) print_json({{"backends", backend_names()}, {"devices", all}});
  return kDone;
}

// Prints device by device, so that the report so far survives a driver crash.
int check_devices(bool json) {
  const auto say = [json](const auto&... parts) {
    if (!json) print(text(parts...));
  };
  Json all = Json::array(), unavailable = Json::object();
  bool passed = true;

  // Describe and test each device.
  say("SpiralTorch ", built_in::kVersion, '\n');
  for (const DeviceCaps& caps : devices_here()) {
    say('\n', device_line(caps));
    if (!caps.driver.empty()) say("  ", left("driver", 16), caps.driver, '\n');
    for (const LibraryStatus& library : caps.libraries) {
      say("  ", left(library.name, 15), ' ', library.text, '\n');
    }
    Json facts = facts_of(caps), checks = Json::array();
    for (const auto& [name, ok, detail] : check_device(caps.device)) {
      say("  ", left(name, 16), ok ? "ok      " : "FAILED  ", detail, '\n');
      checks.push_back({{"name", name}, {"passed", ok}, {"detail", detail}});
      passed = passed && ok;
    }
    facts.set("checks", checks);
    all.push_back(facts);
  }

  // Explain why the other back ends are not available.
  say('\n');
  for (const BackendInfo& backend : backends()) {
    const DeviceStatus status = device_status({backend.type, 0});
    if (status.available) continue;
    say(backend.name, " is not available: ", status.reason, '\n');
    unavailable.set(std::string(backend.name), status.reason);
  }

  // Print the summary.
  say(passed ? "All checks passed.\n" : "Some checks FAILED.\n");
  if (json) {
    print_json({{"version", built_in::kVersion},
                {"backends", backend_names()},
                {"devices", all},
                {"unavailable", unavailable},
                {"passed", passed}});
  }
  return passed ? kDone : kFailed;
}

struct DevicesArguments {
  bool check = false, json = false;
};

struct TuneArguments {
  TuneOptions options{};
  bool json = false;
};

int tune_here(const TuneArguments& a) {
  (void)devices_here();
  const TuneReport report = tune(a.options);
  const std::size_t entries = report.table.entries.size();
  if (a.json) {
    print_json({{"path", report.path},
                {"fingerprint", report.table.fingerprint},
                {"problems", report.problems},
                {"entries", entries}});
  } else {
    print(text(report.problems, " problems measured, ", entries,
               " size classes where another algorithm beats the rules: ", printable(report.path),
               '\n'));
  }
  return kDone;
}

constexpr const char* kJson = "print the results as JSON";

}  // namespace

void add_system(Parser& parser) {
  const auto w = std::make_shared<WordnetArguments>();
  CLI::App& wordnet_command =
      parser.add("wordnet", "extract WordNet's nouns, or a subtree, as an edge list",
                 {"wordnet --subtree mammal.n.01 -o mammals.tsv"}, [w] { return wordnet(*w); });
  option(wordnet_command, "--subtree", "NODE", "for example mammal.n.01", w->subtree);
  FileArguments& files = parser.files();
  files.input(
      option(wordnet_command, "--database", "PATH", "data.noun, or its folder", w->database));
  files
      .output(option(wordnet_command, "--out", "PATH",
                     "the output file: TSV, or the format of its extension", w->out))
      ->required();
  wordnet_command.add_flag("--json", w->json, kJson);

  const auto d = std::make_shared<DevicesArguments>();
  CLI::App& devices_command =
      parser.add("devices", "list the available devices", {"devices", "devices --check"},
                 [d] { return d->check ? check_devices(d->json) : devices(d->json); });
  devices_command.add_flag("--check", d->check, "test each device and print a report");
  devices_command.add_flag("--json", d->json, kJson);

  const auto t = std::make_shared<TuneArguments>();
  CLI::App& tune_command =
      parser.add("tune", "benchmark the top-k algorithms on this machine and cache the fastest",
                 {"tune --device cpu --budget 30"}, [t] { return tune_here(*t); });
  option(tune_command, "--device", "cpu|cuda|hip|wgpu|mps|auto", "the device to tune (auto)",
         t->options.device);
  option(tune_command, "--budget", "SECONDS", "the time limit in seconds (60)",
         t->options.budget_seconds, real);
  tune_command.add_flag("--reset", t->options.reset, "discard earlier measurements");
  tune_command.add_flag("--json", t->json, kJson);
}

}  // namespace spiraltorch::command
