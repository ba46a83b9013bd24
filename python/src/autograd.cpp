// The native halves of spiraltorch.autograd: custom operations and gradcheck.
#include <spiraltorch/ops/custom.hpp>
#include <vector>

#include "array_values.hpp"

using st::Tensor;

namespace {

// Records `result`, which Python has computed. `backward` takes the gradient and the saved tensors.
Tensor record_function(const std::string& name, const Tensor& result,
                       const std::vector<Tensor>& inputs, const std::vector<Tensor>& saved,
                       const nb::callable& backward) {
  const st::autograd::Function function{
      name,
      [&](const std::vector<Tensor>& /*inputs*/, std::vector<Tensor>& kept) {
        kept = saved;
        return result;
      },
      [held = keep_alive(backward)](const st::BackwardContext& c) {
        const Lock lock;
        // The gradient may be another operation's too, so the user's function gets a copy.
        return nb::cast<st::autograd::Gradients>((*held)(c.gradient.clone(), c.saved));
      }};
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

void bind_autograd(nb::module_& m) {
  m.def("_record_function", record_function);
  m.def("_gradcheck", check_gradients);
}
