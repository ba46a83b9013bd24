// The fused CPU kernels of spiraltorch.torch.nn, which checks the operands and allocates the
// results. An operand is a PyTorch tensor of any shape and strides, whose last axis holds the
// columns. Results are contiguous. Python passes each call struct as a tuple of its members, in
// order.
#include "torch_layers.hpp"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <spiraltorch/runtime/layer_detail.hpp>
#include <spiraltorch/runtime/parallel.hpp>
#include <type_traits>
#include <vector>

#include "bind.hpp"

namespace {
namespace torch_layers {

using st::detail::embedding_layer_kernels;
using st::detail::FloatRows;
using st::detail::hyperplane_layer_kernels;
using st::detail::pooling_layer_kernels;
using st::detail::row_layer_kernels;
using st::detail::Rows;

// Cached attribute names, because a lookup by a new string is slower than the read. They are never
// released.
struct Names {
  nb::handle data_ptr = PyUnicode_InternFromString("data_ptr");
  nb::handle shape = PyUnicode_InternFromString("shape");
  nb::handle stride = PyUnicode_InternFromString("stride");
  nb::handle is_contiguous = PyUnicode_InternFromString("is_contiguous");
  nb::handle contiguous = PyUnicode_InternFromString("contiguous");
};

const Names& names() {
  static const Names all;
  return all;
}

double real(nb::handle x) { return nb::cast<double>(x); }
std::int64_t integer(nb::handle x) { return nb::cast<std::int64_t>(x); }
bool flag(nb::handle x) { return nb::cast<bool>(x); }

// Reads the tensors of one call. It copies a tensor that a kernel cannot read in place, and keeps
// the copy alive. None gives a null pointer.
class Reader {
 public:
  template <class T = float>
  T* vector(nb::handle tensor) {
    if (tensor.is_none()) {
      return nullptr;
    }
    return address<T>(flag(tensor.attr(names().is_contiguous)()) ? tensor : copy(tensor));
  }

  template <class T = float>
  Rows<T> rows(nb::handle tensor) {
    if (tensor.is_none()) {
      return {};
    }
    const auto shape = nb::borrow<nb::tuple>(tensor.attr(names().shape));
    const auto strides = nb::borrow<nb::tuple>(tensor.attr(names().stride)());
    const std::size_t last = shape.size() - 1;
    const std::int64_t cols = integer(shape[last]);

    // The leading axes can be flattened if each stride spans the whole of the next axis.
    Rows<T> found{nullptr, 1, cols, cols};
    bool is_matrix = cols == 1 || integer(strides[last]) == 1;
    for (std::size_t axis = last; axis-- > 0;) {
      const std::int64_t size = integer(shape[axis]);
      if (size != 1) {
        const std::int64_t stride = integer(strides[axis]);
        found.stride = found.rows == 1 ? stride : found.stride;
        is_matrix = is_matrix && stride == found.rows * found.stride;
        found.rows *= size;
      }
    }
    found.data = address<T>(is_matrix ? tensor : copy(tensor));
    found.stride = is_matrix ? found.stride : cols;
    return found;
  }

  // Returns the last `cols` columns, which skips a time coordinate.
  template <class T = float>
  Rows<T> rows(nb::handle tensor, std::int64_t cols) {
    return rows<T>(tensor).last(cols);
  }

 private:
  template <class T>
  static T* address(nb::handle tensor) {
    const auto number = nb::cast<std::intptr_t>(tensor.attr(names().data_ptr)());
    return reinterpret_cast<T*>(number);  // NOLINT(performance-no-int-to-ptr)
  }

  nb::handle copy(nb::handle tensor) {
    return copies_.emplace_back(tensor.attr(names().contiguous)());
  }

