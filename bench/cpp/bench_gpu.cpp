// Times operations on a GPU: bench_gpu [--device wgpu|cuda] [name...]. Prints one line a
// figure: name, milliseconds, and the rate (TFLOP/s, or GB/s of bytes read and written). Calls are
// enqueued and waited for once; the median of rounds is printed. `bench/gpu/bench_gpu.py` runs it
// beside PyTorch on the same GPU.
#include <chrono>
#include <cstdio>
#include <cstring>
#include <functional>
#include <memory>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/ops/reduce.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "spiraltorch/runtime/kernel.hpp"
#include "spiraltorch/runtime/precision.hpp"
#include "spiraltorch/runtime/probe.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "timing.hpp"

namespace st = spiraltorch;

namespace {

st::DeviceId device;

st::Tensor random(std::int64_t rows, std::int64_t cols, double scale = 1.0) {
  return st::ops::scale(st::Tensor::randn(rows, cols, 1).to(device), scale);
}

// One repeat block, so that the host need not make gigabytes of random numbers.
st::Tensor wide(std::int64_t rows, std::int64_t cols) {
  const std::int64_t piece = std::min<std::int64_t>(rows, 1 + (1 << 24) / cols);
  std::vector<st::Tensor> parts;
  const st::Tensor block = random(piece, cols);
  for (std::int64_t r = 0; r < rows; r += piece) {
    const std::int64_t count = std::min(piece, rows - r);
    parts.push_back(count == piece ? block : random(count, cols));
  }
  return parts.size() == 1 ? parts[0] : st::Tensor::cat_rows(parts);
}

// Seconds of one of `repeats` calls enqueued together.
double seconds(int repeats, const std::function<void()>& call) {
  return median_seconds([&] {
           for (int i = 0; i < repeats; ++i) call();
           st::synchronize(device);
         }) /
         repeats;
}

struct Figure {
  std::string name;
  std::function<void(const std::string&)> run;
};

void print(const std::string& name, double s, double amount, const char* unit) {
  std::printf("%-28s %10.4f ms %10.2f %s\n", name.c_str(), s * 1e3, amount / s, unit);
  std::fflush(stdout);
}

// One kernel of a layer or a loss on random operands; one of a single column is of zeros, a class.
Figure layer_figure(const std::string& label, st::OpId op, const std::vector<st::Shape>& in,
                    const std::vector<st::Shape>& out, const std::vector<std::int64_t>& ints = {},
                    const std::vector<double>& scalars = {}) {
  return {label, [=](const std::string& name) {
            std::vector<st::Tensor> retained;
            double bytes = 0.0;
            const auto operands = [&](const std::vector<st::Shape>& shapes, bool are_read) {
              std::vector<st::KernelOperand> all;
              for (const st::Shape s : shapes) {
                retained.push_back(are_read && s.cols > 1
                                       ? wide(s.rows, s.cols)
                                       : st::Tensor::zeros(s.rows, s.cols, {.device = device}));
                all.push_back(st::operand(*retained.back().buffer(), s));
                bytes += 4.0 * static_cast<double>(s.size());
              }
              return all;
            };
            const auto read = operands(in, true), written = operands(out, false);
            const st::KernelArgs args{.in = read, .out = written, .scalars = scalars, .ints = ints};
            print(name, seconds(10, [&] { st::launch(op, args); }), 1e-9 * bytes, "GB/s");
          }};
}

std::vector<Figure> layer_figures() {
  using st::OpId;
  const auto named = [](const std::string& what, st::Shape s) {
    return "layer " + what + " " + std::to_string(s.rows) + "x" + std::to_string(s.cols);
  };
  const st::Shape one{1, 1}, square{4096, 4096};
  std::vector<Figure> out{
      layer_figure("layer weights 65536x64x32", OpId::matmul, {{65536, 64}, {65536, 32}},
                   {{64, 32}}, {1, 0, 0}),
      layer_figure("layer product 65536x512x10", OpId::matmul, {{65536, 512}, {512, 10}},
                   {{65536, 10}}, {0, 0, 0}),
      layer_figure("layer relu 65536x64x512", OpId::linear, {{65536, 64}, {64, 512}, {1, 512}},
                   {{65536, 512}}, {1}),
      layer_figure(named("mse", square), OpId::squared_error, {square, square}, {one})};
  for (const st::Shape s : {st::Shape{1000000, 10}, {16384, 1000}, {512, 32000}}) {
    out.push_back(
        layer_figure(named("entropy", s), OpId::cross_entropy, {s, {s.rows, 1}}, {one, s}));
  }
  for (const st::Shape s : {st::Shape{1000000, 16}, {16384, 1024}, {1, 1000000}}) {
    const st::Shape row{1, s.cols};
    out.push_back(layer_figure(named("norm", s), OpId::layer_norm, {s, row, row}, {s}, {}, {1e-5}));
    out.push_back(layer_figure(named("norm gradient", s), OpId::layer_norm_grad, {s, s, row}, {s},
                               {1}, {1e-5}));
  }
  return out;
}

// Where host and GPU wait for each other.
void add_host_figures(std::vector<Figure>& out) {
  out.push_back({"host pause beside products", [](const std::string& name) {
                   const auto a = random(2048, 2048);
                   const auto step = [&] {
                     for (int i = 0; i < 10; ++i) static_cast<void>(st::ops::matmul(a, a));
                     std::this_thread::sleep_for(std::chrono::milliseconds(5));
                   };
                   print(name, seconds(1, step), 1.0, "steps/s");
                 }});
  out.push_back({"host upload and add", [](const std::string& name) {
                   const auto x = st::Tensor::randn(16, 16, 1).to({});
                   const auto y = random(16, 16);
                   const auto step = [&] { static_cast<void>(st::ops::add(x.to(device), y)); };
                   print(name, seconds(100, step), 1e-6, "M calls/s");
                 }});
  out.push_back({"host download 256 MiB", [](const std::string& name) {
                   const auto x = st::Tensor::zeros(1 << 13, 1 << 13, {.device = device});
                   std::vector<char> to(x.buffer()->bytes());
                   const auto step = [&] { st::download(*x.buffer(), 0, to.data(), to.size()); };
                   print(name, seconds(1, step), 1e-9 * static_cast<double>(to.size()), "GB/s");
                 }});
}

// Normal numbers, or rows that are hard to filter: ascending ones, or zeros alone.
st::Tensor selection_input(const st::RankProblem& q, const std::string& variant) {
  if (variant == " equal") return st::Tensor::zeros(q.rows, q.cols, {.device = device});
  if (variant != " ascending") return wide(q.rows, q.cols);
  std::vector<float> row(static_cast<std::size_t>(q.cols));
  std::iota(row.begin(), row.end(), 0.0F);
  return st::ops::add(selection_input(q, " equal"), st::Tensor(1, q.cols, row).to(device));
}

// Copies of the input take turns, 256 MiB at least, so that no call finds its input in a cache.
void time_selection(const std::string& name, const st::RankProblem& q, const std::string& variant) {
  std::vector<st::Tensor> inputs{selection_input(q, variant)};
  while (std::ssize(inputs) * q.rows * q.cols < 1 << 26) {
    inputs.push_back(st::ops::scale(inputs[0], 2.0));
  }
  st::RankOptions options;
  if (variant == " translated") {
    const st::DeviceCaps caps = st::describe_device(device);
    const st::RankAlgorithm shared = st::plan(q, st::template_caps(device))->algorithm;
    options.plan = std::make_shared<const st::RankPlan>(
        st::replace(st::plan(q, caps), caps, {.algorithm = shared}));
  }
  std::size_t turn = 0;
  const auto call = [&] {
    static_cast<void>(st::topk(inputs[turn++ % inputs.size()], q.k, options));
  };
  print(name, seconds(10, call), 4e-9 * static_cast<double>(q.rows * q.cols), "GB/s");
}

void add_selections(std::vector<Figure>& out) {
  constexpr std::int64_t kSizes[][3] = {{64, 65536, 128}, {1024, 65536, 32},   {1, 10000000, 100},
                                        {4096, 4096, 64}, {1000, 100000, 256}, {16, 1000000, 2048},
                                        {100000, 128, 8}};
  for (const auto& size : kSizes) {
    const st::RankProblem q{st::RankKind::topk, size[0], size[1], size[2]};
    for (const std::string variant : {"", " translated", " ascending", " equal"}) {
      if (variant == " translated" && device.type != st::DeviceType::cuda) continue;
      out.push_back({st::text("topk ", q.rows, 'x', q.cols, ' ', q.k, variant),
                     [q, variant](const std::string& name) { time_selection(name, q, variant); }});
    }
  }
}

std::vector<Figure> figures() {
  std::vector<Figure> out = layer_figures();
  add_host_figures(out);
  out.push_back({"copy 1 GiB", [](const std::string& name) {
                   const auto a = st::Tensor::zeros(1 << 14, 1 << 14, {.device = device});
                   const auto b = st::Tensor::zeros(1 << 14, 1 << 14, {.device = device});
                   const double bytes = 4.0 * static_cast<double>(a.size());
                   print(name,
                         seconds(5,
                                 [&] {
                                   st::copy_bytes(*a.buffer(), 0, *b.buffer(), 0,
                                                  static_cast<std::size_t>(bytes));
                                 }),
                         2e-9 * bytes, "GB/s");
                 }});
  for (const std::int64_t n : {512, 1024, 4096}) {
    const auto run = [n](const std::string& name) {
      const auto a = random(n, n);
      const auto b = random(n, n);
      st::allow_tf32(name.ends_with("TF32"));
      print(name, seconds(10, [&] { static_cast<void>(st::ops::matmul(a, b)); }),
            2e-12 * static_cast<double>(n * n * n), "TFLOP/s");
      st::allow_tf32(false);
    };
    out.push_back({"matmul " + std::to_string(n), run});
    if (device.type == st::DeviceType::cuda) out.push_back({out.back().name + " TF32", run});
  }
  out.push_back({"matvec 16384", [](const std::string& name) {
                   const auto a = wide(1 << 14, 1 << 14);
                   const auto x = random(1 << 14, 1);
                   print(name, seconds(10, [&] { static_cast<void>(st::ops::matmul(a, x)); }),
                         4e-9 * static_cast<double>(a.size()), "GB/s");
                 }});
  const auto elementwise = [&](const char* label, double streams, auto op) {
    out.push_back({label, [streams, op](const std::string& name) {
                     const auto x = wide(1 << 13, 1 << 13);
                     const auto y = wide(1 << 13, 1 << 13);
                     print(name, seconds(10, [&] { op(x, y); }),
                           streams * 4e-9 * static_cast<double>(x.size()), "GB/s");
                   }});
  };
  elementwise("add 64M", 3, [](auto& x, auto& y) { static_cast<void>(st::ops::add(x, y)); });
  elementwise("exp 64M", 2, [](auto& x, auto&) { static_cast<void>(st::ops::exp(x)); });
  elementwise("tanh 64M", 2, [](auto& x, auto&) { static_cast<void>(st::ops::tanh(x)); });
  elementwise("softmax 8192x8192", 2,
              [](auto& x, auto&) { static_cast<void>(st::ops::softmax(x)); });
  elementwise("sum 64M", 1, [](auto& x, auto&) { static_cast<void>(st::ops::sum(x)); });
  elementwise("sum rows 8192x8192", 1,
              [](auto& x, auto&) { static_cast<void>(st::ops::sum(x, st::Axis::cols)); });
  elementwise("transpose 8192x8192", 2,
              [](auto& x, auto&) { static_cast<void>(st::ops::transpose(x)); });
  out.push_back({"small add", [](const std::string& name) {
                   const auto x = random(16, 16);
                   const auto y = random(16, 16);
                   print(name, seconds(1000, [&] { static_cast<void>(st::ops::add(x, y)); }), 1e-6,
                         "M calls/s");
                 }});
  add_selections(out);
  return out;
}

}  // namespace

