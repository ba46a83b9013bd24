// The data of a trained text classifier: its vocabulary, layers, label tree and calibration.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "classify/dense.hpp"
#include "classify/labels.hpp"
#include "classify/words.hpp"
#include "semantic/centred_encoder.hpp"
#include "spiraltorch/classify/options.hpp"

namespace spiraltorch::classify {

/// A hash of a text's words. The lowest hashes are held out, so equal texts are held out together.
using Lot = std::uint32_t;

/// One input to classify: its text columns and numeric features.
struct Item {
  std::vector<std::string_view> cells{};
  std::vector<float> features{};  ///< if empty, the training means are used

  [[nodiscard]] static bool is_text(std::string_view cell) {
    return cell.find_first_not_of(" \t\r\n") != std::string_view::npos;
  }
  [[nodiscard]] bool has_text() const { return std::ranges::any_of(cells, is_text); }
};

/// The rows of the first layer: one for each feature, then one for each key. The keys are n-grams,
/// followed by precomputed sums for known words.
struct Vocabulary {
  std::vector<float> column_weights{};
  std::vector<float> feature_means{}, feature_scales{};
  float feature_weight = 1.0F;
  KeyIndex index{};
  std::vector<float> weights{};      ///< by key: rare n-grams weigh more
  std::size_t ngrams = 0;            ///< how many of the keys are n-grams
  std::vector<std::string> words{};  ///< by column, the words with sums, separated by spaces
  bool is_sublinear = false;  ///< a word or bigram that occurs n times counts 1 + log₂ n times

  [[nodiscard]] std::size_t columns() const { return column_weights.size(); }
  [[nodiscard]] std::size_t features() const { return feature_means.size(); }
  /// The number of trainable rows.
  [[nodiscard]] std::size_t learnt() const { return features() + ngrams; }
};

/// A layer's weight rows during training, with Adagrad's sums of squared gradients.
struct Layer {
  Numbers rows{};
  std::vector<float> squares{};
};
struct Layers {
  Layer inputs{}, outputs{};
};

/// A layer after training, in half precision.
struct StoredLayer {
  std::span<const Half> rows{};
  std::vector<float> squares{};
  std::shared_ptr<const void> owner{};
};

/// A logistic model of a label's probability, from its output and the text's largest output. The
/// outputs are those of `Scorer::shares`.
struct LabelOdds {
  std::array<float, 3> weights{2.0F, 0.0F, 2.0F};

  [[nodiscard]] static std::array<float, 3> inputs(float share, float largest) {
    return {std::log(std::max(share, 1e-12F) / largest), std::log(largest), 1.0F};
  }
  [[nodiscard]] float operator()(const std::array<float, 3>& x) const {
    return 1 / (1 + std::exp(-(weights[0] * x[0] + weights[1] * x[1] + weights[2] * x[2])));
  }
};

/// The label odds of sigmoids before calibration. Sigmoids that were trained on few texts
/// underestimate the odds of new texts, so the odds are multiplied by e.
inline constexpr LabelOdds kSigmoidOdds{{1.0F, 1.0F, 1.0F}};

/// The odds of a logit. They are bounded, so that neither they nor their squares are subnormal.
[[nodiscard]] inline float odds_of(float x) { return std::exp(std::clamp(x, -30.0F, 30.0F)); }

/// A trained classifier, which is immutable once published. An item's vector is a weighted sum of
/// rows of `inputs`, and a score is its dot product with a row of `outputs`.
struct Model {
  std::size_t dim = 0;
  LabelTree tree{};
  Head head{};
  Vocabulary vocabulary{};
  StoredLayer inputs{}, outputs{};
  ClassPanels panels{};  ///< the flat head's outputs, packed
  float temperature = 1.0F;
  float damping = 0.0F;            ///< of the flat head's scores, see Kernels::damp
  std::size_t calibrated_by = 0;   ///< the number of held-out texts used for calibration
  double held_share = 0.0;         ///< the held-out fraction; an update holds out no more
  std::vector<Lot> learnt_lots{};  ///< hashes of trained texts, which an update must not hold out
  std::int64_t texts = 0;          ///< the number of training texts so far
  std::int64_t single_texts = 0;   ///< those that were the only text of their class when it came
  std::vector<std::string> text_columns{}, feature_columns{}, label_columns{};
  std::string weight_column{};          ///< the latest column of weights; empty if there was none
  std::optional<double> mean_weight{};  ///< of all texts so far; unknown in files up to 0.11.0
  std::set<Node> from_names{};          ///< the classes that have had no text besides their names

  std::optional<semantic::CentredEncoder> encoder{};  ///< replaces `inputs`
  std::int64_t sentence_dim = 0;
  bool multilabel = false;
  bool has_sigmoids = false;  ///< the flat head has a sigmoid for each label instead of a softmax
  LabelOdds odds{};
  float threshold = 0.5F;
  float least_evidence = 0.0F;  ///< below it, a text is off-topic; see Scorer::evidence
  bool reject_off_topic = true;

  /// Sets the members that depend only on the options.
  void configure(const PathClassifierOptions& options) {
    multilabel = options.multilabel;
    reject_off_topic = options.reject_off_topic;
    if (options.encoder) encoder.emplace(*options.encoder, true);
    sentence_dim = options.encoder ? options.encoder->dim().value_or(0) : 0;
    dim = padded(static_cast<std::size_t>(encoder ? sentence_dim + 1 : options.dim));
  }
  /// Returns how many text columns an item must have. An encoder accepts any number and joins them.
  [[nodiscard]] std::size_t columns_for(const Item& item) const {
    return encoder ? item.cells.size() : vocabulary.columns();
  }
  /// Packs `outputs` into `panels`.
  void lay_panels() {
    if (!head.flat) return;
    Numbers rows(outputs.rows.size());
    widen(outputs.rows, rows.data());
    panels = {rows, dim};
  }
};

/// Turns the flat head's scores into probabilities times `weight`, as training computes them. The
/// buffer needs room for `padded(scores.size())` numbers.
inline void activate(const Model& model, std::span<float> scores, float weight) {
  if (model.has_sigmoids) {
    for (float& number : scores) number = weight / (1 + odds_of(-number));
  } else {
    kernels().softmax(scores.data(), scores.size(), weight);
  }
}

/// Serialises the options as they are stored in a model file.
[[nodiscard]] std::string options_text(const PathClassifierOptions& options);

}  // namespace spiraltorch::classify
