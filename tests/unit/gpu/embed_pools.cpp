#include <cstring>
#include <functional>

#include "conformance.hpp"
#include "embed/train/schedule.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "temporary.hpp"

// Training in pools: an epoch's steps against derivatives of the loss, and whole trainings.
using namespace conformance;
using namespace spiraltorch;

namespace {

// False, with a message, where the GPU has no kernel of its own for it (WebGPU).
bool has_pools() {
  if (!adapter_here()) return false;
  const bool found = supports(*find_backend(kGpu.type), OpId::embed_pools);
  if (!found) MESSAGE("skipped: " << to_text(kGpu) << " trains in batches");
  return found;
}

template <class T>
In words_of(const std::vector<T>& values, ElementType type) {
  const auto n = static_cast<std::int64_t>(values.size());
  Words words(values.size() * sizeof(T) / 4);
  if (n > 0) std::memcpy(words.data(), values.data(), values.size() * sizeof(T));
  return {1, n, words, n, 1, type};
}

struct Rule {
  std::int64_t dim = 3;
  double power = 1.0;
  double scale = 1.0;
  bool grouped = true;
  bool euclidean = false;
  double unit = 1.0;    // the table has the coordinates by this
  double parent = 0.0;  // weight of the loss's second part
};

using Table = std::vector<double>;

double distance_of(const Rule& rule, const double* x, const double* y) {
  double apart = 0.0, a = 1.0, b = 1.0;
  for (std::int64_t j = 0; j < rule.dim; ++j) {
    apart += (x[j] - y[j]) * (x[j] - y[j]);
    a -= x[j] * x[j];
    b -= y[j] * y[j];
  }
  return rule.euclidean ? apart : std::acosh(1.0 + 2.0 * apart / (a * b));
}

// The loss as docs/internals/embedding-algorithm.md defines it, with unrelated nodes as negatives,
// `negatives` in number. With n ancestors a node's part is √(9/n). The second part has parents
// alone as positives, and each other ancestor counts 0.7 among their rivals.
double loss_of(const Rule& rule, const TrainingLinks& given, const Table& x, double negatives) {
  const NodeRows& links = given.links;
  const auto nodes = static_cast<std::int32_t>(links.offsets.size() - 1);
  const auto row = [&](std::int32_t i) { return x.data() + i * rule.dim; };
  double loss = 0.0;
  for (std::int32_t u = 0; u < nodes; ++u) {
    const auto linked = links.row(u);
    double sum = 0.0, strangers = 0.0;
    for (std::int32_t v = 0; v < nodes; ++v) {
      if (v == u || std::find(linked.begin(), linked.end(), v) != linked.end()) continue;
      sum += std::exp(-rule.scale * distance_of(rule, row(u), row(v)));
      strangers += 1.0;
    }
    if (strangers == 0.0) continue;
    const auto decay = [&](std::int32_t v) {
      return std::exp(-rule.scale * distance_of(rule, row(u), row(v)));
    };
    sum *= negatives / strangers;
    if (rule.parent > 0) {
      const std::int32_t* direct = given.direct.data() + links.offsets[static_cast<std::size_t>(u)];
      double rivals = sum;
      for (std::size_t k = 0; k < linked.size(); ++k) {
        if (direct[k] == 0) rivals += 0.7 * decay(linked[k]);
      }
      for (std::size_t k = 0; k < linked.size(); ++k) {
        if (direct[k] == 0) continue;
        loss +=
            rule.parent * std::pow(std::log1p(rivals / decay(linked[k])), rule.power) / rule.power;
      }
    }
    for (const std::int32_t v : linked) {
      const double one = std::log1p(sum / decay(v));
      loss += std::sqrt(9.0 / static_cast<double>(linked.size())) * std::pow(one, rule.power) /
              rule.power;
    }
  }
  return loss;
}

Hierarchy family() {
  return Hierarchy::from_edges({{"b", "a"},
                                {"c", "a"},
                                {"d", "b"},
                                {"e", "b"},
                                {"f", "c"},
                                {"g", "c"},
                                {"g", "d"},
                                {"h", "g"},
                                {"i", "f"},
                                {"j", "a"}});
}

// One epoch with a step so short that the table moves by the rate times the negative Riemannian
// gradient, found by differences of the loss.
void check_gradient(DeviceId device, const Rule& rule) {
  CAPTURE(to_text(device));
  CAPTURE(rule.dim);
  CAPTURE(rule.power);
  CAPTURE(rule.scale);
  CAPTURE(rule.grouped);
  CAPTURE(rule.euclidean);
  constexpr double kRate = 1e-7, kNegatives = 50.0;
  TrainingLinks links("test", family(), true);
  links.mark_parents(family());
  const std::int64_t nodes = links.nodes();
  std::mt19937 engine(4);
  const double widest = 0.7 / std::sqrt(static_cast<double>(rule.dim));
  std::uniform_real_distribution<double> draw(-widest, widest);
  Table start(static_cast<std::size_t>(nodes * rule.dim));
  for (double& v : start) v = draw(engine);
  Table stored = start;
  for (double& v : stored) v /= rule.unit;
  const std::vector<In> in{words_of(links.links.offsets, ElementType::i64),
                           words_of(links.links.ids, ElementType::i32),
                           words_of(links.forest.preorder, ElementType::i32),
                           words_of(links.forest.sizes, ElementType::i32),
                           words_of(Table{0.0}, ElementType::f64),
                           words_of(links.direct, ElementType::i32)};
  const std::vector<Out> out{
      {{nodes, rule.dim}, ElementType::f64, words_of(stored, ElementType::f64).words},
      {{1, 1}, ElementType::f64}};
  const auto got = run(device, OpId::embed_pools, in, out,
                       {kRate, rule.scale, rule.power, rule.unit, rule.parent},
                       {7, 0, static_cast<std::int64_t>(kNegatives), 0, rule.grouped ? 1 : 0, 0,
                        rule.euclidean ? 1 : 0});
  const Table moved = as_doubles(got[0]);
  Table way(start.size()), expected(start.size());
  for (std::size_t i = 0; i < start.size(); ++i) {
    constexpr double kStep = 1e-5;
    Table there = start;
    there[i] += kStep;
    double slope = loss_of(rule, links, there, kNegatives);
    there[i] -= 2 * kStep;
    slope = (slope - loss_of(rule, links, there, kNegatives)) / (2 * kStep);
    double alpha = 1.0;
    const std::size_t first = i - i % static_cast<std::size_t>(rule.dim);
    for (std::size_t j = first; j < first + static_cast<std::size_t>(rule.dim); ++j) {
      alpha -= start[j] * start[j];
    }
    expected[i] = -slope * (rule.euclidean ? 1.0 : alpha * alpha / 4);
    way[i] = (moved[i] * rule.unit - start[i]) / kRate;
  }
  check_close(way, expected, 1e-3, 1e-3);
}

double map_of(const Hierarchy& hierarchy, EmbeddingOptions options, DeviceId device) {
  options.device = to_text(device);
  HierarchyEmbedding embedding(options);
  embedding.fit(hierarchy);
  return embedding.evaluate(hierarchy).map;
}

Hierarchy dogs() {
  return Hierarchy::read(source_file("data/wordnet_mammals.tsv")).subtree("dog.n.01");
}

}  // namespace

