#include <unistd.h>

#include <array>
#include <atomic>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/philox.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/runtime/backend.hpp>
#include <spiraltorch/runtime/parallel.hpp>
#include <spiraltorch/runtime/precision.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <string>
#include <vector>

#include "bind.hpp"
#include "rank.hpp"

namespace {

PyObject* warnings_module = nullptr;  // never released, since any thread may warn until the end

// With warnings turned into errors, the exception travels to the caller.
void python_warning(std::string_view message) {
  static constexpr std::array kClasses{"SpiralTorchWarning", "UsageWarning", "DataWarning",
                                       "ModelWarning", "DeviceWarning"};  // as `WarningCategory`
  const Lock lock;
  const nb::handle module = warnings_module;
  module.attr("warn")(message,
                      module.attr(kClasses[static_cast<std::size_t>(st::warning_category())]));
}

// Whether Python runs its signal handlers on this thread. Another one needs no lock for that, which
// the main thread may hold for long.
bool handles_signals() {
  static std::atomic<unsigned long> main_thread{0};
  static std::atomic<pid_t> of_process{0};  // a fork makes its thread the main one
  if (of_process.load() != ::getpid()) {
    const Lock lock;
    // Not imported here, since Python loses a Ctrl-C that arrives as an import ends. Until a
    // program imports it, no other thread holds the lock.
    const nb::handle threading = PyDict_GetItemString(PyImport_GetModuleDict(), "threading");
    if (!threading.is_valid() || !nb::hasattr(threading, "main_thread")) return true;
    const nb::object main = threading.attr("main_thread")();
    main_thread.store(nb::cast<unsigned long>(main.attr("ident")));
    of_process.store(::getpid());
  }
  return main_thread.load() == PyThread_get_thread_ident();
}

// Calls Python's signal handlers on the thread that runs them; throws what they raise. A thread
// that holds the interpreter's lock is within Python, which looks for them itself.
void look_for_signals() {
  if (!Free::now() || !handles_signals()) return;
  const Lock lock;
  if (PyErr_CheckSignals() != 0) nb::raise_python_error();
}

}  // namespace

void bind_runtime(nb::module_& m) {
  st::set_interrupt_check(look_for_signals);
  warnings_module = nb::module_::import_("spiraltorch._warnings").release().ptr();
  st::set_warning_handler(python_warning);
  m.def(
      "backends",
      [] {
        std::vector<std::string> names;
        for (const auto& b : st::backends()) names.emplace_back(b.name);
        return names;
      },
      "Names of the back ends this build contains.");
  m.def(
      "manual_seed", [](nb::int_ seed) { st::manual_seed(word("manual_seed", "seed", seed)); },
      "seed"_a, "Resets the process-wide random numbers to `seed`, 0 <= seed < 2**64.");
  m.def(
      "rng_state",
      [] {
        const st::PhiloxState state = st::rng_state();
        return std::pair(state.seed, state.block);
      },
      "(seed, next block) of the process-wide random numbers.");
  m.def(
      "set_rng_state",
      [](Given<"tuple[int, int]"> state) {
        if (PyTuple_Check(state.ptr()) == 0 || nb::len(state) != 2) {
          throw nb::type_error("[set_rng_state] state: expected a tuple (seed, block)");
        }
        st::set_rng_state(
            {word("set_rng_state", "state", state[0]), word("set_rng_state", "state", state[1])});
      },
      "state"_a, "Brings the random numbers where rng_state() was.");
  m.def("set_strict", st::set_strict, "strict"_a,
        "Whether an absent device or kernel is an error instead of the CPU with a warning.\n\n"
        "Strict mode also refuses to copy an operand between the CPU and a GPU, and to copy a\n"
        "tensor from a GPU for a NumPy function.");
  m.def("is_strict", st::is_strict, "Whether an absent device or kernel is an error.");
  m.def("allow_tf32", st::allow_tf32, "allowed"_a,
        "Whether large matrix products on NVIDIA GPUs may round their factors to TF32.\n\n"
        "They are several times as fast then, and accurate to about three digits. It is off at "
        "first.");
  m.def("is_tf32_allowed", st::is_tf32_allowed, "What allow_tf32 has set.");
  m.def("num_threads", st::thread_count, "Host threads that computations use.");
  m.def("set_num_threads", st::set_thread_count, "count"_a,
        "Sets the number of host threads, 1 to 1024.");
  m.def("is_grad_enabled", st::grad_enabled, "Whether operations on tracked tensors are recorded.");
  m.def("_set_grad_enabled", st::set_grad_enabled, "enabled"_a);
  m.def("_expect_leaks", [] { nb::set_leak_warnings(false); });  // at the interpreter's end
}
