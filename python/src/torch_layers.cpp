// The fused CPU kernels of spiraltorch.torch.nn, which checks the operands and allocates the
// results. A call has named arguments, which an operation in torch/_fused declares. An operand is a
// PyTorch tensor of any shape and strides, whose last axis holds the columns. Results are
// contiguous.
#include "torch_layers.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <spiraltorch/runtime/layer_detail.hpp>
#include <spiraltorch/runtime/parallel.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "bind.hpp"
#include "torch_rows.hpp"

namespace {
namespace torch_layers {

using st::detail::ball_layer_kernels;
using st::detail::conv_norm_kernels;
using st::detail::embedding_layer_kernels;
using st::detail::FloatRows;
using st::detail::hyperplane_layer_kernels;
using st::detail::pooling_layer_kernels;
using st::detail::row_layer_kernels;
using st::detail::Rows;

st::detail::OpenMpParallel openmp = nullptr;  // PyTorch's, if any; guarded by the interpreter lock

// One call of a kernel. It copies a tensor that the kernel cannot read in place, and keeps the copy
// alive. None gives a null pointer.
class Call {
 public:
  Call(int threads, const nb::dict& arguments) : threads_(threads) {
    arguments_.reserve(arguments.size());
    for (const auto& [name, value] : arguments) {
      arguments_.emplace_back(nb::cast<std::string_view>(name), value);
    }
  }

  [[nodiscard]] bool has(std::string_view name) const { return !at(name).is_none(); }
  [[nodiscard]] bool flag(std::string_view name) const { return nb::cast<bool>(at(name)); }
  [[nodiscard]] double real(std::string_view name) const { return nb::cast<double>(at(name)); }
  [[nodiscard]] std::int64_t integer(std::string_view name) const {
    return nb::cast<std::int64_t>(at(name));
  }

  template <class T = float>
  T* vector(std::string_view name) {
    const nb::handle tensor = at(name);
    if (tensor.is_none()) {
      return nullptr;
    }
    const bool is_contiguous = nb::cast<bool>(tensor.attr(torch_names().is_contiguous)());
    return address<T>(is_contiguous ? tensor : copy(tensor));
  }

  template <class T = float>
  Rows<T> rows(std::string_view name) {
    const nb::handle tensor = at(name);
    if (tensor.is_none()) {
      return {};
    }
    const auto [rows, cols, stride, is_matrix] = torch_rows(tensor);
    return {address<T>(is_matrix ? tensor : copy(tensor)), rows, cols, is_matrix ? stride : cols};
  }

  // Like `rows`, without gaps between the rows.
  FloatRows dense_rows(std::string_view name) {
    const FloatRows found = rows(name);
    return {vector(name), found.rows, found.cols, found.cols};
  }

  // Runs the kernel without the GIL, on as many threads as PyTorch uses.
  template <class Kernel, class... Arguments>
  auto run(Kernel kernel, const Arguments&... arguments) const {
    const st::detail::OpenMpScope team(openmp);
    const Unlock unlock;
    const st::ScopedThreadCount count(std::min(threads_, 1024));
    return kernel(arguments...);
  }

 private:
  [[nodiscard]] nb::handle at(std::string_view name) const {
    for (const auto& [key, value] : arguments_) {
      if (key == name) {
        return value;
      }
    }
    throw nb::key_error(("the kernel's call lacks the argument " + std::string(name)).c_str());
  }

  template <class T>
  static T* address(nb::handle tensor) {
    return reinterpret_cast<T*>(torch_address(tensor));  // NOLINT(performance-no-int-to-ptr)
  }

  nb::handle copy(nb::handle tensor) {
    return copies_.emplace_back(tensor.attr(torch_names().contiguous)());
  }

