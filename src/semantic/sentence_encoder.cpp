#include "spiraltorch/semantic/sentence_encoder.hpp"

#include <algorithm>
#include <atomic>
#include <cmath>
#include <map>
#include <set>

#include "base/checks.hpp"
#include "base/checksum.hpp"
#include "base/index.hpp"
#include "base/long_call.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "io/word_list.hpp"
#include "semantic/bert.hpp"
#include "semantic/centred_encoder.hpp"
#include "semantic/model_folder.hpp"
#include "semantic/vectors.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/parallel.hpp"
#include "zspace/each_text.hpp"

namespace spiraltorch {
namespace semantic {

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
  std::vector<std::string> all(texts.begin(), texts.end());
  for (std::string& one : all) {  // some tokenizers do not compose letters themselves
    if (may_compose(one)) one = composed(one);
  }
  Tensor out = (encoder_.*encode_)(all);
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
  if (encoder.fingerprint() == encoder.without_prompts().fingerprint()) return;
  metadata.insert({{"encoder_query_prompt", encoder.query_prompt()},
                   {"encoder_document_prompt", encoder.document_prompt()}});
}

std::optional<SentenceEncoder> recorded_encoder(const std::string& path,
                                                SafetensorsMetadata metadata,
                                                std::optional<SentenceEncoder> given) {
  const std::string &name = metadata["encoder"], &revision = metadata["encoder_revision"];
  if (!given && !name.empty()) {
    given.emplace(name, SentenceEncoderOptions{
                            .revision = revision.empty() ? std::nullopt : std::optional(revision)});
  }
  if (!given) return given;
  if (metadata.contains("encoder_query_prompt"))
    given =
        given->with_prompts(metadata["encoder_query_prompt"], metadata["encoder_document_prompt"]);
  if (auto same = given->with_fingerprint(metadata["encoder_fingerprint"])) return same;
  fail(Errc::invalid_value, "load",
       text("'", path, "' was built with ",
            name.empty() ? "n-grams alone" : text("another encoder ('", name, "')"),
            ": leave the encoder out, or build it again"));
}

}  // namespace semantic

namespace {

// Tokens per batch. On the CPU the activations fit the cache; a GPU needs more to stay busy.
constexpr std::size_t kHostBatch = 576;
constexpr std::size_t kGpuBatch = 32768;
constexpr std::size_t kTextsAtOnce = 8192;  // the number of texts tokenized together
constexpr const char *kE5Query = "query: ", *kE5Passage = "passage: ";

std::string default_prompt(const semantic::ModelFolder& folder) {
  const Json config = folder.json("config_sentence_transformers.json");
  const Json* name = config.find("default_prompt_name");
  return name == nullptr || name->is_null() ? "" : config.at("prompts").at(name->string()).string();
}

using Prompts = std::map<std::string, std::string>;  // keyed by the prompt's name

// Returns the configured prompts. E5's configuration lacks its prompts, "query: " and "passage: "
// (Wang et al. 2022), so they are supplied here.
Prompts prompts_of(const semantic::ModelFolder& folder) {
  Prompts out =
      semantic::setting_or(folder.json("config_sentence_transformers.json"), "prompts", Prompts());
  if (std::ranges::any_of(out, [](const auto& one) { return !one.second.empty(); })) return out;
  if (folder.is_e5()) return {{"query", kE5Query}, {"passage", kE5Passage}};
  if (semantic::names_e5(folder.name())) {
    warn_model(text("the files in '", folder.name(),
                    "' do not say that the model is E5, so it gets no prompts. If it is, add its "
                    "README.md to the folder, or call with_prompts('query: ', 'passage: ')"));
  }
  return out;
}

// Returns the first prompt with one of these names, even an empty one, as in sentence-transformers.
std::string named_prompt(const Prompts& prompts, List<const char*> names, std::string otherwise) {
  for (const char* name : names) {
    if (const auto found = prompts.find(name); found != prompts.end()) return found->second;
  }
  return otherwise;
}

// Whether texts are clearly not English. A high token count is not enough, since technical English
// has one too, so this also looks for foreign letters and function words.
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

// Reads the configuration, rejecting unimplemented settings that would change the vectors.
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
        prompts(prompts_of(folder)),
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
    is_english =
        tokenizer->tokenize("the", 3) == std::vector<std::int64_t>{101, 1996, 102};  // BERT's ids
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

