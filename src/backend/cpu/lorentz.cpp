#include "runtime/calls/lorentz.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "backend/cpu/lorentz_plane_row.hpp"
#include "backend/cpu/lorentz_stage.hpp"
#include "backend/cpu/simd/lorentz_rows.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Row-wise operations of the hyperboloid and their gradients. Those of one row are one stage over
// the columns of space, beside which time stands; those of two are in lorentz_plane.hpp.
// Both compute only the rows that the SIMD kernel leaves.
namespace spiraltorch::cpu {
namespace {

using lorentz::kA;
using lorentz::kT;
using lorentz::kV;
using lorentz::Operand;
using lorentz::Operands;

double clamp_to_radius(double* row, std::int64_t cols, double kappa) {
  static const double most = std::sinh(kLorentzMax);
  const double s = std::sqrt(kappa * dot(row, row, cols));
  if (!(s > most * kBallSlack)) return 1.0;
  for (std::int64_t j = 0; j < cols; ++j) row[j] *= most / s;
  return most / s;
}

// Works through rows of one operation of one row, or of a vector of the ball; one object a thread.
class LorentzRow {
 public:
  LorentzRow(const LorentzInfo& info, std::int64_t space, double kappa)
      : info_(info),
        space_(space),
        kappa_(kappa),
        unit_(info.op == LorentzOp::conformal_factor ? 1.0 : 1.0 / std::sqrt(kappa)),
        stage_(space),
        a_(width()),
        v_(width()),
        by_a_(width()),
        by_v_(width()),
        out_(width()),
        g_(width()) {}

  void value(std::int64_t i, const Operands& in, float* to) {
    const bool finite = evaluate(i, in);
    if (!finite) {
      const std::int64_t cols = lorentz_result_cols(info_, space_);
      std::fill(to, to + cols, std::numeric_limits<float>::quiet_NaN());
      return;
    }
    if (info_.result != LorentzResult::ball) *to++ = static_cast<float>(unit_ * number_);
    if (info_.result == LorentzResult::number) return;
    const bool unchanged = info_.op == LorentzOp::project && factor_ == 1.0;
    const float* same = unchanged ? in[kA].data + i * in[kA].stride + 1 : nullptr;
    for (std::size_t j = 0; j < width(); ++j) {
      to[j] = same != nullptr ? same[j] : static_cast<float>(out_[j]);
    }
  }

  void gradient(std::int64_t i, const Operands& in, const float* g) {
    const bool finite = evaluate(i, in);
    std::fill(by_a_.begin(), by_a_.end(), 0.0);
    std::fill(by_v_.begin(), by_v_.end(), 0.0);
    StageGradients into{by_a_.data(), nullptr, by_v_.data()};
    double g_number = info_.result == LorentzResult::ball ? 0.0 : unit_ * *g++;
    if (info_.result == LorentzResult::number) {
      stage_.pull_back(nullptr, g_number, into);
    } else {
      for (std::size_t j = 0; j < width(); ++j) g_[j] = g[j];
      if (out_factor_ != 1.0) g_number = 0.0;
      clamp_gradient(out_.data(), out_factor_, space_, g_.data());
      stage_.pull_back(g_.data(), g_number, into);
    }
    clamp_gradient(a_.data(), factor_, space_, by_a_.data());
    const double scale = finite ? 1.0 : std::numeric_limits<double>::quiet_NaN();
    store(i, in[kA], scale, by_a_);
    store(i, in[kV], scale, by_v_);
  }

 private:
  [[nodiscard]] std::size_t width() const { return static_cast<std::size_t>(space_); }
  [[nodiscard]] bool has_v() const { return info_.roles.size() > 1; }

  double load(const Operand& x, std::int64_t i, std::vector<double>& to) const {
    const float* from = x.data + i * x.stride + (info_.timed ? 1 : 0);
    std::copy(from, from + space_, to.begin());
    return dot(to.data(), to.data(), space_);
  }

  // False where a row is not finite.
  bool evaluate(std::int64_t i, const Operands& in) {
    factor_ = 1.0;
    out_factor_ = 1.0;
    double squares = load(in[kA], i, a_);
    if (has_v()) squares += load(in[kV], i, v_);
    if (!std::isfinite(squares)) return false;
    if (info_.op != LorentzOp::expmap0) {
      factor_ = info_.timed ? clamp_to_radius(a_.data(), space_, kappa_)
                            : clamp_row(a_.data(), space_, {kappa_});
    }
    stage_.evaluate(lorentz::coefficients_of(info_.op),
                    {a_.data(), nullptr, has_v() ? v_.data() : nullptr}, kappa_);
    number_ = stage_.result().number.value;
    if (info_.result == LorentzResult::number) return true;
    stage_.value(out_.data());
    if (info_.result != LorentzResult::point) return true;
    out_factor_ = clamp_to_radius(out_.data(), space_, kappa_);
    if (out_factor_ != 1.0) number_ = std::cosh(kLorentzMax);
    return true;
  }

