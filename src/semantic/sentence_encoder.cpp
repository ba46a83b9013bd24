#include "spiraltorch/semantic/sentence_encoder.hpp"

#include <algorithm>
#include <cmath>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "semantic/bert.hpp"
#include "semantic/vectors.hpp"
#include "semantic/wordpiece.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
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
  const double of_tokenizer = folder.json("tokenizer_config.json").value("model_max_length", 1e9);
  const double given =
      folder.json("sentence_bert_config.json").value("max_seq_length", of_tokenizer);
  if (given < 2 || positions < 2) throw JsonError("a maximum length below 2");
  return static_cast<std::int64_t>(std::min(given, static_cast<double>(positions)));
}

}  // namespace

struct SentenceEncoder::Model {
  Model(const semantic::ModelFolder& folder, DeviceId device)
      : name(folder.name()),
        revision(folder.revision()),
        prompt(default_prompt(folder)),
        config(folder),
        max_length(longest_input(folder, config.positions)),
        tokenizer(folder),
        bert(folder, config, device) {
    if (tokenizer.largest_id() >= config.vocabulary) throw JsonError("more tokens than vocab_size");
    const std::string settings = text(prompt, ' ', config.heads, ' ', config.eps, ' ', max_length,
                                      int{config.first_token}, int{config.normalize});
    fingerprint = hex_digits(checksum_of(settings, bert.checksum() + tokenizer.checksum()));
  }

  std::string name, revision, prompt, fingerprint{};
  semantic::BertConfig config;
  std::int64_t max_length;
  semantic::WordPiece tokenizer;
  semantic::Bert bert;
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
  return model_->tokenizer.tokenize(model_->prompt + std::string(text), at(model_->max_length));
}

Tensor SentenceEncoder::encode(List<std::string> texts) const {
  require(!texts.empty(), Errc::empty_input, "encode", "texts must not be empty");
  for (std::size_t i = 0; i < texts.size(); ++i) semantic::check_text("encode", texts[i], i);
  const LongCall call("encode", std::ssize(texts));
  const std::size_t batch = device() == DeviceId{} ? kHostBatch : kGpuBatch;
  Tensor out = Tensor::empty(std::ssize(texts), model_->config.dim);
  float* next = out.writable_span().data();
  for (std::size_t first = 0; first < texts.size(); first += kTextsAtOnce) {
    std::vector<std::vector<std::int64_t>> ids(std::min(kTextsAtOnce, texts.size() - first));
    zspace::each_text("encode", ids.size(),
                      [&](std::size_t i) { ids[i] = tokenize(texts[first + i]); });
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
  return out;
}

Tensor SentenceEncoder::encode_rows(List<std::string> texts,
                                    std::optional<std::int64_t> dim) const {
  constexpr const char* kName = "encode_rows";
  const std::int64_t width = dim.value_or(model_->config.dim);
  if (width < 1) fail(Errc::invalid_value, kName, text("dim: got ", width, ", expected >= 1"));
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

std::optional<std::int64_t> SentenceEncoder::dim() const noexcept { return model_->config.dim; }
std::int64_t SentenceEncoder::max_length() const noexcept { return model_->max_length; }
DeviceId SentenceEncoder::device() const noexcept { return model_->bert.device(); }
const std::string& SentenceEncoder::name() const noexcept { return model_->name; }
const std::string& SentenceEncoder::revision() const noexcept { return model_->revision; }
const std::string& SentenceEncoder::fingerprint() const noexcept { return model_->fingerprint; }

std::shared_ptr<const TextEncoder> SentenceEncoder::clone() const {
  return std::make_shared<SentenceEncoder>(*this);
}

std::string SentenceEncoder::repr() const {
  return text("SentenceEncoder('", name(), "', dim=", model_->config.dim, ", device='",
              to_text(device()), "')");
}

}  // namespace spiraltorch
