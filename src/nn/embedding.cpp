#include "spiraltorch/nn/embedding.hpp"

#include <cmath>
#include <utility>
#include <vector>

#include "nn/curvatures.hpp"
#include "nn/init.hpp"
#include "nn/layer_rows.hpp"
#include "ops/attention_parts.hpp"
#include "ops/index_parts.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "spiraltorch/tensor/recorded_space.hpp"
#include "zspace/token_path.hpp"

namespace spiraltorch {

Tensor detail::look_up(const Tensor& table, const IndexTensor& input, const FlatSetting& layer) {
  // The backward pass needs a copy of a host column, which its owner may change. A GPU's cannot be.
  const bool is_list = input.rows() == 1 || (input.cols() == 1 && !input.device().is_cpu());
  const IndexTensor flat = is_list ? folded(input) : flattened(input);
  Tensor found = ops::index_select(table, flat.to(table.device()));

  Sizes sizes = sizes_of(input);
  const Sequences* tokens = surrounding_sequences();
  const bool has_rows_of_tokens = tokens != nullptr && tokens->offsets().back() == input.rows();
  if (sizes == Sizes{input.rows(), 1} && (layer.is_flat || has_rows_of_tokens)) return found;
  if (layer.is_flat && sizes.ndim() > 1) {
    const std::int64_t width = sizes.product(1, sizes.ndim()) * table.cols();
    return in_space_of(ops::reshape(found, sizes[0], width), found);
  }
  sizes.push_back(table.cols());
  return relabelled(std::move(found), sizes);
}

}  // namespace spiraltorch