TEST_CASE("embed_pools: short steps follow the gradient") {
  if (!has_pools()) return;
  check_gradient(kGpu, {});
  check_gradient(kGpu, {.dim = 2, .power = 2.5});
  check_gradient(kGpu, {.dim = 20, .power = 2.0});
  check_gradient(kGpu, {.scale = 1.7});
  check_gradient(kGpu, {.grouped = false});
  check_gradient(kGpu, {.parent = 2.0});
  check_gradient(kGpu, {.power = 2.5, .scale = 1.7, .parent = 0.5});
  check_gradient(kGpu, {.euclidean = true});
  check_gradient(kGpu, {.euclidean = true, .unit = 0x1p20});
}

TEST_CASE("embed_pools: a GPU trains as well as the CPU") {
  if (!has_pools()) return;
  const Hierarchy some = dogs();
  for (const EmbeddingOptions& options : std::initializer_list<EmbeddingOptions>{
           {.dim = 5, .objective = "focused", .epochs = 60, .burn_in = 10},
           {.dim = 5, .epochs = 150, .burn_in = 10, .sampling_power = 0.75},
           {.dim = 3, .objective = "focused", .epochs = 60, .burn_in = 10, .dtype = "float64"},
           {.dim = 5, .epochs = 60, .burn_in = 10, .goal = "parent"}}) {
    const double expected = map_of(some, options, kCpu);
    CHECK(expected > 0.5);
    CHECK(map_of(some, options, kGpu) >= expected - 0.03);
  }
}

TEST_CASE("embed_pools: a GPU finds held-out links as well as the CPU") {
  if (!has_pools()) return;
  const auto [train, test] = dogs().split(0.2);
  EmbeddingOptions options{.dim = 10, .epochs = 60, .burn_in = 10, .dtype = "float64"};
  options.goal = "links";
  options.device = "cpu";
  HierarchyEmbedding here(options);
  options.device = to_text(kGpu);
  HierarchyEmbedding there(options);
  here.fit(train);
  there.fit(train);
  const double expected = here.evaluate_links(train, test).map;
  const EmbeddingEvaluation found = there.evaluate_links(train, test);
  CHECK(expected > 0.5);
  CHECK(found.map >= expected - 0.05);
  const HierarchyEmbedding fetched = HierarchyEmbedding::from_bytes(there.to_bytes());
  CHECK(found.mean_rank == fetched.evaluate_links(train, test).mean_rank);
}

