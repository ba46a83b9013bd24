#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <string>
#include <thread>
#include <utility>

#include "arrays.hpp"
#include "batches.hpp"
#include "dataset.hpp"
#include "dimensions.hpp"
#include "objects.hpp"
#include "train.hpp"
#include "train_rows.hpp"

using st::Tensor;

namespace {

// A Python object that C++ threads hold and call with the interpreter lock taken.
using Held = std::shared_ptr<nb::object>;

// A schedule's weights that a Python function gives.
struct CalledWeights {
  Held function;
  st::BandWeights operator()(const st::BandEnergy& energy) const {
    const Lock lock;
    const auto list = numbers("roundtable", (*function)(energy), 3);
    return {list[0], list[1], list[2]};
  }
};

std::string type_of(nb::handle object) { return nb::type_name(object.type()).c_str(); }

Tensor number_in(const nb::object& out) {
  const Tensor* tensor = tensor_in(out);
  if (tensor != nullptr && tensor->size() == 1) return *tensor;
  const std::string got = tensor != nullptr ? st::to_text(dims_of(*tensor)) : type_of(out);
  raise_type_error("[loss] result: got ", got, ", expected a Tensor of one element");
}

void check_takes_weights(const Held& function) {
  const auto inspect = nb::module_::import_("inspect");
  try {
    (void)inspect.attr("signature")(*function).attr("bind")("prediction", "target", "weight");
  } catch (nb::python_error& error) {
    if (error.matches(PyExc_TypeError)) {
      throw nb::type_error(
          "[loss] arguments: got a function of (prediction, target) for batches with weights, "
          "expected one of (prediction, target, weight)");
    }
    if (!error.matches(PyExc_ValueError)) throw;  // built in, without a signature: the call tells
  }
}

// A loss written in Python. It gets the weights of batches that have them as a third argument.
std::shared_ptr<const st::nn::Loss> function_loss(nb::handle object) {
  const Held function = keep_alive(nb::borrow(object));
  const auto call = [function](const auto&... tensors) {
    const Lock lock;
    return number_in((*function)(tensors...));
  };
  const auto weighted = [function, call, known = false](const Tensor& prediction,
                                                        const Tensor& target,
                                                        const Tensor& weight) mutable {
    const Lock lock;
    if (!known) check_takes_weights(function);
    known = true;
    return call(prediction, target, weights_for_python(weight));
  };
  return std::make_shared<st::nn::FunctionLoss>(call, weighted);
}

st::Batch batch_of(nb::handle object) {
  const std::size_t parts = !is_row_of_numbers(object) ? 0 : nb::len(object);
  // A tensor of two rows, or an array, is a sequence of two, too.
  const bool pair = PyTuple_Check(object.ptr()) != 0 || PyList_Check(object.ptr()) != 0;
  bool fits = (parts == 2 || parts == 3) && !nb::isinstance<Tensor>(object);
  for (std::size_t i = 0; fits && i < parts; ++i) {
    const nb::object part = object[i];
    fits =
        nb::isinstance<Tensor>(part) || (pair && is_array_like(part)) || (i == 2 && part.is_none());
  }
  if (!fits) {
    raise_type_error("[train] batch: got ", type_of(object),
                     ", expected tensors (input, target) or (input, target, weight)", kMakeBatches);
  }
  const auto part = [&](int i) { return samples_in("train", nb::object(object[i])); };
  st::Batch batch{part(0), part(1), {}, lengths_of_batch(object)};
  if (parts == 3 && !object[2].is_none()) batch.weight = part(2);
  return batch;
}

// Such an array is iterable, but its items are no batches. A frame's items are its labels.
bool is_array_of_numbers(nb::handle object) {
  return nb::hasattr(object, "__array__") &&
         (nb::hasattr(object, "columns") || axes_of(object).has_value());
}

[[noreturn]] void raise_interrupt() {
  PyErr_SetNone(PyExc_KeyboardInterrupt);
  nb::raise_python_error();
}

st::NextBatch start_pass(const Held& iterable) {
  const Lock lock;
  const Interruptible::Awaiting first;
  const auto iterator = keep_alive(nb::iter(*iterable));
  return [iterator]() -> std::optional<st::Batch> {
    const Lock held;
    const Interruptible::Awaiting awaiting;
    const nb::object next = nb::steal(PyIter_Next(iterator->ptr()));
    if (next.is_valid()) return batch_of(next);
    if (PyErr_Occurred() != nullptr) nb::raise_python_error();
    return {};
  };
}

}  // namespace

std::variant<st::BandWeights, st::BandWeighting> band_weights_of(nb::handle object) {
  if (PyCallable_Check(object.ptr()) == 0) {
    const auto list = numbers("roundtable", object, 3);
    return st::BandWeights{list[0], list[1], list[2]};
  }
  return CalledWeights{keep_alive(nb::borrow(object))};
}

