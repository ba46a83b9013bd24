#include "spiraltorch/semantic/sentence_encoder.hpp"

#include <algorithm>
#include <atomic>
#include <cmath>

#include "base/checks.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "semantic/bert.hpp"
#include "semantic/vectors.hpp"
#include "semantic/wordpiece.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/warning.hpp"
#include "zspace/each_text.hpp"

namespace spiraltorch {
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

std::int64_t longest_input(const semantic::ModelFolder& folder, std::int64_t positions) {
  const double of_tokenizer =
      semantic::setting_or(folder.json("tokenizer_config.json"), "model_max_length", 1e9);
  const double given = semantic::setting_or(folder.json("sentence_bert_config.json"),
                                            "max_seq_length", of_tokenizer);
  if (given < 2 || positions < 2) throw JsonError("a maximum length below 2");
  return static_cast<std::int64_t>(std::min(given, static_cast<double>(positions)));
}

bool cuts_beginning(const semantic::ModelFolder& folder) {
  using semantic::setting_or;
  const Json tokenizer = folder.json("tokenizer.json");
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
  Model(const semantic::ModelFolder& folder, DeviceId device)
      : name(folder.name()),
        revision(folder.revision()),
        prompt(default_prompt(folder)),
        config(checked_config(folder)),
        dim(output_dim(folder, config.dim)),
        max_length(longest_input(folder, config.positions)),
        keeps_end(cuts_beginning(folder)),
        tokenizer(folder),
        bert(folder, config, device) {
    if (tokenizer.largest_id() >= config.vocabulary) throw JsonError("more tokens than vocab_size");
    std::string settings = text(prompt, ' ', config.heads, ' ', config.eps, ' ', max_length,
                                int{config.first_token}, int{config.normalize});
    if (keeps_end || config.is_causal || dim != config.dim) {  // stored fingerprints lack these
      settings += text(' ', int{keeps_end}, int{config.is_causal}, dim);
    }
    fingerprint = hex_digits(checksum_of(settings, bert.checksum() + tokenizer.checksum()));
  }

  std::vector<std::int64_t> tokenize(std::string_view text, std::atomic<bool>& is_cut) const {
    std::vector<std::int64_t> ids =
        tokenizer.tokenize(prompt + std::string(text), keeps_end ? SIZE_MAX : at(max_length) + 1);
    if (const std::int64_t more = std::ssize(ids) - max_length; more > 0) {
      const auto first = keeps_end ? ids.begin() + 1 : ids.end() - 1 - more;
      ids.erase(first, first + more);
      is_cut = true;
    }
    return ids;
  }

  std::string name, revision, prompt, fingerprint{};
  semantic::BertConfig config;
  std::int64_t dim, max_length;
  bool keeps_end;  // of a text that is too long
  semantic::WordPiece tokenizer;
  semantic::Bert bert;
  mutable std::atomic<bool> has_warned{false};
};

SentenceEncoder::SentenceEncoder(const std::string& name_or_folder,
                                 const SentenceEncoderOptions& options)
    : TextEncoder(semantic::kEncoderOp, options.curvature) {
  const semantic::ModelFolder folder(name_or_folder, options.revision);
  try {
    model_ = std::make_shared<const Model>(folder, options.device);
  } catch (const JsonError& error) {
    throw FormatError(semantic::kEncoderOp,
                      text("the configuration of '", folder.name(), "' has ", error.what()));
  }
}

std::vector<std::int64_t> SentenceEncoder::tokenize(std::string_view text) const {
  std::atomic<bool> is_cut{false};
  return model_->tokenize(text, is_cut);
}

Tensor SentenceEncoder::encode(List<std::string> texts) const {
  require(!texts.empty(), Errc::empty_input, "encode", "texts must not be empty");
  for (std::size_t i = 0; i < texts.size(); ++i) semantic::check_text("encode", texts[i], i);
  const LongCall call("encode", std::ssize(texts));
  const std::size_t batch = device() == DeviceId{} ? kHostBatch : kGpuBatch;
  Tensor out = Tensor::empty(std::ssize(texts), model_->config.dim);
  std::atomic<bool> is_cut{false};
  float* next = out.writable_span().data();
  for (std::size_t first = 0; first < texts.size(); first += kTextsAtOnce) {
    std::vector<std::vector<std::int64_t>> ids(std::min(kTextsAtOnce, texts.size() - first));
    zspace::each_text("encode", ids.size(),
                      [&](std::size_t i) { ids[i] = model_->tokenize(texts[first + i], is_cut); });
    for (std::size_t begin = 0, end = 0; begin < ids.size(); begin = end) {
      check_interrupt();
      std::size_t tokens = ids[end++].size();
      while (end < ids.size() && tokens + ids[end].size() <= batch) tokens += ids[end++].size();
      const Tensor rows = model_->bert.pooled(std::span(ids).subspan(begin, end - begin));
      next = std::copy_n(rows.host().get(), rows.size(), next);
      LongCall::step(rows.rows());
    }
  }
  if (model_->config.normalize) semantic::normalize_rows(out);
  if (is_cut && !model_->has_warned.exchange(true)) {
    warn(text("texts with more than ", max_length(), " tokens are truncated by the encoder '",
              name(), "'"));
  }
  return model_->dim == out.cols() ? out : out.slice({}, {.start = 0, .stop = model_->dim});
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
const std::string& SentenceEncoder::fingerprint() const noexcept { return model_->fingerprint; }

std::shared_ptr<const TextEncoder> SentenceEncoder::clone() const {
  return std::make_shared<SentenceEncoder>(*this);
}

std::string SentenceEncoder::repr() const {
  return text("SentenceEncoder('", name(), "', dim=", model_->dim, ", device='", to_text(device()),
              "')");
}

}  // namespace spiraltorch
