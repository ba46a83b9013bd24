#include "backend/cpu/simd/ball_grad.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "backend/cpu/ball_stage.hpp"
#include "backend/cpu/cpu.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Gradients of the row-wise operations of the ball: each is one stage, some followed by a ⊕.
// The stages compute in double, so they also give the results and gradients of float64 operands.
namespace spiraltorch::cpu {
namespace {

enum Role : std::size_t { kA, kB, kV, kT, kNone };
enum class Result : std::uint8_t { row, number };

constexpr std::array kPair{kA, kB, kNone}, kWithVector{kA, kV, kNone};
constexpr std::array kBoth{true, true, false};

// How an operation is made of stages.
struct Plan {
  Coefficients f = nullptr;
  std::array<Role, 3> roles{kA, kNone, kNone};       // of the operands, in order
  std::array<bool, 3> is_point{true, false, false};  // of rows a, b, v
  bool negates_b = false;
  bool adds = false;    // the result is a ⊕ (what the stage gives)
  bool clamps = false;  // and is brought into the ball
  Result result = Result::row;
};

Plan plan_of(OpId op, bool squared) {
  namespace c = coefficients;
  switch (op) {
    case OpId::ball_expmap0:
      return {.f = c::expmap0, .is_point = {}, .clamps = true};
    case OpId::ball_logmap0:
      return {.f = c::logmap0};
    case OpId::ball_mobius_add:
      return {.f = c::mobius_sum, .roles = kPair, .is_point = kBoth, .clamps = true};
    case OpId::ball_mobius_scalar:
      return {.f = c::mobius_scalar, .roles = {kT, kA, kNone}, .clamps = true};
    case OpId::ball_expmap:
      return {.f = c::expmap_step, .roles = kWithVector, .adds = true, .clamps = true};
    case OpId::ball_logmap:
      return {.f = c::logmap, .roles = kPair, .is_point = kBoth, .negates_b = true};
    case OpId::ball_gyration:
      return {.f = c::gyration, .roles = {kA, kB, kV}, .is_point = kBoth};
    case OpId::ball_parallel_transport:  // gyr[y, −x]: the target is a
      return {.f = c::transport, .roles = {kB, kA, kV}, .is_point = kBoth, .negates_b = true};
    case OpId::ball_dist:
      return {.f = squared ? c::squared_dist : c::dist,
              .roles = kPair,
              .is_point = kBoth,
              .negates_b = true,
              .result = Result::number};
    case OpId::ball_conformal_factor:
      return {.f = c::conformal_factor, .result = Result::number};
    case OpId::ball_egrad2rgrad:
      return {.f = c::egrad2rgrad, .roles = kWithVector};
    case OpId::ball_geodesic:
      return {.f = c::geodesic_step,
              .roles = {kA, kB, kT},
              .is_point = kBoth,
              .negates_b = true,
              .adds = true,
              .clamps = true};
    default:  // project
      return {.f = c::identity};
  }
}

template <class Number>
struct Input {
  const Number* data = nullptr;
  std::int64_t stride = 0;
  Number* gradient = nullptr;  // null where it is not wanted
};

// Works through rows of one operation; one object a thread.
template <class Number>
class RowGradient {
 public:
  using Inputs = std::array<Input<Number>, 3>;

  RowGradient(const Plan& plan, std::int64_t cols, const BallSpace& ball)
      : plan_(plan), cols_(cols), ball_(ball), stage_(cols), sum_(cols) {
    for (auto* row : {&g_, &out_, &step_, &step_gradient_}) row->resize(width());
    for (std::size_t k = 0; k < 3; ++k) {
      rows_[k].resize(width());
      gradients_[k].resize(width());
    }
  }

  void run(std::int64_t i, const Inputs& inputs, const Number* g) {
    const bool finite = load_points(i, inputs);
    if (finite && is_unchanged() && inputs[0].gradient != nullptr) {
      std::copy_n(g, cols_, inputs[0].gradient + i * cols_);
      return;
    }
    evaluate();
    for (const Role k : {kA, kB, kV}) {
      if (has(k)) std::fill(gradients_[k].begin(), gradients_[k].end(), 0.0);
    }
    differentiate(g);
    for (std::size_t k = 0; k < 3; ++k) {
      clamp_gradient(rows_[k].data(), factors_[k], cols_, gradients_[k].data());
    }
    store(i, inputs, finite);
  }

  // Writes row i of the result.
  void value(std::int64_t i, const Inputs& inputs, double* result) {
    const bool finite = load_points(i, inputs);
    const std::int64_t cols = plan_.result == Result::number ? 1 : cols_;
    double* out = result + i * cols;
    if (!finite) {
      std::fill_n(out, cols, std::numeric_limits<double>::quiet_NaN());
    } else if (plan_.f == coefficients::identity) {
      std::copy_n(rows_[kA].data(), cols, out);
    } else if (plan_.result == Result::number) {
      evaluate();
      *out = stage_.result().number.value;
    } else {
      evaluate();
      (plan_.adds ? sum_ : stage_).value(out);
      if (plan_.clamps) clamp(out);
    }
  }

