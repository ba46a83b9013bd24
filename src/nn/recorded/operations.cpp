// The table of the operations that a recorded `forward` may use. Files store their names and
// parameter order, so a changed operation needs a new name or version. Parameters are named as in
// Python, where the recorder reads this table, and null means Python's default.
#include <algorithm>
#include <bit>
#include <cmath>
#include <functional>
#include <string>
#include <type_traits>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/recorded/table.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/geometry/sampled_dist.hpp"
#include "spiraltorch/nn/entailment_cones.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "spiraltorch/nn/recurrent.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/vectors.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/ops/sampled.hpp"
#include "spiraltorch/ops/sampling.hpp"
#include "spiraltorch/ops/statistics.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

// Argument readers that several operations share.

std::optional<Tensor> optional_tensor_at(const StepCall& c, std::size_t i) {
  return c.is(i, "null") ? std::nullopt : std::optional(c.tensor(i));
}

Scalars scalars_at(const StepCall& c, std::size_t i) {
  return c.is(i, "tensor") ? Scalars(as_samples(c.tensor(i))) : Scalars(c.number(i).value_or(0.0));
}

Weights weights_at(const StepCall& c, std::size_t i) {
  if (c.is(i, "null")) return {};
  return c.is(i, "tensor") ? Weights(as_samples(c.tensor(i))) : Weights(literals_at<double>(c, i));
}

std::optional<Sequences> lengths_at(const StepCall& c, std::size_t i, const AnyTensor& tokens) {
  if (c.is(i, "null")) return {};
  if (c.is(i, "list")) return Sequences(literals_at<std::int64_t>(c, i));
  const std::int64_t rows = std::visit([](const auto& x) { return x.rows(); }, tokens);
  return Sequences::uniform(rows, integer_at(c, i));
}

// Arithmetic on the sizes that come from shapes.

// Computes a size with Python's integer arithmetic, in which division rounds down.
IndexTensor computed_size(const StepCall& c, char sign) {
  constexpr std::int64_t kLargestSize = std::int64_t{1} << 31;  // so that products fit
  const std::int64_t a = integer_at(c, 0), b = integer_at(c, 1);
  require(std::max(a, b) <= kLargestSize && std::min(a, b) >= -kLargestSize, Errc::invalid_shape,
          "forward", "a size in its arithmetic exceeds 2^31");
  if (sign == '+' || sign == '-') return as_size(sign == '+' ? a + b : a - b);
  if (sign == '*') return as_size(a * b);
  require(b != 0, Errc::invalid_shape, "forward", "a size is divided by 0");
  const std::int64_t remainder = (a % b + b) % b;
  return as_size(sign == '%' ? remainder : (a - remainder) / b);
}

// A real number that is computed from sizes, such as 1/n, is held as the bits of a double.
IndexTensor as_real(double number) {
  require(std::isfinite(number), Errc::non_finite, "forward",
          "its arithmetic on the inputs' sizes has no finite result");
  return as_size(std::bit_cast<std::int64_t>(number));
}

// The steps hold only for inputs that give a comparison of sizes the recorded outcome.
IndexTensor checked_size(const StepCall& c) {
  const double a = real_at(c, 0), b = real_at(c, 2);
  const std::string& relation = c[1].literal.string();
  const std::string_view outcome = a < b ? "<" : a > b ? ">" : "=";
  if (relation == "!=" ? a == b : relation.find(outcome) == std::string::npos) {
    fail(Errc::shape_mismatch, "RecordedModule",
         text("a size of the inputs: got ", a, ", expected ", shown(relation), ' ', b,
              ", because forward compares or uses this size, and only the example's case was "
              "recorded"));
  }
  return as_size(1);
}

// Operations that need more than one expression.

// Applies an operation with a scalar factor. As in Python, a factor tensor that autograd does not
// track is treated as a plain number.
template <Tensor (*by_tensor)(const Tensor&, const Tensor&),
          Tensor (*by_number)(const Tensor&, double)>
