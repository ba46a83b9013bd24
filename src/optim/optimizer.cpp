#include "spiraltorch/optim/optimizer.hpp"

#include <unordered_set>
#include <utility>

#include "optim/checks.hpp"
#include "optim/given_parameters.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch::optim {
namespace {

void check_group(std::string_view op, Rule rule, const ParamGroup& group) {
  const auto in_unit = [op](std::string_view name, double value) {
    check_setting(op, name, value, value >= 0.0 && value < 1.0, "a number in [0, 1)");
  };
  check_setting(op, "lr", group.lr, group.lr > 0.0, "> 0");
  check_setting(op, "weight_decay", group.weight_decay, group.weight_decay >= 0.0, ">= 0");
  if (rule == Rule::sgd) {
    in_unit("momentum", group.momentum);
    if (group.nesterov && group.momentum == 0.0) {
      fail(Errc::invalid_value, op, "nesterov: got true with momentum 0, expected momentum > 0");
    }
    return;
  }
  in_unit("betas", group.beta1);
  in_unit("betas", group.beta2);
  check_setting(op, "eps", group.eps, group.eps > 0.0, "> 0");
}

ParamGroup group_of(std::vector<nn::Parameter> params, const SgdOptions& o) {
  ParamGroup group{.params = std::move(params), .lr = o.lr};
  group.momentum = o.momentum;
  group.weight_decay = o.weight_decay;
  group.nesterov = o.nesterov;
  return group;
}

template <class Options>
ParamGroup group_of(std::vector<nn::Parameter> params, const Options& o) {
  ParamGroup group{.params = std::move(params), .lr = o.lr};
  group.weight_decay = o.weight_decay;
  group.beta1 = o.beta1;
  group.beta2 = o.beta2;
  group.eps = o.eps;
  group.amsgrad = o.amsgrad;
  group.lazy = o.lazy;
  return group;
}

const char* as_bool(bool value) { return value ? "True" : "False"; }

}  // namespace

Optimizer::Optimizer(std::string name, Rule rule, std::vector<ParamGroup> groups)
    : name_(std::move(name)), rule_(rule), groups_(std::move(groups)) {
  std::unordered_set<const detail::TensorImpl*> seen;
  for (const ParamGroup& group : groups_) {
    check_group(name_, rule_, group);
    base_rates_.push_back(group.lr);
    for (const nn::Parameter& p : group.params) {
      if (seen.insert(p.impl().get()).second) continue;
      fail(Errc::invalid_value, name_,
           text("parameter ", seen.size(), " was given twice: list each parameter once"));
    }
  }
  require(!seen.empty(), Errc::empty_input, name_, "parameters must not be empty");
  slots_.resize(seen.size());
  parameter_steps_.resize(seen.size());
  for (const ParamGroup& group : groups_) {
    record_given(group.params);
  }
}

// Turns are of the place, not of what is moved there.
Optimizer::Optimizer(Optimizer&& other) noexcept
    : name_(std::move(other.name_)),
      rule_(other.rule_),
      groups_(std::move(other.groups_)),
      base_rates_(std::move(other.base_rates_)),
      slots_(std::move(other.slots_)),
      parameter_steps_(std::move(other.parameter_steps_)),
      steps_(other.steps_),
      rates_set_(other.rates_set_) {}

std::vector<nn::Parameter> Optimizer::parameters() const {
  std::vector<nn::Parameter> all;
  for (const ParamGroup& group : groups_) {
    all.insert(all.end(), group.params.begin(), group.params.end());
  }
  return all;
}

void Optimizer::zero_grad() {
  for (ParamGroup& group : groups_) {
    for (nn::Parameter& p : group.params) p.zero_grad();
  }
}

double Optimizer::learning_rate(std::size_t group) const {
  if (group >= groups_.size()) {
    fail(Errc::out_of_range, "learning_rate",
         text("group: got ", group, ", expected a value below ", groups_.size()));
  }
  return groups_[group].lr;
}

double Optimizer::base_rate(std::size_t group) const {
  (void)learning_rate(group);
  return base_rates_[group];
}

void Optimizer::set_learning_rate(std::size_t group, double lr) {
  schedule_rate(group, lr, lr);
  ++rates_set_;
}

void Optimizer::schedule_rate(std::size_t group, double base, double rate) {
  (void)learning_rate(group);
  check_setting("set_learning_rate", "lr", rate, rate >= 0.0, ">= 0");
  groups_[group].lr = rate;
  base_rates_[group] = base;
}

std::string Optimizer::repr() const {
  const ParamGroup g = groups_.empty() ? ParamGroup{} : groups_.front();  // moved from
  std::string out = text(name_, "(lr=", g.lr);
  if (rule_ == Rule::sgd) {
    out += text(", momentum=", g.momentum, ", weight_decay=", g.weight_decay,
                ", nesterov=", as_bool(g.nesterov));
  } else {
    out += text(", betas=(", g.beta1, ", ", g.beta2, "), eps=", g.eps,
                ", weight_decay=", g.weight_decay, ", amsgrad=", as_bool(g.amsgrad),
                ", lazy=", as_bool(g.lazy));
  }
  if (groups_.size() > 1) out += text(", groups=", groups_.size());
  return out + ")";
}

SGD::SGD(std::vector<nn::Parameter> params, const SgdOptions& options)
    : SGD("SGD", {group_of(std::move(params), options)}) {}
SGD::SGD(std::vector<ParamGroup> groups) : SGD("SGD", std::move(groups)) {}
SGD::SGD(std::string name, std::vector<ParamGroup> groups)
    : Optimizer(std::move(name), Rule::sgd, std::move(groups)) {}

Adam::Adam(std::vector<nn::Parameter> params, const AdamOptions& options)
    : Adam("Adam", {group_of(std::move(params), options)}) {}
Adam::Adam(std::vector<ParamGroup> groups) : Adam("Adam", std::move(groups)) {}
Adam::Adam(std::string name, std::vector<ParamGroup> groups)
    : Optimizer(std::move(name), Rule::adam, std::move(groups)) {}

AdamW::AdamW(std::vector<nn::Parameter> params, const AdamWOptions& options)
    : Optimizer("AdamW", Rule::adamw, {group_of(std::move(params), options)}) {}
AdamW::AdamW(std::vector<ParamGroup> groups) : Optimizer("AdamW", Rule::adamw, std::move(groups)) {}

RiemannianSGD::RiemannianSGD(std::vector<nn::Parameter> params, const SgdOptions& options)
    : SGD("RiemannianSGD", {group_of(std::move(params), options)}) {}
RiemannianSGD::RiemannianSGD(std::vector<ParamGroup> groups)
    : SGD("RiemannianSGD", std::move(groups)) {}

RiemannianAdam::RiemannianAdam(std::vector<nn::Parameter> params, const AdamOptions& options)
    : Adam("RiemannianAdam", {group_of(std::move(params), options)}) {}
RiemannianAdam::RiemannianAdam(std::vector<ParamGroup> groups)
    : Adam("RiemannianAdam", std::move(groups)) {}

}  // namespace spiraltorch::optim
