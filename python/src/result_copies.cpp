// Pickles and copies of plain results, as nested tuples of their fields. Stored pickles depend on
// the order of these fields.
#include <nanobind/stl/map.h>

#include <spiraltorch/classify/report.hpp>
#include <spiraltorch/data/table.hpp>
#include <spiraltorch/data/table_encoding.hpp>
#include <spiraltorch/embed/vectors.hpp>
#include <spiraltorch/nn/module.hpp>
#include <spiraltorch/sot/plan.hpp>
#include <spiraltorch/train/confusion.hpp>
#include <spiraltorch/train/fit_table.hpp>
#include <spiraltorch/train/learning_curve.hpp>
#include <spiraltorch/train/prediction.hpp>
#include <spiraltorch/zspace/resonance.hpp>
#include <tuple>
#include <type_traits>

#include "barycenter.hpp"
#include "rank.hpp"
#include "train.hpp"

// A structured binding must name all fields, so adding a field to a result is a compile error until
// the field is listed here.
#define SPIRALTORCH_FIELDS(Type, ...)                                \
  static auto of(Type& x) { /* NOLINT(bugprone-macro-parentheses) */ \
    auto& [__VA_ARGS__] = x;                                         \
    return std::tie(__VA_ARGS__);                                    \
  }

namespace spiraltorch {
struct ResultFields;
}

/// `of` returns references to a result's fields, and `blank` creates an empty result to fill in.
struct spiraltorch::ResultFields {
  SPIRALTORCH_FIELDS(LazyBarycenter, known, densities, weights, options, progress)
  SPIRALTORCH_FIELDS(LazyStage, result, index)
  SPIRALTORCH_FIELDS(BarycenterIntermediate, alpha, density, energy, entropy, objective)
  SPIRALTORCH_FIELDS(ZSpaceBarycenter, density, energy, entropy, coupling, objective, weight,
                     stages, weights)
  static auto of(BarycenterOptions& x) {  // `energies` is set for each solve, and is not stored
    auto& [gamma, beta, coupling, mode, positions, reweight, stages, energies] = x;
    return std::tie(gamma, beta, coupling, mode, positions, reweight, stages);
  }
  SPIRALTORCH_FIELDS(DifferentialResonance, seed, values, outputs, unexplained, mixes_rows)
  SPIRALTORCH_FIELDS(Launch, kernel, grid, block, shared_bytes)
  SPIRALTORCH_FIELDS(RankResult, values, indices, plan, trace)
  SPIRALTORCH_FIELDS(SpiralBlock, index, length, position, phase, reflection)
  SPIRALTORCH_FIELDS(SoT3DStep, index, angle, radius, re, im, height, z, bend, macro, meso, micro)
  SPIRALTORCH_FIELDS(MacroSummary, index, start, length, ideal, reflection, gain, curvature)
  SPIRALTORCH_FIELDS(nn::LoadReport, missing, unexpected)
  SPIRALTORCH_FIELDS(dataset::EncodedColumn, name, kind, first, width, categories, indices)
  SPIRALTORCH_FIELDS(dataset::EncodedTarget, name, classes, mean, deviation)
  SPIRALTORCH_FIELDS(dataset::TableColumn, name, kind, missing, examples, why)
  SPIRALTORCH_FIELDS(ProgressEvent, ended, epoch, epochs, batch, batches, stats, validation, left)
  SPIRALTORCH_FIELDS(Prediction, outputs, names, scores)
  SPIRALTORCH_FIELDS(Confusion, truth, predicted, rows)
  SPIRALTORCH_FIELDS(ConfusionMatrix, names, cells, weights, rows, weighted)
  SPIRALTORCH_FIELDS(LearningCurve::Series, name, training, validation)
  SPIRALTORCH_FIELDS(LearningCurve, series, best_epoch)
  SPIRALTORCH_FIELDS(VectorGuide, engine, metric, shrink, n, width, candidates, recall, r, lorentz)
  SPIRALTORCH_FIELDS(TableReport, table, trained, tested, metrics, baseline, confusion, history,
                     seconds, weight, positive, untested, untrained)
  SPIRALTORCH_FIELDS(PathReport::Sure, threshold, answered, complete, right)
  SPIRALTORCH_FIELDS(PathReport::Confusion, first, second, texts)
  SPIRALTORCH_FIELDS(PathReport::Suspect, row, text, label, answer, label_confidence, confidence)
  SPIRALTORCH_FIELDS(PathReport::Node, path, texts, right)
  SPIRALTORCH_FIELDS(PathReport, learnt, tested, skipped, classes, accuracy, distance, calibration,
                     levels, thresholds, confusions, suspects, nodes, untested, single,
                     single_share, from_names, unknown, weighted, labels, precision, recall, f1,
                     added)