Tensor with_factor(const StepCall& c) {
  if (!c.is(1, "tensor")) return by_number(c.tensor(0), c.number(1).value_or(0.0));
  const Tensor& factor = c.tensor(1);
  return factor.size() == 1 && is_recorded({&factor})
             ? by_tensor(c.tensor(0), viewed(factor, Sizes()))
             : by_number(c.tensor(0), factor.item());
}

Tensor filled(const StepCall& c, double value) {
  return Tensor::full(integer_at(c, 0), integer_at(c, 1), value, {.device = c.device()});
}

Tensor products_of_rows(StepCall& c) {
  ops::SampledProducts found = ops::sampled_products(c.tensor(0), c.tensor(1), c.indices(2));
  c.further.emplace_back(std::move(found.squared_norms));
  return found.dots;
}

Tensor attended(const StepCall& c) {
  return ops::attention(c.tensor(0), c.tensor(1), c.tensor(2),
                        {integer_at(c, 3, 1), lengths_at(c, 4, c.tensor(0)), flag_at(c, 5),
                         lengths_at(c, 6, c.tensor(1)), c.integer(c[7])});
}

Tensor token_positions_of(const StepCall& c) {
  const SequenceScope scope(lengths_at(c, 1, c.tensor(0)));
  return nn::positions(c.tensor(0));
}

Tensor cone_energy(const StepCall& c) {
  const double aperture = c.number(3).value_or(0.1);
  const nn::AnyManifold ball = c.is(2, "null") ? PoincareBall() : c.manifold(2);
  if (const auto* learnable = std::get_if<std::shared_ptr<nn::LearnableBall>>(&ball)) {
    return nn::learnable_entailment_energy(c.tensor(0), c.tensor(1), **learnable, aperture);
  }
  return nn::entailment_energy(c.tensor(0), c.tensor(1), std::get<PoincareBall>(ball), aperture);
}

Tensor means_of_groups(const StepCall& c) {
  const geometry::GroupMeansOptions options{weights_at(c, 3), c.number(4).value_or(1e-9),
                                            integer_at(c, 5, 1000)};
  const nn::AnyManifold ball = c.manifold(0);
  if (const auto* learnable = std::get_if<std::shared_ptr<nn::LearnableBall>>(&ball)) {
    return (*learnable)->group_means(c.tensor(1), c.indices(2), options);
  }
  return geometry::group_means(c.tensor(1), c.indices(2), std::get<PoincareBall>(ball), options);
}

Normalization normalization_at(const StepCall& c, std::size_t i) {
  const std::string kind = c.literal<std::string>(i).value_or("symmetric");
  require(kind == "row" || kind == "symmetric", Errc::invalid_value, "normalize",
          "kind must be 'row' or 'symmetric'");
  return kind == "row" ? Normalization::row : Normalization::symmetric;
}

Tensor layer_output(const StepCall& c) {
  const std::vector<Operand>& given = c[1].items;
  if (given.size() == 1 && given[0].types.front() == "tensor" && c.is(2, "null")) {
    return forward_of(c.layer(0), c.tensor(given[0]));
  }

  std::vector<AnyTensor> inputs;
  inputs.reserve(given.size());
  for (const Operand& input : given) inputs.push_back(c.any(input));
  const SequenceScope scope(inputs.empty() ? std::nullopt : lengths_at(c, 2, inputs.front()));
  const auto key_lengths = inputs.empty() ? std::nullopt : lengths_at(c, 3, inputs.back());
  const std::vector<AnyTensor> outputs = call_layer(c.layer(0), std::move(inputs), key_lengths);
  require(outputs.size() == 1 && std::holds_alternative<Tensor>(outputs[0]), Errc::unsupported,
          "RecordedModule", "a layer that it calls does not return one Tensor");
  return std::get<Tensor>(outputs[0]);
}

