#pragma once

// What a SemanticIndex holds, and the computations on it.

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/lazy.hpp"
#include "semantic/centred_encoder.hpp"
#include "semantic/matching.hpp"
#include "semantic/ranker.hpp"
#include "spiraltorch/semantic/semantic_index.hpp"

namespace spiraltorch {
namespace semantic {

/// The audit's result for one node. Nodes are given by their positions.
struct Audited {
  std::int32_t node, better_parent;
  float suspicion;
  bool fits;  ///< the node is a root, or one of its parents ranks first
  std::int32_t twin;
  float twin_similarity;
};

}  // namespace semantic

struct SemanticIndex::State {
  /// `stored` holds the encoded texts from a file. If it is undefined, they are encoded now.
  State(Hierarchy given, std::optional<SentenceEncoder> model, semantic::NodeTexts all,
        const Tensor& stored);
  /// Validates a user's texts and k, and encodes the texts as search queries or like node texts.
  [[nodiscard]] semantic::TextVectors queries(const char* op, std::vector<std::string> given,
                                              std::int64_t k, bool for_search = false) const;
  /// Searches the first `rows` rows of `vectors`.
  [[nodiscard]] std::vector<semantic::RankedIds> search(const semantic::TextVectors& queries,
                                                        std::int64_t rows, std::size_t k) const;
  /// The shuffled positions of the leaves that can be held out.
  [[nodiscard]] std::vector<std::int32_t> leaves(std::uint64_t seed) const;
  /// Returns the leaves as queries. In all methods, `defined` adds definitions to the queries.
  [[nodiscard]] semantic::TextVectors leaf_queries(std::span<const std::int32_t> leaves,
                                                   bool defined) const;
  [[nodiscard]] semantic::Ranker refined_on(std::span<const std::int32_t> leaves,
                                            bool defined) const;
  [[nodiscard]] std::vector<semantic::RankedIds> rank_parents(const semantic::Ranker& by,
                                                              const semantic::TextVectors& queries,
                                                              std::span<const std::int32_t> hidden,
                                                              bool defined) const;
  /// `definitions` has one entry for each name, or is empty.
  [[nodiscard]] std::vector<semantic::RankedIds> suggest(
      std::vector<std::string> given, const std::vector<std::string>& definitions) const;
  [[nodiscard]] const semantic::Ranker& ranker(bool defined) const;
  /// Audits all nodes, most suspect first, using their synonyms and definitions too.
  [[nodiscard]] std::vector<semantic::Audited> audit(const semantic::CandidateFinder& in) const;
  [[nodiscard]] const semantic::CandidateFinder& finder(bool defined = false) const;
  [[nodiscard]] std::string name_of(std::int32_t id) const;

  Hierarchy hierarchy;
  std::optional<SentenceEncoder> encoder;
  semantic::NodeTexts texts;
  std::optional<semantic::CentredEncoder> centred, centred_queries;
  std::int64_t names = 0;  ///< the number of texts that are not definitions
  std::int32_t usual_words = 0,
               most_words = 0;  ///< median and 99th percentile of the words in a node's name
  semantic::NgramWeights weights;
  semantic::TextVectors vectors;  ///< one row for each of `texts`
  mutable Lazy<semantic::SparseIndex> text_index;
  mutable Lazy<semantic::CandidateFinder> candidate_finder, defined_finder;
  /// The rankers fine-tuned on this hierarchy, without and with definitions.
  mutable std::array<Lazy<semantic::Ranker>, 2> rankers;
};

}  // namespace spiraltorch
