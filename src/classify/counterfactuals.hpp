// Counter-examples for a new class of documents. Random words are easily told from real documents,
// so against them alone a new class would attract every document in the style of its own.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "classify/corpus.hpp"
#include "classify/draws.hpp"
#include "classify/model.hpp"

namespace spiraltorch::classify {

/// Returns the number of the batch's texts in classes that are new to a model of documents. It is 0
/// for a model of short texts.
[[nodiscard]] std::size_t new_documents(const Model& former, const Corpus& batch);

/// Documents of the batch's new classes, in which the words that mark the class are replaced by
/// words of a former class. Threads may share it.
class Counterfactuals {
 public:
  /// `words` has for each column a sample of the former texts' words.
  Counterfactuals(const Model& former, const Corpus& batch,
                  const std::vector<std::vector<std::string_view>>& words);

  [[nodiscard]] bool empty() const { return documents_.empty(); }
  /// Draws a text for each column.
  void draw(Draws& draws, std::vector<std::string>& texts) const;

 private:
  struct Word {
    std::string spelling;
    Key key;
    std::size_t column;
    /// The ratio of its document frequencies in the new class and in the former texts.
    double lift = 0.0;
  };
  struct Document {
    Node label;
    std::vector<Word> words{};
  };
  /// By output row, the words that speak most for it.
  using Topics = std::vector<std::vector<std::string_view>>;

  void sample_documents(const Corpus& batch);
  void measure_lifts();
  [[nodiscard]] Topics topics_of(std::size_t column, std::span<const std::string_view> words) const;

  const Model& former_;
  std::vector<Document> documents_;
  std::vector<Topics> topics_;  // by column
};

}  // namespace spiraltorch::classify
