#include <string>
#include <tuple>

#include "arrays.hpp"
#include "rank.hpp"
#include "train.hpp"

using st::BandEnergy;
using st::RoundtableSchedule;
using st::Tensor;

namespace {

void construct(RoundtableSchedule* self, std::int64_t rows, std::int64_t cols, std::int64_t top_k,
               std::int64_t mid_k, std::int64_t bottom_k, double here_tolerance,
               GivenBandWeights weights, std::optional<std::string> device, const std::string& by) {
  new (self) RoundtableSchedule(rows, cols,
                                {top_k, mid_k, bottom_k, here_tolerance, band_weights_of(weights),
                                 device.value_or("auto"), band_by_of(by)});
}

const char* name_of(st::BandBy by) { return by == st::BandBy::row ? "row" : "entry"; }

int visit_weights(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  if (nb::inst_ready(self)) Py_VISIT(function_of(*nb::inst_ptr<RoundtableSchedule>(self)));
  return 0;
}

// A function can let go of what it refers to, so the schedule need not.
PyType_Slot schedule_slots[] = {{Py_tp_traverse, reinterpret_cast<void*>(visit_weights)},
                                {0, nullptr}};

using Weights = Result<
    "tuple[float, float, float] | "
    "collections.abc.Callable[[BandEnergy], tuple[float, float, float]]">;

Weights weights_of_schedule(const RoundtableSchedule& s) {
  const auto& weights = s.options().weights;
  if (const auto* fixed = std::get_if<st::BandWeights>(&weights)) {
    return nb::make_tuple((*fixed)[0], (*fixed)[1], (*fixed)[2]);
  }
  const auto function = std::get<st::BandWeighting>(weights);
  return nb::cpp_function([function](const BandEnergy& energy) {
    const st::BandWeights out = function(energy);
    return nb::make_tuple(out[0], out[1], out[2]);
  });
}

// The constructor's arguments.
using ScheduleState = std::tuple<std::int64_t, std::int64_t, std::int64_t, std::int64_t,
                                 std::int64_t, double, Weights, std::string, std::string>;

ScheduleState schedule_state(const RoundtableSchedule& s) {
  const st::RoundtableOptions& o = s.options();
  return {
      s.rows(), s.cols(),     o.top_k, o.mid_k, o.bottom_k, o.here_tolerance, given_weights_of(s),
      o.device, name_of(o.by)};
}

void set_schedule_state(RoundtableSchedule& self, const ScheduleState& state) {
  const auto& [rows, cols, top_k, mid_k, bottom_k, tolerance, weights, device, by] = state;
  new (&self) RoundtableSchedule(
      rows, cols,
      {top_k, mid_k, bottom_k, tolerance, band_weights_of(weights), device, band_by_of(by)});
}

void bind_energy(nb::module_& m) {
  nb::class_<BandEnergy>(m, "BandEnergy", "Sums of |g| over a gradient's bands.")
      .def(nb::init<double, double, double>(), "above"_a = 0.0, "here"_a = 0.0, "beneath"_a = 0.0)
      .def_rw("above", &BandEnergy::above, nb::for_setter("value"_a), "Of the largest entries.")
      .def_rw("here", &BandEnergy::here, nb::for_setter("value"_a), "Of the rest.")
      .def_rw("beneath", &BandEnergy::beneath, nb::for_setter("value"_a),
              "Of the smallest entries.")
      .def("l1", &BandEnergy::l1, "Their sum.")
      .def("norm", &BandEnergy::norm, "Their fractions of the sum; thirds if it is 0.")
      .def(
          "__iter__",
          [](const BandEnergy& e) -> nb::typed<nb::iterator, nb::float_> {
            return nb::iter(nb::make_tuple(e.above, e.here, e.beneath));
          },
          "above, here, beneath.")
      .def(
          "__eq__", [](const BandEnergy& a, const BandEnergy& b) { return a == b; },
          nb::is_operator(), nb::sig(kEquals))
      .def("__hash__",
           [](const BandEnergy& e) { return nb::hash(nb::make_tuple(e.above, e.here, e.beneath)); })
      .def("__repr__", &BandEnergy::repr);
}

}  // namespace

void bind_roundtable(nb::module_& m) {
  bind_energy(m);
  nb::class_<RoundtableSchedule> c(
      m, "RoundtableSchedule",
      "Splits a loss' gradient by size into Above, Here and Beneath and weights the bands.",
      nb::type_slots(schedule_slots));
  c.def("__init__", construct, "rows"_a, "cols"_a, "top_k"_a = 8, "mid_k"_a = 8, "bottom_k"_a = 8,
        "here_tolerance"_a = 1e-5, "weights"_a = nb::make_tuple(1.0, 1.0, 1.0),
        "device"_a = nb::none(), "by"_a = "entry");
  c.def_prop_ro("rows", &RoundtableSchedule::rows, "Rows that the plans are for.");
  c.def_prop_ro("cols", &RoundtableSchedule::cols, "Columns that the plans are for.");
  c.def_prop_ro("top_k", [](const RoundtableSchedule& s) { return s.options().top_k; });
  c.def_prop_ro(
      "mid_k", [](const RoundtableSchedule& s) { return s.options().mid_k; },
      "The k of the midk plan in `plans`. It does not change the bands.");
  c.def_prop_ro("bottom_k", [](const RoundtableSchedule& s) { return s.options().bottom_k; });
  c.def_prop_ro("here_tolerance",
                [](const RoundtableSchedule& s) { return s.options().here_tolerance; });
  c.def_prop_ro("weights", weights_of_schedule, "(above, here, beneath), or a callable.");
  c.def_prop_ro(
      "by", [](const RoundtableSchedule& s) { return name_of(s.options().by); },
      "What the bands hold: \"entry\" of the gradient, or \"row\" for whole samples.");
  c.def_prop_ro(
      "plans", [](const RoundtableSchedule& s)->Result<"tuple[RankPlan, RankPlan, RankPlan]"> {
        const auto& plans = s.plans();
        return nb::make_tuple(PyRankPlan{plans[0]}, PyRankPlan{plans[1]}, PyRankPlan{plans[2]});
      },
      "The rank plans of TopK, MidK and BottomK.");
  c.def("with_weights", &RoundtableSchedule::with_weights, "above"_a, "here"_a, "beneath"_a,
        "The same schedule with other weights.");
  c.def(
      "split",
      [](const RoundtableSchedule& s,
         const Tensor& gradient) -> nb::typed<nb::tuple, Tensor, Tensor, Tensor> {
        const auto parts = unlocked([&] { return s.split(gradient); });
        return nb::make_tuple(parts[0], parts[1], parts[2]);
      },
      "gradient"_a, "(above, here, beneath) of the gradient's shape; they add up to it exactly.");
  c.def("band_energy", &RoundtableSchedule::band_energy, "gradient"_a, Unlocked(),
        "Sums of |g| over the bands.");
  c.def("__getstate__", schedule_state);
  c.def("__setstate__", set_schedule_state);
  c.def("__repr__", &RoundtableSchedule::repr);
}
