#include "classify/encoder.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <memory>
#include <utility>

#include "base/long_call.hpp"
#include "io/split.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::classify {
namespace {

// Constants tuned on the data sets of bench_classify.py. Stored models depend on them.
constexpr float kTermsLength = 2.0F;
constexpr float kLargestMeanSquare = 16.0F;
constexpr double kMostDeviations = 8.0;

// When unknown words are left out of a text, together they weigh as much as this many unknown
// n-grams, or about one word. Chosen on examples/products.csv and Banking77.
constexpr float kLeftOutNgrams = 16;
constexpr int kDrowningWords = 6;  // the fewest unknown words that can mask a known name

constexpr std::size_t kLeastCounted = 4000000;
constexpr std::size_t kMostWordBytes = 2000000;  // limit on a column's words with precomputed sums
constexpr std::size_t kLongestSummedWord = 100;
// N-grams that occur in only one text are kept if there are at most this many n-grams in total.
constexpr std::size_t kFewNgrams = 100000;

// Counts document frequencies in bounded memory. A full table drops its rarer half.
class KeyCounts {
 public:
  explicit KeyCounts(std::size_t room) : room_(room) {}

  void add_text(const Keys& keys) {
    ++text_;
    index_.prefetch(keys);
    for (const Key key : keys) {
      const std::uint32_t number = index_.add(key);
      if (number == counts_.size()) counts_.push_back({0, 0});
      Count& count = counts_[number];
      count.texts += std::exchange(count.last, text_) != text_ ? 1U : 0U;
    }
    if (size() < room_) return;
    const auto retained = frequent(1);
    index_ = {};
    counts_.clear();
    for (const auto& [texts, key] : std::span(retained).first(room_ / 2)) {
      index_.add(key);
      counts_.push_back({texts, 0});
    }
  }

  [[nodiscard]] std::size_t size() const { return counts_.size(); }
  [[nodiscard]] std::uint32_t texts(Key key) const {
    return index_.has(key) ? counts_[index_.find(key)].texts : 0;
  }

  // Returns (count, key) pairs, the most frequent first.
  [[nodiscard]] std::vector<std::pair<std::uint32_t, Key>> frequent(std::uint32_t least) const {
    std::vector<std::pair<std::uint32_t, Key>> out;
    for (std::size_t i = 0; i < size(); ++i) {
      if (counts_[i].texts >= least) out.emplace_back(counts_[i].texts, index_.keys()[i]);
    }
    std::stable_sort(out.begin(), out.end(), [](auto a, auto b) { return a.first > b.first; });
    return out;
  }

 private:
  struct Count {
    std::uint32_t texts, last;
  };
  std::size_t room_;
  KeyIndex index_;
  std::vector<Count> counts_;
  std::uint32_t text_ = 0;
};

template <class F>
void each_learnt(const Corpus& corpus, F&& f) {
  LongCall call("count", static_cast<std::int64_t>(corpus.size() - corpus.held()));
  Item item;
  corpus.each(Corpus::Part::learnt, [&](std::span<const Record> records) {
    for (const Record& record : records) {
      check_interrupt();
      record.unpack(item);
      f(item, record.facts);
      call.advance();
    }
  });
}

// Counts n-grams, and appends recurring words to the list of words with precomputed sums.
KeyCounts count_ngrams(const Corpus& corpus, std::size_t room, Vocabulary& vocabulary,
                       KeyIndex& of_names) {
  KeyCounts counts(room);
  Words words;
  Keys keys;
  KeyIndex listed;
  for (const Key key : std::span(vocabulary.index.keys()).subspan(vocabulary.ngrams)) {
    listed.add(key);
  }
  each_learnt(corpus, [&](const Item& item, const Facts& facts) {
    keys.clear();
    for (std::size_t column = 0; column < item.cells.size(); ++column) {
      std::string& list = vocabulary.words[column];
      words.read(item.cells[column], column);
      words.add_pairs(keys);
      for (std::size_t i = 0; i < words.size(); ++i) {
        words.add_parts(i, keys);
        if (list.size() < kMostWordBytes && !listed.has(words.sum_key(i)) &&
            counts.texts(words.key(i)) > 0) {
          const std::string word = words.spelling(i);
          if (word.size() > kLongestSummedWord) continue;
          listed.add(words.sum_key(i));
          list.append(word).push_back(' ');
        }
      }
    }
    counts.add_text(keys);
    if (facts.row >= 0) return;
    for (const Key key : keys) of_names.add(key);
  });
  return counts;
}

// The candidate n-grams for the vocabulary, beginning with the model's.
class Candidates {
 public:
  explicit Candidates(const Model& model) : texts_(static_cast<double>(model.texts)) {
    const Vocabulary& v = model.vocabulary;
    for (std::size_t i = 0; i < v.ngrams; ++i) add_weighted(v.index.keys()[i], v.weights[i]);
  }