 private:
  // `clamp_row`, which for float64 tolerates only float64's rounding.
  double clamp(double* row) const {
    if (std::is_same_v<Number, float>) return clamp_row(row, cols_, ball_);
    const double norm = std::sqrt(ball_.kappa * dot(row, row, cols_));
    if (norm <= ball_.rim * (1.0 + 1e-13)) return 1.0;
    const double factor = ball_.rim / norm;
    for (std::int64_t j = 0; j < cols_; ++j) row[j] *= factor;
    return factor;
  }

  // Loads the rows and clamps the points. Returns whether they are finite.
  bool load_points(std::int64_t i, const Inputs& inputs) {
    const bool finite = load(i, inputs);
    for (std::size_t k = 0; k < 3; ++k) {
      factors_[k] = plan_.is_point[k] ? clamp(rows_[k].data()) : 1.0;
    }
    return finite;
  }

  // `project` of a point inside the ball.
  [[nodiscard]] bool is_unchanged() const {
    return plan_.f == coefficients::identity && factors_[kA] == 1.0;
  }

  void evaluate() {
    const auto row = [&](Role k) { return has(k) ? rows_[k].data() : nullptr; };
    stage_.evaluate(plan_.f, {row(kA), row(kB), row(kV), t_}, ball_.kappa);
    if (plan_.adds) {
      stage_.value(step_.data());
      sum_.evaluate(coefficients::mobius_sum, {rows_[kA].data(), step_.data()}, ball_.kappa);
    }
  }

  [[nodiscard]] std::size_t width() const { return static_cast<std::size_t>(cols_); }

  bool load(std::int64_t i, const Inputs& inputs) {
    double squares = 0.0;
    for (std::size_t k = 0; k < 3; ++k) {
      if (plan_.roles[k] == kNone) continue;
      const Number* from = inputs[k].data + i * inputs[k].stride;
      if (plan_.roles[k] == kT) {
        t_ = *from;
        continue;
      }
      double* row = rows_[plan_.roles[k]].data();
      const double sign = plan_.roles[k] == kB && plan_.negates_b ? -1.0 : 1.0;
      for (std::int64_t j = 0; j < cols_; ++j) row[j] = sign * from[j];
      squares += dot(row, row, cols_);
    }
    return std::isfinite(squares);
  }

  [[nodiscard]] bool has(Role role) const {
    return std::find(plan_.roles.begin(), plan_.roles.end(), role) != plan_.roles.end();
  }

  // Gradients by the rows as they stand, clamped.
  void differentiate(const Number* g) {
    const auto gradient = [&](Role k) { return has(k) ? gradients_[k].data() : nullptr; };
    StageGradients into{gradient(kA), gradient(kB), gradient(kV), 0.0};
    if (plan_.result == Result::number) {
      stage_.pull_back(nullptr, *g, into);
    } else {
      for (std::size_t j = 0; j < width(); ++j) g_[j] = g[j];
      pull_back_row(into);
    }
    t_gradient_ = into.t;
  }

  void pull_back_row(StageGradients& into) {
    Stage& last = plan_.adds ? sum_ : stage_;
    if (plan_.clamps) {
      last.value(out_.data());
      const double factor = clamp(out_.data());
      clamp_gradient(out_.data(), factor, cols_, g_.data());
    }
    if (!plan_.adds) return stage_.pull_back(g_.data(), 0.0, into);
    std::fill(step_gradient_.begin(), step_gradient_.end(), 0.0);
    StageGradients outer{into.a, step_gradient_.data()};
    sum_.pull_back(g_.data(), 0.0, outer);
    stage_.pull_back(step_gradient_.data(), 0.0, into);
  }

  void store(std::int64_t i, const Inputs& inputs, bool finite) const {
    const double scale = finite ? 1.0 : std::numeric_limits<double>::quiet_NaN();
    for (std::size_t k = 0; k < 3; ++k) {
      const Role role = plan_.roles[k];
      if (role == kNone || inputs[k].gradient == nullptr) continue;
      if (role == kT) {
        inputs[k].gradient[i] = static_cast<Number>(scale * t_gradient_);
        continue;
      }
      const double sign = role == kB && plan_.negates_b ? -scale : scale;
      Number* to = inputs[k].gradient + i * cols_;
      for (std::size_t j = 0; j < width(); ++j) {
        to[j] = static_cast<Number>(sign * gradients_[role][j]);
      }
    }
  }

