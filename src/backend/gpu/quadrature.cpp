// Launches the shaders of integrated gradients.
#include <cstring>
#include <optional>
#include <vector>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/task.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/quadrature_kernels.hpp"

namespace spiraltorch::gpu {
namespace {

Shader quadrature_shader(std::string_view stage, std::string_view main) {
  return {"quadrature",
          {wgsl::bits, wgsl::math, wgsl::sums, wgsl::order_key, wgsl::team_plain,
           wgsl::team_repeated, wgsl::quadrature_params, main},
          false,
          stage};
}

const Shader kQuadraturePoints = quadrature_shader("points", wgsl::quadrature_points);
const Shader kQuadratureTerms = quadrature_shader("terms", wgsl::quadrature_terms);
const Shader kQuadratureRows = quadrature_shader("rows", wgsl::quadrature_rows);

static_assert(sizeof(QuadraturePiece) == 8 * sizeof(float) &&
                  sizeof(PieceReport) == 5 * sizeof(float),
              "the shaders count their words");

class Quadrature final : public QuadratureKernels {
 public:
  explicit Quadrature(const QuadratureJob& job)
      : job_(job),
        device_(Device::get(job.path.buffer->device(), "resonate")),
        rows_(job.shares.rows),
        cols_(job.shares.cols),
        threads_(cols_ <= 1024 ? 64 : 256),
        settled_(device_, bytes_of(job.shares)),
        limits_(device_, bytes_of(job.shares)) {}

  void set_pieces(std::span<const QuadraturePiece> pieces) override {
    count_ = std::ssize(pieces);
    std::vector<std::uint32_t> words(pieces.size_bytes() / 4);
    std::memcpy(words.data(), pieces.data(), pieces.size_bytes());
    std::uint32_t first = 0;
    for (std::int64_t row = 0; row <= rows_; ++row) {
      while (first < count_ && pieces[first].row < row) {
        ++first;
      }
      words.push_back(first);
    }
    table_.emplace(device_, 4 * words.size());
    device_.upload(table_->block(), 0, words.data(), table_->bytes());
  }

  void interpolate(std::size_t position, std::int64_t step, const KernelOperand& out) override {
    Task task(device_, kQuadraturePoints, {{"WG", threads_}});
    run(task.bind(*table_).bind(job_.path).bind(out), out.rows, position, step);
  }

  void measure(std::span<const KernelOperand, 3> gradients, const KernelOperand& reports) override {
    shares_.emplace(device_, bytes_of(gradients[0]));
    errors_.emplace(device_, bytes_of(gradients[0]));
    Task task(device_, kQuadratureTerms, {{"WG", threads_}});
    task.bind(*table_).bind(job_.path).bind(gradients[0]).bind(gradients[1]).bind(gradients[2]);
    run(task.bind(*shares_).bind(*errors_).bind(reports), count_);

    if (is_first_) {
      combine(Step::widen, *table_, reports);
    }
    combine(Step::limit, *table_, reports);
    combine(Step::judge, *table_, reports);
  }

  void accept(std::span<const std::uint32_t> flags) override {
    const Scratch on_device(device_, flags.size_bytes());
    device_.upload(on_device.block(), 0, flags.data(), on_device.bytes());
    combine(Step::accept, on_device, job_.shares);
    shares_.reset();
    errors_.reset();
    is_first_ = false;
  }

 private:
  enum class Step : std::uint8_t { widen, limit, judge, accept };  // of quadrature_rows.wgsl

  // Only `accept` reads the flags.
  void combine(Step step, const Scratch& flags, const KernelOperand& out) {
    Task task(device_, kQuadratureRows,
              {{"WG", threads_}, {"STEP", static_cast<std::int64_t>(step)}});
    task.bind(*table_).bind(*shares_).bind(*errors_).bind(job_.allowed);
    task.bind(settled_).bind(limits_).bind(flags).bind(out);
    run(task, step == Step::judge ? count_ : rows_ * ceil_div(cols_, threads_));
  }

  void run(Task& task, std::int64_t blocks, std::size_t position = 0, std::int64_t step = 1) const {
    task.u(rows_).u(cols_).u(count_).u(blocks).u(position).u(step).u(is_first_);
    task.f(job_.rounding).f(job_.aim).f(job_.part_of_round).f(job_.least_left).u(0);
    task.run(static_cast<std::uint64_t>(blocks));
  }

  QuadratureJob job_;
  Device& device_;
  std::int64_t rows_, cols_, threads_;
  Scratch settled_, limits_;
  bool is_first_ = true;
  std::int64_t count_ = 0;                          // the pieces of this round
  std::optional<Scratch> table_, shares_, errors_;  // of those pieces
};

}  // namespace

void offer_quadrature(DeviceType type) {
  offer_of<OpenQuadrature>(type) =
      [](const QuadratureJob& job) -> std::unique_ptr<QuadratureKernels> {
    return std::make_unique<Quadrature>(job);
  };
}

}  // namespace spiraltorch::gpu