// The arguments are the layer, its input, the lengths and the first states.
template <class Layer>
Tensor recurrent_output(StepCall& c) {
  constexpr bool kHasCell = std::is_same_v<Layer, nn::LSTM>;
  const auto* layer = find_type<const Layer>(&c.layer(0));
  require(layer != nullptr, Errc::unsupported, "RecordedModule",
          "a recurrent layer was replaced by another kind");
  const SequenceScope scope(lengths_at(c, 2, c.tensor(1)));
  const auto [output, last] = layer->run(
      c.tensor(1), {optional_tensor_at(c, 3), kHasCell ? optional_tensor_at(c, 4) : std::nullopt});
  for (const auto& state : {last.hidden, last.cell}) {
    if (state) c.further.emplace_back(*state);
  }
  return output;
}

// Applies `method` to the manifold that is the first argument.
template <class Method>
Tensor on_manifold(const StepCall& c, const Method& method) {
  const auto apply = [&](const auto& manifold) -> Tensor {
    if constexpr (std::is_invocable_v<Method, decltype(manifold), const StepCall&>) {
      return method(manifold, c);
    } else if constexpr (requires { method(*manifold, c); }) {
      return method(*manifold, c);
    } else {
      fail(Errc::unsupported, "RecordedModule", "a manifold was replaced by another kind");
    }
  };
  return std::visit(apply, c.manifold(0));
}

// The table of operations.

