// Correct statements of the releases from 88310570 on. It is only compiled:
// tests/python/package/test_cpp_traps.py expects no diagnostic.
#include <algorithm>
#include <functional>
#include <spiraltorch/spiraltorch.hpp>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace st = spiraltorch;
using st::Tensor;

// 1. Results of row, slice, reshape, transpose, x[i], real and imag.

void take(Tensor&& tensor);

void bind_row(const Tensor& x) { [[maybe_unused]] Tensor&& row = x.row(0); }
void pass_row(const Tensor& x) { take(x.row(0)); }
void pass_indexed_row(const Tensor& x) { take(x[0]); }
void pass_moved_slice(const Tensor& x) { take(std::move(x.slice({0, 1}, {}))); }
void pass_real_part(const st::ComplexTensor& z) { take(z.real()); }

Tensor change_own_copy(const Tensor& x) {
  auto&& copy = x.transpose();
  copy += 1;
  return copy;
}

Tensor forward_to_generic_code(const Tensor& x) {
  const auto doubled = [](auto&& t) {
    t *= 2.0;
    return t;
  };
  return doubled(x.reshape(1, -1));
}

void collect_rows(const Tensor& x) {
  std::vector<decltype(x.row(0))> rows;
  rows.push_back(x.row(0));
}

void table_of_methods() {
  using Method = Tensor (Tensor::*)() const;
  [[maybe_unused]] const Method methods[] = {&Tensor::relu, &Tensor::transpose};
}

// 2. Getters of temporaries, used within the full expression.

float first_output(const st::nn::ModulePtr& model, const Tensor& x) {
  return st::predict(model, x).outputs().span()[0];
}

// 3. Getters as projections and callables.

void sort_by_name(std::vector<st::SentenceEncoder>& encoders) {
  std::ranges::sort(encoders, {}, &st::SentenceEncoder::name);
}

void all_outputs(const std::vector<st::Prediction>& all, std::vector<Tensor>& out) {
  std::ranges::transform(all, out.begin(), &st::Prediction::outputs);
}

void options_of() { [[maybe_unused]] auto get = std::mem_fn(&st::HierarchyEmbedding::options); }

// 4. Queries as callables.

void bind_queries(const st::Hierarchy& h, const st::HierarchyEmbedding& embedding) {
  (void)std::bind_front(&st::Hierarchy::parents, &h)("dog");
  (void)std::bind_front(&st::Hierarchy::contains, &h)("dog");
  (void)std::bind_front(&st::Hierarchy::subtree, &h)("dog");
  (void)std::bind_front(&st::HierarchyEmbedding::vector, &embedding)("dog");
  (void)std::bind_front(&st::Hierarchy::label, &h)(0);
  (void)std::bind_front(&st::Hierarchy::definition, &h)("dog");
}

// 5. What fa39b4c3 added.

void name_nodes(const st::Hierarchy& h, const std::string& name, std::int32_t position) {
  (void)(h.label(name) + h.label("dog") + h.label(position) + h.label(0));
  (void)(h.definition(name) + h.definition("dog") + h.definition(position) + h.definition(0));
  (void)h.index(name, "caller");
  (void)h.write_text("csv", {.layout = "levels"});
}

bool is_on_hyperboloid(const st::nn::Parameter& p) {
  return std::holds_alternative<st::Lorentz>(p.manifold());
}

// 6. Visitors of a manifold: with the two cases of 0.3.0, and with the three of 0.4.0.

struct TwoCases {
  double operator()(const st::Euclidean&) const { return 0; }
  double operator()(const st::PoincareBall& ball) const { return ball.curvature(); }
};
struct ThreeCases : TwoCases {
  using TwoCases::operator();
  double operator()(const st::Lorentz& hyperboloid) const { return hyperboloid.curvature(); }
};
double curvatures(const st::nn::Parameter& p) {
  return std::visit(TwoCases(), p.manifold()) + std::visit(ThreeCases(), p.manifold());
}

// 7. Braces and lists of 0.4.0 that an IndexTensor must not make ambiguous.