  int threads_;
  std::vector<std::pair<std::string_view, nb::handle>> arguments_;
  std::vector<nb::object> copies_;
};

// Binds a function of a `Call` as the kernel that `run` in torch/_launch/calls.py finds by `name`.
template <class Function>
void def(nb::module_& m, const std::string& name, Function function) {
  m.def(("_layer_" + name).c_str(), [function](int threads, const nb::dict& arguments) {
    Call call(threads, arguments);
    return function(call);
  });
}

nb::tuple pair_of(const st::detail::ScalarGradients& found) {
  return nb::make_tuple(found.grad_log_kappa, found.grad_weight);
}

// Pointwise layers. "space" may have a time, so its width is taken from `points`.

st::detail::LiftCall lift_call(Call& in, FloatRows points) {
  return {.space = in.rows("space").last(points.cols - 1),
          .kappa = in.real("kappa"),
          .relu = in.flag("relu"),
          .bias = in.vector("bias"),
          .column = in.vector("column"),
          .row = in.vector("row")};
}

st::detail::LayerNormCall layer_norm_call(Call& in, FloatRows points) {
  return {.space = in.rows("space").last(points.cols - 1),
          .kappa = in.real("kappa"),
          .eps = in.real("eps"),
          .weight = in.vector("weight"),
          .bias = in.vector("bias")};
}

st::detail::ExpmapCall expmap_call(Call& in) {
  return {.features = in.rows("features"),
          .kappa = in.real("kappa"),
          .max_norm = in.real("max_norm"),
          .rim = in.real("rim")};
}

// Only queries have a gain, and their time is negated for the Minkowski product.
st::detail::AttentionCall attention_call(Call& in) {
  const bool has_gain = in.has("gain");
  const double gain = has_gain ? in.real("gain") : 1.0;
  return {.space = in.rows("space"),
          .kappa = in.real("kappa"),
          .time_factor = has_gain ? -gain : 1.0,
          .space_factor = gain,
          .heads = in.integer("heads"),
          .tokens = in.integer("tokens"),
          .subtracts_first = in.flag("subtracts_first")};
}

void bind_lifts(nb::module_& m) {
  def(m, "check", [](Call& in) {
    return in.run(row_layer_kernels().are_on_hyperboloid, in.rows("points"), in.real("kappa"),
                  in.real("tolerance"));
  });
  def(m, "largest_norm",
      [](Call& in) { return in.run(row_layer_kernels().largest_norm, in.rows("rows")); });
  def(m, "lift", [](Call& in) {
    const FloatRows points = in.rows("points");
    in.run(row_layer_kernels().lift, lift_call(in, points), points, in.rows("copy"));
  });
  def(m, "lift_gradient", [](Call& in) {
    const FloatRows grad_output = in.rows("grad_output");
    const st::detail::LiftGradients out{.grad_space = in.rows("grad_space"),
                                        .grad_bias = in.vector("grad_bias"),
                                        .grad_column = in.vector("grad_column"),
                                        .grad_row = in.vector("grad_row")};
    return in.run(row_layer_kernels().lift_gradient, lift_call(in, grad_output), grad_output, out);
  });
  def(m, "layer_norm", [](Call& in) {
    const FloatRows points = in.rows("points");
    in.run(row_layer_kernels().layer_norm, layer_norm_call(in, points), points);
  });
  def(m, "layer_norm_gradient", [](Call& in) {
    const FloatRows grad_output = in.rows("grad_output");
    return in.run(row_layer_kernels().layer_norm_gradient, layer_norm_call(in, grad_output),
                  grad_output, in.rows("grad_space"), in.vector("grad_weight"),
                  in.vector("grad_bias"));
  });
}

void bind_maps(nb::module_& m) {
  def(m, "expmap",
      [](Call& in) { in.run(row_layer_kernels().expmap, expmap_call(in), in.rows("points")); });
  def(m, "expmap_gradient", [](Call& in) {
    return in.run(row_layer_kernels().expmap_gradient, expmap_call(in), in.rows("grad_output"),
                  in.rows("grad_features"));
  });
  def(m, "attention_rows", [](Call& in) {
    in.run(row_layer_kernels().attention_rows, attention_call(in), in.rows("result"));
  });
  def(m, "attention_rows_gradient", [](Call& in) {
    return pair_of(in.run(row_layer_kernels().attention_rows_gradient, attention_call(in),
                          in.rows("grad_output"), in.rows("grad_space")));
  });
}

// Layers of hyperplanes

st::detail::HyperplaneCall hyperplane_call(Call& in) {
  return {.kappa = in.real("kappa"),
          .map = static_cast<st::detail::RowMap>(in.integer("map")),
          .unit = in.real("unit"),
          .limit = in.real("limit"),
          .offset_unit = in.real("offset_unit"),
          .gain = in.real("gain"),
          .gain_power = in.real("gain_power"),
          .offsets = in.vector("offset"),
          .is_bias = in.flag("is_bias"),
          .saved = in.vector<double>("saved")};
}

template <class T>
st::detail::HyperplaneMatrices<T> hyperplane_matrices(Call& in) {
  return {
      .x = in.rows<T>("x"), .normals = in.rows<T>("normals"), .products = in.rows<T>("products")};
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
bool logits(Call& in) {
  return in.run(logit_kernels<T>().logits, hyperplane_call(in), hyperplane_matrices<T>(in),
                in.rows("logits"), in.real("most"));
}

template <class T>
double logits_gradient(Call& in) {
  const st::detail::HyperplaneGradients<T> out{.weighted = in.rows<T>("weighted"),
                                               .grad_x = in.rows<T>("grad_x"),
                                               .grad_normals = in.rows<T>("grad_normals"),
                                               .grad_offsets = in.vector("grad_offset")};
  return in.run(logit_kernels<T>().logits_gradient, hyperplane_call(in), hyperplane_matrices<T>(in),
                in.rows("grad_output"), out);
}

st::detail::BallPointCall ball_point_call(Call& in) {
  return {.distances = in.rows("distances"), .kappa = in.real("kappa"), .rim = in.real("rim")};
}

void bind_hyperplanes(nb::module_& m) {
  m.attr("_layer_hyperplane_saved") = st::detail::kHyperplaneSaved;
  def(m, "logits", logits<float>);
  def(m, "logits_gradient", logits_gradient<float>);
  def(m, "wide_logits", logits<double>);
  def(m, "wide_logits_gradient", logits_gradient<double>);
  def(m, "ball_point", [](Call& in) {
    in.run(hyperplane_layer_kernels().ball_point, ball_point_call(in), in.rows("points"));
  });
  def(m, "ball_point_gradient", [](Call& in) {
    return in.run(hyperplane_layer_kernels().ball_point_gradient, ball_point_call(in),
                  in.rows("grad_output"), in.rows("grad_distances"));
  });
  def(m, "head", [](Call& in) {
    const bool is_clipped = in.has("largest_radius");
    const st::detail::HeadCall head{.features = in.rows("features"),
                                    .shift = in.vector("shift"),
                                    .scale = in.vector("scale"),
                                    .unit = in.real("unit"),
                                    .is_clipped = is_clipped,
                                    .largest_radius = is_clipped ? in.real("largest_radius") : 0.0};
    in.run(hyperplane_layer_kernels().head, head, in.rows("products"));
  });
}

// Layers that combine several points

// `axis` is the prefix of the arguments' names. torch/_fused/windows.py has checked the sizes.
st::detail::WindowAxis window_axis(const Call& in, const std::string& axis) {
  return {.length = in.integer(axis + "length"),
          .size = in.integer(axis + "size"),
          .stride = in.integer(axis + "stride"),
          .padding = in.integer(axis + "padding"),
          .dilation = in.integer(axis + "dilation")};
}

st::detail::WindowCall window_call(Call& in, std::string_view points = "points") {
  return {.points = in.rows(points),
          .kappa = in.real("kappa"),
          .axes = {window_axis(in, "y_"), window_axis(in, "x_")}};
}

st::detail::BatchNormCall batch_norm_call(Call& in) {
  return {.points = in.rows("points"),
          .kappa = in.real("kappa"),
          .weight = in.real("weight"),
          .bias = in.vector("bias"),
          .eps = in.real("eps"),
          .is_training = in.flag("is_training"),
          .saved = in.vector<double>("saved")};
}

st::detail::BallBatchNormCall ball_batch_norm_call(Call& in) {
  return {.norm = batch_norm_call(in),
          .rim = in.real("rim"),
          .result_rim = in.real("result_rim"),
          .use_midpoint = in.flag("use_midpoint")};
}

st::detail::RunningStatistics running_statistics(Call& in) {
  return {.mean = in.vector("running_mean"),
          .variance = in.vector("running_variance"),
          .momentum = in.real("momentum")};
}

// A centroid takes the weight's magnitude.
st::detail::ResidualCall residual_call(Call& in) {
  const bool is_centroid = in.flag("is_centroid");
  return {.x = in.rows("x").space(),
          .y = in.rows("y").space(),
          .kappa = in.real("kappa"),
          .weight = is_centroid ? std::abs(in.real("weight")) : in.real("weight"),
          .scale = in.real("scale"),
          .is_centroid = is_centroid};
}

void bind_windows(nb::module_& m) {
  def(m, "centroids", [](Call& in) {
    in.run(pooling_layer_kernels().centroids, window_call(in), in.vector("weights"),
           in.rows("result"));
  });
  def(m, "centroids_gradient", [](Call& in) {
    return in.run(pooling_layer_kernels().centroids_gradient, window_call(in), in.vector("weights"),
                  in.rows("grad_output"), in.rows("grad_points"), in.vector("grad_weights"));
  });
  def(m, "split", [](Call& in) {
    in.run(pooling_layer_kernels().split, window_call(in), in.rows("space"), in.vector("times"));
  });
  def(m, "is_split", [](Call& in) {
    return in.run(pooling_layer_kernels().is_split, window_call(in), in.rows("space"),
                  in.vector("times"));
  });
  def(m, "split_gradient", [](Call& in) {
    return in.run(pooling_layer_kernels().split_gradient, window_call(in, "space"),
                  in.vector("times"), in.vector("grad_times"), in.rows("grad_space"),
                  in.rows("grad_points"));
  });
}

void bind_batch_norms(nb::module_& m) {
  m.attr("_layer_batch_norm_saved") = st::detail::kBatchNormSaved;
  def(m, "batch_norm", [](Call& in) {
    in.run(pooling_layer_kernels().batch_norm, batch_norm_call(in), running_statistics(in),
           in.rows("result"));
  });
  def(m, "batch_norm_gradient", [](Call& in) {
    return pair_of(in.run(pooling_layer_kernels().batch_norm_gradient, batch_norm_call(in),
                          in.rows("grad_output"), in.rows("grad_points"), in.vector("grad_bias")));
  });
  def(m, "ball_batch_norm", [](Call& in) {
    in.run(ball_layer_kernels().batch_norm, ball_batch_norm_call(in), running_statistics(in),
           in.rows("result"));
  });
  def(m, "ball_batch_norm_gradient", [](Call& in) {
    return pair_of(in.run(ball_layer_kernels().batch_norm_gradient, ball_batch_norm_call(in),
                          running_statistics(in), in.rows("grad_output"), in.rows("grad_points"),
                          in.vector("grad_bias")));
  });
}

void bind_combinations(nb::module_& m) {
  def(m, "residual", [](Call& in) {
    in.run(pooling_layer_kernels().residual, residual_call(in), in.rows("points"));
  });
  def(m, "residual_gradient", [](Call& in) {
    auto found = in.run(pooling_layer_kernels().residual_gradient, residual_call(in),
                        in.rows("grad_output"), in.rows("grad_x"), in.rows("grad_y"));
    if (in.flag("is_centroid") && in.real("weight") < 0) {
      found.grad_weight = -found.grad_weight;
    }
    return pair_of(found);
  });
  def(m, "normalize", [](Call& in) {
    in.run(pooling_layer_kernels().normalize, in.rows("totals"), in.real("kappa"),
           in.rows("points"));
  });
  def(m, "normalize_gradient", [](Call& in) {
    return in.run(pooling_layer_kernels().normalize_gradient, in.rows("totals"), in.real("kappa"),
                  in.rows("grad_output"), in.rows("grad_totals"));
  });
}

// A convolution with its batch norm, residual and ReLU

st::detail::TangentCall tangent_call(Call& in) {
  st::detail::TangentCall call;
  static_cast<st::detail::WindowCall&>(call) = window_call(in);
  call.rim = in.real("rim");
  call.times = in.vector("times");
  return call;
}

// Reads the arguments that both passes have.
void read_conv_norm(Call& in, st::detail::ConvNormCall& call) {
  call.kappa = in.real("kappa");
  call.rim = in.real("rim");
  call.products = in.dense_rows("products");
  call.times = in.vector("times");
  call.bias = in.rows("bias");
  call.lengths = in.rows("lengths");
  call.bias_unit = in.real("bias_unit");
  call.beta_ratio = in.real("beta_ratio");

  call.unit = in.real("unit");
  call.eps = in.real("eps");
  call.is_training = in.flag("is_training");
  call.residual = in.rows("residual");
  call.floor = in.real("floor");

  call.terms = in.rows("terms");
  call.coordinates = in.dense_rows("coordinates");
  call.norms = in.vector("norms");
}

void bind_conv_norm(nb::module_& m) {
  m.attr("_layer_conv_norm_terms") = st::detail::kConvNormTerms;
  def(m, "tangents", [](Call& in) {
    st::detail::TangentCall call = tangent_call(in);
    call.space = in.rows("space");
    in.run(conv_norm_kernels().tangents, call);
  });
  def(m, "tangents_gradient", [](Call& in) {
    st::detail::TangentCall call = tangent_call(in);
    call.grad_times = in.vector("grad_times");
    call.grad_space = in.rows("grad_space");
    call.grad_points = in.rows("grad_points");
    return in.run(conv_norm_kernels().tangents_gradient, call);
  });

  def(m, "conv_norm", [](Call& in) {
    st::detail::ConvNormCall call;
    read_conv_norm(in, call);
    call.time_weight = in.rows("time_weight");
    call.weight = in.rows("weight");
    call.shift = in.rows("shift");
    call.running_mean = in.rows("running_mean");
    call.running_variance = in.rows("running_variance");
    call.momentum = in.real("momentum");
    call.points = in.rows("points");
    in.run(conv_norm_kernels().conv_norm, call);
  });
  def(m, "conv_norm_gradient", [](Call& in) {
    st::detail::ConvNormGradientCall call;
    read_conv_norm(in, call);
    call.grad_output = in.rows("grad_output");
    call.grad_residual = in.rows("grad_residual");
    call.grad_normalized = in.rows("grad_normalized");
    call.slopes = in.rows("slopes");
    call.grad_weight = in.rows("grad_weight");
    call.grad_shift = in.rows("grad_shift");
    call.grad_products = in.rows("grad_products");
    call.grad_times = in.vector("grad_times");
    call.grad_bias = in.rows("grad_bias");
    call.grad_planes = in.rows("grad_planes");
    return in.run(conv_norm_kernels().conv_norm_gradient, call);
  });
}

// Training tables of points

st::detail::ConeCall cone_call(Call& in) {
  const double rim = in.real("rim");
  const auto rows = [&](std::string_view name) {
    return rim == 0 ? in.rows(name).space() : in.rows(name);
  };
  return {.parents = rows("parents"),
          .children = rows("children"),
          .kappa = in.real("kappa"),
          .aperture = in.real("aperture"),
          .rim = rim};
}

void bind_embeddings(nb::module_& m) {
  def(m, "cone", [](Call& in) {
    in.run(embedding_layer_kernels().cone, cone_call(in), in.vector("energies"));
  });
  def(m, "cone_gradient", [](Call& in) {
    return in.run(embedding_layer_kernels().cone_gradient, cone_call(in), in.vector("grad_output"),
                  in.rows("grad_parents"), in.rows("grad_children"));
  });
  def(m, "adam_step", [](Call& in) {
    const st::detail::AdamCall step{.points = in.rows("points"),
                                    .gradient = in.rows("gradient"),
                                    .mean = in.rows("mean"),
                                    .squares = in.vector("squares"),
                                    .largest = in.vector("largest"),
                                    .kappa = in.real("kappa"),
                                    .rate = in.real("rate"),
                                    .eps = in.real("eps"),
                                    .beta1 = in.real("beta1"),
                                    .beta2 = in.real("beta2"),
                                    .weight_decay = in.real("weight_decay")};
    in.run(embedding_layer_kernels().adam_step, step);
  });
}

}  // namespace torch_layers
}  // namespace

void bind_torch_layers(nb::module_& m) {
  m.def("_layer_use_openmp", [](std::uintptr_t address) {
    torch_layers::openmp = std::bit_cast<st::detail::OpenMpParallel>(address);
  });
  torch_layers::bind_lifts(m);
  torch_layers::bind_maps(m);
  torch_layers::bind_hyperplanes(m);
  torch_layers::bind_windows(m);
  torch_layers::bind_batch_norms(m);
  torch_layers::bind_combinations(m);
  torch_layers::bind_conv_norm(m);
  torch_layers::bind_embeddings(m);
}