std::vector<std::string_view> pieces(std::string_view whole, char separator) {
  std::vector<std::string_view> out;
  for (std::size_t start = 0; start < whole.size();) {
    const std::size_t end = std::min(whole.find(separator, start), whole.size());
    out.push_back(whole.substr(start, end - start));
    start = end + 1;
  }
  return out;
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names and whole expressions
#define UNARY(name) ROW(#name, "input", c.tensor(0).name())
#define ROUNDING(name) ROW(#name, "input", ops::name(c.tensor(0)))
#define BINARY(name) ROW(#name, "input other", ops::name(c.tensor(0), c.tensor(1)))
#define COMPARISON(name) ROW(#name, "input other -> mask", ops::name(c.tensor(0), c.tensor(1)))
#define MANIFOLD(name, signature, ...)                                  \
  ROW("manifold." #name, "manifold:" signature,                         \
      on_manifold(c,                                                    \
                  [](const auto& m, [[maybe_unused]] const StepCall& s) \
                      -> decltype(m.name(__VA_ARGS__)) { return m.name(__VA_ARGS__); }))
// NOLINTEND(bugprone-macro-parentheses)

void add_elementwise(OperationTable& table) {
  UNARY(abs);
  UNARY(acos);
  UNARY(acosh);
  UNARY(asin);
  UNARY(asinh);
  UNARY(atanh);
  ROUNDING(ceil);
  UNARY(cos);
  UNARY(cosh);
  UNARY(exp);
  UNARY(expm1);
  ROUNDING(floor);
  UNARY(log);
  UNARY(log1p);
  UNARY(neg);
  UNARY(relu);
  ROUNDING(round);
  UNARY(sigmoid);
  UNARY(sin);
  UNARY(sinh);
  UNARY(softplus);
  UNARY(sqrt);
  UNARY(tanh);
  ROUNDING(trunc);
  BINARY(add);
  BINARY(atan2);
  BINARY(div);
  BINARY(maximum);
  BINARY(minimum);
  BINARY(mul);
  BINARY(sub);
  COMPARISON(equal);
  COMPARISON(greater);
  COMPARISON(greater_equal);
  COMPARISON(less);
  COMPARISON(less_equal);
  COMPARISON(not_equal);
  ROW("clamp", "input min:number|null max:number|null",
      c.tensor(0).clamp(c.number(1), c.number(2)));
  ROW("leaky_relu", "input negative_slope:number|null",
      c.tensor(0).leaky_relu(c.number(1).value_or(0.01)));
  ROW("pow", "input exponent:number|tensor", with_factor<ops::pow, ops::pow>(c));
  ROW("scale", "input value:number|tensor", with_factor<ops::mul, ops::scale>(c));
  ROW("where", "mask:mask a b", ops::where(c.mask(0), c.tensor(1), c.tensor(2)));
}

void add_rearrangements(OperationTable& table) {
  UNARY(clone);
  UNARY(detach);
  ROW("cat_cols", "tensors:[tensor]", Tensor::cat_cols(tensors_at<Tensor>(c, 0)));
  ROW("cat_rows", "tensors:[tensor]", Tensor::cat_rows(tensors_at<Tensor>(c, 0)));
  ROW("index_add", "input rows:indices source",
      like(ops::index_add(as_samples(c.tensor(0)), c.indices(1), as_samples(c.tensor(2))),
           c.tensor(0)));
  ROW("eye", "n:int cols:int|null",
      Tensor::eye(integer_at(c, 0), c.integer(c[1]), {.device = c.device()}));
  ROW("full", "rows:int cols:int value:number", filled(c, real_at(c, 2)));
  ROW("ones", "rows:int cols:int", filled(c, 1));
  ROW("zeros", "rows:int cols:int", filled(c, 0));

  constexpr auto kTwoSizes = "a:int|indices b:int|indices -> indices";
  ROW("size.add", kTwoSizes, computed_size(c, '+'));
  ROW("size.check", "a:number relation:word b:number -> indices", checked_size(c));
  ROW("size.floordiv", kTwoSizes, computed_size(c, '/'));
  ROW("size.mod", kTwoSizes, computed_size(c, '%'));
  ROW("size.mul", kTwoSizes, computed_size(c, '*'));
  ROW("size.sub", kTwoSizes, computed_size(c, '-'));

  constexpr auto kTwoReals = "a:number b:number -> indices";
  ROW("real.add", kTwoReals, as_real(real_at(c, 0) + real_at(c, 1)));
  ROW("real.mul", kTwoReals, as_real(real_at(c, 0) * real_at(c, 1)));
  ROW("real.pow", kTwoReals, as_real(std::pow(real_at(c, 0), real_at(c, 1))));
  ROW("real.sub", kTwoReals, as_real(real_at(c, 0) - real_at(c, 1)));
  ROW("real.truediv", kTwoReals, as_real(real_at(c, 0) / real_at(c, 1)));

  ROW("indices.from", "data:indices|tensor -> indices", c.indices(0));
  ROW("indices.to_tensor", "input:indices", ops::to_tensor(c.indices(0)));

  ROW("mask.and", "input:mask other:mask -> mask",
      combine_broadcasting("&", c.mask(0), c.mask(1), &Mask::operator&));
  ROW("mask.not", "input:mask -> mask", ~c.mask(0));
  ROW("mask.or", "input:mask other:mask -> mask",
      combine_broadcasting("|", c.mask(0), c.mask(1), &Mask::operator|));
  ROW("mask.to_tensor", "input:mask", c.mask(0).to_tensor(c.device()));
  ROW("mask.xor", "input:mask other:mask -> mask",
      combine_broadcasting("^", c.mask(0), c.mask(1), &Mask::operator^));
}

void add_sparse(OperationTable& table) {
  ROW("sparse.col_indices", "input:sparse -> indices", c.sparse(0).col_indices());
  ROW("sparse.index_select", "input:sparse rows:indices|tensor -> sparse",
      c.sparse(0).index_select(c.indices(1)));
  ROW("sparse.matmul", "input:sparse x", c.sparse(0).matmul(as_samples(c.tensor(1))));
  ROW("sparse.normalize", "input:sparse kind:word|null -> sparse",
      c.sparse(0).normalize(normalization_at(c, 1)));
  ROW("sparse.rmatmul", "input:sparse x",
      c.sparse(0).transpose().matmul(c.tensor(1).transpose()).transpose());
  ROW("sparse.row_indices", "input:sparse -> indices", c.sparse(0).row_indices());
  ROW("sparse.softmax", "input:sparse -> sparse", c.sparse(0).softmax());
  ROW("sparse.to_dense", "input:sparse", c.sparse(0).to_dense());
  ROW("sparse.transpose", "input:sparse -> sparse", c.sparse(0).transpose());
  ROW("sparse.values", "input:sparse", c.sparse(0).values());
  ROW("sparse.with_self_loops", "input:sparse -> sparse", c.sparse(0).with_self_loops());
  ROW("sparse.with_values", "input:sparse values -> sparse",
      c.sparse(0).with_values(with_ndim(as_samples(c.tensor(1)), 2)));
}

void add_functions(OperationTable& table) {
  ROW("attention",
      "q k v heads:int|null lengths:int|[int]|null causal:flag|null key_lengths:int|[int]|null "
      "kv_heads:int|null",
      attended(c));
  ROW("call",
      "layer:layer inputs:[tensor]|[indices]|[mask]|[sparse] lengths:int|[int]|null "
      "key_lengths:int|[int]|null",
      layer_output(c));
  ROW("entailment_energy", "parent child ball:ball|null aperture:number|null", cone_energy(c));
  ROW("fermi_dirac", "distance radius:number|null temperature:number|null",
      nn::fermi_dirac(c.tensor(0), c.number(1).value_or(2.0), c.number(2).value_or(1.0)));
  ROW("gru", "layer:layer input lengths:int|[int]|null hidden:tensor|null -> tensor tensor",
      recurrent_output<nn::GRU>(c));
  ROW("lstm",
      "layer:layer input lengths:int|[int]|null hidden:tensor|null cell:tensor|null "
      "-> tensor tensor tensor",
      recurrent_output<nn::LSTM>(c));
  ROW("matmul", "input other", c.tensor(0).matmul(c.tensor(1)));
  ROW("positions", "tokens lengths:int|[int]|null", token_positions_of(c));
  ROW("project_to_poincare", "input curvature:number",
      c.tensor(0).project_to_poincare(c.number(1).value_or(0.0)));
  ROW("sampled_dist", "queries table rows:indices|tensor manifold:fixed squared:flag|null",
      geometry::sampled_dist(c.tensor(0), c.tensor(1), c.indices(2), c[3].manifold, flag_at(c, 4)));
  ROW("sampled_products", "queries table rows:indices|tensor -> tensor tensor",
      products_of_rows(c));
}

void add_manifolds(OperationTable& table) {
  MANIFOLD(conformal_factor, "ball|lorentz x", s.tensor(1));
  MANIFOLD(dist, "ball|lorentz|euclidean x y squared:flag|null", s.tensor(1), s.tensor(2),
           flag_at(s, 3));
  MANIFOLD(dist_matrix, "ball|lorentz|euclidean x y:tensor|null", s.tensor(1),
           optional_tensor_at(s, 2));
  MANIFOLD(egrad2rgrad, "ball|lorentz x g", s.tensor(1), s.tensor(2));
  MANIFOLD(expmap, "ball|lorentz x v", s.tensor(1), s.tensor(2));
  MANIFOLD(expmap0, "ball|lorentz|euclidean v", s.tensor(1));
  MANIFOLD(frechet_mean,
           "ball|lorentz x weights:[number]|tensor|null tol:number|null max_iter:int|null",
           s.tensor(1), weights_at(s, 2), s.number(3).value_or(1e-9), integer_at(s, 4, 1000));
  MANIFOLD(geodesic, "ball|lorentz x y t:number|tensor", s.tensor(1), s.tensor(2),
           scalars_at(s, 3));
  MANIFOLD(gyration, "ball|lorentz a b v", s.tensor(1), s.tensor(2), s.tensor(3));
  MANIFOLD(gyromidpoint, "ball|lorentz x weights:[number]|tensor|null", s.tensor(1),
           weights_at(s, 2));
  MANIFOLD(logmap, "ball|lorentz x y", s.tensor(1), s.tensor(2));
  MANIFOLD(logmap0, "ball|lorentz|euclidean y", s.tensor(1));
  MANIFOLD(mobius_add, "ball|lorentz x y", s.tensor(1), s.tensor(2));
  MANIFOLD(mobius_matvec, "ball|lorentz m x", s.tensor(1), s.tensor(2));
  MANIFOLD(mobius_scalar, "ball|lorentz t:number|tensor x", scalars_at(s, 1), s.tensor(2));
  MANIFOLD(parallel_transport, "ball|lorentz x y v", s.tensor(1), s.tensor(2), s.tensor(3));
  MANIFOLD(project, "ball|lorentz x", s.tensor(1));

  ROW("manifold.group_means",
      "manifold:ball x groups:indices|tensor weights:[number]|tensor|null tol:number|null "
      "max_iter:int|null",
      means_of_groups(c));
  MANIFOLD(to_lorentz, "ball x", s.tensor(1));

  MANIFOLD(drop, "lorentz t", s.tensor(1));
  MANIFOLD(from_poincare, "lorentz p", s.tensor(1));
  MANIFOLD(from_poincare_tangent, "lorentz p w", s.tensor(1), s.tensor(2));
  MANIFOLD(lift, "lorentz t", s.tensor(1));
  MANIFOLD(to_poincare, "lorentz x", s.tensor(1));
  MANIFOLD(to_poincare_tangent, "lorentz x v", s.tensor(1), s.tensor(2));

  MANIFOLD(from_unit, "learnable x", s.tensor(1));
  MANIFOLD(to_unit, "learnable x", s.tensor(1));
  ROW("manifold.curvature", "manifold:learnable",
      on_manifold(c, [](const auto& m, const StepCall&) -> decltype(m.curvature().clone()) {
        return m.curvature();
      }));
  ROW("manifold.radius", "manifold:learnable",
      on_manifold(c, [](const auto& m, const StepCall&) -> decltype(m.radius().clone()) {
        return m.radius();
      }));
}

#undef MANIFOLD
#undef COMPARISON
#undef BINARY
#undef ROUNDING
#undef UNARY

}  // namespace

