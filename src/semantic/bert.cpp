#include "semantic/bert.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <memory>
#include <numeric>

#include "backend/cpu/matmul.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "ops/linear.hpp"
#include "ops/norm.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/ops/attention.hpp"
#include "spiraltorch/ops/elementwise.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch::semantic {

BertConfig::BertConfig(const ModelFolder& folder) {
  const Json json = folder.json("config.json");
  const auto type = json.value<std::string>("model_type", "none");
  is_distilled = type == "distilbert";
  folder.require_supported(is_distilled || type == "bert", "architecture", type,
                           "BERT or DistilBERT");
  folder.expect(json, is_distilled ? "activation" : "hidden_act", "gelu");
  folder.expect(json, "position_embedding_type", "absolute");
  const auto size = [&](const char* bert, const char* distilled) -> std::int64_t {
    const auto value = json.at(is_distilled ? distilled : bert).get<std::int32_t>();
    if (value < 1) throw JsonError(text("a size of ", value));
    return value;
  };
  dim = size("hidden_size", "dim");
  heads = size("num_attention_heads", "n_heads");
  layers = size("num_hidden_layers", "n_layers");
  feedforward = size("intermediate_size", "hidden_dim");
  positions = size("max_position_embeddings", "max_position_embeddings");
  vocabulary = size("vocab_size", "vocab_size");
  if (dim % heads != 0) throw JsonError(text(heads, " heads, which do not divide ", dim));
  eps = json.value("layer_norm_eps", 1e-12);
  is_causal = !is_distilled && setting_or(json, "is_decoder", false);
  read_modules(folder);
}

void BertConfig::read_modules(const ModelFolder& folder) {
  if (!folder.has("modules.json")) return;  // plain checkpoint: unnormalised mean pooling
  for (const Json& module : folder.json("modules.json")) {
    const std::string& type = module.at("type").string();
    const std::string& path = module.at("path").string();
    if (type.ends_with(".Pooling")) {
      if (!folder.has(path + "/config.json")) (void)folder.read(path + "/config.json");  // throws
      const Json pooling = folder.json(path + "/config.json");
      std::string mode = pooling.value<std::string>("pooling_mode", "");
      for (const auto& [key, value] : pooling.items()) {
        if (key.starts_with("pooling_mode_") && value.get<bool>()) mode += key.substr(13);
      }
      pools_prompt = setting_or(pooling, "include_prompt", true);
      first_token = mode == "cls" || mode == "cls_token";
      folder.require_supported(first_token || mode == "mean" || mode == "mean_tokens", "pooling",
                               mode, "mean or first-token pooling");
    } else if (type.ends_with(".Normalize")) {
      normalize = true;
    } else {
      folder.require_supported(type.ends_with(".Transformer") && path.empty(), "module", type,
                               "a transformer with pooling and normalisation");
    }
  }
}

namespace {

// The name of a block's part in BERT and in DistilBERT.
using PartName = std::array<const char*, 2>;
constexpr PartName kQuery{"attention.self.query", "attention.q_lin"};
constexpr PartName kKey{"attention.self.key", "attention.k_lin"};
constexpr PartName kValue{"attention.self.value", "attention.v_lin"};
constexpr PartName kAttentionOutput{"attention.output.dense", "attention.out_lin"};
constexpr PartName kIntermediate{"intermediate.dense", "ffn.lin1"};
constexpr PartName kOutput{"output.dense", "ffn.lin2"};
constexpr PartName kAttentionNorm{"attention.output.LayerNorm", "sa_layer_norm"};
constexpr PartName kOutputNorm{"output.LayerNorm", "output_layer_norm"};

// The most token vectors that are copied into memory. A larger table stays in the memory-mapped
// file, from which each batch takes its rows.
constexpr std::int64_t kMostCopiedTokens = 100000;

// Returns rows of an entry as float32 on the host. Its type and shape must already be checked.
Tensor rows_of(const SafetensorsEntry& entry, std::span<const std::int64_t> rows) {
  const NumberType half = entry.dtype == "F16" ? NumberType::float16 : NumberType::bfloat16;
  const std::int64_t cols = entry.shape.back(), bytes = cols * (entry.dtype == "F32" ? 4 : 2);
  std::vector<std::byte> gathered(rows.size() * at(bytes));
  auto next = gathered.begin();
  for (const std::int64_t row : rows)
    next = std::copy_n(entry.bytes.begin() + row * bytes, bytes, next);
  return from_array(
      {gathered.data(), entry.dtype == "F32" ? NumberType::float32 : half, std::ssize(rows), cols},
      kOnHost);
}

}  // namespace

