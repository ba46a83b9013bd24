#include "metrics.hpp"

#include <nanobind/stl/unique_ptr.h>
#include <nanobind/trampoline.h>

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/train/metrics.hpp>
#include <string>

#include "arrays.hpp"
#include "batches.hpp"
#include "dataset.hpp"
#include "objects.hpp"
#include "sequences.hpp"
#include "train_rows.hpp"

using st::Metric;
using st::Tensor;

namespace {

// Wraps a metric from Python and keeps it alive, for use on C++ threads.
class HeldMetric final : public Metric {
 public:
  explicit HeldMetric(nb::handle object)
      : owner_(keep_alive(nb::borrow(object))), metric_(nb::inst_ptr<Metric>(object)) {}
  // Wraps the metric of a function that has stated its direction.
  explicit HeldMetric(const std::shared_ptr<Metric>& metric)
      : owner_(metric), metric_(metric.get()), is_stated_(true) {}
  [[nodiscard]] std::string name() const override { return metric_->name(); }
  [[nodiscard]] bool higher_is_better() const override { return metric_->higher_is_better(); }
  [[nodiscard]] bool states_direction() const override {
    return is_stated_ || metric_->states_direction();
  }
  [[nodiscard]] std::unique_ptr<Metric> fresh() const override { return metric_->fresh(); }
  void update(const Tensor& prediction, const st::Batch& batch) override {
    metric_->update(prediction, batch);
  }
  void merge(const Metric& other) override {
    const auto* held = dynamic_cast<const HeldMetric*>(&other);
    metric_->merge(held == nullptr ? other : *held->metric_);
  }
  [[nodiscard]] double value() const override { return metric_->value(); }

 private:
  std::shared_ptr<void> owner_;
  Metric* metric_;
  bool is_stated_ = false;
};

// A metric that is written in Python.
class PyMetric final : public Metric {
 public:
  NB_TRAMPOLINE(Metric);

  [[nodiscard]] std::string name() const override {
    const Lock lock;
    return nb::cast<std::string>(nb_trampoline.base().attr("name"));
  }
  [[nodiscard]] std::string class_name() const { return ::class_name(nb_trampoline.base()); }
  [[nodiscard]] bool higher_is_better() const override {
    const Lock lock;
    return static_cast<bool>(nb::bool_(nb_trampoline.base().attr("higher_is_better")));
  }
  [[nodiscard]] bool states_direction() const override {
    const Lock lock;
    const nb::object own = nb_trampoline.base().type().attr("higher_is_better");
    return !own.is(nb::type<Metric>().attr("higher_is_better"));
  }
  [[nodiscard]] std::unique_ptr<Metric> fresh() const override {
    const Lock lock;
    const nb::object made = nb_trampoline.base().attr("fresh")();
    if (!nb::isinstance<Metric>(made) || !nb::inst_ready(made)) {
      throw nb::type_error(
          "[fresh] result: expected a Metric whose __init__ calls "
          "super().__init__()");
    }
    return std::make_unique<HeldMetric>(made);
  }
  void update(const Tensor& prediction, const st::Batch& batch) override {
    const Lock lock;
    const nb::object call = nb_trampoline.base().attr("update");
    batch.weight ? call(prediction, batch.target, weights_for_python(*batch.weight))
                 : call(prediction, batch.target);
  }
  void merge(const Metric& other) override {
    const Lock lock;
    nb_trampoline.base().attr("merge")(nb::cast(other, nb::rv_policy::reference));
  }
  [[nodiscard]] double value() const override {
    const Lock lock;
    return number("metric", nb_trampoline.base().attr("value")());
  }
};

// Returns the metric as a PyMetric if it is defined in Python, and null for a built-in one.
const PyMetric* written_in_python(const Metric& metric) {
  return dynamic_cast<const PyMetric*>(&metric);
}

[[noreturn]] void fail_undefined(const char* method, const PyMetric& metric) {
  st::fail(st::Errc::unsupported, method,
           st::text("class: got ", metric.class_name(), " without ", method,
                    ", expected it to define that"));
}

void update(Metric& metric, GivenArray prediction, GivenArray target, GivenArray weight) {
  if (const auto* own = written_in_python(metric)) fail_undefined("update", *own);
  st::Batch batch{Tensor(1, 1), rows_or_column(target)};
  if (!weight.is_none()) batch.weight = rows_or_column(weight);
  metric.update(rows_or_column(prediction), batch);
}

Result<"Metric"> fresh(nb::handle self) {
  const auto& metric = nb::cast<const Metric&>(self);
  if (written_in_python(metric) == nullptr) return nb::cast(metric.fresh());
  return self.type()();
}

void bind_metric(nb::module_& m) {
  nb::class_<Metric, PyMetric>(
      m, "Metric",
      "A score of predictions, accumulated over any number of batches. A class derived from it "
      "defines update(prediction, target), with a third argument for batches that have weights, "
      "and value(); if its __init__ takes arguments, fresh() too.")
      .def(nb::init<>())
      .def_prop_ro(
          "name",
          [](const Metric& metric) {
            const auto* own = written_in_python(metric);
            return own != nullptr ? own->class_name() : metric.name();
          },
          "The metric's name.")
      .def_prop_ro(
          "higher_is_better",
          [](const Metric& metric) {
            return written_in_python(metric) != nullptr || metric.higher_is_better();
          },
          "Whether larger values are better. A subclass may set it as a class attribute, which "
          "early stopping then follows.")
      .def("fresh", fresh, "A new, empty metric of the same kind.")
      .def("update", update, "prediction"_a, "target"_a, "weight"_a = nb::none(),
           "Accumulates a batch.\n\n"
           "Parameters\n----------\n"
           "prediction : array\n"
           "    The model's outputs, with one row for each sample.\n"
           "target : array\n"
           "    The true values or class numbers of these rows.\n"
           "weight : array, optional\n"
           "    The weight of each row; 1 by default.")
      .def(
          "merge",
          [](Metric& metric, const Metric& other) {
            if (const auto* own = written_in_python(metric)) fail_undefined("merge", *own);
            metric.merge(other);
          },
          "other"_a, "Adds what `other`, a metric of the same kind, has accumulated.")
      .def(
          "value",
          [](const Metric& metric) {
            if (const auto* own = written_in_python(metric)) fail_undefined("value", *own);
            // Evaluate a copy, because other threads may keep updating the metric.
            const auto counted = metric.fresh();
            counted->merge(metric);
            const Unlock unlock;
            return counted->value();
          },
          "The score of all batches so far; NaN without any.")
      .def("__repr__", [](const Metric& metric) { return "Metric('" + metric.name() + "')"; });
}

}  // namespace

