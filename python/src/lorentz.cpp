#include <spiraltorch/geometry/lorentz.hpp>

#include "lorentz_operations.hpp"

using st::Lorentz;

void bind_lorentz(nb::module_& m) {
  auto c = nb::class_<Lorentz>(
      m, "Lorentz",
      "The hyperboloid of a negative curvature, time first; operations work row by row.\n\n"
      "Most are exact to float32 up to radius 40/√κ. In several columns of space float32 itself\n"
      "moves points at radius 12/√κ by 0.005/√κ, at 17/√κ by 0.7/√κ. The Möbius operations,\n"
      "`gyration` and the means go through the ball, and clip points at radius 12.2/√κ.\n\n"
      ">>> Lorentz(-1.0).expmap0(Tensor(1, 2)).tolist()\n[[1.0, 0.0]]");
  c.def(nb::init<double>(), "curvature"_a = -1.0);
  c.def("__reduce__", [](const Lorentz& h) -> AnyTuple {
    return nb::make_tuple(nb::type<Lorentz>(), nb::make_tuple(h.curvature()));
  });
  def_value(c);
  def_lorentz_operations(c);
}