// The tensors of a checkpoint, with or without the prefix of a model that has a task head.
struct Checkpoint {
  const ModelFolder& folder;
  SafetensorsFile file;
  std::uint64_t checksum = 0;  // covers the tensors read so far

  [[noreturn]] void refuse(const std::string& name, std::string_view problem) const {
    throw FormatError(kEncoderOp,
                      text("the weight '", name, "' of '", folder.name(), "' ", problem));
  }

  // Finds a tensor and checks its shape. `rows` = 0 accepts any number of rows.
  const SafetensorsEntry& find(const std::string& name, std::int64_t rows, std::int64_t cols) {
    std::string older = name;  // as in the checkpoints that were converted from TensorFlow
    if (const std::size_t norm = name.find("LayerNorm."); norm != std::string::npos) {
      older = text(name.substr(0, norm), "LayerNorm.", name.ends_with("bias") ? "beta" : "gamma");
    }
    const auto entry = std::ranges::find_if(file.entries, [&](const SafetensorsEntry& e) {
      std::string_view own = e.name;
      if (own.starts_with("bert.") || own.starts_with("distilbert."))
        own.remove_prefix(own.find('.') + 1);
      return own == name || own == older;
    });
    if (entry == file.entries.end()) refuse(name, "is missing");
    const std::string& dtype = entry->dtype;
    folder.require_supported(dtype == "F32" || dtype == "F16" || dtype == "BF16", "number type",
                             dtype, "F32, F16 or BF16");
    const std::int64_t height = entry->shape.size() == 2 ? entry->shape[0] : 1;
    if (entry->shape.empty() || entry->shape.size() > 2 || entry->shape.back() != cols ||
        height < 1 || (rows > 0 && height != rows)) {
      refuse(name, "has another shape than config.json says");
    }
    checksum = checksum_of(entry->bytes, checksum);
    return *entry;
  }

  [[nodiscard]] Tensor finite_rows(const SafetensorsEntry& entry, std::int64_t begin,
                                   std::int64_t end) const {
    std::vector<std::int64_t> rows(at(end - begin));
    std::iota(rows.begin(), rows.end(), begin);
    Tensor out = rows_of(entry, rows);
    if (!std::ranges::all_of(out.span(), [](float x) { return std::isfinite(x); })) {
      refuse(entry.name, "is not finite");
    }
    return out;
  }

  Tensor read(const std::string& name, std::int64_t rows, std::int64_t cols) {
    const SafetensorsEntry& entry = find(name, rows, cols);
    return finite_rows(entry, 0, entry.shape.size() == 2 ? entry.shape[0] : 1);
  }
};

struct WeightAndBias {
  Tensor weight, bias;
};

// A linear layer with constant weights (outputs, inputs), which the CPU packs once.
class FrozenLinear {
 public:
  FrozenLinear(const WeightAndBias& read, DeviceId device) : bias_(read.bias.to(device)) {
    const Tensor& w = read.weight;
    if (device == DeviceId{}) {
      packed_ = std::make_unique<cpu::PackedMatrix>(cpu::view_of(w.span().data(), w.cols(), true),
                                                    w.cols(), w.rows());
    } else {
      weight_ = w.transpose().to(device);
    }
  }

  Tensor operator()(const Tensor& x) const {
    if (!packed_) return ops::linear(x, weight_, &bias_);
    Tensor out = Tensor::empty(x.rows(), bias_.cols(), DeviceId{});
    packed_->multiply(x.span().data(), x.rows(), bias_.span().data(), out.writable_span().data());
    return out;
  }

 private:
  Tensor weight_, bias_;
  std::unique_ptr<const cpu::PackedMatrix> packed_;
};

// A post-norm transformer block (Devlin et al. 2019).
struct Bert::Block {
  FrozenLinear qkv, attention_output, intermediate, output;
  WeightAndBias attention_norm, output_norm;

  static Block read(Checkpoint& checkpoint, const BertConfig& config, std::int64_t layer,
                    DeviceId device);