  Plan plan_;
  std::int64_t cols_;
  BallSpace ball_;
  Stage stage_, sum_;
  std::array<std::vector<double>, 3> rows_, gradients_;
  std::array<double, 3> factors_{};
  std::vector<double> g_, out_, step_, step_gradient_;
  double t_ = 0.0;
  double t_gradient_ = 0.0;
};

// `import` is exp at the origin for a row far outside, else `project`.
bool is_far(const Input<float>& x, std::int64_t i, std::int64_t cols, double kappa) {
  double squares = 0.0;
  const float* row = x.data + i * x.stride;
  for (std::int64_t j = 0; j < cols; ++j) squares += static_cast<double>(row[j]) * row[j];
  return std::sqrt(kappa * squares) >= kImportRadius;
}

// The SIMD kernel of an operation, if it has one.
std::optional<BallGradOp> fast_op(OpId op) {
  switch (op) {
    case OpId::ball_expmap0:
      return BallGradOp::expmap0;
    case OpId::ball_logmap0:
      return BallGradOp::logmap0;
    case OpId::ball_mobius_add:
      return BallGradOp::mobius_add;
    case OpId::ball_expmap:
      return BallGradOp::expmap;
    case OpId::ball_logmap:
      return BallGradOp::logmap;
    case OpId::ball_dist:
      return BallGradOp::dist;
    case OpId::ball_parallel_transport:
      return BallGradOp::parallel_transport;
    default:
      return {};
  }
}

// Rows [begin, end) by the SIMD kernel; says which ones it leaves.
std::vector<std::uint8_t> run_fast(BallGradOp op, const BallGradCall& call,
                                   const std::array<Input<float>, 3>& inputs,
                                   const KernelOperand& g, std::int64_t cols, std::int64_t begin,
                                   std::int64_t end) {
  std::vector<std::uint8_t> left(static_cast<std::size_t>(end - begin));
  BallGradJob job{.g = data<const float>(g) + begin * g.row_stride,
                  .g_stride = g.row_stride,
                  .left = left.data(),
                  .rows = end - begin,
                  .cols = cols,
                  .kappa = call.ball.kappa,
                  .rim = call.ball.rim,
                  .squared = call.squared};
  for (std::size_t k = 0; k < 3 && inputs[k].data != nullptr; ++k) {
    job.in[k] = inputs[k].data + begin * inputs[k].stride;
    job.stride[k] = inputs[k].stride;
    if (inputs[k].gradient != nullptr) job.out[k] = inputs[k].gradient + begin * cols;
  }
  ball_grad_table().run[static_cast<std::size_t>(op)](job);
  return left;
}

// The operands, and the columns of those that are rows.
template <class Number>
std::pair<std::array<Input<Number>, 3>, std::int64_t> inputs_of(const KernelArgs& args,
                                                                const Plan& plan,
                                                                std::int64_t wanted) {
  std::array<Input<Number>, 3> inputs;
  std::int64_t cols = 0;
  for (std::size_t k = 0, next = 0; k < 3 && plan.roles[k] != kNone; ++k) {
    inputs[k] = {data<const Number>(args.in[k]), args.in[k].row_stride};
    if (plan.roles[k] != kT) cols = args.in[k].cols;
    if ((wanted >> k & 1) != 0) inputs[k].gradient = data<Number>(args.out[next++]);
  }
  return {inputs, cols};
}

// The wanted gradients, or without any the result.
void in_float64(const KernelArgs& args, const BallGradCall& call) {
  const Plan plan = plan_of(call.op, call.squared);
  const auto found = inputs_of<double>(args, plan, call.wanted);
  const KernelOperand& g = args.in.back();
  parallel_for(g.rows, row_grain(found.second, 32), [&](std::int64_t begin, std::int64_t end) {
    RowGradient<double> rows(plan, found.second, call.ball);
    for (std::int64_t i = begin; i < end; ++i) {
      if (call.wanted == 0) {
        rows.value(i, found.first, data<double>(args.out[0]));
      } else {
        rows.run(i, found.first, data<const double>(g) + i * g.row_stride);
      }
    }
  });
}

void ball_grad(const KernelArgs& args) {
  const auto call = read_call<BallGradCall>(args);
  if (call.op == OpId::ball_to_lorentz) return ball_to_lorentz_grad(args);
  if (args.in[0].type == ElementType::f64) return in_float64(args, call);
  const KernelOperand& g = args.in.back();
  const Plan plan = plan_of(call.op, call.squared);
  const auto found = inputs_of<float>(args, plan, call.wanted);
  const auto& inputs = found.first;
  const std::int64_t cols = found.second;
  const auto fast = fast_op(call.op);
  parallel_for(g.rows, row_grain(cols, fast ? 8 : 32), [&](std::int64_t begin, std::int64_t end) {
    std::vector<std::uint8_t> left;
    if (fast) {
      left = run_fast(*fast, call, inputs, g, cols, begin, end);
      if (std::find(left.begin(), left.end(), 1) == left.end()) return;
    }
    RowGradient<float> rows(plan, cols, call.ball);
    RowGradient<float> far(plan_of(OpId::ball_expmap0, false), cols, call.ball);
    for (std::int64_t i = begin; i < end; ++i) {
      if (fast && left[static_cast<std::size_t>(i - begin)] == 0) continue;
      const bool import =
          call.op == OpId::ball_import && is_far(inputs[0], i, cols, call.ball.kappa);
      (import ? far : rows).run(i, inputs, data<const float>(g) + i * g.row_stride);
    }
  });
}

}  // namespace

void register_ball_grad(KernelTable& table) { set_kernel(table, OpId::ball_grad, ball_grad); }

}  // namespace spiraltorch::cpu
