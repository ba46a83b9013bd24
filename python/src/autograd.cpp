// The native halves of spiraltorch.autograd: the gradient mode, custom operations and gradcheck.
#include <cstddef>
#include <limits>
#include <spiraltorch/ops/custom.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <spiraltorch/tensor/joint_backward.hpp>
#include <vector>

#include "array_values.hpp"
#include "dimensions.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

// A young-generation garbage collection traverses at most this many operations of a graph, since a
// long chain would otherwise take quadratic time. Full collections traverse all operations, but
// they become rarer as objects accumulate.
constexpr std::size_t kNearOperations = 64;
constexpr int kFullCollection = 2;  // the generation of a full garbage collection

// The GIL guards both variables.
bool has_functions = false;
std::size_t operations_to_follow = kNearOperations;

void note_collection(std::string_view phase, const nb::dict& info) {
  const bool is_full = phase == "start" && nb::cast<int>(info["generation"]) == kFullCollection;
  operations_to_follow = is_full ? std::numeric_limits<std::size_t>::max() : kNearOperations;
}

std::vector<st::Sizes> dims_of_each(const std::vector<Tensor>& tensors) {
  std::vector<st::Sizes> out;
  out.reserve(tensors.size());
  for (const Tensor& x : tensors) out.push_back(dims_of(x));
  return out;
}

// Gives the matrices that C++ has made of Python's tensors their dimensions again.
std::vector<Tensor> with_dims(std::vector<Tensor> tensors, const std::vector<st::Sizes>& shapes) {
  for (std::size_t i = 0; i < tensors.size(); ++i) {
    tensors[i] = st::detail::relabelled(std::move(tensors[i]), shapes[i]);
  }
  return tensors;
}

// Records results that Python has computed. `backward` takes their gradients and the saved tensors.
std::vector<Tensor> record_function(const std::string& name, const std::vector<Tensor>& results,
                                    const std::vector<Tensor>& inputs,
                                    const std::vector<Tensor>& saved,
                                    const nb::callable& backward) {
  const st::autograd::MultiFunction function{
      name,
      [&](const std::vector<Tensor>& /*inputs*/, std::vector<Tensor>& kept) {
        kept = saved;
        return results;
      },
      [held = keep_alive(backward), of_results = dims_of_each(results),
       of_saved = dims_of_each(saved)](std::vector<Tensor> gradients,
                                       const std::vector<Tensor>& kept) {
        // Other operations may share a gradient, so the user's function gets a copy.
        for (Tensor& gradient : gradients) gradient = gradient.clone();
        const Lock lock;
        return nb::cast<st::autograd::Gradients>(
            (*held)(with_dims(std::move(gradients), of_results), with_dims(kept, of_saved)));
      },
      backward.ptr()};
  if (!std::exchange(has_functions, true)) {
    nb::module_::import_("gc").attr("callbacks").attr("append")(nb::cpp_function(note_collection));
  }
  return with_dims(function(inputs), dims_of_each(results));
}

bool check_gradients(const nb::callable& function, const std::vector<Tensor>& inputs, double eps,
                     double atol, double rtol, bool raise_exception) {
  const auto call = [&function, shapes = dims_of_each(inputs)](const std::vector<Tensor>& tensors) {
    const Lock lock;
    return Tensor(nb::cast<const Tensor&>(function(with_dims(tensors, shapes))));
  };
  const Unlock unlock;
  return st::autograd::gradcheck(call, inputs, {eps, atol, rtol, raise_exception});
}

}  // namespace

// A call that runs without the GIL may copy a handle between the garbage collector's passes, so
// cycles are collected only when no such call is running.
int traverse_tensor(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  if (!has_functions || Unlock::calls > 0 || !nb::inst_ready(self)) return 0;
  const Tensor& x = *nb::inst_ptr<Tensor>(self);
  for (void* owner : st::detail::exclusive_owners(x, operations_to_follow)) {
    Py_VISIT(static_cast<PyObject*>(owner));
  }
  return 0;
}

void bind_autograd(nb::module_& m) {
  nb::module_::import_("gc");  // eagerly, since an import during a computation can lose a Ctrl-C

  // These are methods of the classes in _autograd.py. They are native because Python may raise
  // KeyboardInterrupt on entering a Python function, which would skip the body of `__exit__`.
  m.attr("_enter_no_grad") = nb::cpp_function(
      [](nb::handle self) {
        self.attr("_before") = st::grad_enabled();
        st::set_grad_enabled(false);
        return nb::borrow(self);
      },
      nb::is_method(), nb::name("__enter__"));
  m.attr("_restore_grad_mode") = nb::cpp_function(
      [](nb::handle self, const nb::args& /*exc_info*/) {
        st::set_grad_enabled(nb::cast<bool>(self.attr("_before")));
      },
      nb::is_method(), nb::name("__exit__"));

  m.def("_record_function", record_function);
  m.def("_gradcheck", check_gradients);
}
