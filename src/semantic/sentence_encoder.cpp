#include "spiraltorch/semantic/sentence_encoder.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cmath>
#include <cstdint>
#include <memory>
#include <numeric>
#include <span>
#include <vector>

#include "base/checks.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "io/word_list.hpp"
#include "semantic/centred_encoder.hpp"
#include "semantic/model_folder.hpp"
#include "semantic/vectors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/philox.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/norm.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/exchange.hpp"
#include "zspace/each_text.hpp"

namespace spiraltorch {
namespace semantic {
// A BERT or DistilBERT checkpoint on the library's transformer layers, for inference.

struct BertConfig {
  /// `unsupported` for another architecture.
  explicit BertConfig(const ModelFolder& folder) {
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
    read_modules(folder);
  }

  void read_modules(const ModelFolder& folder) {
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

  bool is_distilled;
  std::int64_t dim, heads, layers, feedforward, positions, vocabulary;
  double eps;
  bool first_token = false;  ///< pools by the first token, not by the mean
  bool normalize = false;
  bool is_causal = false;
  bool pools_prompt = true;
};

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
static Tensor rows_of(const SafetensorsEntry& entry, std::span<const std::int64_t> rows) {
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

static nn::StateDict block_state(Checkpoint& checkpoint, const BertConfig& config,
                                 std::int64_t layer) {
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

class Bert {
 public:
  Bert(const ModelFolder& folder, const BertConfig& config, DeviceId device) : config_(config) {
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

  /// One pooled row for each sequence of token ids, on the device. Thread-safe.
  [[nodiscard]] Tensor pooled(std::span<const std::vector<std::int64_t>> sequences) const {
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

  [[nodiscard]] std::uint64_t checksum() const noexcept { return checksum_; }
  [[nodiscard]] DeviceId device() const noexcept { return positions_.device(); }

 private:
  BertConfig config_;
  Tensor words_, positions_, norm_weight_, norm_bias_;
  SafetensorsEntry mapped_words_;  // replaces `words_` for a large vocabulary
  SafetensorsFile file_;           // which owns its bytes
  std::vector<std::unique_ptr<nn::TransformerBlock>> blocks_;
  std::uint64_t checksum_ = 0;
};
CentredEncoder::CentredEncoder(SentenceEncoder encoder, bool for_queries)
    : encoder_(std::move(encoder)),
      encode_(for_queries ? &SentenceEncoder::encode_query : &SentenceEncoder::encode_document) {
  Tensor unrelated =
      (encoder_.*encode_)({"garden tools", "quantum physics", "chocolate cake", "mortgage rates",
                           "violin", "kidney disease", "football", "ancient Rome",
                           "software testing", "winter coats", "volcano", "criminal law"});
  normalize_rows(unrelated);
  common_ = unrelated.mean(Axis::rows).data();
  const auto n = static_cast<float>(unrelated.rows());
  const float cosine = std::min((n * dot(common_, common_) - 1) / (n - 1), 0.99F);
  const float part = cosine > 0.4F ? 1 - std::sqrt(0.25F * (1 - cosine) / cosine) : 0;
  for (float& x : common_) x *= part;
}

Tensor CentredEncoder::encode(List<std::string> texts) const {
  Tensor out = (encoder_.*encode_)(texts);
  const Rows rows(out);
  for (std::int64_t i = 0; i < out.rows(); ++i) {
    normalize(rows[i]);
    add_scaled(rows[i], common_, -1);
    normalize(rows[i]);
  }
  return out;
}

void record_encoder(const SentenceEncoder& encoder, SafetensorsMetadata& metadata) {
  metadata.insert({{"encoder", encoder.name()},
                   {"encoder_revision", encoder.revision()},
                   {"encoder_fingerprint", encoder.fingerprint()}});
}

std::optional<SentenceEncoder> recorded_encoder(const std::string& path,
                                                SafetensorsMetadata metadata,
                                                std::optional<SentenceEncoder> given) {
  const std::string &name = metadata["encoder"], &revision = metadata["encoder_revision"];
  if (!given && !name.empty()) {
    given.emplace(name, SentenceEncoderOptions{
                            .revision = revision.empty() ? std::nullopt : std::optional(revision)});
  }
  if (given && given->fingerprint() != metadata["encoder_fingerprint"])
    given = given->without_prompts();  // as in files of 0.2.0
  if (!given || given->fingerprint() == metadata["encoder_fingerprint"]) return given;
  fail(Errc::invalid_value, "load",
       text("'", path, "' was built with ",
            name.empty() ? "n-grams alone" : text("another encoder ('", name, "')"),
            ": leave the encoder out, or build it again"));
}

}  // namespace semantic

namespace {

// Tokens of a batch: on the CPU the activations fit the cache, and a GPU needs more to be busy.
constexpr std::size_t kHostBatch = 576;
constexpr std::size_t kGpuBatch = 32768;
constexpr std::size_t kTextsAtOnce = 8192;  // are tokenized together

std::string default_prompt(const semantic::ModelFolder& folder) {
  const Json config = folder.json("config_sentence_transformers.json");
  const Json* name = config.find("default_prompt_name");
  return name == nullptr || name->is_null() ? "" : config.at("prompts").at(name->string()).string();
}

// The prompt of one of these names, or else the default one. E5's files lack theirs, which are
// "query: " and "passage: " (Wang et al. 2022).
std::string named_prompt(const semantic::ModelFolder& folder, List<const char*> names) {
  const Json config = folder.json("config_sentence_transformers.json");
  const Json* prompts = config.find("prompts");
  for (const char* name : names) {
    std::string prompt =
        prompts == nullptr ? "" : semantic::setting_or<std::string>(*prompts, name, "");
    if (!prompt.empty()) return prompt;
  }
  for (const char* e5 : {"e5-small", "e5-base", "e5-large"}) {
    if (folder.name().find(e5) != std::string::npos) return text(names[0], ": ");
  }
  return default_prompt(folder);
}

// Technical English also splits into many tokens, but rarely has foreign letters or function words.
bool is_plainly_foreign(List<std::string> texts, std::size_t tokens) {
  constexpr std::string_view kForeign =
      "und der die das dem mit von ich nicht de du des le la les et "
      "pour une est el los las y para con que del di il che en een het voor dan yang";
  std::size_t words = 0, bytes = 0, marked = 0;
  for (const std::string& one : texts) {
    bool is_marked = false;
    for (const std::u32string& word : semantic::split_words(one)) {
      const auto is_letter = [](char32_t c) {
        return (c >= 0xC0 && c < 0x2000) || (c >= 0x3040 && c < 0xD7A4);
      };
      is_marked = is_marked || std::ranges::any_of(word, is_letter) ||
                  io::is_listed(kForeign, std::string(word.begin(), word.end()));
      ++words;
    }
    marked += is_marked ? one.size() : 0;
    bytes += one.size();
  }
  return tokens >= 32 && 5 * tokens >= 8 * words && 5 * marked >= bytes;
}

std::int64_t longest_input(const semantic::ModelFolder& folder, std::int64_t positions) {
  const double of_tokenizer =
      semantic::setting_or(folder.json("tokenizer_config.json"), "model_max_length", 1e9);
  const double given = semantic::setting_or(folder.json("sentence_bert_config.json"),
                                            "max_seq_length", of_tokenizer);
  if (given < 2 || positions < 2) throw JsonError("a maximum length below 2");
  return static_cast<std::int64_t>(std::min(given, static_cast<double>(positions)));
}

bool cuts_beginning(const semantic::ModelFolder& folder, const Json& tokenizer) {
  using semantic::setting_or;
  const Json rule = tokenizer.contains("truncation") ? tokenizer["truncation"] : Json();
  const std::string side = setting_or(folder.json("tokenizer_config.json"), "truncation_side",
                                      setting_or<std::string>(rule, "direction", "right"));
  return side == "left" || side == "Left";
}

std::int64_t output_dim(const semantic::ModelFolder& folder, std::int64_t dim) {
  const std::int64_t given =
      semantic::setting_or(folder.json("config_sentence_transformers.json"), "truncate_dim", dim);
  if (given < 1) throw JsonError("a truncate_dim below 1");
  return std::min(given, dim);
}

// Settings that would change the vectors, and that are not implemented.
semantic::BertConfig checked_config(const semantic::ModelFolder& folder) {
  const semantic::BertConfig config(folder);
  folder.require_supported(config.pools_prompt || default_prompt(folder).empty(), "include_prompt",
                           "false", "pooling with the default prompt");
  const Json module = folder.json("sentence_bert_config.json");
  folder.expect(module, "transformer_task", "feature-extraction");
  for (const char* key : {"model_args", "config_args", "tokenizer_args", "model_kwargs",
                          "config_kwargs", "processor_kwargs", "processing_kwargs"}) {
    folder.expect(module, key, Json::object());
  }
  return config;
}

}  // namespace

struct SentenceEncoder::Model {
  Model(const semantic::ModelFolder& folder, const Json& tokenizer_json, DeviceId device)
      : name(folder.name()),
        revision(folder.revision()),
        prompt(default_prompt(folder)),
        query_prompt(named_prompt(folder, {"query"})),
        document_prompt(named_prompt(folder, {"passage", "document", "corpus"})),
        config(checked_config(folder)),
        dim(output_dim(folder, config.dim)),
        max_length(longest_input(folder, config.positions)),
        keeps_end(cuts_beginning(folder, tokenizer_json)),
        tokenizer(read_tokenizer(folder, tokenizer_json)),
        bert(folder, config, device) {
    if (tokenizer->largest_id() >= config.vocabulary)
      throw JsonError("more tokens than vocab_size");
    std::string settings = text(prompt, ' ', config.heads, ' ', config.eps, ' ', max_length,
                                int{config.first_token}, int{config.normalize});
    if (keeps_end || config.is_causal || dim != config.dim) {  // stored fingerprints lack these
      settings += text(' ', int{keeps_end}, int{config.is_causal}, dim);
    }
    fingerprint = hex_digits(checksum_of(settings, bert.checksum() + tokenizer->checksum()));
    const bool has_prompts = query_prompt != prompt || document_prompt != prompt;
    if (has_prompts && !config.pools_prompt) {
      warn(text("the prompts of the encoder '", name, "' are left out: include_prompt is false"));
    } else if (has_prompts) {
      prompted_fingerprint =
          hex_digits(checksum_of(text(fingerprint, query_prompt, '\n', document_prompt)));
    }
    is_english =
        tokenizer->tokenize("the", 3) == std::vector<std::int64_t>{101, 1996, 102};  // BERT's
  }

  Tensor encode(List<std::string> texts, const std::string& prefix) const;

  std::vector<std::int64_t> tokenize(const std::string& text, std::atomic<bool>& is_cut) const {
    std::vector<std::int64_t> ids =
        tokenizer->tokenize(text, keeps_end ? SIZE_MAX : at(max_length) + 1);
    if (const std::int64_t more = std::ssize(ids) - max_length; more > 0) {
      const auto first = keeps_end ? ids.begin() + 1 : ids.end() - 1 - more;
      ids.erase(first, first + more);
      is_cut = true;
    }
    return ids;
  }

  std::string name, revision, prompt, query_prompt, document_prompt;
  std::string fingerprint{}, prompted_fingerprint{};  // the second is empty without such prompts
  semantic::BertConfig config;
  std::int64_t dim, max_length;
  bool keeps_end;  // of a text that is too long
  std::unique_ptr<const semantic::Tokenizer> tokenizer;
  semantic::Bert bert;
  bool is_english = false;
  mutable std::atomic<bool> has_warned{false}, has_warned_of_language{false};
};

SentenceEncoder::SentenceEncoder(const std::string& name_or_folder,
                                 const SentenceEncoderOptions& options)
    : TextEncoder(semantic::kEncoderOp, options.curvature) {
  const semantic::ModelFolder folder(name_or_folder, options.revision);
  try {
    model_ = std::make_shared<const Model>(folder, folder.json("tokenizer.json"), options.device);
    has_prompts_ = !model_->prompted_fingerprint.empty();
  } catch (const JsonError& error) {
    throw FormatError(semantic::kEncoderOp,
                      text("the configuration of '", folder.name(), "' has ", error.what()));
  }
}

std::vector<std::int64_t> SentenceEncoder::tokenize(std::string_view text) const {
  std::atomic<bool> is_cut{false};
  return model_->tokenize(model_->prompt + std::string(text), is_cut);
}

Tensor SentenceEncoder::Model::encode(List<std::string> texts, const std::string& prefix) const {
  require(!texts.empty(), Errc::empty_input, "encode", "texts must not be empty");
  for (std::size_t i = 0; i < texts.size(); ++i) semantic::check_text("encode", texts[i], i);
  const LongCall call("encode", std::ssize(texts));
  const std::size_t batch = bert.device() == DeviceId{} ? kHostBatch : kGpuBatch;
  Tensor out = Tensor::empty(std::ssize(texts), config.dim);
  std::atomic<bool> is_cut{false};
  std::size_t all_tokens = 0;  // of the texts alone
  const std::size_t added = tokenize(prefix, is_cut).size();
  float* next = out.writable_span().data();
  for (std::size_t first = 0; first < texts.size(); first += kTextsAtOnce) {
    std::vector<std::vector<std::int64_t>> ids(std::min(kTextsAtOnce, texts.size() - first));
    zspace::each_text("encode", ids.size(),
                      [&](std::size_t i) { ids[i] = tokenize(prefix + texts[first + i], is_cut); });
    for (const auto& one : ids) all_tokens += one.size() - std::min(added, one.size());
    for (std::size_t begin = 0, end = 0; begin < ids.size(); begin = end) {
      check_interrupt();
      std::size_t tokens = ids[end++].size();
      while (end < ids.size() && tokens + ids[end].size() <= batch) tokens += ids[end++].size();
      const Tensor rows = bert.pooled(std::span(ids).subspan(begin, end - begin));
      next = std::copy_n(rows.host().get(), rows.size(), next);
      LongCall::step(rows.rows());
    }
  }
  if (config.normalize) semantic::normalize_rows(out);
  if (is_cut && !has_warned.exchange(true)) {
    warn(text("texts with more than ", max_length, " tokens are truncated by the encoder '", name,
              "'"));
  }
  if (is_english && !has_warned_of_language && is_plainly_foreign(texts, all_tokens) &&
      !has_warned_of_language.exchange(true)) {
    warn(text("most of these texts are not English, but the encoder '", name,
              "' knows only English: use encoder=\"multilingual\" (--encoder multilingual)"));
  }
  return dim == out.cols() ? out : out.slice({}, {.start = 0, .stop = dim});
}

Tensor SentenceEncoder::encode(List<std::string> texts) const {
  return model_->encode(texts, model_->prompt);
}

Tensor SentenceEncoder::encode_query(List<std::string> texts) const {
  return model_->encode(texts, has_prompts_ ? model_->query_prompt : model_->prompt);
}

Tensor SentenceEncoder::encode_document(List<std::string> texts) const {
  return model_->encode(texts, has_prompts_ ? model_->document_prompt : model_->prompt);
}

SentenceEncoder SentenceEncoder::without_prompts() const {
  SentenceEncoder out = *this;
  out.has_prompts_ = false;
  return out;
}

Tensor SentenceEncoder::encode_rows(List<std::string> texts,
                                    std::optional<std::int64_t> dim) const {
  constexpr const char* kName = "encode_rows";
  const std::int64_t width = dim.value_or(model_->dim);
  check_count(kName, "dim", width, 1);
  for (const std::string& one : texts) {
    require(!one.empty(), Errc::empty_input, kName, "a text is empty");
  }
  const Tensor vectors = encode(texts);
  Tensor out = Tensor::zeros(vectors.rows(), width, kOnHost);
  const semantic::Rows from(vectors), to(out);
  for (std::int64_t i = 0; i < out.rows(); ++i) {
    std::copy_n(from[i].begin(), std::min(width, vectors.cols()), to[i].begin());
  }
  semantic::normalize_rows(out);
  const double root = std::sqrt(-curvature());
  return out.scale(std::min(std::tanh(root), kBallMax) / root);
}

Tensor SentenceEncoder::encode_z_space(std::string_view text,
                                       std::optional<std::int64_t> dim) const {
  return encode_rows({std::string(text)}, dim).to(default_device());
}

std::optional<std::int64_t> SentenceEncoder::dim() const noexcept { return model_->dim; }
std::int64_t SentenceEncoder::max_length() const noexcept { return model_->max_length; }
DeviceId SentenceEncoder::device() const noexcept { return model_->bert.device(); }
const std::string& SentenceEncoder::name() const noexcept { return model_->name; }
const std::string& SentenceEncoder::revision() const noexcept { return model_->revision; }
const std::string& SentenceEncoder::fingerprint() const noexcept {
  return has_prompts_ ? model_->prompted_fingerprint : model_->fingerprint;
}

std::shared_ptr<const TextEncoder> SentenceEncoder::clone() const {
  return std::make_shared<SentenceEncoder>(*this);
}

std::string SentenceEncoder::repr() const {
  return text("SentenceEncoder('", name(), "', dim=", model_->dim, ", device='", to_text(device()),
              "')");
}

}  // namespace spiraltorch