namespace spiraltorch::nn {
namespace {

constexpr double kInitRadius = 1e-3;  // what a repr shows without one

// Converts the input to row numbers. On the table's GPU they are checked without a download.
IndexTensor table_rows(std::string_view op, const Tensor& input, const Tensor& table) {
  const std::int64_t count = table.rows();
  if (input.device().is_cpu() || input.device() != table.device() || input.size() == 0 ||
      count == 0) {
    return detail::like(detail::integers_of(op, input, {}), input);
  }
  IndexTensor rows = detail::checked_row_numbers(
      detail::operand_of(input), count, [op, count, given = input.detach()] {
        detail::check_row_numbers("index_select", detail::integers_of(op, given, {}), count);
      });
  return detail::like(std::move(rows), input);
}

Tensor normal_table(std::int64_t count, std::int64_t dim, double deviation) {
  check_size("Embedding", "count", count);
  check_size("Embedding", "dim", dim);
  return normal_weight("Embedding", {count, dim}, deviation);
}

Tensor point_table(std::int64_t count, std::int64_t dim, const PoincareBall& ball, double radius) {
  check_size("PoincareEmbedding", "count", count);
  check_size("PoincareEmbedding", "dim", dim);
  check_positive("PoincareEmbedding", "init_radius", radius);
  return symmetric(count, dim, radius / std::sqrt(-ball.curvature()));
}

}  // namespace

Embedding::Embedding(std::int64_t count, std::int64_t dim, std::string name, double deviation)
    : name_(std::move(name)), deviation_(deviation), weight_(normal_table(count, dim, deviation)) {
  register_parameter(name_ + "::weight", weight_);
}

Tensor Embedding::forward(const Tensor& input) {
  return zspace::TokenPath::embedded(
      input, [this](const Tensor& ids) { return forward(table_rows("Embedding", ids, weight_)); });
}

std::string Embedding::repr() const {
  return text("Embedding(", weight_.rows(), ", ", weight_.cols(), ", name='", name_, "'",
              shown_deviation(deviation_), ")");
}

TiedLinear::TiedLinear(std::shared_ptr<Embedding> embedding) : embedding_(std::move(embedding)) {
  register_module("embedding", ModulePtr(embedding_));
  fix_modules();
}

Tensor TiedLinear::forward(const Tensor& input) {
  check_not_moved_from();
  const LayerRows x("TiedLinear", input, embedding_->weight().cols());
  return x.unfolded(ops::matmul(x.rows, embedding_->weight(), false, true));
}

std::string TiedLinear::repr() const {
  check_not_moved_from();
  return text("TiedLinear(", embedding_->repr(), ")");
}

PoincareEmbedding::PoincareEmbedding(std::int64_t count, std::int64_t dim, double curvature,
                                     double init_radius, std::string name, double rim)
    : ball_(curvature, rim),
      init_radius_(init_radius),
      name_(std::move(name)),
      weight_(point_table(count, dim, ball_, init_radius), ball_) {
  register_parameter(name_ + "::weight", weight_);
}

PoincareEmbedding::PoincareEmbedding(const Tensor& points, const PoincareBall& ball,
                                     std::string name)
    : ball_(ball), init_radius_(kInitRadius), name_(std::move(name)), weight_(points, ball_) {
  register_parameter(name_ + "::weight", weight_);
}

std::shared_ptr<PoincareEmbedding> PoincareEmbedding::from_pretrained(const Tensor& points) {
  return from_pretrained(points,
                         detail::StatedSpace().curvature_for(detail::space_of_some_rows(points)));
}

std::shared_ptr<PoincareEmbedding> PoincareEmbedding::from_pretrained(const Tensor& points,
                                                                      double curvature,
                                                                      std::string name) {
  const double rim = detail::space_of_some_rows(points).value_or(detail::RecordedSpace()).rim;
  return from_pretrained(points, PoincareBall(curvature, rim), std::move(name));
}

std::shared_ptr<PoincareEmbedding> PoincareEmbedding::from_pretrained(const Tensor& points,
                                                                      const PoincareBall& ball,
                                                                      std::string name) {
  detail::check_matrices("from_pretrained", points);
  if (const std::int64_t bad = ops::first_non_finite(points); bad >= 0) {
    const std::int64_t row = bad / points.cols();
    fail(Errc::non_finite, "from_pretrained",
         text("points, row ", row, ": got ", points.at(row, bad % points.cols()),
              ", expected finite coordinates"));
  }
  if (const detail::KnownSpace& space = detail::space_of_some_rows(points);
      space && space->is_lorentz) {
    fail(Errc::curvature_mismatch, "from_pretrained",
         text("points: got those of Lorentz(curvature=", space->curvature,
              "), expected points of a ball: convert them with the hyperboloid's to_poincare, and "
              "state their curvature"));
  }
  if (const auto space = detail::space_of_some_rows(points);
      space && !curvatures_match(space->curvature, ball.curvature())) {
    fail(Errc::curvature_mismatch, "from_pretrained",
         text("points: got those of a ball of curvature ", space->curvature, ", expected ",
              ball.curvature(), ": leave out the curvature, or convert the points"));
  }
  check_inside("from_pretrained", "points", points, space_of_ball(ball),
               "State the points' curvature, or map features into the ball with expmap0");

  return std::shared_ptr<PoincareEmbedding>(
      new PoincareEmbedding(detail::in_space(points.detach(), {}), ball, std::move(name)));
}

Tensor PoincareEmbedding::forward(const Tensor& input) {
  return zspace::TokenPath::embedded(input, [this](const Tensor& ids) {
    return forward(table_rows("PoincareEmbedding", ids, weight_));
  });
}

double PoincareEmbedding::distance(std::int64_t i, std::int64_t j) const {
  for (const std::int64_t k : {i, j}) {
    if (k >= 0 && k < weight_.rows()) continue;
    fail(Errc::out_of_range, "distance",
         text("point: got ", k, ", expected a value in [0, ", weight_.rows(), ")"));
  }
  const Tensor table = weight_.detach();
  return ball_.product_dist(table.row(i), table.row(j));
}

LayerSpaces PoincareEmbedding::layer_spaces() const { return {.output = space_of_ball(ball_)}; }

std::string PoincareEmbedding::repr() const {
  return text("PoincareEmbedding(", weight_.rows(), ", ", weight_.cols(), ", ", curvature(), ", ",
              init_radius_, ", name='", name_, "'", shown_rim(ball_), ")");
}

}  // namespace spiraltorch::nn
