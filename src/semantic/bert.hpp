// Inference with a BERT or DistilBERT checkpoint.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "semantic/model_folder.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch::semantic {

struct BertConfig {
  /// Throws `unsupported` for any other architecture.
  explicit BertConfig(const ModelFolder& folder);
  void read_modules(const ModelFolder& folder);

  bool is_distilled;
  std::int64_t dim, heads, layers, feedforward, positions, vocabulary;
  double eps;
  bool first_token = false;  ///< pools by the first token, not by the mean
  bool normalize = false;
  bool is_causal = false;
  bool pools_prompt = true;
};

class Bert {
 public:
  Bert(const ModelFolder& folder, const BertConfig& config, DeviceId device);
  ~Bert();

  /// One pooled row for each sequence of token ids, on the device. Thread-safe.
  [[nodiscard]] Tensor pooled(std::span<const std::vector<std::int64_t>> sequences) const;
  [[nodiscard]] std::uint64_t checksum() const noexcept { return checksum_; }
  [[nodiscard]] DeviceId device() const noexcept { return positions_.device(); }

 private:
  struct Block;
  BertConfig config_;
  Tensor words_, positions_, norm_weight_, norm_bias_;
  SafetensorsEntry mapped_words_;  // replaces `words_` for a large vocabulary
  SafetensorsFile file_;           // owns the bytes of `mapped_words_`
  std::vector<Block> blocks_;
  std::uint64_t checksum_ = 0;
};

}  // namespace spiraltorch::semantic