void edges_as_pairs(const std::vector<st::SparseMatrix::NodePair>& pairs) {
  (void)st::SparseMatrix::from_edges(pairs);
  (void)st::SparseMatrix::from_edges({{0, 1}});
  (void)st::SparseMatrix::from_edges({{0, 1}, {1, 2}});
  (void)st::SparseMatrix::from_edges({{0, 1}, {1, 2}, {2, 0}});
  (void)st::SparseMatrix::from_edges({pairs[0], pairs[1]});
}

template <class Layer>
void rows_of_a_table(Layer& layer, const st::IndexTensor& rows) {
  (void)layer({1, 2, {0, 1}});
  (void)layer.forward({2, 1});
  (void)layer(rows);
  (void)layer({rows});
  (void)layer.forward(rows);
  [[maybe_unused]] Tensor (Layer::*by_rows)(const st::IndexTensor&) = &Layer::forward;
}
template void rows_of_a_table(st::nn::Embedding&, const st::IndexTensor&);
template void rows_of_a_table(st::nn::PoincareEmbedding&, const st::IndexTensor&);

std::size_t members(const st::search::PointRows& points) {
  const auto& [values, rows] = points;
  auto [own_values, own_rows] = st::search::PointRows(values, rows);
  own_values.resize(static_cast<std::size_t>(++own_rows));
  return own_values.size();
}

void pretrained(const Tensor& x) {
  using Table = st::nn::PoincareEmbedding;
  [[maybe_unused]] std::shared_ptr<Table> (*make)(const Tensor&, double, std::string) =
      &Table::from_pretrained;
  (void)Table::from_pretrained(x);
  (void)Table::from_pretrained(x, -2);
}

// 8. Lists of floating-point numbers select a caller's other overloads, and integers an
// IndexTensor.

void tensor_or_rows(const Tensor&);
void tensor_or_rows(const st::IndexTensor&);
void floats_or_rows(const std::vector<float>&);
void floats_or_rows(const st::IndexTensor&);
void only_rows(const st::IndexTensor&);

void lists(float x, std::int64_t n, int k, std::initializer_list<std::int64_t> braces) {
  tensor_or_rows({1, 2, {0.5F, 1.5F}});
  tensor_or_rows({1, 2, {x, x}});
  floats_or_rows({0.5F, 1.5F});
  only_rows({0, n, k});
  only_rows({n, n});
  only_rows({1, 2, {0, 1}});
  only_rows(braces);
  only_rows(st::IndexTensor({7, 8, 30}));
  only_rows(st::IndexTensor(1, 2, braces));
  only_rows(st::IndexTensor(0, 2, {}));
}

// 9. Lists of 0.5.0 with constants, which are not captured and have no definition, and with
// objects.

struct Vocabulary {
  static const int kEnd = 2;
  enum Token { pad, unknown };
};
struct Counter {
  operator int() { return next++; }  // NOLINT(google-explicit-constructor)
  int next = 0;
};

void constants_in_a_lambda(const Tensor& x) {
  constexpr int kRow = 1;
  constexpr Vocabulary::Token kToken = Vocabulary::unknown;
  (void)[] { return st::IndexTensor({kRow, 2}); }
  ();
  (void)[] { return st::IndexTensor(1, 2, {kRow, kToken}); }
  ();
  (void)[&x] { return st::ops::index_select(x, {kRow, kRow + 1}); }
  ();
}

void members_and_objects(Counter counter) {
  only_rows(st::IndexTensor(1, 2, {1, Vocabulary::kEnd}));
  only_rows({Vocabulary::pad, Vocabulary::kEnd});
  only_rows({counter, Counter()});
  only_rows({std::integral_constant<int, 1>(), 2});
}

// 10. Modules of 0.7.0.

struct Parent : st::nn::Module {
  void adopt(const std::shared_ptr<st::nn::Linear>& layer) { return register_module("a", layer); }
};

void names_in_braces(const std::string& name) {
  (void)st::nn::Linear(2, 2, {});
  (void)st::nn::Linear(2, 2, {"named"});
  (void)st::nn::Linear(2, 2, {name});
  (void)st::nn::LayerNorm(2, 1e-5, {});
  (void)st::nn::HyperbolicGraphConv(2, 2, {}, {});
  (void)Tensor(2, 2, {});
}
