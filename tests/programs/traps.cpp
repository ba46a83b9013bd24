// Statements that must not compile silently, and their correct neighbours. It is only compiled:
// tests/python/package/test_cpp_traps.py expects a diagnostic on exactly the lines that are marked.
#include <iostream>
#include <spiraltorch/spiraltorch.hpp>
#include <type_traits>
#include <utility>

namespace st = spiraltorch;
namespace nn = spiraltorch::nn;

void lost_writes(st::Tensor& x, const st::Tensor& y) {
  x[0] = y[1];                   // error: const|viable
  x[0] = y;                      // error: match|viable
  x.row(0) = y;                  // error: const|viable|match
  x.slice({0, 2}, {}) = y + 1;   // error: const|viable|match
  x[0] += 1;                     // error: const|viable
  x.row(0) -= y[1];              // error: const|viable
  x.reshape(1, -1) *= 2.0;       // error: const|viable
  x.transpose() /= y;            // error: const|viable
  x[0].fill_(0);                 // error: const
  x.row(0).copy_(y);             // error: const
  x.slice({}, {}).set(0, 0, 1);  // error: const|matching
  x.detach() = y;                // error: deleted
  *x.grad() = y;                 // error: deleted
}

st::Tensor correct_writes(st::Tensor& x, const st::Tensor& y, nn::PoincareBatchNorm& norm) {
  x.detach().fill_(0);
  x.detach() += 1;
  x.detach() -= y;
  x.grad()->fill_(0);
  *x.grad() *= 0.5;
  norm.running_mean().copy_(y);
  x.set(0, 1, 3);
  x.assign({0, 1}, {}, y[1]);

  auto row = x.row(0);
  row = y;
  row += 1;
  auto first = x[0];
  first = y[1];
  first.fill_(x[0][1]);
  std::swap(row, x);
  const auto either = [&](bool whole) {
    if (whole) return y;
    return y.row(0);
  };
  return st::Tensor::cat_rows({either(true), x[0], x.slice({0, 1}, {})});
}

void elements(st::Tensor& x) {
  static_assert(std::is_same_v<decltype(x(0, 0)), double>);
  x(0, 1) = 3.0;      // error: lvalue|assignable
  x(0, 0) -= 1.0;     // error: lvalue|assignable
  x.set(1, {}, 0.0);  // error: convert|matching
}

void unnamed_scopes() {
  st::InterruptScope([] {});                          // warning: nodiscard
  st::ProgressScope([](const st::CallProgress&) {});  // warning: nodiscard
  st::WarningScope([](std::string_view) {});          // warning: nodiscard
  st::NoGrad();                                       // warning: nodiscard
  st::CtrlC();                                        // warning: nodiscard
  st::DeviceScope(st::DeviceId{});                    // warning: nodiscard
  st::ScopedThreadCount(1);                           // warning: nodiscard
}

void ignored_results(const bool& stop) {
  const st::InterruptScope first([&] { return stop; });               // error: deleted
  const st::ProgressScope second([&](const auto&) { return stop; });  // error: deleted
  const st::ProgressScope third([](const auto& at) { std::cout << at.done; });
}

double hyperboloid_as_ball(const st::Lorentz& hyperboloid) {
  const st::PoincareBall ball = hyperboloid;  // error: conversion
  return ball.rim();
}

void null_names(const st::PathClassifier& classifier) {
  (void)classifier.top(nullptr);  // error: deleted
  std::cout << classifier.predict(std::string_view("tea")) << classifier.predict({"tea", "Acme"});
}

// A getter of a list returns a reference into a variable, and a copy from a temporary.
#define COPIES_FROM_TEMPORARY(Type, call)                                   \
  static_assert(std::is_reference_v<decltype(std::declval<Type&>().call)>); \
  static_assert(!std::is_reference_v<decltype(std::declval<Type>().call)>)

COPIES_FROM_TEMPORARY(st::Hierarchy, nodes());
COPIES_FROM_TEMPORARY(st::HierarchyEmbedding, names());
COPIES_FROM_TEMPORARY(st::Prediction, names());
COPIES_FROM_TEMPORARY(st::ConfusionMatrix, names());
COPIES_FROM_TEMPORARY(st::dataset::Table, columns());

// A model keeps its encoding alive, so `model.encoding().classes()` stays a reference.
static_assert(std::is_reference_v<decltype(std::declval<st::dataset::TableEncoding>().classes())>);

#ifdef __clang__
void dangling_views() {
  const st::List<int> list = std::vector<int>(3);          // clang warning: temporary
  const auto& column = st::dataset::ColumnBatch().at(0);   // clang warning: temporary
  const auto& weight = nn::Linear(2, 2).weight();          // clang warning: temporary
  const auto& outputs = st::Prediction(weight).outputs();  // clang warning: temporary
  const auto& bias = nn::Linear(2, 2).bias();              // clang warning: temporary
  const auto& log = nn::LearnableBall().log_curvature();   // clang warning: temporary
  const auto& texts = nn::Linear(2, 2).metadata();         // clang warning: temporary
  std::cout << list.size() << column.index() << weight << outputs << *bias << log << texts.size();
}
#endif
