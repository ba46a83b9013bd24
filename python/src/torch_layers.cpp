// The fused CPU kernels of spiraltorch.torch.nn, which checks the operands and allocates the
// results. An operand is a tensor of PyTorch: a matrix with contiguous rows, or a contiguous one.
#include "torch_layers.hpp"

#include <spiraltorch/runtime/layer_detail.hpp>
#include <spiraltorch/runtime/parallel.hpp>

#include "bind.hpp"

namespace {
namespace torch_layers {

using st::detail::FloatRows;
using st::detail::pooling_layer_kernels;
using st::detail::row_layer_kernels;

// Null for None.
template <class T = float>
T* data_of(nb::handle tensor) {
  const auto address = tensor.is_none() ? 0 : nb::cast<std::intptr_t>(tensor.attr("data_ptr")());
  return reinterpret_cast<T*>(address);  // NOLINT(performance-no-int-to-ptr)
}

FloatRows rows_of(nb::handle matrix) {
  const nb::object shape = matrix.attr("shape");
  return {data_of(matrix), nb::cast<std::int64_t>(shape[0]), nb::cast<std::int64_t>(shape[1]),
          nb::cast<std::int64_t>(matrix.attr("stride")(0))};
}

// Each kind of call is a tuple in Python, in the order of its members.

st::detail::LiftCall lift_call(const nb::tuple& call) {
  return {rows_of(call[0]), nb::cast<double>(call[1]), nb::cast<bool>(call[2]), data_of(call[3]),
          data_of(call[4])};
}

st::detail::LogitsCall logits_call(const nb::tuple& call) {
  return {rows_of(call[0]), data_of(call[1]), data_of(call[2]),
          data_of(call[3]), data_of(call[4]), data_of(call[5])};
}

st::detail::HeadCall head_call(const nb::tuple& call) {
  return {rows_of(call[0]),          data_of(call[1]),        data_of(call[2]),
          nb::cast<double>(call[3]), nb::cast<bool>(call[4]), nb::cast<double>(call[5])};
}

st::detail::BatchNormCall batch_norm_call(const nb::tuple& call) {
  return {rows_of(call[0]),         nb::cast<double>(call[1]), nb::cast<double>(call[2]),
          data_of(call[3]),         nb::cast<double>(call[4]), nb::cast<bool>(call[5]),
          data_of<double>(call[6]), data_of<double>(call[7])};
}

st::detail::CentroidCall centroid_call(const nb::tuple& call) {
  return {rows_of(call[0]), nb::cast<double>(call[1]), nb::cast<std::int64_t>(call[2]),
          data_of<std::int64_t>(call[3]), nb::cast<std::int64_t>(call[4])};
}

// Without the interpreter lock, and on as many threads as PyTorch uses.
template <class Kernel, class... Arguments>
auto run(int threads, Kernel kernel, const Arguments&... arguments) {
  const Unlock unlock;
  const st::ScopedThreadCount count(threads);
  return kernel(arguments...);
}

void bind_rows(nb::module_& m) {
  m.def("_layer_check", [](int threads, nb::handle points, double kappa, double tolerance) {
    return run(threads, row_layer_kernels().are_on_hyperboloid, rows_of(points), kappa, tolerance);
  });
  m.def("_layer_lift", [](int threads, const nb::tuple& call, nb::handle points) {
    run(threads, row_layer_kernels().lift, lift_call(call), rows_of(points));
  });
  m.def("_layer_lift_gradient",
        [](int threads, const nb::tuple& call, nb::handle arriving, const nb::tuple& out) {
          return run(threads, row_layer_kernels().lift_gradient, lift_call(call), rows_of(arriving),
                     rows_of(out[0]), data_of(out[1]), data_of(out[2]));
        });
  m.def("_layer_split", [](int threads, nb::handle points, nb::handle space, nb::handle squares) {
    run(threads, row_layer_kernels().split, rows_of(points), rows_of(space), data_of(squares));
  });
  m.def("_layer_split_gradient", [](int threads, nb::handle space, nb::handle by_space,
                                    nb::handle by_squares, nb::handle by_points) {
    run(threads, row_layer_kernels().split_gradient, rows_of(space), rows_of(by_space),
        data_of(by_squares), rows_of(by_points));
  });
  m.def("_layer_logits", [](int threads, const nb::tuple& call, nb::handle logits) {
    run(threads, row_layer_kernels().logits, logits_call(call), rows_of(logits));
  });
  m.def("_layer_logits_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                     const nb::tuple& out) {
    const st::detail::LogitsGradients gradients{rows_of(out[0]), data_of(out[1]), data_of(out[2]),
                                                data_of(out[3]), data_of(out[4]), data_of(out[5])};
    run(threads, row_layer_kernels().logits_gradient, logits_call(call), rows_of(arriving),
        gradients);
  });
  m.def("_layer_head", [](int threads, const nb::tuple& call, nb::handle products) {
    run(threads, row_layer_kernels().head, head_call(call), rows_of(products));
  });
}

void bind_pooling(nb::module_& m) {
  m.attr("_layer_batch_norm_notes") = st::detail::kBatchNormNotes;
  m.def("_layer_batch_norm", [](int threads, const nb::tuple& call, nb::handle result) {
    run(threads, pooling_layer_kernels().batch_norm, batch_norm_call(call), rows_of(result));
  });
  m.def("_layer_batch_norm_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                         nb::handle by_points, nb::handle by_bias) {
    const auto [by_kappa, by_weight] =
        run(threads, pooling_layer_kernels().batch_norm_gradient, batch_norm_call(call),
            rows_of(arriving), rows_of(by_points), data_of(by_bias));
    return nb::make_tuple(by_kappa, by_weight);
  });
  m.def("_layer_centroids", [](int threads, const nb::tuple& call, nb::handle result) {
    run(threads, pooling_layer_kernels().centroids, centroid_call(call), rows_of(result));
  });
  m.def("_layer_centroids_gradient",
        [](int threads, const nb::tuple& call, nb::handle arriving, nb::handle by_points) {
          return run(threads, pooling_layer_kernels().centroids_gradient, centroid_call(call),
                     rows_of(arriving), rows_of(by_points));
        });
}

}  // namespace torch_layers
}  // namespace

void bind_torch_layers(nb::module_& m) {
  torch_layers::bind_rows(m);
  torch_layers::bind_pooling(m);
}
