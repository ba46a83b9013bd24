// The internals of `SemanticIndex`.
#pragma once

#include <optional>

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
  bool fits;  ///< it is a root, or one of its parents is ranked first
  std::int32_t twin;
  float twin_similarity;
};

}  // namespace semantic

struct SemanticIndex::State {
  /// `stored` holds the encoded texts from a file. If it is undefined, they are encoded now.
  State(Hierarchy hierarchy, std::optional<SentenceEncoder> encoder, semantic::NodeTexts texts,
        const Tensor& stored);

  /// Unit vectors of the encoder; undefined without one.
  [[nodiscard]] Tensor encode(List<std::string> given) const;
  /// Checks a user's texts and k.
  [[nodiscard]] semantic::TextVectors queries(const char* op, std::vector<std::string> given,
                                              std::int64_t k) const;
  /// Searches the first `rows` rows of `vectors`.
  [[nodiscard]] std::vector<semantic::RankedIds> search(const semantic::TextVectors& queries,
                                                        std::int64_t rows, std::size_t k) const;
  /// The shuffled positions of the leaves that can be held out.
  [[nodiscard]] std::vector<std::int32_t> leaves(std::uint64_t seed) const;
  [[nodiscard]] semantic::Ranker refined_on(std::span<const std::int32_t> leaves) const;
  [[nodiscard]] std::vector<semantic::RankedIds> rank_parents(
      const semantic::Ranker& by, const semantic::TextVectors& queries,
      std::span<const std::int32_t> hidden) const;
  /// Audits all nodes, most suspect first, using their synonyms and definitions too.
  [[nodiscard]] std::vector<semantic::Audited> audit(const semantic::CandidateFinder& in) const;
  [[nodiscard]] const semantic::CandidateFinder& finder() const;
  [[nodiscard]] std::string name_of(std::int32_t id) const;

  Hierarchy hierarchy;
  std::optional<SentenceEncoder> encoder;
  semantic::NodeTexts texts;
  std::optional<semantic::CentredEncoder> centred;
  semantic::NgramWeights weights;
  semantic::TextVectors vectors;  ///< of `texts`
  mutable Lazy<semantic::SparseIndex> text_index;
  mutable Lazy<semantic::CandidateFinder> candidate_finder;
  mutable Lazy<semantic::Ranker> ranker;  ///< refined on this hierarchy
};

}  // namespace spiraltorch
