#pragma once

// The conversions of standard types are the same in all bindings, as the one-definition rule asks.
#include <nanobind/nanobind.h>
#include <nanobind/stl/array.h>
#include <nanobind/stl/optional.h>
#include <nanobind/stl/pair.h>
#include <nanobind/stl/shared_ptr.h>
#include <nanobind/stl/string.h>
#include <nanobind/stl/string_view.h>
#include <nanobind/stl/tuple.h>
#include <nanobind/stl/variant.h>
#include <nanobind/stl/vector.h>

#include <cstdint>
#include <exception>
#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <string>
#include <vector>

#include "interpreter_lock.hpp"
#include "parameter_objects.hpp"
#include "signatures.hpp"
#include "tensor_argument.hpp"

namespace spiraltorch {}
namespace nb = nanobind;
namespace st = spiraltorch;
using namespace nb::literals;

/// A class that derives from it can be neither copied nor moved.
struct NonCopyable {
  NonCopyable() = default;
  NonCopyable(const NonCopyable&) = delete;
  NonCopyable& operator=(const NonCopyable&) = delete;
};

// One function a topic, called in module.cpp.
void bind_errors(nb::module_& m);
void bind_runtime(nb::module_& m);
void bind_progress(nb::module_& m);
void bind_device(nb::module_& m);
void bind_tensor(nb::module_& m);
void bind_creation(nb::module_& m);
void bind_autograd(nb::module_& m);
void bind_sampling(nb::module_& m);
void bind_tensor_files(nb::module_& m);
void bind_sparse(nb::module_& m);
void bind_torch_kernels(nb::module_& m);
void bind_complex_tensor(nb::module_& m);
void bind_geometry(nb::module_& m);
void bind_lorentz(nb::module_& m);
void bind_zspace(nb::module_& m);
void bind_trace(nb::module_& m);
void bind_session(nb::module_& m);
void bind_embed(nb::module_& m);
void bind_hierarchy(nb::module_& m);
void bind_hierarchy_write(nb::module_& m);  // a method more
void bind_hierarchy_view(nb::module_& m);   // and those that show it
void bind_rank(nb::module_& m);
void bind_sot(nb::module_& m);
void bind_dataset(nb::module_& m);
void bind_nn(nb::module_& m);
void bind_nn_copies(nb::module_& m);
void bind_nn_layers(nb::module_& m);
void bind_nn_ball(nb::module_& m);
void bind_nn_lorentz(nb::module_& m);
void bind_nn_graph(nb::module_& m);
void bind_nn_losses(nb::module_& m);
void bind_nn_sequences(nb::module_& m);
void bind_train(nb::module_& m);
void bind_metrics(nb::module_& m);            // before bind_train, whose fits take them
void bind_train_predictions(nb::module_& m);  // and methods of trainers and histories
void bind_optim(nb::module_& m);
void bind_optim_schedulers(nb::module_& m);  // called by bind_optim
void bind_dataset_files(nb::module_& m);
void bind_dataset_table(nb::module_& m);
void bind_train_table(nb::module_& m);
void bind_search(nb::module_& m);
void bind_semantic(nb::module_& m);
void bind_serve(nb::module_& m);
void bind_command(nb::module_& m);
/// Lets the library read and write Parquet and Feather through pyarrow or Polars.
void install_columnar_codec();

/// While it lives, this thread's ProgressScope hears of what is computed; null without one.
[[nodiscard]] std::shared_ptr<void> watch_call();

/// Whether this thread has given up the interpreter's lock for a while. Python's own answer is not
/// part of what all its versions share.
class Free : NonCopyable {
 public:
  explicit Free(bool now) : before_(now_) { now_ = now; }
  ~Free() { now_ = before_; }
  [[nodiscard]] static bool now() noexcept { return now_; }

 private:
  static inline thread_local bool now_ = false;
  bool before_;
};

/// While it lives, other Python threads run, and what is computed looks for signals as Ctrl-C.
class Unlock : NonCopyable {
 public:
  Unlock() : watch_(watch_call()), state_((++calls, PyEval_SaveThread())) {}
  ~Unlock() {
    restore_thread(state_);
    --calls;
  }

  static inline int calls = 0;  ///< that are under way; guarded by the interpreter's lock

 private:
  std::shared_ptr<void> watch_;
  PyThreadState* state_;
  Free free_{true};
};

/// While it lives, this thread may touch Python objects.
class Lock : NonCopyable {
 public:
  Lock() : state_(ensure_thread_state()) {}
  ~Lock() { PyGILState_Release(state_); }

 private:
  PyGILState_STATE state_;
  Free free_{false};
};

/// Whether a number is a tracked tensor, or has a tangent of PyTorch's forward mode.
[[nodiscard]] bool would_lose_gradient(nb::handle number);

/// The same conversion as nanobind's, but not of such a number.
template <>
struct nanobind::detail::type_caster<double> {
  NB_TYPE_CASTER(double, const_name("float"))

  bool from_python(handle src, std::uint32_t flags, cleanup_list* cleanup) noexcept {
    type_caster<long double> inner;
    if (!inner.from_python(src, flags, cleanup)) return false;
    value = static_cast<double>(inner.value);
    return !would_lose_gradient(src);
  }
  static handle from_cpp(double x, rv_policy, cleanup_list*) noexcept {
    return PyFloat_FromDouble(x);
  }
};

/// A column of pyarrow as a list, and one of its elements as a Python value; anything else as it
/// is.
[[nodiscard]] nb::object without_arrow(nb::handle object);

/// For functions that compute and touch no Python object.
using Unlocked = nb::call_guard<Unlock>;

/// What `answer` gives, computed without the interpreter's lock.
template <class Answer>
auto unlocked(const Answer& answer) {
  const Unlock unlock;
  return answer();
}

/// Raises a TypeError whose message joins the parts, as `text` does.
template <class... Parts>
[[noreturn]] void raise_type_error(const Parts&... parts) {
  throw nb::type_error(st::text(parts...).c_str());
}

/// Takes the new reference that a function of Python's C API returned, or raises its error.
inline nb::object owned(PyObject* result) {
  if (result == nullptr) nb::raise_python_error();
  return nb::steal(result);
}

/// Wraps a getter that has an overload for temporaries, whose address nanobind cannot take.
template <class Out, class T>
auto by_ref(const Out& (T::*get)() const&) {
  return [get](const T& self) -> const Out& { return (self.*get)(); };
}

/// A class that is bound already, for adding methods to it.
template <class T>
nb::class_<T> class_of() {
  return nb::borrow<nb::class_<T>>(nb::type<T>());
}

/// The value that an option's word stands for; `invalid_value` for any other word.
template <class T>
T parse_option(const char* op, const char* name, const std::string& given,
               std::initializer_list<std::pair<const char*, T>> words) {
  std::string all;
  for (const auto& word : words) {
    if (given == word.first) return word.second;
    all += st::text(all.empty()                ? "'"
                    : &word + 1 == words.end() ? " or '"
                                               : ", '",
                    word.first, "'");
  }
  st::fail(st::Errc::invalid_value, op, st::text(name, ": got '", given, "', expected ", all));
}