Operation operation_of(std::string_view signature, AnyTensor (*run)(StepCall&)) {
  const std::size_t arrow = std::min(signature.find(" -> "), signature.size());
  Operation out{{}, {"tensor"}, run};
  if (arrow < signature.size()) out.results = pieces(signature.substr(arrow + 4), ' ');
  for (const std::string_view parameter : pieces(signature.substr(0, arrow), ' ')) {
    const auto halves = pieces(parameter, ':');
    out.parameters.push_back({halves[0], pieces(halves.size() > 1 ? halves[1] : "tensor", '|')});
  }
  return out;
}

Tensor ranked(StepCall& c, RankResult (*select)(const Tensor&, std::int64_t, const RankOptions&),
              std::int64_t axis) {
  const RankOptions options{
      .sorted = c.literal<bool>(2).value_or(true),
      .nan = parse_nan_policy("topk", c.literal<std::string>(3).value_or("last")),
      .axis = axis};
  RankResult found = select(c.tensor(0), integer_at(c, 1), options);
  c.further.emplace_back(std::move(found.indices));
  return found.values;
}

const OperationTable& operations(int version) {
  const auto table_with = [](void (*add_own)(OperationTable&)) {
    OperationTable table;
    add_own(table);
    add_elementwise(table);
    add_rearrangements(table);
    add_sparse(table);
    add_functions(table);
    add_manifolds(table);
    return table;
  };
  if (version < kFirstVersionWithAxes) {
    static const OperationTable on_matrices = table_with(add_operations_on_matrices);
    return on_matrices;
  }
  static const OperationTable on_axes = table_with(add_operations_on_axes);
  return on_axes;
}

}  // namespace spiraltorch::detail