  [[nodiscard]] std::size_t size() const { return all_.size(); }
  [[nodiscard]] bool has(Key key) const { return index_.has(key); }

  // A known n-gram keeps its weight.
  void add(Key key, std::uint32_t texts, bool is_preferred) {
    const auto weight = static_cast<float>(1.0 + std::log((texts_ + 1.0) / (texts + 1.0)));
    float& rarity = add_weighted(key, weight).rarity;
    rarity = is_preferred ? 0.0F : std::min(rarity, weight);
  }

  // Moves at most `most` n-grams into `v`. The rarest comes last; unknown n-grams get its weight.
  void move_into(Vocabulary& v, std::size_t most) {
    if (size() > most) {
      std::ranges::stable_sort(all_, {}, &Ngram::rarity);
      all_.resize(most);
      std::ranges::stable_sort(all_, {}, &Ngram::weight);
      index_ = {};
      for (const Ngram& ngram : all_) index_.add(ngram.key);
    }
    v.index = std::move(index_);
    v.weights.clear();
    for (const Ngram& ngram : all_) v.weights.push_back(ngram.weight);
    v.ngrams = size();
  }

 private:
  struct Ngram {
    Key key;
    float weight, rarity;
  };
  Ngram& add_weighted(Key key, float weight) {
    const std::uint32_t number = index_.add(key);
    if (number == size()) all_.push_back({key, weight, weight});
    return all_[number];
  }

  double texts_;
  KeyIndex index_;
  std::vector<Ngram> all_;
};

std::int64_t count_absent(const Vocabulary& v, std::span<const Key> keys) {
  return std::ranges::count_if(keys, [&](Key key) { return !v.index.has(key); });
}

Numbers word_sums(const Numbers& rows, std::size_t dim, Vocabulary& vocabulary) {
  const Encoder encoder(vocabulary);
  Numbers out;
  Words word;
  for (std::size_t column = 0; column < vocabulary.columns(); ++column) {
    for (const std::string_view spelling : io::split(vocabulary.words[column], " ")) {
      check_interrupt();
      word.read(spelling, column);
      if (word.size() != 1 || vocabulary.index.has(word.sum_key(0))) continue;
      Keys keys;
      std::vector<Term> terms;
      word.add_parts(0, keys);
      const float unknown = encoder.look_up(keys, terms);
      vocabulary.index.add(word.sum_key(0));
      vocabulary.weights.push_back(rescale(terms, unknown, 1.0F));
      out.resize(out.size() + dim);
      kernels().floats.sum(rows.data(), dim, terms, &out[out.size() - dim]);
    }
  }
  return out;
}

StoredLayer stored(Layer layer, const Numbers& more) {
  const auto rows =
      std::make_shared<std::vector<Half, OnCacheLines<Half>>>(layer.rows.size() + more.size());
  kernels().narrow(layer.rows, rows->data());
  kernels().narrow(more, rows->data() + layer.rows.size());
  return {*rows, std::move(layer.squares), rows};
}

}  // namespace

