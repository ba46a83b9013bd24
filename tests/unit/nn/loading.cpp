#include "check_error.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/loss.hpp"
#include "spiraltorch/nn/module_list.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/skip_init.hpp"
#include "support.hpp"
#include "temporary.hpp"

using namespace nn_test;
using namespace spiraltorch::nn;

namespace {

// A layer behind a scale that is not trained.
class Scaled final : public Module {
 public:
  explicit Scaled(float scale) : scale_(1, 1, {scale}) {
    register_buffer("scale", scale_);
    register_module("layer", layer_);
  }
  Tensor forward(const Tensor& input) override { return layer_->forward(input * scale_); }
  [[nodiscard]] double scale() const { return scale_.item(); }

 private:
  Tensor scale_;
  std::shared_ptr<Linear> layer_ = std::make_shared<Linear>(2, 2);
};

// Keeps its dropout in evaluation mode.
class Frozen final : public Module {
 public:
  Frozen() { register_module("drop", drop_); }
  Tensor forward(const Tensor& input) override { return drop_->forward(input); }
  void train(bool mode) override {
    Module::train(mode);
    drop_->eval();
  }
  [[nodiscard]] bool drops() const { return drop_->training(); }

 private:
  std::shared_ptr<Dropout> drop_ = std::make_shared<Dropout>(0.5);
};

}  // namespace

TEST_CASE("buffers and texts go with a module's file") {
  const TemporaryFolder folder;
  const std::string path = folder.file("net");
  const auto first = std::make_shared<Scaled>(3.0F);
  Sequential net({first, std::make_shared<Relu>()});
  net.set_metadata("classes", R"(["cat","dog"])");
  first->set_metadata("units", "cm");
  net.save(path);
  const auto second = std::make_shared<Scaled>(1.0F);
  Sequential other({second, std::make_shared<Relu>()});
  const LoadReport report = other.load(path);
  CHECK(report.missing.empty());
  CHECK(report.unexpected.empty());
  CHECK(second->scale() == 3.0);  // the layer's own handle sees it
  CHECK(other.metadata() == net.metadata());
  CHECK(second->metadata().at("units") == "cm");

  Scaled part(1.0F);
  check_error(Errc::invalid_value, [&] { (void)part.load(path, true, false, "1."); });
  CHECK(part.scale() == 1.0);
  const Tensor known = part.named_buffers()[0].second;
  check_error(Errc::invalid_value, [&] { part.register_buffer("again", known); });
  part.register_buffer("scale", known);
  CHECK_FALSE(part.unregister("other"));
  CHECK(part.unregister("scale"));
  CHECK(part.named_buffers().empty());
}

TEST_CASE("loading reports what it leaves out, and fails if it loads nothing") {
  Linear layer(2, 2);
  const StateDict other = Linear(2, 2, "other").state_dict();
  check_error(Errc::invalid_value, [&] { (void)layer.load_state_dict(other, false); });
  StateDict half = other;
  half.front().first = "linear::weight";
  const LoadReport report = layer.load_state_dict(half, false);
  CHECK(report.missing == std::vector<std::string>{"linear::bias"});
  CHECK(report.unexpected == std::vector<std::string>{"other::bias"});
  CHECK(report.repr() == "LoadReport(missing=['linear::bias'], unexpected=['other::bias'])");
}

TEST_CASE("a list names its modules by position and applies none") {
  ModuleList list({std::make_shared<Linear>(2, 2)});
  list.append(std::make_shared<Linear>(2, 3));
  CHECK(list.size() == 2);
  CHECK(list.named_parameters().back().first == "1.linear::bias");
  CHECK(list[1]->forward(Tensor(1, 2)).cols() == 3);
  check_error(Errc::out_of_range, [&] { (void)list.at(2); });
  check_error(Errc::unsupported, [&] { (void)list.forward(Tensor(1, 2)); });
  CHECK(ModuleList().repr() == "ModuleList()");
}

TEST_CASE("a nested module's overridden train is called") {
  const auto frozen = std::make_shared<Frozen>();
  Sequential net({frozen});
  net.train();
  CHECK(frozen->training());
  CHECK_FALSE(frozen->drops());
}

TEST_CASE("weighted losses by hand") {
  const Tensor p(2, 1, {1.0F, 5.0F});
  const Tensor t(2, 1, {0.0F, 2.0F});
  const Tensor w(2, 1, {3.0F, 1.0F});
  const LossResult squares = MeanSquaredError().weighted(p, t, w);
  CHECK(squares.value.item() == 3.0);  // (3·1 + 1·9)/4
  CHECK(squares.gradient.data() == std::vector<float>{1.5F, 1.5F});
  CHECK(MeanAbsoluteError().weighted(p, t, w).value.item() == 1.5);
  CHECK(Huber(1.0).weighted(p, t, w).value.item() == 1.0);  // (3·½ + 2½)/4
  CHECK(CrossEntropy({1.0, 3.0}, 0.0).repr() == "CrossEntropy([1, 3], 0)");
  Sequential net({std::make_shared<Softmax>()});
  CHECK_FALSE(doubtful(net, CrossEntropy()).empty());
  CHECK(doubtful(net, MeanSquaredError()).empty());
}

TEST_CASE("gradients of the newer losses by central differences") {
  const Tensor p = leaf(3, 4, 1.0, 3);
  const Tensor t = Tensor::rand(3, 4, 5);
  check_gradient([&] { return Huber(0.5).forward(p, t); }, {p});
  check_gradient([&] { return BinaryCrossEntropy().forward(p, t); }, {p});
  check_gradient([&] { return CrossEntropy({1, 2, 0.5, 1}, 0.1).forward(p, t.softmax()); }, {p});
}

TEST_CASE("a layer that skipped its initialisation computes only what was loaded") {
  const TemporaryFolder folder;
  const Tensor x(1, 2, {1, 2});
  Linear saved(2, 1);
  saved.load_state_dict({{"linear::weight", Tensor(2, 1, {3, 4})}, {"linear::bias", x.sum()}});
  saved.save(folder.file("layer"));

  const auto skipped = [] {
    const SkipInit skip;
    return Linear(2, 1);
  };
  Linear layer = skipped();
  check_fails(Errc::invalid_value, {"(2, 1)", "SkipInit"}, [&] { (void)layer(x); });
  check_fails(Errc::invalid_value, {"no values"}, [&] { (void)layer.weight().span(); });
  layer.weight().detach().fill_(1);
  check_fails(Errc::invalid_value, {"linear::bias"}, [&] { layer.save(folder.file("other")); });
  layer.load(folder.file("layer"));
  CHECK(layer(x).item() == 1 * 3 + 2 * 4 + 3);
}

TEST_CASE("requires_grad_ freezes and thaws the parameters below a module") {
  Scaled net(2.0F);
  net.requires_grad_(false);
  CHECK_FALSE(net(Tensor(1, 2)).requires_grad());
  net.requires_grad_();
  for (const Parameter& parameter : net.parameters()) CHECK(parameter.requires_grad());
}