  std::vector<nb::object> copies_;
};

st::detail::OpenMpParallel openmp = nullptr;  // PyTorch's, if any; guarded by the interpreter lock

// Runs a kernel without the GIL, on as many threads as PyTorch uses.
template <class Kernel, class... Arguments>
auto run(int threads, Kernel kernel, const Arguments&... arguments) {
  const st::detail::OpenMpScope team(openmp);
  const Unlock unlock;
  const st::ScopedThreadCount count(std::min(threads, 1024));
  return kernel(arguments...);
}

nb::tuple pair_of(const st::detail::ScalarGradients& found) {
  return nb::make_tuple(found.by_log_kappa, found.by_weight);
}

// Pointwise layers. The number of spatial coordinates is taken from `points`.

st::detail::LiftCall lift_call(Reader& in, const nb::tuple& call, FloatRows points) {
  return {in.rows(call[0], points.cols - 1),
          real(call[1]),
          flag(call[2]),
          in.vector(call[3]),
          in.vector(call[4]),
          in.vector(call[5])};
}

st::detail::LayerNormCall layer_norm_call(Reader& in, const nb::tuple& call, FloatRows points) {
  return {in.rows(call[0], points.cols - 1), real(call[1]), real(call[2]), in.vector(call[3]),
          in.vector(call[4])};
}

st::detail::ExpmapCall expmap_call(Reader& in, const nb::tuple& call) {
  return {in.rows(call[0]), real(call[1]), real(call[2]), real(call[3])};
}

st::detail::AttentionCall attention_call(Reader& in, const nb::tuple& call) {
  return {in.rows(call[0]), real(call[1]),    real(call[2]), real(call[3]),
          integer(call[4]), integer(call[5]), flag(call[6])};
}

void bind_lifts(nb::module_& m) {
  m.def("_layer_use_openmp", [](std::uintptr_t address) {
    openmp = std::bit_cast<st::detail::OpenMpParallel>(address);
  });
  m.def("_layer_check", [](int threads, nb::handle points, double kappa, double tolerance) {
    Reader in;
    return run(threads, row_layer_kernels().are_on_hyperboloid, in.rows(points), kappa, tolerance);
  });
  m.def("_layer_largest_norm", [](int threads, nb::handle x) {
    Reader in;
    return run(threads, row_layer_kernels().largest_norm, in.rows(x));
  });
  m.def(
      "_layer_lift",
      [](int threads, const nb::tuple& call, nb::handle result, nb::handle copy) {
        Reader in;
        const FloatRows points = in.rows(result);
        run(threads, row_layer_kernels().lift, lift_call(in, call, points), points, in.rows(copy));
      },
      "threads"_a, "call"_a, "result"_a, "copy"_a = nb::none());
  m.def("_layer_lift_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                   const nb::tuple& out) {
    Reader in;
    const FloatRows g = in.rows(arriving);
    const st::detail::LiftGradients gradients{in.rows(out[0]), in.vector(out[1]), in.vector(out[2]),
                                              in.vector(out[3])};
    return run(threads, row_layer_kernels().lift_gradient, lift_call(in, call, g), g, gradients);
  });
  m.def("_layer_layer_norm", [](int threads, const nb::tuple& call, nb::handle result) {
    Reader in;
    const FloatRows points = in.rows(result);
    run(threads, row_layer_kernels().layer_norm, layer_norm_call(in, call, points), points);
  });
  m.def("_layer_layer_norm_gradient",
        [](int threads, const nb::tuple& call, nb::handle arriving, const nb::tuple& out) {
          Reader in;
          const FloatRows g = in.rows(arriving);
          return run(threads, row_layer_kernels().layer_norm_gradient, layer_norm_call(in, call, g),
                     g, in.rows(out[0]), in.vector(out[1]), in.vector(out[2]));
        });
}

void bind_maps(nb::module_& m) {
  m.def("_layer_expmap", [](int threads, const nb::tuple& call, nb::handle points) {
    Reader in;
    run(threads, row_layer_kernels().expmap, expmap_call(in, call), in.rows(points));
  });
  m.def("_layer_expmap_gradient",
        [](int threads, const nb::tuple& call, nb::handle arriving, nb::handle by_features) {
          Reader in;
          return run(threads, row_layer_kernels().expmap_gradient, expmap_call(in, call),
                     in.rows(arriving), in.rows(by_features));
        });
  m.def("_layer_attention_rows", [](int threads, const nb::tuple& call, nb::handle result) {
    Reader in;
    run(threads, row_layer_kernels().attention_rows, attention_call(in, call), in.rows(result));
  });
  m.def("_layer_attention_rows_gradient",
        [](int threads, const nb::tuple& call, nb::handle arriving, nb::handle by_space) {
          Reader in;
          return pair_of(run(threads, row_layer_kernels().attention_rows_gradient,
                             attention_call(in, call), in.rows(arriving), in.rows(by_space)));
        });
}

// Layers of hyperplanes

st::detail::HyperplaneCall hyperplane_call(Reader& in, const nb::tuple& call) {
  return {real(call[0]),
          static_cast<st::detail::RowMap>(integer(call[1])),
          real(call[2]),
          real(call[3]),
          real(call[4]),
          real(call[5]),
          real(call[6]),
          in.vector(call[7]),
          in.vector<double>(call[8])};
}

template <class T>
st::detail::HyperplaneMatrices<T> hyperplane_matrices(Reader& in, const nb::tuple& matrices) {
  return {in.rows<T>(matrices[0]), in.rows<T>(matrices[1]), in.rows<T>(matrices[2])};
}

template <class T>
const st::detail::LogitKernels<T>& logit_kernels() {
  if constexpr (std::is_same_v<T, float>) {
    return hyperplane_layer_kernels().narrow;
  } else {
    return hyperplane_layer_kernels().wide;
  }
}

template <class T>
bool logits(int threads, const nb::tuple& call, const nb::tuple& matrices, nb::handle result,
            double limit) {
  Reader in;
  return run(threads, logit_kernels<T>().logits, hyperplane_call(in, call),
             hyperplane_matrices<T>(in, matrices), in.rows(result), limit);
}

template <class T>
double logits_gradient(int threads, const nb::tuple& call, const nb::tuple& matrices,
                       nb::handle arriving, const nb::tuple& out) {
  Reader in;
  const st::detail::HyperplaneGradients<T> gradients{in.rows<T>(out[0]), in.rows<T>(out[1]),
                                                     in.rows<T>(out[2]), in.vector(out[3])};
  return run(threads, logit_kernels<T>().logits_gradient, hyperplane_call(in, call),
             hyperplane_matrices<T>(in, matrices), in.rows(arriving), gradients);
}

st::detail::BallPointCall ball_point_call(Reader& in, const nb::tuple& call) {
  return {in.rows(call[0]), real(call[1]), real(call[2])};
}

void bind_hyperplanes(nb::module_& m) {
  m.attr("_layer_hyperplane_notes") = st::detail::kHyperplaneNotes;
  m.def("_layer_logits", logits<float>);
  m.def("_layer_logits_gradient", logits_gradient<float>);
  m.def("_layer_wide_logits", logits<double>);
  m.def("_layer_wide_logits_gradient", logits_gradient<double>);
  m.def("_layer_ball_point", [](int threads, const nb::tuple& call, nb::handle points) {
    Reader in;
    run(threads, hyperplane_layer_kernels().ball_point, ball_point_call(in, call), in.rows(points));
  });
  m.def("_layer_ball_point_gradient",
        [](int threads, const nb::tuple& call, nb::handle arriving, nb::handle by_distances) {
          Reader in;
          return run(threads, hyperplane_layer_kernels().ball_point_gradient,
                     ball_point_call(in, call), in.rows(arriving), in.rows(by_distances));
        });
  m.def("_layer_head", [](int threads, const nb::tuple& call, nb::handle products) {
    Reader in;
    const st::detail::HeadCall head{in.rows(call[0]), in.vector(call[1]), in.vector(call[2]),
                                    real(call[3]),    flag(call[4]),      real(call[5])};
    run(threads, hyperplane_layer_kernels().head, head, in.rows(products));
  });
}

// Layers that combine several points

// Reads and rechecks a window's sizes, which a user may have assigned after construction.
st::detail::WindowAxis window_axis(nb::handle axis) {
  const st::detail::WindowAxis found{integer(axis[0]), integer(axis[1]), integer(axis[2]),
                                     integer(axis[3]), integer(axis[4])};
  st::require(
      std::min({found.size, found.stride, found.dilation}) > 0 && found.padding >= 0,
      st::Errc::invalid_value, "spiraltorch.torch",
      "windows need a positive kernel_size, stride and dilation, and a padding of at least 0");
  return found;
}

st::detail::WindowCall window_call(Reader& in, const nb::tuple& call) {
  return {in.rows(call[0]), real(call[1]), {window_axis(call[2]), window_axis(call[3])}};
}

st::detail::BatchNormCall batch_norm_call(Reader& in, const nb::tuple& call) {
  return {in.rows(call[0]),          real(call[1]), real(call[2]),
          in.vector(call[3]),        real(call[4]), flag(call[5]),
          in.vector<double>(call[6])};
}

st::detail::ResidualCall residual_call(Reader& in, const nb::tuple& call) {
  return {in.rows(call[0]).space(),
          in.rows(call[1]).space(),
          real(call[2]),
          real(call[3]),
          real(call[4]),
          flag(call[5])};
}

void bind_windows(nb::module_& m) {
  m.def(
      "_layer_centroids",
      [](int threads, const nb::tuple& call, nb::handle result, nb::handle weights) {
        Reader in;
        run(threads, pooling_layer_kernels().centroids, window_call(in, call), in.vector(weights),
            in.rows(result));
      },
      "threads"_a, "call"_a, "result"_a, "weights"_a.none());
  m.def("_layer_centroids_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                        const nb::tuple& others) {
    Reader in;
    return run(threads, pooling_layer_kernels().centroids_gradient, window_call(in, call),
               in.vector(others[0]), in.rows(arriving), in.rows(others[1]), in.vector(others[2]));
  });
  m.def("_layer_split", [](int threads, const nb::tuple& call, nb::handle space, nb::handle times) {
    Reader in;
    run(threads, pooling_layer_kernels().split, window_call(in, call), in.rows(space),
        in.vector(times));
  });
  m.def("_layer_is_split",
        [](int threads, const nb::tuple& call, nb::handle space, nb::handle times) {
          Reader in;
          return run(threads, pooling_layer_kernels().is_split, window_call(in, call),
                     in.rows(space), in.vector(times));
        });
  m.def("_layer_split_gradient", [](int threads, const nb::tuple& call, const nb::tuple& others) {
    Reader in;
    return run(threads, pooling_layer_kernels().split_gradient, window_call(in, call),
               in.vector(others[0]), in.vector(others[1]), in.rows(others[2]), in.rows(others[3]));
  });
}

