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
#include "zspace/stored_encoder.hpp"

namespace spiraltorch::data {
namespace {

// Version 2 adds frames and sentence encoders. Only these are written with it.
constexpr int kTextEncodingVersion = 2;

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

Json sizes_as_json(const TextForm& form, int version) {
  return {{"version", version}, {"width", form.width}, {"curvature", form.encoder->curvature()}};
}

// An encoder that is not stored leaves only its name.
Json name_as_json(const TextForm& form) {
  Json out = sizes_as_json(form, 1);
  const std::string repr = form.encoder->repr();
  out.set("custom", repr.substr(0, repr.find('(')));
  return out;
}

Json form_as_json(const TextForm& form) {
  const TextEncoder& encoder = *form.encoder;
  const zspace::EncoderRecord model = zspace::record_of(encoder);
  Json out = sizes_as_json(form, form.frames || !model.empty() ? kTextEncodingVersion : 1);
  if (!model.empty()) {
    out.set("class", "SentenceEncoder");
    for (const auto& [key, value] : model) out.set(key, value);
    return out;
  }
  if (has_type(encoder) && typeid(encoder) == typeid(LanguageWaveEncoder)) {
    out.set("class", "LanguageWaveEncoder");
    out.set("temperature", dynamic_cast<const LanguageWaveEncoder&>(encoder).temperature());
    if (form.frames) out.set("frames", Json::array({form.frames->window, form.frames->hop}));
    return out;
  }
  const auto* ngrams = find_type<const NgramEncoder>(&encoder);
  if (ngrams == nullptr) return name_as_json(form);
  const NgramFrequencies frequencies = ngrams->frequencies();
  if (frequencies.counts.size() > kMostEncodedNgrams) {
    out.set("custom", text("NgramEncoder with over ", kMostEncodedNgrams, " n-grams"));
  } else {
    out.set("class", "NgramEncoder");
    add_ngram_counts(frequencies, out);
  }
  return out;
}

std::shared_ptr<const TextEncoder> stored_encoder(const Json& stored, std::int64_t width) {
  const auto curvature = stored.at("curvature").get<double>();
  if (stored.at("class") == "LanguageWaveEncoder") {
    return LanguageWaveEncoder(curvature, stored.at("temperature").get<double>()).clone();
  }
  if (stored.at("class") == "SentenceEncoder") {
    zspace::EncoderRecord model;
    for (const char* key : {"name", "revision", "fingerprint"})
      model[key] = stored.at(key).string();
    return zspace::encoder_of(model, curvature);
  }
  if (stored.at("class") != "NgramEncoder") throw JsonError("an unknown encoder");
  return NgramEncoder::from_frequencies(width, curvature, ngram_counts_in(stored)).clone();
}

}  // namespace

void TextForm::check(const char* op) const {
  if (frames) {
    require(find_type<const LanguageWaveEncoder>(encoder.get()) != nullptr, Errc::invalid_value, op,
            "only a LanguageWaveEncoder cuts a text into frames: leave out window and hop");
    if (frames->window < 2 || frames->hop < 1 || frames->hop > frames->window) {
      fail(Errc::invalid_value, op,
           text("window and hop: got ", frames->window, " and ", frames->hop,
                ", expected a window of at least 2, and a hop from 1 to the window"));
    }
  }
  if (width < 1)
    fail(Errc::invalid_value, op, text("width: got ", width, ", expected a value >= 1"));
}

Batch TextForm::encode(List<std::string> texts) const {
  const DeviceScope on_host(DeviceId{});
  if (!frames) {
    const Tensor rows = encoder->encode_rows(texts, width);
    return {rows, rows};
  }
  const auto& wave = dynamic_cast<const LanguageWaveEncoder&>(*encoder);
  std::vector<Sample> samples;
  for (const std::string& one : texts) {
    std::optional<std::string> rest = one;
    const Tensor rows = wave.encode_stream([&rest] { return std::exchange(rest, std::nullopt); },
                                           frames->window, frames->hop, width);
    samples.push_back({rows, rows});
  }
  return concatenate(samples);
}

std::shared_ptr<const TextEncoding> TextEncoding::from_json(std::string_view json) try {
  const Json stored = Json::parse(json);
  if (const int version = stored.at("version").get<int>(); version > kTextEncodingVersion) {
    throw JsonError(text("version ", version, ", which needs a later release"));
  }
  if (const Json* custom = stored.find("custom")) {
    fail(Errc::unsupported, "predict",
         text("the module does not store its ", shown(custom->string()),
              ". Pass that encoder's encode_rows(texts) instead of the texts"));
  }

  const auto width = stored.at("width").get<std::int32_t>();
  TextForm form{stored_encoder(stored, width), width};
  if (const Json* frames = stored.find("frames")) {
    form.frames = {frames->at(0).get<std::int64_t>(), frames->at(1).get<std::int64_t>()};
  }
  form.check("predict");
  return std::make_shared<TextEncoding>(std::move(form));
} catch (const JsonError& error) {
  throw FormatError("predict", text("module's metadata 'text_encoding': got ", error.what(),
                                    ", expected the settings of a text encoder"));
}

bool TextEncoding::has_settings_of(const TextEncoding& other) const {
  const TextEncoder &a = *form_.encoder, &b = *other.form_.encoder;
  if (!has_type(a) || !has_type(b) || typeid(a) != typeid(b)) return false;
  if (form_.frames != other.form_.frames || zspace::record_of(a) != zspace::record_of(b))
    return false;
  const auto* wave = dynamic_cast<const LanguageWaveEncoder*>(&a);
  return a.curvature() == b.curvature() &&
         (wave == nullptr ||
          wave->temperature() == dynamic_cast<const LanguageWaveEncoder&>(b).temperature());
}

const std::string& TextEncoding::to_json() const {
  return json_.get([this] { return form_as_json(form_).dump({.repair = true}); });
}

// Files before version 0.14.0 have only the name of a sentence encoder.
bool TextEncoding::is_stored_as(const std::string& json) const {
  return json == to_json() || json == name_as_json(form_).dump({.repair = true});
}

DataLoader TextEncoding::loader(TextForm form, MakeSource make_source) {
  auto plan = std::make_shared<DataLoader::Plan>();
  plan->source = make_source(form);
  plan->text_encoding = std::make_shared<TextEncoding>(std::move(form), std::move(make_source));
  return DataLoader::Plan::loader(std::move(plan));
}

std::optional<DataLoader> TextEncoding::reencoded(const DataLoader& loader,
                                                  std::shared_ptr<const TextEncoding> encoding) {
  const DataLoader::Plan& given = DataLoader::Plan::of(loader);
  if (!given.text_encoding->make_source_) return {};
  auto plan = std::make_shared<DataLoader::Plan>(given);
  plan->source = given.text_encoding->make_source_(encoding->form_);
  plan->text_encoding = std::move(encoding);
  plan->epoch = given.epoch;
  return DataLoader::Plan::loader(std::move(plan));
}

const TextEncoding* text_encoding_of(const DataLoader& loader) {
  const DataLoader::Plan& plan = DataLoader::Plan::of(loader);
  return !plan.has_maps() ? plan.text_encoding.get() : nullptr;
}

}  // namespace spiraltorch::data