float rescale(std::span<Term> terms, float unknown, float length) {
  float square = unknown;
  for (const Term& term : terms) square += term.weight * term.weight;
  if (square == 0.0F) return 0.0F;
  const float before = std::sqrt(square), factor = length / before;
  for (Term& term : terms) term.weight *= factor;
  return before;
}

void finish_vector(std::span<float> sum) {
  sum[0] = 0.0F;
  float square = 0.0F;
  kernels().floats.dots(sum.data(), sum.size(), sum.data(), {&square, 1});
  const float most = kLargestMeanSquare * static_cast<float>(sum.size());
  if (square > most) {
    const float factor = std::sqrt(most / square);
    for (float& number : sum) number *= factor;
  }
  sum[0] = kBiasInput;
}

Term Encoder::term_of(std::uint32_t number) const {
  return {static_cast<std::uint32_t>(vocabulary_.features() + number), vocabulary_.weights[number]};
}

float Encoder::look_up(std::span<const Key> keys, std::vector<Term>& terms) const {
  const std::size_t with_all = terms.size() + keys.size();
  vocabulary_.index.prefetch(keys);
  for (const Key key : keys) {
    const std::uint32_t number = vocabulary_.index.find(key);
    if (number < vocabulary_.ngrams) terms.push_back(term_of(number));
  }
  const float rarest = vocabulary_.ngrams == 0 ? 0.0F : vocabulary_.weights[vocabulary_.ngrams - 1];
  return static_cast<float>(with_all - terms.size()) * rarest * rarest;
}

float Encoder::add_words(std::vector<Term>& terms, Dropout dropout) {
  const KeyIndex& index = vocabulary_.index;
  const bool has_sums = index.size() > vocabulary_.ngrams;
  keys_.clear();
  words_.add_pairs(keys_);
  const auto is_skipped = [this](Key key) {  // all but the 1st, 2nd, 4th, 8th … occurrence
    return vocabulary_.is_sublinear && !std::has_single_bit(++repeats_[key % repeats_.size()]);
  };
  if (vocabulary_.is_sublinear) {
    repeats_.assign(std::bit_ceil(64 * words_.size()), 0);
    std::erase_if(keys_, is_skipped);
  }
  index.prefetch(keys_);
  for (std::size_t i = 0; i < words_.size(); ++i) {
    if (is_skipped(words_.key(i))) continue;
    const std::uint32_t sum = has_sums ? index.find(words_.sum_key(i)) : KeyIndex::kAbsent;
    if (sum != KeyIndex::kAbsent && sum >= vocabulary_.ngrams) {
      terms.push_back(term_of(sum));
    } else {
      words_.add_parts(i, keys_);
    }
  }
  std::size_t retained = 0;
  for (const Key key : keys_) {  // branch-free, since dropout is unpredictable
    keys_[retained] = key;
    retained += static_cast<Key>(zspace::mixed(key ^ dropout.seed)) >= dropout.below ? 1U : 0U;
  }
  return look_up({keys_.data(), retained}, terms);
}

void Encoder::encode(const Item& item, std::vector<Term>& terms, Dropout dropout) {
  const Vocabulary& v = vocabulary_;
  terms.clear();
  for (std::size_t column = 0; column < item.cells.size(); ++column) {
    const std::size_t first = terms.size();
    words_.read(item.cells[column], column);
    const float unknown = add_words(terms, dropout);
    rescale(std::span(terms).subspan(first), unknown, kTermsLength * v.column_weights[column]);
  }
  if (item.features.empty()) return;
  const double each = kTermsLength * v.feature_weight / std::sqrt(item.features.size());
  for (std::uint32_t i = 0; i < item.features.size(); ++i) {
    const double deviations = (double{item.features[i]} - v.feature_means[i]) * v.feature_scales[i];
    terms.push_back(
        {i, static_cast<float>(each * std::clamp(deviations, -kMostDeviations, kMostDeviations))});
  }
}

