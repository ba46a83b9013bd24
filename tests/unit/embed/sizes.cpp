#include <cmath>
#include <random>
#include <string>
#include <vector>

#include "effort.hpp"
#include "small_fits.hpp"

using namespace spiraltorch;

// Buffers have sizes that follow from one number and are filled by another: here all numbers are
// drawn, and the address sanitizer watches in tools/long_checks.sh.
namespace {

class Draw {
 public:
  explicit Draw(unsigned seed) : random_(seed) {}
  std::int64_t up_to(std::int64_t most) {  // small ones as often as large ones
    const double power =
        std::uniform_real_distribution<>(0.0, std::log2(static_cast<double>(most)))(random_);
    return static_cast<std::int64_t>(std::exp2(power));
  }
  template <class T>
  T one_of(std::initializer_list<T> values) {
    return values.begin()[random_() % values.size()];
  }
  bool coin() { return random_() % 2 == 0; }

 private:
  std::mt19937 random_;
};

}  // namespace

TEST_CASE("embeddings of any sizes train, rank and answer") {
  const unsigned cases = long_tests() ? 3000 : running_under_sanitizers() ? 150 : 60;
  for (unsigned seed = 0; seed < cases; ++seed) {
    Draw draw(seed);
    const Hierarchy h = tree(1 + draw.up_to(200), draw.up_to(40));
    EmbeddingOptions o;
    o.dim = draw.one_of({draw.up_to(12), draw.up_to(600)});
    o.negatives = draw.up_to(400);
    if (draw.coin()) o.local_negatives = draw.up_to(300);
    o.manifold = draw.one_of<std::string>({"poincare", "lorentz", "euclidean"});
    o.objective = draw.one_of<std::string>({"papers", "focused"});
    o.mode = draw.one_of<std::string>({"pools", "pools", "pools", "batch"});
    if (o.mode == "batch") o.batch = draw.up_to(300);
    o.grouped = draw.coin();
    if (o.mode == "pools" && draw.coin()) o.dtype = "float64";
    o.threads = static_cast<int>(draw.up_to(3));
    o.epochs = 1;
    o.burn_in = 1;
    CAPTURE(seed);
    CAPTURE(o.dim);
    CAPTURE(o.mode);
    // The only mode that lacks some of these.
    if (o.mode == "batch") {
      o.objective = "papers";
      o.local_negatives.reset();
      if (o.manifold == "euclidean") o.manifold = "poincare";
    }
    HierarchyEmbedding e(o);
    CHECK(e.fit(h));
    CHECK(all_finite(e));
    CHECK(e.evaluate(h).nodes > 0);
    const auto k = draw.up_to(300);
    CHECK(std::ssize(e.nearest("0", k)) == std::min(k, std::ssize(h.nodes()) - 1));
  }
}
