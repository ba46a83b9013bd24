#include "semantic/bert.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/norm.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/exchange.hpp"

namespace spiraltorch::semantic {
namespace {

// The parts of a block: our name, BERT's and DistilBERT's. The first three make one matrix.
constexpr std::array<std::array<const char*, 3>, 8> kParts{{
    {"self_attn.in_proj", "attention.self.query", "attention.q_lin"},
    {"self_attn.in_proj", "attention.self.key", "attention.k_lin"},
    {"self_attn.in_proj", "attention.self.value", "attention.v_lin"},
    {"self_attn.out_proj", "attention.output.dense", "attention.out_lin"},
    {"linear1", "intermediate.dense", "ffn.lin1"},
    {"linear2", "output.dense", "ffn.lin2"},
    {"norm1", "attention.output.LayerNorm", "sa_layer_norm"},
    {"norm2", "output.LayerNorm", "output_layer_norm"},
}};

// A larger table of token vectors stays in the mapped file, from which each batch takes its rows.
constexpr std::int64_t kMostCopiedTokens = 100000;

// Rows of an entry whose type and shape are checked, as float32 on the host.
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

// The tensors of a checkpoint, with or without the prefix of a model that has a task head.
struct Checkpoint {
  const ModelFolder& folder;
  SafetensorsFile file;
  std::uint64_t checksum = 0;  // of what was read

  [[noreturn]] void refuse(const std::string& name, std::string_view problem) const {
    throw FormatError(kEncoderOp,
                      text("the weight '", name, "' of '", folder.name(), "' ", problem));
  }

  // `rows` is 0 where any number will do.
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

nn::StateDict block_state(Checkpoint& checkpoint, const BertConfig& config, std::int64_t layer) {
  nn::StateDict state;
  const auto put = [&](const std::string& name, const Tensor& value) {
    const auto former = std::ranges::find(state, name, &nn::StateDict::value_type::first);
    if (former == state.end()) {
      state.emplace_back(name, value);
    } else {
      former->second = Tensor::cat_cols({former->second, value});
    }
  };
  for (const auto& part : kParts) {
    const std::string ours = part[0];
    const std::string theirs = config.is_distilled ? text("transformer.layer.", layer, '.', part[2])
                                                   : text("encoder.layer.", layer, '.', part[1]);
    const std::int64_t inputs = ours == "linear2" ? config.feedforward : config.dim;
    const std::int64_t outputs = ours == "linear1" ? config.feedforward : config.dim;
    const bool is_norm = ours.starts_with("norm");
    const std::string prefix = ours + (is_norm ? ".layer_norm::" : ".linear::");
    put(prefix + "weight", is_norm
                               ? checkpoint.read(theirs + ".weight", 1, outputs)
                               : checkpoint.read(theirs + ".weight", outputs, inputs).transpose());
    put(prefix + "bias", checkpoint.read(theirs + ".bias", 1, outputs));
  }
  return state;
}

void read_modules(const ModelFolder& folder, BertConfig& config) {
  if (!folder.has("modules.json")) return;  // a plain checkpoint: the mean, as it is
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
      config.pools_prompt = setting_or(pooling, "include_prompt", true);
      config.first_token = mode == "cls" || mode == "cls_token";
      folder.require_supported(config.first_token || mode == "mean" || mode == "mean_tokens",
                               "pooling", mode, "mean or first-token pooling");
    } else if (type.ends_with(".Normalize")) {
      config.normalize = true;
    } else {
      folder.require_supported(type.ends_with(".Transformer") && path.empty(), "module", type,
                               "a transformer with pooling and normalisation");
    }
  }
}

}  // namespace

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
  eps = json.value("layer_norm_eps", 1e-12);
  is_causal = !is_distilled && setting_or(json, "is_decoder", false);
  read_modules(folder, *this);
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
    const nn::StateDict state = block_state(checkpoint, config, layer);
    const PhiloxState random =
        rng_state();  // the initial weights must not use up the user's stream
    auto block = std::make_unique<nn::TransformerBlock>(
        config.dim, config.heads,
        nn::TransformerOptions{.dim_feedforward = config.feedforward,
                               .activation = "gelu",
                               .layer_norm_eps = config.eps,
                               .causal = config.is_causal});
    set_rng_state(random);
    for (nn::Parameter& parameter : block->parameters()) parameter.move_to(device);
    block->load_state_dict(state);
    block->eval();
    blocks_.push_back(std::move(block));
  }
  checksum_ = checkpoint.checksum;
}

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
  for (const auto& block : blocks_) x = block->forward(x);
  return config_.first_token ? nn::FirstTokenPooling().forward(x) : nn::MeanPooling().forward(x);
}

}  // namespace spiraltorch::semantic
