// Times one row through opened models against the same forward written in C++, on one thread:
//   python bench/native/bench_open.py FOLDER && bench_open FOLDER
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <functional>
#include <spiraltorch/nn/open.hpp>
#include <spiraltorch/nn/recorded_module.hpp>
#include <spiraltorch/runtime/parallel.hpp>
#include <spiraltorch/tensor/autograd.hpp>
#include <string>
#include <vector>

using namespace spiraltorch;

namespace {

using Forward = std::function<Tensor()>;

double microseconds(const Forward& forward) {
  constexpr int kCalls = 1000;
  const std::clock_t start = std::clock();
  for (int i = 0; i < kCalls; ++i) (void)forward();
  return 1e6 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC / kCalls;
}

double median(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

// Prints medians of interleaved rounds. Each ratio is from one round, so it ignores slow changes of
// the machine's speed.
void compare(const char* name, const Forward& opened, const Forward& written) {
  std::vector<double> a(101), b(a), ratios(a);
  for (std::size_t round = 0; round < a.size(); ++round) {
    a[round] = microseconds(opened);
    b[round] = microseconds(written);
    ratios[round] = a[round] / b[round];
  }
  std::printf("%-12s opened %6.2f us, written in C++ %6.2f us, ratio %.2f, %s outputs\n", name,
              median(a), median(b), median(ratios),
              opened().data() == written().data() ? "equal" : "OTHER");
}

}  // namespace

int main(int count, char** arguments) {
  const std::string folder = count > 1 ? arguments[1] : ".";
  set_thread_count(1);
  const NoGrad guard;
  const PoincareBall ball;

  const nn::ModulePtr readme = nn::open(folder + "/readme.safetensors");
  const auto r = readme->children();
  const Tensor point = Tensor::randn(1, 2, 0);
  compare(
      "README", [&] { return (*readme)(point); },
      [&] { return (*r[2])(ball.expmap0((*r[0])(point))); });

  const nn::ModulePtr highway = nn::open(folder + "/highway.safetensors");
  const auto h = highway->children();
  const Tensor x = Tensor::randn(1, 32, 0), y = Tensor::randn(1, 32, 1);
  compare(
      "highway", [&] { return (*highway)(x); },
      [&] {
        const Tensor gate = (*h[0])(x).sigmoid();
        return gate * (*h[1])(x).relu() + (1.0 - gate) * x;
      });

  const nn::ModulePtr towers = nn::open(folder + "/towers.safetensors");
  const auto t = towers->children();
  const Tensor scale = towers->parameters().back();
  compare(
      "two towers",
      [&] {
        return std::get<Tensor>(nn::call(towers, {x, y})[0]);
      },
      [&] { return ball.dist(ball.expmap0((*t[0])(x)), ball.expmap0((*t[1])(y))) * scale; });
}