TEST_CASE("embed_pools: training on a GPU resumes from a checkpoint deterministically") {
  if (!has_pools()) return;
  const Hierarchy some = dogs();
  const EmbeddingOptions options{
      .dim = 4, .objective = "focused", .epochs = 6, .burn_in = 2, .device = to_text(kGpu)};
  HierarchyEmbedding whole(options);
  std::vector<double> losses;
  whole.fit(some, [&](const EmbeddingProgress& p) {
    losses.push_back(p.loss);
    return true;
  });
  CHECK(losses.size() == 8);
  CHECK(losses.back() < losses.front());
  HierarchyEmbedding parts(options);
  CHECK(!parts.fit(some, [](const EmbeddingProgress& p) { return p.epoch < 3; }));
  CHECK(parts.epochs_done() == 3);
  HierarchyEmbedding again = HierarchyEmbedding::from_bytes(parts.to_bytes());
  again.resume(some);
  CHECK(again.vectors().device() == kGpu);
  CHECK(again.vectors().data() == whole.vectors().data());
}

TEST_CASE("embed_pools: a float64 table on a GPU answers as its file does on the host") {
  if (!has_pools()) return;
  const Hierarchy some = dogs();
  for (const char* manifold : {"poincare", "euclidean"}) {
    EmbeddingOptions options{.dim = 3, .epochs = 3, .burn_in = 1};
    options.manifold = manifold;
    options.dtype = "float64";
    options.device = to_text(kGpu);
    options.init_radius = 1 - 1e-9;  // beyond the rim of float32
    HierarchyEmbedding whole(options), parts(options);
    whole.fit(some);
    const HierarchyEmbedding host = HierarchyEmbedding::from_bytes(whole.to_bytes());
    REQUIRE(host.vectors().device() == kCpu);
    CHECK(whole.vectors().data() == host.vectors().data());
    CHECK(whole.evaluate(some).mean_rank == host.evaluate(some).mean_rank);
    CHECK(whole.nearest_many(some.nodes(), 5).indices.data() ==
          host.nearest_many(some.nodes(), 5).indices.data());
    parts.fit(some, [](const EmbeddingProgress& p) { return p.epoch < 2; });
    HierarchyEmbedding earlier(parts);
    parts.resume(some);
    CHECK(parts.coordinates() == whole.coordinates());
    earlier =
        HierarchyEmbedding::from_bytes(earlier.to_bytes());  // later epochs have left it alone
    earlier.resume(some);
    CHECK(earlier.coordinates() == whole.coordinates());
  }
}

TEST_CASE("embed_pools: a row follows more pulls than a sum of 2^-48ths holds") {
  if (!has_pools()) return;
  constexpr std::int32_t kLeaves = 70000;  // far away on one side of their parent
  std::vector<std::int64_t> offsets{0, 0};
  std::vector<std::int32_t> preorder{0}, sizes{kLeaves + 1};
  Table start{0.0};
  for (std::int32_t i = 1; i <= kLeaves; ++i) {
    offsets.push_back(i);
    preorder.push_back(i);
    sizes.push_back(1);
    start.push_back(8.0);
  }
  const std::vector<In> in{words_of(offsets, ElementType::i64),
                           words_of(std::vector<std::int32_t>(kLeaves, 0), ElementType::i32),
                           words_of(preorder, ElementType::i32), words_of(sizes, ElementType::i32),
                           words_of(Table{0.0}, ElementType::f64)};
  const std::vector<Out> out{
      {{kLeaves + 1, 1}, ElementType::f64, words_of(start, ElementType::f64).words},
      {{1, 1}, ElementType::f64}};
  const auto got =
      run(kGpu, OpId::embed_pools, in, out, {1.0, 1.0, 1.0, 1.0, 0.0}, {7, 0, 1, 0, 1, 0, 1});
  CHECK(as_doubles(got[0]).front() > 0.0);
}

TEST_CASE("embed_pools: more negatives by weight than there are nodes are all of them") {
  if (!has_pools()) return;
  const Hierarchy some = family();
  EmbeddingOptions options{.dim = 3,
                           .epochs = 1,
                           .negatives = std::int64_t{3} << 30,
                           .burn_in = 1,
                           .sampling_power = 0.75,
                           .device = to_text(kGpu)};
  double loss = 0.0;
  HierarchyEmbedding(options).fit(some, [&loss](const EmbeddingProgress& p) {
    loss = p.loss;
    return false;
  });
  CHECK(loss > std::log(1e9));  // they count as 3·2^30, and no ancestor starts much closer
}