  template <class T>
  static T blank() {
    if constexpr (std::is_same_v<T, DifferentialResonance> || std::is_same_v<T, Prediction>) {
      return T(Tensor(1, 1));
    } else if constexpr (std::is_same_v<T, ConfusionMatrix>) {
      return T(std::vector<std::int64_t>{0}, std::vector<std::int64_t>{0}, {""});
    } else if constexpr (std::is_same_v<T, LearningCurve>) {
      return T({{"loss", {0.0}, {}}}, {});
    } else {
      return T{};
    }
  }
};

namespace {

using Fields = st::ResultFields;
template <class T>
concept Record = requires(T& x) { Fields::of(x); };
template <class T>
concept Records = requires(T& x) { Fields::of(x.emplace_back()); };

template <class T>
nb::object packed(T& x) {
  if constexpr (Record<T>) {
    return std::apply([](auto&... field) { return nb::make_tuple(packed(field)...); },
                      Fields::of(x));
  } else if constexpr (Records<T>) {
    nb::list out;
    for (auto& item : x) out.append(packed(item));
    return nb::object(std::move(out));
  } else if constexpr (std::is_enum_v<T>) {
    return nb::cast(static_cast<int>(x));
  } else if constexpr (std::is_same_v<T, st::SharedPlan>) {
    return nb::cast(PyRankPlan{x});
  } else {
    return nb::cast(x, nb::rv_policy::copy);
  }
}

template <class T>
void unpack(nb::handle state, T& x) {
  if constexpr (Record<T>) {
    // A field that was appended after the state was written keeps its default.
    std::size_t next = 0;
    const auto take = [&](auto& field) {
      if (next < nb::len(state)) unpack(nb::object(state[next++]), field);
    };
    std::apply([&](auto&... field) { (take(field), ...); }, Fields::of(x));
  } else if constexpr (Records<T>) {
    x.clear();
    for (const nb::handle item : state) unpack(item, x.emplace_back());
  } else if constexpr (std::is_enum_v<T>) {
    x = static_cast<T>(nb::cast<int>(state));
  } else if constexpr (std::is_same_v<T, st::SharedPlan>) {
    x = nb::cast<const PyRankPlan&>(state).plan;
  } else {
    x = nb::cast<T>(state);
  }
}

// Returns a checksum of the counts, indices and shapes in a pickled state. A result's methods
// assume that these are consistent, so a state with a wrong checksum is rejected.
std::uint64_t checksum_of_sizes(nb::handle x) {
  if (PyLong_Check(x.ptr())) return PyLong_AsUnsignedLongLongMask(x.ptr()) + 2;
  if (nb::isinstance<nb::str>(x)) return nb::len(x) + 2;
  if (nb::hasattr(x, "shape")) return checksum_of_sizes(nb::tuple(x.attr("shape")));
  if (!nb::isinstance<nb::tuple>(x) && !nb::isinstance<nb::list>(x)) return x.is_none() ? 0 : 1;
  std::uint64_t sum = nb::len(x) + 2;
  for (const nb::handle item : x) sum = sum * 1'000'003 + checksum_of_sizes(item);
  return sum;
}

template <class... Results>
void bind_fields() {
  const auto bind = []<class T>(nb::class_<T> c) {
    c.def("__getstate__", [](T& x) -> AnyTuple {
      const nb::object fields = packed(x);
      return nb::make_tuple(fields, checksum_of_sizes(fields));
    });
    c.def("__setstate__", [](T& x, const std::pair<AnyTuple, std::uint64_t>& state) {
      st::require(checksum_of_sizes(state.first) == state.second, st::Errc::invalid_value, "pickle",
                  "the result is damaged: its sizes do not match their checksum");
      T made = Fields::blank<T>();
      unpack(state.first, made);
      new (&x) T(std::move(made));
    });
  };
  (bind(class_of<Results>()), ...);
}

}  // namespace

void bind_result_copies() {
  namespace dataset = st::dataset;
  bind_fields<LazyBarycenter, LazyStage, st::DifferentialResonance, st::Launch, st::RankResult,
              st::SoT3DStep, st::MacroSummary, st::nn::LoadReport, dataset::EncodedColumn,
              dataset::EncodedTarget, dataset::TableColumn, st::ProgressEvent, st::Prediction,
              st::ConfusionMatrix, st::LearningCurve, st::VectorGuide, st::TableReport,
              st::PathReport>();
}