float Encoder::encode_known_words(const Item& item, std::vector<Term>& terms) {
  const Vocabulary& v = vocabulary_;
  terms.clear();
  if (v.ngrams == 0) return 0.0F;
  float columns = 0.0F;
  int unknown_words = 0;
  for (std::size_t column = 0; column < item.cells.size(); ++column) {
    std::string known;
    words_.read(item.cells[column], column);
    for (std::size_t i = 0; i < words_.size(); ++i) {
      const bool is_known = v.index.find(words_.key(i)) < v.ngrams;
      if (is_known) known.append(words_.spelling(i)).push_back(' ');
      unknown_words += is_known ? 0 : 1;
    }
    if (known.empty()) continue;

    // The unknown words get one fixed weight: less than a name's, but more than that of "the".
    const std::size_t first = terms.size();
    const float rarest = v.weights[v.ngrams - 1];
    words_.read(known, column);
    const float unknown = add_words(terms, {}) + kLeftOutNgrams * rarest * rarest;
    rescale(std::span(terms).subspan(first), unknown, kTermsLength * v.column_weights[column]);
    columns += v.column_weights[column];
  }
  return unknown_words >= kDrowningWords ? columns : 0.0F;
}

// Computes the features' means and deviations (Welford 1962).
void measure_features(const Corpus& corpus, std::size_t features, Vocabulary& vocabulary) {
  if (features == 0) return;
  std::vector<double> means(features), squares(features);
  double count = 0.0;
  each_learnt(corpus, [&](const Item& item, const Facts&) {
    if (!item.features.empty()) ++count;
    for (std::size_t i = 0; i < item.features.size(); ++i) {
      const double step = item.features[i] - means[i];
      means[i] += step / count;
      squares[i] += step * (item.features[i] - means[i]);
    }
  });
  for (std::size_t i = 0; i < features; ++i) {
    const double scale = squares[i] > 0.0 ? std::min(std::sqrt(count / squares[i]), 1e30) : 0.0;
    vocabulary.feature_means.push_back(static_cast<float>(means[i]));
    vocabulary.feature_scales.push_back(static_cast<float>(scale));
  }
}

void add_ngrams(const char* op, const Corpus& corpus, std::size_t most, Model& model) {
  Vocabulary& v = model.vocabulary;
  KeyIndex of_names;
  const KeyCounts counts = count_ngrams(corpus, std::max(kLeastCounted, 2 * most), v, of_names);
  const Keys old(v.index.keys().data(), v.index.keys().data() + v.ngrams);
  Candidates candidates(model);
  const bool keeps_single = counts.size() <= kFewNgrams;
  for (const auto& [texts, key] : counts.frequent(keeps_single ? 1 : 2)) {
    if (candidates.size() <= old.size() + most || candidates.has(key)) {
      candidates.add(key, texts, false);
    }
  }
  for (std::size_t i = 0; i < of_names.size(); ++i) {
    const Key key = of_names.keys()[i];
    candidates.add(key, std::max(counts.texts(key), 1U), i < most / 2);
  }
  const bool is_full = candidates.size() > most;
  candidates.move_into(v, most);
  if (op == nullptr) return;
  if (is_full && !old.empty()) {
    warn_model(
        text(op, ": the vocabulary is full (ngrams=", most, "): ", count_absent(v, old),
             " rare n-grams were replaced by more frequent new ones, and rarer new ones are left "
             "out; to keep all, train a new classifier with a larger ngrams"));
  }
  if (const std::int64_t lost = count_absent(v, of_names.keys()); lost > 0) {
    warn_model(text(op, ": ngrams=", most, " has no room for ", lost,
                    " n-grams of the names of leaves without texts; raise it"));
  }
}

void store_layers(Layers layers, Model& model) {
  const Numbers sums = word_sums(layers.inputs.rows, model.dim, model.vocabulary);
  model.inputs = stored(std::move(layers.inputs), sums);
  model.outputs = stored(std::move(layers.outputs), {});
  model.lay_panels();
}

}  // namespace spiraltorch::classify