int main(int argc, char** argv) {
  std::string wanted_device = "wgpu";
  std::vector<std::string> wanted;
  for (int i = 1; i < argc; ++i) {
    if (std::strcmp(argv[i], "--device") == 0 && i + 1 < argc) {
      wanted_device = argv[++i];
    } else {
      wanted.emplace_back(argv[i]);
    }
  }
  try {
    device = st::resolve_device("bench_gpu", wanted_device, true);
    const st::DeviceCaps caps = st::describe_device(device);
    std::printf("%s: %s (%s), subgroup %ld, workgroup %ld, shared %ld\n", wanted_device.c_str(),
                caps.name.c_str(), caps.driver.c_str(), static_cast<long>(caps.lane_width),
                static_cast<long>(caps.max_workgroup), static_cast<long>(caps.shared_bytes));
    for (const Figure& f : figures()) {
      bool requested = wanted.empty();
      for (const std::string& w : wanted) requested = requested || f.name.rfind(w, 0) == 0;
      if (!requested) continue;
      try {
        f.run(f.name);
      } catch (const st::Error& e) {
        std::printf("%-28s %s\n", f.name.c_str(), e.what());
      }
    }
  } catch (const st::Error& e) {
    std::fprintf(stderr, "%s\n", e.what());
    return 1;
  }
  return 0;
}
