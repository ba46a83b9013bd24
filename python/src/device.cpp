#include "device.hpp"

#include <cstdint>
#include <optional>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/runtime/probe.hpp>
#include <string>
#include <vector>

namespace {

nb::object or_none(const std::string& text) { return text.empty() ? nb::none() : nb::cast(text); }

nb::object or_none(std::int64_t number) { return number == 0 ? nb::none() : nb::cast(number); }

AnyDict describe_device(const std::optional<std::string>& device) {
  return caps_dict(unlocked([&] { return st::describe_device(device.value_or("auto")); }));
}

nb::typed<nb::list, AnyDict> devices() {
  const auto found = unlocked([] {
    std::vector<st::DeviceCaps> all;
    for (const st::DeviceId device : st::available_devices()) {
      all.push_back(st::describe_device(device));
    }
    return all;
  });
  nb::list out;
  for (const st::DeviceCaps& caps : found) out.append(caps_dict(caps));
  return out;
}

AnyDict hip_probe() {
  const st::HipProbe probe = unlocked([] { return st::hip_probe(); });
  nb::list found;
  for (const st::HipDevice& device : probe.devices) {
    nb::dict d;
    d["id"] = device.id;
    d["name"] = device.name;
    d["multi_node"] = device.multi_node;
    found.append(d);
  }
  nb::dict out;
  out["available"] = probe.available;
  out["initialized"] = probe.initialized;
  out["simulated"] = probe.simulated;
  out["error"] = or_none(probe.error);
  out["devices"] = found;
  return out;
}

}  // namespace

nb::dict caps_dict(const st::DeviceCaps& caps) {
  nb::dict libraries;
  for (const st::LibraryStatus& library : caps.libraries) {
    const bool is_silent = library.usable && library.text.empty();
    libraries[library.name.c_str()] = is_silent ? "version unknown" : library.text;
  }
  nb::dict d;
  d["backend"] = std::string(st::backend_name(caps.device.type));
  d["lane_width"] = caps.lane_width;
  d["max_workgroup"] = caps.max_workgroup;
  d["subgroup"] = caps.subgroup;
  d["shared_mem_per_workgroup"] = or_none(caps.shared_bytes);
  d["device"] = st::to_text(caps.device);
  d["available"] = caps.available;
  d["source"] = caps.queried ? "queried" : "template";
  d["name"] = or_none(caps.name);
  d["driver"] = or_none(caps.driver);
  d["arch"] = or_none(caps.arch);
  d["compute_units"] = or_none(caps.compute_units);
  d["memory_bytes"] = or_none(caps.memory_bytes);
  d["cache_bytes"] = or_none(caps.cache_bytes);
  d["libraries"] = libraries;
  d["fingerprint"] = st::fingerprint(caps);
  d["error"] = or_none(caps.error);
  return d;
}

void bind_device(nb::module_& m) {
  m.def(
      "describe_device", describe_device, "device"_a = nb::none(),
      "The properties of a device and of its run-time libraries, as a dict; where it is absent,\n"
      "the numbers to plan with and the reason in \"error\". None means \"auto\". Never warns.\n\n"
      ">>> describe_device(\"cpu\")[\"available\"]\n"
      "True");
  m.def(
      "free_unused_memory",
      [](const std::string& device) {
        const st::DeviceId id = st::resolve_device("free_unused_memory", device);
        const Unlock unlock;
        st::free_unused_memory(id);
      },
      "device"_a = "cpu", "Gives back the memory that a device keeps for its next tensors.");
  m.def(
      "host_detours",
      [](const std::optional<std::string>& device) {
        const Unlock unlock;
        return st::host_detours(st::requested_device("host_detours", device.value_or("auto")));
      },
      "device"_a = nb::none(),
      "How many operations went over the host so far because the device lacks a kernel for them.\n"
      "The first of each kind warns. None means \"auto\".\n\n"
      ">>> host_detours(\"cpu\")\n0");
  m.def("devices", devices, "Descriptions of the devices that are available here.");
  m.def(
      "hip_probe", hip_probe,
      "Whether HIP is here: the devices its runtime reports, else what the environment hints at.\n"
      "Hints never make HIP executable.");
}
