// The native halves of spiraltorch.autograd: custom operations and gradcheck.
#include <spiraltorch/ops/custom.hpp>
#include <spiraltorch/tensor/joint_backward.hpp>
#include <vector>

#include "array_values.hpp"
#include "tensor_parts.hpp"

using st::Tensor;

namespace {

bool has_functions = false;  // guarded by the interpreter's lock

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
      [held = keep_alive(backward)](std::vector<Tensor> gradients,
                                    const std::vector<Tensor>& kept) {
        // A gradient may be another operation's too, so the user's function gets a copy.
        for (Tensor& gradient : gradients) gradient = gradient.clone();
        const Lock lock;
        return nb::cast<st::autograd::Gradients>((*held)(gradients, kept));
      },
      backward.ptr()};
  has_functions = true;
  return function(inputs);
}

bool check_gradients(const nb::callable& function, const std::vector<Tensor>& inputs, double eps,
                     double atol, double rtol, bool raise_exception) {
  const auto call = [&function](const std::vector<Tensor>& tensors) {
    const Lock lock;
    return Tensor(nb::cast<const Tensor&>(function(tensors)));
  };
  const Unlock unlock;
  return st::autograd::gradcheck(call, inputs, {eps, atol, rtol, raise_exception});
}

}  // namespace

// A call that runs without the interpreter's lock may copy a handle between the collector's passes,
// so cycles wait for a collection without one.
int traverse_tensor(PyObject* self, visitproc visit, void* arg) {
  Py_VISIT(Py_TYPE(self));
  if (!has_functions || Unlock::calls > 0 || !nb::inst_ready(self)) return 0;
  for (void* owner : st::detail::exclusive_owners(*nb::inst_ptr<Tensor>(self)))
    Py_VISIT(static_cast<PyObject*>(owner));
  return 0;
}

void bind_autograd(nb::module_& m) {
  m.def("_record_function", record_function);
  m.def("_gradcheck", check_gradients);
}
