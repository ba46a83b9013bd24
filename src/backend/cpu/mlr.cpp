#include "backend/cpu/simd/mlr.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <memory>
#include <vector>

#include "backend/cpu/cpu.hpp"
#include "runtime/calls/ball.hpp"
#include "spiraltorch/runtime/buffer.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// nn.PoincareMLR.
namespace spiraltorch::cpu {
namespace {

enum Wanted : std::uint8_t { want_x = 1, want_z = 2, want_r = 4 };

// Memory that the allocator keeps: fresh pages would cost as much as a product.
class Doubles {
 public:
  explicit Doubles(std::int64_t count)
      : buffer_(Buffer::allocate({}, static_cast<std::size_t>(count + 1) * sizeof(double))) {}
  [[nodiscard]] double* data() const { return static_cast<double*>(buffer_->native()); }

 private:
  std::shared_ptr<Buffer> buffer_;
};

// The classes of one call, arranged for the kernel.
struct Classes {
  Doubles normals;
  std::vector<MlrClass> parameters;
};

void set_offset(MlrClass& k, double r, double kappa) {
  k.sign = std::signbit(r) ? -1.0 : 1.0;
  k.s = 2.0 * std::sqrt(kappa) * std::abs(r);
  if (k.s < kMlrNear) {
    k.cosh = std::cosh(k.s);
    k.sinh = std::sinh(k.s);
  }
  k.decay = std::exp(-2.0 * k.s);
  if (k.s < kMlrFar) k.half_power = 0.5 * std::exp(k.s);
}

Classes arrange(const KernelOperand& z, const float* r, double kappa) {
  const std::int64_t padded = padded_classes(z.cols);
  Classes out{Doubles(padded * z.rows), std::vector<MlrClass>(static_cast<std::size_t>(padded))};
  for (std::int64_t first = 0; first < padded; first += kMlrTile) {
    const std::int64_t count = std::min(kMlrTile, z.cols - first);
    const float* from = data<const float>(z) + first;
    double* to = out.normals.data() + first * z.rows;
    double squares[kMlrTile] = {};
    for (std::int64_t j = 0; j < z.rows; ++j, to += kMlrTile) {
      for (std::int64_t c = 0; c < kMlrTile; ++c) {
        to[c] = c < count ? from[j * z.cols + c] : 0.0;
        squares[c] += to[c] * to[c];
      }
    }
    for (std::int64_t c = 0; c < count; ++c) {
      MlrClass& k = out.parameters[static_cast<std::size_t>(first + c)];
      k.length = std::sqrt(squares[c]);
      k.inverse = k.length == 0.0 ? 0.0 : 1.0 / k.length;
      set_offset(k, r[first + c], kappa);
    }
  }
  return out;
}

MlrJob make_job(const KernelArgs& args, const Classes& classes, const BallSpace& ball) {
  const KernelOperand& x = args.in[0];
  return {data<const float>(x),      x.rows,     x.cols,  args.in[1].cols, classes.normals.data(),
          classes.parameters.data(), ball.kappa, ball.rim};
}

MlrJob part_of(const MlrJob& job, std::int64_t begin, std::int64_t end) {
  MlrJob part = job;
  part.x += begin * job.cols;
  part.rows = end - begin;
  return part;
}

// About 1 ns a class and 4 columns, and 20 ns a class: rows worth a thread.
std::int64_t row_grain(const MlrJob& job) {
  return std::max<std::int64_t>(1, 200000 / (job.classes * (job.cols + 80)));
}

void poincare_mlr(const KernelArgs& args) {
  const auto ball = read_call<BallSpace>(args);
  const Classes classes = arrange(args.in[1], data<const float>(args.in[2]), ball.kappa);
  const MlrJob job = make_job(args, classes, ball);
  auto* out = data<float>(args.out[0]);
  parallel_for(job.rows, row_grain(job), [&](std::int64_t begin, std::int64_t end) {
    mlr_table().forward(part_of(job, begin, end), out + begin * job.classes);
  });
}

// Gradients by normals and offsets from the sums over rows.
void finish(const MlrJob& job, const double* sums, float* by_z, float* by_r) {
  const std::int64_t padded = padded_classes(job.classes);
  const double* along = sums + padded * job.cols;
  const double* turn = along + padded;
  const double two = 2.0 / std::sqrt(job.kappa);
  for (std::int64_t c = 0; c < job.classes; ++c) {
    const MlrClass& k = job.parameters[c];
    if (by_r != nullptr) by_r[c] = static_cast<float>(4.0 * k.length * turn[c]);
    if (by_z == nullptr) continue;
    const double* normal = job.normals + c / kMlrTile * job.cols * kMlrTile + c % kMlrTile;
    for (std::int64_t j = 0; j < job.cols; ++j) {
      const double unit = normal[j * kMlrTile] * k.inverse;
      const double across = sums[c * job.cols + j];  // alone moves a normal of 0, whose unit is 0
      by_z[j * job.classes + c] = static_cast<float>(two * (across + unit * along[c]));
    }
  }
}

void poincare_mlr_grad(const KernelArgs& args) {
  const auto [ball, wanted] = read_call<BallLayerGradCall>(args);
  const Classes classes = arrange(args.in[1], data<const float>(args.in[2]), ball.kappa);
  const MlrJob job = make_job(args, classes, ball);
  const auto* g = data<const float>(args.in[3]);
  const KernelOperand* next = args.out.data();
  float* by_x = (wanted & want_x) != 0 ? data<float>(*next++) : nullptr;
  float* by_z = (wanted & want_z) != 0 ? data<float>(*next++) : nullptr;
  float* by_r = (wanted & want_r) != 0 ? data<float>(*next++) : nullptr;
  // Blocks depend on the rows only, so that equal calls sum in equal order; 16 at most.
  const std::int64_t block = std::max<std::int64_t>(64, (job.rows / 16 + 64) / 64 * 64);
  const std::int64_t blocks = (job.rows + block - 1) / block;
  const bool sums_wanted = by_z != nullptr || by_r != nullptr;
  const std::int64_t width = sums_wanted ? padded_classes(job.classes) * (job.cols + 2) : 0;
  const Doubles sums(blocks * width);
  parallel_blocks(job.rows, block, [&](std::int64_t i, std::int64_t begin, std::int64_t end) {
    double* into = sums.data() + i * width;
    std::fill_n(into, width, 0.0);
    mlr_table().backward(part_of(job, begin, end), g + begin * job.classes,
                         by_x == nullptr ? nullptr : by_x + begin * job.cols,
                         sums_wanted ? into : nullptr);
  });
  if (!sums_wanted) return;
  parallel_blocks(width, 4096, [&](std::int64_t, std::int64_t begin, std::int64_t end) {
    double* all = sums.data();
    for (std::int64_t i = 1; i < blocks; ++i) {
      std::transform(all + begin, all + end, all + i * width + begin, all + begin, std::plus<>());
    }
  });
  finish(job, sums.data(), by_z, by_r);
}

}  // namespace

void register_mlr(KernelTable& table) {
  set_kernel(table, OpId::poincare_mlr, poincare_mlr);
  set_kernel(table, OpId::poincare_mlr_grad, poincare_mlr_grad);
}

}  // namespace spiraltorch::cpu
