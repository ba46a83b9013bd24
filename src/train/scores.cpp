// Finds and stores what the outputs of a module are.
#include "spiraltorch/train/scores.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/stated_scores.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/hyperbolic.hpp"
#include "spiraltorch/nn/hyperbolic_loss.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/lorentz.hpp"
#include "spiraltorch/train/table_model.hpp"
#include "tensor/last_operation.hpp"
#include "train/label_metrics.hpp"
#include "train/loss_scores.hpp"

namespace spiraltorch {
namespace {

// By the values of `Scores`.
constexpr std::array<std::string_view, 4> kScoresNames{"logits", "probabilities",
                                                       "log_probabilities", nn::kIndependentLogits};

template <class... Layers>
bool is_layer_of(const nn::Module& layer) {
  return ((find_type<const Layers>(&layer) != nullptr) || ...);
}

// Log-probabilities are logits only for a softmax.
void refuse_probabilities(std::string_view op, Scores stated, const nn::Loss& loss) {
  const bool has_labels = train::has_label_for_each_output(loss);
  if (stated == Scores::probabilities || (stated == Scores::log_probabilities && has_labels)) {
    fail(Errc::invalid_value, op,
         text(loss.repr(), " takes logits and applies ", has_labels ? "sigmoid" : "softmax",
              " itself, but the module returns ", stated == Scores::probabilities ? "" : "log-",
              "probabilities: leave out its last sigmoid or softmax"));
  }
}

}  // namespace

Scores scores_named(std::string_view name) {
  const auto* found = std::ranges::find(kScoresNames, name);
  if (found != kScoresNames.end()) return static_cast<Scores>(found - kScoresNames.begin());
  fail(Errc::invalid_value, "Prediction",
       text("scores: got '", shown(name),
            "', expected 'logits', 'probabilities', 'log_probabilities' or 'independent_logits'"));
}

Scores scores_of(const nn::Module& module) {
  const nn::Module& last = nn::scoring_layer(module);
  if (is_layer_of<nn::Sigmoid, nn::Softmax>(last)) return Scores::probabilities;
  if (is_layer_of<nn::LogSoftmax>(last)) return Scores::log_probabilities;
  if (const auto stated = nn::stated_scores(module); !stated.empty()) return scores_named(stated);
  const bool is_linear = is_layer_of<nn::Linear, nn::PoincareMLR, nn::LorentzMLR, TableModel>(last);
  return is_linear ? Scores::logits : Scores::unstated;
}

bool train::takes_logits(const nn::Loss& loss) {
  return find_type<const nn::CrossEntropy>(&loss) != nullptr || has_label_for_each_output(loss);
}

Scores train::scores_under(std::string_view op, const nn::Module& module, const nn::Loss& loss) {
  if (find_type<const nn::FermiDiracLoss>(&loss) != nullptr) return Scores::logits;  // converted
  const Scores stated = scores_of(module);
  if (!takes_logits(loss)) return stated;
  refuse_probabilities(op, stated, loss);
  if (stated == Scores::log_probabilities) return stated;
  return has_label_for_each_output(loss) ? Scores::independent_logits : Scores::logits;
}

void train::check_ending(std::string_view op, const Tensor& output, const nn::Loss& loss) {
  const std::string_view last = detail::last_operation(output);
  const bool is_log = last == "log_softmax";
  if ((is_log || last == "softmax" || last == "sigmoid") && takes_logits(loss)) {
    refuse_probabilities(op, is_log ? Scores::log_probabilities : Scores::probabilities, loss);
  }
}

void train::store_scores(std::string_view op, nn::Module& module, const nn::Loss& loss) {
  if (!takes_logits(loss)) return;
  const Scores scores = scores_under(op, module, loss);
  if (scores == scores_of(module)) return;
  const detail::ModelLock lock(module, detail::ModelLock::Purpose::write);
  nn::state_scores(module, kScoresNames[static_cast<std::size_t>(scores)]);
}

}  // namespace spiraltorch