void bind_combinations(nb::module_& m) {
  m.attr("_layer_batch_norm_notes") = st::detail::kBatchNormNotes;
  m.def("_layer_batch_norm",
        [](int threads, const nb::tuple& call, const nb::tuple& running, nb::handle result) {
          Reader in;
          const st::detail::RunningStatistics statistics{in.vector(running[0]),
                                                         in.vector(running[1]), real(running[2])};
          run(threads, pooling_layer_kernels().batch_norm, batch_norm_call(in, call), statistics,
              in.rows(result));
        });
  m.def("_layer_batch_norm_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                         nb::handle by_points, nb::handle by_bias) {
    Reader in;
    return pair_of(run(threads, pooling_layer_kernels().batch_norm_gradient,
                       batch_norm_call(in, call), in.rows(arriving), in.rows(by_points),
                       in.vector(by_bias)));
  });
  m.def("_layer_residual", [](int threads, const nb::tuple& call, nb::handle points) {
    Reader in;
    run(threads, pooling_layer_kernels().residual, residual_call(in, call), in.rows(points));
  });
  m.def("_layer_residual_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                       nb::handle by_x, nb::handle by_y) {
    Reader in;
    return pair_of(run(threads, pooling_layer_kernels().residual_gradient, residual_call(in, call),
                       in.rows(arriving), in.rows(by_x), in.rows(by_y)));
  });
  m.def("_layer_normalize", [](int threads, nb::handle sums, double kappa, nb::handle points) {
    Reader in;
    run(threads, pooling_layer_kernels().normalize, in.rows(sums), kappa, in.rows(points));
  });
  m.def("_layer_normalize_gradient",
        [](int threads, nb::handle sums, double kappa, nb::handle arriving, nb::handle by_sums) {
          Reader in;
          return run(threads, pooling_layer_kernels().normalize_gradient, in.rows(sums), kappa,
                     in.rows(arriving), in.rows(by_sums));
        });
}