  [[nodiscard]] Tensor forward(const Tensor& input, const BertConfig& config) const {
    const auto norm = [&](const Tensor& x, const WeightAndBias& by) {
      return ops::layer_norm(x, &by.weight, &by.bias, config.eps);
    };
    const Tensor mixed =
        ops::attention(qkv(input), {.heads = config.heads, .causal = config.is_causal});
    const Tensor x = norm(input + attention_output(mixed), attention_norm);
    return norm(x + output(ops::gelu(intermediate(x))), output_norm);
  }
};

// The checksum depends on the order in which the parts are read.
Bert::Block Bert::Block::read(Checkpoint& checkpoint, const BertConfig& config, std::int64_t layer,
                              DeviceId device) {
  const auto part_of = [&](const PartName& part, std::int64_t rows, std::int64_t cols) {
    const std::string name = config.is_distilled ? text("transformer.layer.", layer, '.', part[1])
                                                 : text("encoder.layer.", layer, '.', part[0]);
    return WeightAndBias{checkpoint.read(name + ".weight", std::max<std::int64_t>(rows, 1), cols),
                         checkpoint.read(name + ".bias", 1, rows == 0 ? cols : rows)};
  };
  const auto norm = [&](const PartName& part) {
    const auto [weight, bias] = part_of(part, 0, config.dim);
    return WeightAndBias{weight.to(device), bias.to(device)};
  };
  const std::int64_t dim = config.dim;
  const auto q = part_of(kQuery, dim, dim), k = part_of(kKey, dim, dim),
             v = part_of(kValue, dim, dim);
  return {{{Tensor::cat_rows({q.weight, k.weight, v.weight}),
            Tensor::cat_cols({q.bias, k.bias, v.bias})},
           device},
          {part_of(kAttentionOutput, dim, dim), device},
          {part_of(kIntermediate, config.feedforward, dim), device},
          {part_of(kOutput, dim, config.feedforward), device},
          norm(kAttentionNorm),
          norm(kOutputNorm)};
}

Bert::Bert(const ModelFolder& folder, const BertConfig& config, DeviceId device) : config_(config) {
  const NoGrad no_grad;
  Checkpoint checkpoint{folder, folder.weights()};
  const auto embedding = [&](const char* name, std::int64_t rows) {
    return checkpoint.read(text("embeddings.", name), rows, config.dim).to(device);
  };
  if (config.vocabulary <= kMostCopiedTokens) {
    words_ = embedding("word_embeddings.weight", config.vocabulary);
  } else {
    mapped_words_ =
        checkpoint.find("embeddings.word_embeddings.weight", config.vocabulary, config.dim);
    file_ = checkpoint.file;
    for (std::int64_t row = 0; row < config.vocabulary; row += 1024)
      (void)checkpoint.finite_rows(mapped_words_, row, std::min(row + 1024, config.vocabulary));
  }
  positions_ = embedding("position_embeddings.weight", config.positions);
  if (!config.is_distilled) {
    positions_ = positions_.add(embedding("token_type_embeddings.weight", 0).row(0));
  }
  norm_weight_ = embedding("LayerNorm.weight", 1);
  norm_bias_ = embedding("LayerNorm.bias", 1);
  for (std::int64_t layer = 0; layer < config.layers; ++layer) {
    blocks_.push_back(Block::read(checkpoint, config, layer, device));
  }
  checksum_ = checkpoint.checksum;
}

Bert::~Bert() = default;

Tensor Bert::pooled(std::span<const std::vector<std::int64_t>> sequences) const {
  std::vector<std::int64_t> ids, positions, lengths;
  for (const auto& sequence : sequences) {
    ids.insert(ids.end(), sequence.begin(), sequence.end());
    for (std::int64_t i = 0; i < std::ssize(sequence); ++i) positions.push_back(i);
    lengths.push_back(std::ssize(sequence));
  }
  const auto rows = [&](const Tensor& table, const std::vector<std::int64_t>& numbers) {
    return ops::index_select(table, IndexTensor::from_values(std::ssize(numbers), 1, numbers,
                                                             ElementType::i32, device()));
  };
  const NoGrad no_grad;
  const SequenceScope scope(Sequences{lengths});
  const Tensor words =
      words_.defined() ? rows(words_, ids) : rows_of(mapped_words_, ids).to(device());
  Tensor x = ops::layer_norm(words.add(rows(positions_, positions)), &norm_weight_, &norm_bias_,
                             config_.eps);
  for (const Block& block : blocks_) x = block.forward(x, config_);
  return config_.first_token ? nn::FirstTokenPooling().forward(x) : nn::MeanPooling().forward(x);
}

}  // namespace spiraltorch::semantic