namespace {

const CalledWeights* called_weights_of(const st::RoundtableSchedule& schedule) {
  const auto* weighting = std::get_if<st::BandWeighting>(&schedule.options().weights);
  return weighting == nullptr ? nullptr : weighting->target<CalledWeights>();
}

}  // namespace

PyObject* function_of(const st::RoundtableSchedule& schedule) {
  const CalledWeights* called = called_weights_of(schedule);
  return called != nullptr && called->function.use_count() == 1 ? called->function->ptr() : nullptr;
}

nb::object given_weights_of(const st::RoundtableSchedule& schedule) {
  if (const CalledWeights* called = called_weights_of(schedule)) {
    return *called->function;
  }
  const auto& fixed = std::get<st::BandWeights>(schedule.options().weights);
  return nb::make_tuple(fixed[0], fixed[1], fixed[2]);
}

st::BandBy band_by_of(const std::string& by) {
  return parse_option<st::BandBy>("roundtable", "by", by,
                                  {{"entry", st::BandBy::entry}, {"row", st::BandBy::row}});
}

st::EpochSource epoch_source_of(nb::handle object) {
  if (nb::isinstance<PyDataLoader>(object)) return nb::cast<const PyDataLoader&>(object).loader;
  const bool is_iterable = PyType_GetSlot(Py_TYPE(object.ptr()), Py_tp_iter) != nullptr ||
                           nb::hasattr(object, "__getitem__");
  if (!is_iterable || is_array_of_numbers(object)) {
    raise_type_error("[train] batches: got ", type_of(object),
                     ", expected a DataLoader or an iterable of (input, target)", kMakeBatches);
  }
  return st::EpochSource(
      [iterable = keep_alive(nb::borrow(object))] { return start_pass(iterable); });
}

std::shared_ptr<const st::nn::Loss> loss_of(nb::handle object) {
  if (nb::isinstance<st::nn::Loss>(object)) {
    // The caller's object outlives the call.
    return {nb::cast<const st::nn::Loss*>(object), [](const st::nn::Loss*) {}};
  }
  if (PyType_Check(object.ptr()) &&
      PyType_IsSubtype(reinterpret_cast<PyTypeObject*>(object.ptr()),
                       reinterpret_cast<PyTypeObject*>(nb::type<st::nn::Loss>().ptr()))) {
    const std::string name = nb::cast<std::string>(object.attr("__name__"));
    raise_type_error("[train] loss: got the class ", name, ", expected a loss, ", name, "()");
  }
  if (PyCallable_Check(object.ptr()) == 0) {
    raise_type_error("[train] loss: got ", type_of(object), ", expected a Loss or a callable");
  }
  return function_loss(object);
}

void Interruptible::on_interrupt() {
  if (awaiting_) raise_interrupt();
  asked_ = true;
}

Interruptible::Awaiting::Awaiting() {
  if (std::this_thread::get_id() != main_thread_ || awaiting_) return;
  if (std::exchange(asked_, false)) raise_interrupt();
  first_ = awaiting_ = true;
}

Interruptible::Awaiting::~Awaiting() {
  if (first_) awaiting_ = false;
}

Interruptible::Interruptible(st::ModuleTrainer& trainer, const char* op)
    : trainer_(trainer), use_(trainer, op) {
  const auto signals = nb::module_::import_("signal");
  const auto threads = nb::module_::import_("threading");
  const nb::object number = signals.attr("SIGINT");
  const bool is_main = threads.attr("current_thread")().is(threads.attr("main_thread")());
  if (is_main) main_thread_ = std::this_thread::get_id();
  if (is_main && signals.attr("getsignal")(number).is(signals.attr("default_int_handler"))) {
    former_handler_ = signals.attr("signal")(
        number, nb::cpp_function([](nb::handle, nb::handle) { on_interrupt(); }));
  }
  former_check_ = trainer.interrupt_check();
  trainer.set_interrupt_check([is_main] {
    const Lock lock;
    if (PyErr_CheckSignals() != 0) nb::raise_python_error();
    if (is_main && std::exchange(asked_, false)) raise_interrupt();
  });
}

Interruptible::~Interruptible() {
  trainer_.set_interrupt_check(std::move(former_check_));
  if (!former_handler_.is_valid()) return;
  const nb::error_scope pending;
  try {
    const auto signals = nb::module_::import_("signal");
    signals.attr("signal")(signals.attr("SIGINT"), former_handler_);
  } catch (nb::python_error& error) {
    error.discard_as_unraisable("restoring SIGINT");
  }
  if (std::exchange(asked_, false)) PyErr_SetInterrupt();  // it came after the last look
}

st::EpochStats train_epoch(st::ModuleTrainer& trainer, const st::nn::ModulePtr& module,
                           GivenLoss loss, GivenBatches batches,
                           const st::RoundtableSchedule* schedule) {
  const auto function = loss_of(loss);
  const st::EpochSource source = epoch_source_of(batches);
  const Interruptible interruptible(trainer, "train_epoch");
  const Unlock unlock;
  return trainer.train_epoch(module, *function, source, schedule);
}