  std::string name, revision, prompt;
  Prompts prompts;
  std::string fingerprint{};  // excludes the query and document prompts
  semantic::BertConfig config;
  std::int64_t dim, max_length;
  bool keeps_end;  // truncation keeps the end of a long text
  std::unique_ptr<const semantic::Tokenizer> tokenizer;
  semantic::Bert bert;
  bool is_english = false;
};

SentenceEncoder::SentenceEncoder(const std::string& name_or_folder,
                                 const SentenceEncoderOptions& options)
    : TextEncoder(semantic::kEncoderOp, options.curvature) {
  const semantic::ModelFolder folder(name_or_folder, options.revision);
  try {
    model_ = std::make_shared<const Model>(folder, folder.json("tokenizer.json"), options.device);
  } catch (const JsonError& error) {
    throw FormatError(semantic::kEncoderOp,
                      text("the configuration of '", folder.name(), "' has ", error.what()));
  }
  const std::string& usual = model_->prompt;
  const std::string query = named_prompt(model_->prompts, {"query"}, usual);
  const std::string document =
      named_prompt(model_->prompts, {"document", "passage", "corpus"}, usual);
  const bool is_left_out = !model_->config.pools_prompt && (query != usual || document != usual);
  if (is_left_out)
    warn_model(
        text("the prompts of the encoder '", name(), "' are left out: include_prompt is false"));
  *this = is_left_out ? without_prompts() : with_prompts(query, document);
}

std::vector<std::int64_t> SentenceEncoder::tokenize(std::string_view text) const {
  std::atomic<bool> is_cut{false};
  return model_->tokenize(model_->prompt + std::string(text), is_cut);
}

Tensor SentenceEncoder::Model::encode(List<std::string> texts, const std::string& prefix) const {
  require(!texts.empty(), Errc::empty_input, "encode", "texts must not be empty");
  for (std::size_t i = 0; i < texts.size(); ++i) semantic::check_text("encode", texts[i], i);
  LongCall call("encode", std::ssize(texts));
  const bool is_on_cpu = bert.device() == DeviceId{};
  const std::size_t batch = is_on_cpu ? kHostBatch : kGpuBatch;
  Tensor out = Tensor::empty(std::ssize(texts), config.dim);
  std::atomic<bool> is_cut{false};
  std::size_t all_tokens = 0;  // counts only the texts' own tokens
  const std::size_t added = tokenize(prefix, is_cut).size();
  float* all = out.writable_span().data();
  for (std::size_t first = 0; first < texts.size(); first += kTextsAtOnce) {
    std::vector<std::vector<std::int64_t>> ids(std::min(kTextsAtOnce, texts.size() - first));
    zspace::each_text("encode", ids.size(),
                      [&](std::size_t i) { ids[i] = tokenize(prefix + texts[first + i], is_cut); });
    for (const auto& one : ids) all_tokens += one.size() - std::min(added, one.size());
    std::vector<std::size_t> starts{0};  // where each batch starts
    for (std::size_t i = 0, tokens = 0; i < ids.size(); tokens += ids[i++].size()) {
      if (tokens == 0 || tokens + ids[i].size() <= batch) continue;
      starts.push_back(i);
      tokens = 0;
    }
    starts.push_back(ids.size());
    const auto run = [&](std::int64_t begin, std::int64_t end) {
      for (std::size_t b = at(begin); b < at(end); ++b) {
        check_interrupt();
        const Tensor rows = bert.pooled({&ids[starts[b]], starts[b + 1] - starts[b]});
        std::copy_n(rows.host().get(), rows.size(), all + (first + starts[b]) * at(config.dim));
        call.advance(rows.rows());
      }
    };
    // Run one batch per thread, in full rounds. Each remaining batch then uses all threads.
    const std::int64_t count = std::ssize(starts) - 1;
    const std::int64_t apart = is_on_cpu ? (count - 1) / thread_count() * thread_count() : 0;
    parallel_blocks(apart, 1, [&](std::int64_t b, std::int64_t, std::int64_t) { run(b, b + 1); });
    run(apart, count);
  }
  if (config.normalize) semantic::normalize_rows(out);
  if (is_cut) {
    warn_data(text("texts with more than ", max_length, " tokens are truncated by the encoder '",
                   name, "'"));
  }
  if (is_english && is_plainly_foreign(texts, all_tokens)) {
    warn_data(text("most of these texts are not English, but the encoder '", name,
                   "' knows only English: use encoder=\"multilingual\" (--encoder multilingual)"));
  }
  return dim == out.cols() ? out : out.slice({}, {.start = 0, .stop = dim});
}