std::shared_ptr<const Metric> metric_from(nb::handle object) {
  if (PyUnicode_Check(object.ptr()) != 0) return st::metric_named(nb::cast<std::string>(object));
  if (nb::isinstance<Metric>(object)) {
    if (!nb::inst_ready(object)) {
      throw nb::type_error("[Metric] class: expected its __init__ to call super().__init__()");
    }
    return std::make_shared<HeldMetric>(object);
  }
  const bool is_class = PyType_Check(object.ptr()) != 0;
  if (is_class || PyCallable_Check(object.ptr()) == 0) {
    raise_type_error("[metrics] metric: got a ", class_name(object), ", expected a name, a Metric",
                     is_class ? " (an object of the class, not the class itself)" : "",
                     " or a callable of (prediction, target)");
  }
  const std::string name = nb::hasattr(object, "__name__")
                               ? nb::cast<std::string>(object.attr("__name__"))
                               : class_name(object);
  const bool is_stated = nb::hasattr(object, "higher_is_better");
  const bool higher = !is_stated || static_cast<bool>(nb::bool_(object.attr("higher_is_better")));
  const auto function = keep_alive(nb::borrow(object));
  const std::shared_ptr<Metric> metric = st::metric_of(
      name,
      [function](const Tensor& prediction, const Tensor& target) {
        const Lock lock;
        return number("metric", (*function)(prediction, target));
      },
      higher);
  return is_stated ? std::make_shared<HeldMetric>(metric) : metric;
}

NumberDict dict_of(const st::MetricValues& metrics) {
  nb::dict out;
  for (const auto& [name, value] : metrics) out[name.c_str()] = value;
  return out;
}

std::vector<std::shared_ptr<const Metric>> metrics_from(nb::handle objects) {
  std::vector<std::shared_ptr<const Metric>> out;
  if (objects.is_none()) return out;
  const bool is_list = PyUnicode_Check(objects.ptr()) == 0 && !nb::isinstance<Metric>(objects) &&
                       PyCallable_Check(objects.ptr()) == 0 && nb::hasattr(objects, "__iter__");
  if (!is_list) return {metric_from(objects)};
  for (const nb::handle object : column_items("metrics", "argument", objects)) {
    out.push_back(metric_from(object));
  }
  return out;
}

void bind_metrics(nb::module_& m) {
  bind_metric(m);
  m.def(
      "metric_named",
      [](const std::string& name, const std::optional<std::string>& scores) {
        return st::metric_named(name, scores ? st::scores_named(*scores) : st::Scores::unstated);
      },
      "name"_a, nb::kw_only(), "scores"_a = nb::none(),
      "A metric by its name: accuracy, balanced_accuracy, f1, precision, recall, auc, log_loss, "
      "mean_absolute_error, root_mean_squared_error or r2. `scores` says what the predictions "
      "are, as for `Prediction`. A trainer knows that from the module and the loss.");
  m.def("metric_names", st::metric_names, "All names that metric_named takes.");
  m.def(
      "class_weights",
      [](Given<"spiraltorch.typing.ArrayLike | DataLoader"> targets,
         std::optional<std::int64_t> classes, std::int64_t ignore_index) {
        if (nb::isinstance<PyDataLoader>(targets)) {
          const auto& loader = nb::cast<const PyDataLoader&>(targets).loader;
          const Unlock unlock;
          return st::class_weights(loader, classes, ignore_index);
        }
        const Tensor numbers = rows_or_column(targets);
        const Unlock unlock;
        return st::class_weights(numbers, classes, ignore_index);
      },
      "targets"_a, "classes"_a = nb::none(), nb::kw_only(), "ignore_index"_a = -100,
      "The weights n/(k·n_c) with which k classes count equally, for `CrossEntropy`.\n\n"
      "Parameters\n----------\n"
      "targets : array or DataLoader\n"
      "    Class indices, which may be a (B, T) array of tokens, or rows of probabilities.\n"
      "classes : int, optional\n"
      "    The number of classes. By default it is taken from the targets.\n"
      "ignore_index : int, default -100\n"
      "    A class number that is not counted.");
}