  void store(std::int64_t i, const Operand& x, double scale, const std::vector<double>& by) const {
    if (x.gradient == nullptr) return;
    float* to = x.gradient + i * (space_ + (info_.timed ? 1 : 0));
    if (info_.timed) *to++ = static_cast<float>(scale * 0.0);
    for (std::size_t j = 0; j < width(); ++j) to[j] = static_cast<float>(scale * by[j]);
  }

  const LorentzInfo& info_;
  std::int64_t space_;
  double kappa_;
  double unit_;  // of the number
  Stage stage_;
  std::vector<double> a_, v_, by_a_, by_v_;
  double factor_ = 1.0;
  double out_factor_ = 1.0;
  double number_ = 0.0;
  std::vector<double> out_, g_;
};

// Calls work(row) with what works through rows of the operation.
template <class F>
void with_row(const LorentzInfo& info, std::int64_t space, double kappa, F work) {
  if (lorentz_has_plane(info)) {
    lorentz::PlaneRow row(info, space, kappa);
    work(row);
  } else {
    LorentzRow row(info, space, kappa);
    work(row);
  }
}

std::size_t role_of(char role) { return std::string_view("abvt").find(role); }

LorentzJob job_of(LorentzOp op, double kappa, const KernelArgs& args) {
  LorentzJob job{.op = op, .kappa = kappa, .cols = args.in[0].cols};
  for (std::size_t k = 0; k < lorentz_info(op).roles.size(); ++k) {
    job.in[k] = data<const float>(args.in[k]);
    job.stride[k] = args.in[k].row_stride;
  }
  return job;
}

// Rows [begin, end) by the SIMD kernel, and those that it leaves one at a time.
void run_range(const LorentzJob& job, std::int64_t begin, std::int64_t end) {
  std::vector<std::uint8_t> left(static_cast<std::size_t>(end - begin), 1);
  lorentz_table().run(job, begin, end, left.data());
  if (std::find(left.begin(), left.end(), 1) == left.end()) return;
  const LorentzInfo& info = lorentz_info(job.op);
  const std::int64_t space = lorentz_space(info, job.cols);
  Operands in;
  for (std::size_t k = 0; k < info.roles.size(); ++k) {
    in[role_of(info.roles[k])] = {job.in[k], job.stride[k], job.by[k]};
  }
  with_row(info, space, job.kappa, [&](auto& row) {
    for (std::int64_t i = begin; i < end; ++i) {
      if (left[static_cast<std::size_t>(i - begin)] == 0) continue;
      if (job.value == nullptr) {
        row.gradient(i, in, job.g + i * job.g_stride);
      } else {
        row.value(i, in, job.value + i * lorentz_result_cols(info, space));
      }
    }
  });
}

void run_job(const LorentzJob& job, std::int64_t rows) {
  const std::int64_t grain = std::max<std::int64_t>(8, 32768 / (job.cols + 32));
  parallel_for(rows, grain,
               [&](std::int64_t begin, std::int64_t end) { run_range(job, begin, end); });
}

void lorentz_rows(const KernelArgs& args) {
  const auto call = read_call<LorentzRowsCall>(args);
  LorentzJob job = job_of(call.op, call.kappa, args);
  job.value = data<float>(args.out[0]);
  run_job(job, args.out[0].rows);
}

void lorentz_rows_grad(const KernelArgs& args) {
  const auto call = read_call<LorentzRowsGradCall>(args);
  LorentzJob job = job_of(call.op, call.kappa, args);
  const std::size_t operands = lorentz_info(call.op).roles.size();
  for (std::size_t k = 0, next = 0; k < operands; ++k) {
    if ((call.wanted >> k & 1) != 0) job.by[k] = data<float>(args.out[next++]);
  }
  const KernelOperand& g = args.in[operands];
  job.g = data<const float>(g);
  job.g_stride = g.row_stride;
  run_job(job, g.rows);
}

void lorentz_dist_matrix(const KernelArgs& args) {
  const KernelOperand& x = args.in[0];
  const KernelOperand& y = args.in[1];
  parallel_for(x.rows, 1, [&](std::int64_t begin, std::int64_t end) {
    for (std::int64_t i = begin; i < end; ++i) {
      check_interrupt();
      run_range({.op = LorentzOp::dist,
                 .kappa = args.scalars[0],
                 .cols = x.cols,
                 .in = {data<const float>(x) + i * x.cols, data<const float>(y)},
                 .stride = {0, y.cols},
                 .value = data<float>(args.out[0]) + i * y.rows},
                0, y.rows);
    }
  });
}

}  // namespace

void register_lorentz(KernelTable& table) {
  set_kernel(table, OpId::lorentz_rows, lorentz_rows);
  set_kernel(table, OpId::lorentz_rows_grad, lorentz_rows_grad);
  set_kernel(table, OpId::lorentz_dist_matrix, lorentz_dist_matrix);
}

}  // namespace spiraltorch::cpu
