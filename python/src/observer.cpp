// nanobind calls each function through one of a few dispatchers, whose address is stored in the
// function object for the vectorcall protocol. On import, that address is replaced by a dispatcher
// from this file, which tests one integer and forwards the call. Starting a recording therefore
// replaces nothing, and does not affect other threads.
#include "observer.hpp"

#include <array>
#include <cstddef>
#include <cstring>
#include <utility>

namespace {

using Dispatcher = PyObject* (*)(PyObject*, PyObject* const*, std::size_t, PyObject*);

struct Observation {
  PyObject* recorder = nullptr;
  bool is_active = false;  // false inside an observed call, whose own calls are not reported
};

int observations = 0;  // counts all threads; guarded by the GIL
thread_local Observation observation;

class ObservationScope : NonCopyable {
 public:
  ObservationScope(PyObject* recorder, bool is_active)
      : before_(std::exchange(observation, {recorder, is_active})) {
    ++observations;
  }
  ~ObservationScope() {
    --observations;
    observation = before_;
  }

 private:
  Observation before_;
};

// Delegates a call to the recorder, which runs it and returns its result.
[[gnu::noinline]] PyObject* report_call(PyObject* function, PyObject* const* arguments,
                                        std::size_t flagged_count, PyObject* names) noexcept try {
  const ObservationScope inside(observation.recorder, false);
  const std::size_t count = flagged_count & (SIZE_MAX >> 2);  // the top two bits are flags
  nb::list positional;
  for (std::size_t i = 0; i < count; ++i) positional.append(nb::handle(arguments[i]));
  nb::dict keywords;
  for (Py_ssize_t i = 0; names != nullptr && i < PyTuple_Size(names); ++i) {
    keywords[nb::handle(PyTuple_GetItem(names, i))] = nb::handle((arguments + count)[i]);
  }
  const nb::handle recorder(observation.recorder);
  return recorder.attr("on_call")(nb::handle(function), positional, keywords).release().ptr();
} catch (nb::python_error& error) {
  error.restore();
  return nullptr;
} catch (const std::exception&) {
  return PyErr_NoMemory();
}

constexpr std::size_t kMostDispatchers = 12;
std::array<Dispatcher, kMostDispatchers> original_dispatchers{};

template <std::size_t i>
PyObject* observed(PyObject* function, PyObject* const* arguments, std::size_t count,
                   PyObject* names) noexcept {
  if (observations > 0 && observation.is_active) [[unlikely]] {
    return report_call(function, arguments, count, names);
  }
  return original_dispatchers[i](function, arguments, count, names);
}

constexpr auto kObservedDispatchers = []<std::size_t... i>(std::index_sequence<i...>) {
  return std::array<Dispatcher, kMostDispatchers>{observed<i>...};
}(std::make_index_sequence<kMostDispatchers>());

Dispatcher& dispatcher_of(nb::handle function) {
  return *reinterpret_cast<Dispatcher*>(reinterpret_cast<PyVarObject*>(function.ptr()) + 1);
}

void add_hook(nb::handle function) {
  Dispatcher& own = dispatcher_of(function);
  for (std::size_t i = 0; i < kMostDispatchers; ++i) {
    if (own == kObservedDispatchers.at(i)) return;  // already hooked under another name
    if (original_dispatchers.at(i) == nullptr) original_dispatchers.at(i) = own;
    if (original_dispatchers.at(i) != own) continue;
    own = kObservedDispatchers.at(i);
    return;
  }
  throw nb::import_error("nanobind has more dispatchers than the recorder expects");
}

// Checks the dispatcher's location against the vectorcall offset member, if Python exposes it.
void check_layout(nb::handle function) {
  const auto own = reinterpret_cast<std::intptr_t>(dispatcher_of(function));
  if (nb::cast<std::intptr_t>(nb::getattr(function, "__vectorcalloffset__", nb::int_(own))) !=
      own) {
    throw nb::import_error("nanobind's functions have another layout than the recorder expects");
  }
}

void add_hooks(nb::module_& m) {
  const nb::object function = m.attr("_observe"), method = m.attr("Tensor").attr("relu");
  check_layout(function);
  check_layout(method);
  const auto hook = [&](nb::handle member) {
    if (member.type().is(function.type()) || member.type().is(method.type())) add_hook(member);
  };

  // A module's `__call__` is not hooked: it only calls `forward`, which may be Python code.
  const nb::object call = m.attr("Module").attr("__call__");
  const nb::str getter("fget"), setter("fset");
  for (const nb::handle thing : nb::borrow<nb::dict>(m.attr("__dict__")).values()) {
    hook(thing);
    if (!nb::type_check(thing) || !nb::hasattr(thing, "__dict__")) continue;
    for (const nb::handle member : thing.attr("__dict__").attr("values")()) {
      if (member.type().ptr() == reinterpret_cast<PyObject*>(&PyProperty_Type)) {
        hook(member.attr(getter));
        hook(member.attr(setter));
      } else if (!member.is(call)) {
        hook(member);
      }
    }
  }
}

}  // namespace

nb::handle thread_recorder() noexcept { return observations > 0 ? observation.recorder : nullptr; }

void observe_export(PyObject* object) noexcept {
  if (observations == 0 || !observation.is_active) return;
  const ObservationScope inside(observation.recorder, false);
  PyObject* result = PyObject_CallMethod(observation.recorder, "on_export", "(O)", object);
  if (result == nullptr) PyErr_WriteUnraisable(object);
  Py_XDECREF(result);
}

void bind_observer(nb::module_& m) {
  m.def(
      "_observe",
      [](nb::handle recorder, const nb::callable& function, const nb::tuple& arguments) {
        const ObservationScope scope(recorder.ptr(), true);
        return function(*arguments);
      },
      "recorder"_a, "function"_a, "arguments"_a,
      "Calls the function, and reports its calls of the core to the recorder.");
  add_hooks(m);
}
