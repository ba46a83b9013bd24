#include "data/text_encoding.hpp"

#include <cstring>

#include "base/base64.hpp"
#include "base/checksum.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/type.hpp"
#include "data/batches.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/zspace/language_wave_encoder.hpp"
#include "spiraltorch/zspace/ngram_encoder.hpp"

namespace spiraltorch::data {
namespace {

constexpr int kTextEncodingVersion = 1;

// An n-gram is stored in 16 characters, as its hash and its document frequency. A file's header is
// limited to 100 MB.
constexpr std::size_t kNgramBytes = sizeof(std::uint64_t) + sizeof(std::uint32_t);
constexpr std::size_t kMostEncodedNgrams = 4'000'000;

void add_ngram_counts(const NgramFrequencies& frequencies, Json& out) {
  std::string bytes(frequencies.counts.size() * kNgramBytes, '\0');
  char* next = bytes.data();
  for (const auto& [hash, texts] : frequencies.counts) {
    const auto count = static_cast<std::uint32_t>(texts);
    std::memcpy(next, &hash, sizeof hash);
    std::memcpy(next + sizeof hash, &count, sizeof count);
    next += kNgramBytes;
  }
  out.set("texts", frequencies.texts);
  out.set("checksum", hex_digits(checksum_of(bytes)));
  out.set("counts", encode_base64(bytes));
}

NgramFrequencies ngram_counts_in(const Json& stored) {
  const std::string bytes = decode_base64(stored.at("counts").string());
  if (bytes.size() % kNgramBytes != 0 || stored.at("checksum") != hex_digits(checksum_of(bytes))) {
    throw JsonError("damaged counts");
  }
  NgramFrequencies out{.texts = stored.at("texts").get<std::int64_t>()};
  for (std::size_t at = 0; at < bytes.size(); at += kNgramBytes) {
    std::uint64_t hash = 0;
    std::uint32_t count = 0;
    std::memcpy(&hash, &bytes[at], sizeof hash);
    std::memcpy(&count, &bytes[at + sizeof hash], sizeof count);
    out.counts.emplace_hint(out.counts.end(), hash, count);
  }
  return out;
}

Json encoder_as_json(const TextEncoder& encoder, std::int64_t width) {
  Json out{{"version", kTextEncodingVersion}, {"width", width}, {"curvature", encoder.curvature()}};
  if (has_type(encoder) && typeid(encoder) == typeid(LanguageWaveEncoder)) {
    out.set("class", "LanguageWaveEncoder");
    out.set("temperature", dynamic_cast<const LanguageWaveEncoder&>(encoder).temperature());
    return out;
  }
  const auto* ngrams = find_type<const NgramEncoder>(&encoder);
  const NgramFrequencies frequencies = ngrams ? ngrams->frequencies() : NgramFrequencies();
  if (ngrams == nullptr) {
    const std::string repr = encoder.repr();
    out.set("custom", repr.substr(0, repr.find('(')));
  } else if (frequencies.counts.size() > kMostEncodedNgrams) {
    out.set("custom", text("NgramEncoder with over ", kMostEncodedNgrams, " n-grams"));
  } else {
    out.set("class", "NgramEncoder");
    add_ngram_counts(frequencies, out);
  }
  return out;
}

}  // namespace

std::shared_ptr<const TextEncoding> TextEncoding::from_json(std::string_view json) try {
  const Json stored = Json::parse(json);
  if (const int version = stored.at("version").get<int>(); version != kTextEncodingVersion) {
    throw JsonError(text("version ", version, ", which needs a later release"));
  }
  if (const Json* custom = stored.find("custom")) {
    fail(Errc::unsupported, "predict",
         text("the module does not store its ", shown(custom->string()),
              ". Pass that encoder's encode_rows(texts) instead of the texts"));
  }

  const auto width = stored.at("width").get<std::int32_t>();
  const auto curvature = stored.at("curvature").get<double>();
  if (stored.at("class") == "LanguageWaveEncoder") {
    const LanguageWaveEncoder encoder(curvature, stored.at("temperature").get<double>());
    return std::make_shared<TextEncoding>(encoder.clone(), width);
  }
  if (stored.at("class") != "NgramEncoder") throw JsonError("an unknown encoder");
  const auto encoder = NgramEncoder::from_frequencies(width, curvature, ngram_counts_in(stored));
  return std::make_shared<TextEncoding>(encoder.clone(), width);
} catch (const JsonError& error) {
  throw FormatError("predict", text("module's metadata 'text_encoding': got ", error.what(),
                                    ", expected the settings of a text encoder"));
}

bool TextEncoding::has_settings_of(const TextEncoding& other) const {
  const TextEncoder &a = *encoder_, &b = *other.encoder_;
  if (!has_type(a) || !has_type(b) || typeid(a) != typeid(b)) return false;
  const auto* wave = dynamic_cast<const LanguageWaveEncoder*>(&a);
  return a.curvature() == b.curvature() &&
         (wave == nullptr ||
          wave->temperature() == dynamic_cast<const LanguageWaveEncoder&>(b).temperature());
}

const std::string& TextEncoding::to_json() const {
  return json_.get([this] { return encoder_as_json(*encoder_, width_).dump({.repair = true}); });
}

DataLoader TextEncoding::loader(std::shared_ptr<const TextEncoder> encoder, std::int64_t width,
                                MakeSource make_source) {
  auto plan = std::make_shared<DataLoader::Plan>();
  plan->source = make_source(encoder, width);
  plan->text_encoding =
      std::make_shared<TextEncoding>(std::move(encoder), width, std::move(make_source));
  return DataLoader::Plan::loader(std::move(plan));
}

std::optional<DataLoader> TextEncoding::reencoded(const DataLoader& loader,
                                                  std::shared_ptr<const TextEncoding> encoding) {
  const DataLoader::Plan& given = DataLoader::Plan::of(loader);
  if (!given.text_encoding->make_source_) return {};
  auto plan = std::make_shared<DataLoader::Plan>(given);
  plan->source = given.text_encoding->make_source_(encoding->encoder_, encoding->width_);
  plan->text_encoding = std::move(encoding);
  plan->epoch = given.epoch;
  return DataLoader::Plan::loader(std::move(plan));
}

const TextEncoding* text_encoding_of(const DataLoader& loader) {
  const DataLoader::Plan& plan = DataLoader::Plan::of(loader);
  return !plan.has_maps() ? plan.text_encoding.get() : nullptr;
}

}  // namespace spiraltorch::data