Tensor SentenceEncoder::encode(List<std::string> texts) const {
  return model_->encode(texts, model_->prompt);
}

Tensor SentenceEncoder::encode_query(List<std::string> texts) const {
  return model_->encode(texts, query_prompt_);
}

Tensor SentenceEncoder::encode_document(List<std::string> texts) const {
  return model_->encode(texts, document_prompt_);
}

SentenceEncoder SentenceEncoder::without_prompts() const {
  return with_prompts(model_->prompt, model_->prompt);
}

SentenceEncoder SentenceEncoder::with_prompts(std::string query, std::string document) const {
  semantic::check_text("with_prompts", query, 0);
  semantic::check_text("with_prompts", document, 1);
  SentenceEncoder out = *this;
  out.fingerprint_ = model_->fingerprint;
  if (query != model_->prompt || document != model_->prompt) {
    require(
        model_->config.pools_prompt, Errc::unsupported, "with_prompts",
        "the model pools without its prompts (include_prompt is false), which is not supported");
    out.fingerprint_ = hex_digits(checksum_of(text(model_->fingerprint, query, '\n', document)));
  }
  out.query_prompt_ = std::move(query);
  out.document_prompt_ = std::move(document);
  return out;
}

std::optional<SentenceEncoder> SentenceEncoder::with_fingerprint(const std::string& wanted) const {
  if (fingerprint_ == wanted) return *this;
  if (!model_->config.pools_prompt) return {};
  std::set<std::string> known{model_->prompt, kE5Query, kE5Passage};
  for (const auto& [name, prompt] : model_->prompts) known.insert(prompt);
  for (const std::string& query : known) {
    for (const std::string& document : known) {
      if (auto out = with_prompts(query, document); out.fingerprint_ == wanted) return out;
    }
  }
  return {};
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
  return out.scale(std::min(std::tanh(root), kBallMax) / root).to(default_device());
}

Tensor SentenceEncoder::encode_z_space(std::string_view text,
                                       std::optional<std::int64_t> dim) const {
  return encode_rows({std::string(text)}, dim);
}

std::optional<std::int64_t> SentenceEncoder::dim() const noexcept { return model_->dim; }
std::int64_t SentenceEncoder::max_length() const noexcept { return model_->max_length; }
DeviceId SentenceEncoder::device() const noexcept { return model_->bert.device(); }
const std::string& SentenceEncoder::name() const noexcept { return model_->name; }
const std::string& SentenceEncoder::revision() const noexcept { return model_->revision; }
const std::string& SentenceEncoder::fingerprint() const noexcept { return fingerprint_; }

std::shared_ptr<const TextEncoder> SentenceEncoder::clone() const {
  return std::make_shared<SentenceEncoder>(*this);
}

std::string SentenceEncoder::repr() const {
  return text("SentenceEncoder('", name(), "', dim=", model_->dim, ", device='", to_text(device()),
              "')");
}

}  // namespace spiraltorch
