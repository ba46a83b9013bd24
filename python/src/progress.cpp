#include <algorithm>
#include <iterator>
#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/progress.hpp>
#include <spiraltorch/base/text.hpp>
#include <vector>

#include "arrays.hpp"

using st::CallProgress;

namespace {

// The progress callback and interval of a `with` block. A thread that ends keeps no reference to
// them.
struct Report {
  std::shared_ptr<nb::object> function;
  st::TimeSpan every;

  void operator()(const CallProgress& progress) const {
    const Lock lock;
    (*function)(progress);
  }
};

struct Scope {
  std::shared_ptr<const Report> report;
};

struct Watched {
  std::vector<std::shared_ptr<const Report>> reports;  // This thread's open blocks, innermost last.
  bool now = false;                                    // whether this thread is in a monitored call
};
Watched& watched() {
  thread_local Watched here;
  return here;
}

// A progress scope for one monitored call. Each call has its own scope, because C++ scopes must be
// strictly nested and Python's `with` blocks need not be.
struct Watch : NonCopyable {
  explicit Watch(const std::shared_ptr<const Report>& report)
      : scope([report](const CallProgress& progress) { (*report)(progress); }, report->every) {
    watched().now = true;
  }
  ~Watch() { watched().now = false; }
  st::ProgressScope scope;
};

void make_scope(Scope* self, Given<"collections.abc.Callable[[CallProgress], typing.Any]"> report,
                double every) {
  if (PyCallable_Check(report.ptr()) == 0) {
    throw nb::type_error("[ProgressScope] report: expected a callable");
  }
  constexpr double kLongest = 1e6;
  if (!(every >= 0 && every <= kLongest)) {
    st::fail(st::Errc::invalid_value, "ProgressScope",
             st::text("every: got ", every, ", expected seconds, 0 to ", kLongest));
  }
  new (self) Scope{std::make_shared<const Report>(
      Report{keep_alive(nb::borrow<nb::object>(report)), st::TimeSpan(every)})};
}

// The garbage collector may follow the callback only while no open block shares it.
int traverse_scope(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  if (!nb::inst_ready(self)) return 0;
  const auto& report = nb::inst_ptr<Scope>(self)->report;
  if (report.use_count() == 1) Py_VISIT(report->function->ptr());
  return 0;
}

PyType_Slot scope_slots[] = {{Py_tp_traverse, reinterpret_cast<void*>(&traverse_scope)},
                             {0, nullptr}};

}  // namespace

std::shared_ptr<void> watch_call() {
  const Watched& here = watched();
  if (here.reports.empty() || here.now) return {};
  return std::make_shared<Watch>(here.reports.back());
}

void bind_progress(nb::module_& m) {
  nb::class_<CallProgress>(m, "CallProgress", "The progress of a long call.")
      .def_ro("call", &CallProgress::call, "The name of the call, such as 'evaluate'.")
      .def_ro("done", &CallProgress::done, "The number of finished parts.")
      .def_ro("total", &CallProgress::total, "The number of parts; 0 if it is unknown.")
      .def_ro("seconds", &CallProgress::seconds, "Seconds since the call began.")
      .def_ro("seconds_left", &CallProgress::seconds_left,
              "The estimated remaining seconds, or None.")
      .def("__repr__", [](const CallProgress& p) { return st::to_text(p); });
  nb::class_<Scope>(m, "ProgressScope",
                    "Within `with`, `report` is called every `every` seconds with the CallProgress "
                    "of this thread's long call. An exception from `report` ends the call.\n\n"
                    "    with ProgressScope(lambda p: print(p.call, p.done, p.total)):\n"
                    "        embedding.evaluate(tree)",
                    nb::type_slots(scope_slots))
      .def("__init__", make_scope, "report"_a, "every"_a = 0.1)
      .def(
          "__enter__", [](nb::handle self)->Result<"ProgressScope"> {
            watched().reports.push_back(nb::cast<const Scope&>(self).report);
            return nb::borrow(self);
          },
          "Starts reporting the progress of this thread's calls.")
      .def(
          "__exit__",
          [](const Scope& self, const nb::args&) {
            auto& reports = watched().reports;
            const auto last = std::find(reports.rbegin(), reports.rend(), self.report);
            if (last != reports.rend()) reports.erase(std::next(last).base());
          },
          nb::sig(kExit), "Restores the outer scope, if there is one.");
}