// Training tables of points

st::detail::ConeCall cone_call(Reader& in, const nb::tuple& call) {
  const double rim = real(call[4]);
  const auto rows = [&](nb::handle points) {
    return rim == 0 ? in.rows(points).space() : in.rows(points);
  };
  return {rows(call[0]), rows(call[1]), real(call[2]), real(call[3]), rim};
}

void bind_embeddings(nb::module_& m) {
  m.def("_layer_cone", [](int threads, const nb::tuple& call, nb::handle energies) {
    Reader in;
    run(threads, embedding_layer_kernels().cone, cone_call(in, call), in.vector(energies));
  });
  m.def("_layer_cone_gradient", [](int threads, const nb::tuple& call, nb::handle arriving,
                                   nb::handle by_parents, nb::handle by_children) {
    Reader in;
    return run(threads, embedding_layer_kernels().cone_gradient, cone_call(in, call),
               in.vector(arriving), in.rows(by_parents), in.rows(by_children));
  });
  m.def("_layer_adam_step", [](int threads, const nb::tuple& call) {
    Reader in;
    const st::detail::AdamCall step{in.rows(call[0]),   in.rows(call[1]),   in.rows(call[2]),
                                    in.vector(call[3]), in.vector(call[4]), real(call[5]),
                                    real(call[6]),      real(call[7]),      real(call[8]),
                                    real(call[9]),      real(call[10])};
    run(threads, embedding_layer_kernels().adam_step, step);
  });
}

}  // namespace torch_layers
}  // namespace

void bind_torch_layers(nb::module_& m) {
  torch_layers::bind_lifts(m);
  torch_layers::bind_maps(m);
  torch_layers::bind_hyperplanes(m);
  torch_layers::bind_windows(m);
  torch_layers::bind_combinations(m);
  torch_layers::bind_embeddings(m);
}
