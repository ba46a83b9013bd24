#include "train/preprocessing.hpp"

#include <memory>
#include <optional>

#include "base/parsed_encodings.hpp"
#include "base/shown.hpp"
#include "data/table/raw_numbers.hpp"
#include "data/table/reencoding.hpp"
#include "data/text_encoding.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/train/text_model.hpp"

namespace spiraltorch {
namespace {

constexpr const char* kTextEncodingKey = "text_encoding";

const data::TextEncoding* text_encoding_in(const EpochSource& batches) {
  return batches.loader() ? data::text_encoding_of(*batches.loader()) : nullptr;
}

bool has_other_text_encoding(const nn::Module& module, const data::TextEncoding& given) {
  const std::string* own = train::input_metadata(module, kTextEncodingKey);
  return own != nullptr &&
         data::TextEncoding::identity_of(*own) != data::TextEncoding::identity_of(given.to_json());
}

}  // namespace

const std::string* train::input_metadata(const nn::Module& module, const std::string& key) {
  if (const auto own = module.metadata().find(key); own != module.metadata().end()) {
    return &own->second;
  }
  if (const auto* residual = as_layer<nn::Residual>(module)) {
    return input_metadata(*residual->module(), key);
  }
  const auto* chain = as_layer<nn::Sequential>(module);
  return chain != nullptr && chain->size() > 0 ? input_metadata(*(*chain)[0], key) : nullptr;
}

void train::describe_text(nn::Module& module, const EpochSource& batches) {
  const data::TextEncoding* given = text_encoding_in(batches);
  if (given == nullptr) return;
  if (has_other_text_encoding(module, *given)) {
    warn_data(
        "[fit] the loader has another text encoder or width than the module was trained with, so "
        "the same text now gives another input. The module takes the loader's. To continue its "
        "training, give from_text the former encoder");
  } else if (module.metadata().contains(kTextEncodingKey)) {
    return;
  }
  module.set_metadata(kTextEncodingKey, given->to_json());
}

void train::warn_of_other_text_encoding(std::string_view op, const nn::Module& module,
                                        const EpochSource& batches) {
  const data::TextEncoding* given = text_encoding_in(batches);
  if (given == nullptr || !has_other_text_encoding(module, *given)) return;
  warn_data(text('[', op,
                 "] the loader has another text encoder or width than the module was trained ",
                 "with, so its results are not valid. Pass the texts themselves to predict"));
}

void train::warn_of_raw_numbers(const nn::Module& module, const Tensor& rows) {
  const std::string* json = input_metadata(module, "table");
  if (json == nullptr) return;
  std::optional<std::string> column;
  try {
    column = table::column_of_raw_numbers(table::parsed_encoding(*json), rows);
  } catch (const FormatError&) {
    return;  // the user stores something else under this key
  }
  if (!column) return;
  warn_data(text("[predict] rows: got numbers on the scale of the raw table, as in the column '",
                 shown(*column),
                 "', but the module takes an array as standardised rows. Pass a data ",
                 "frame, a dict of columns or a path (C++: a ColumnBatch), which it encodes"));
}

bool detail::has_table_encoding(const nn::Module& module) {
  return train::input_metadata(module, "table") != nullptr;
}

bool detail::has_text_encoding(const nn::Module& module) {
  return train::input_metadata(module, kTextEncodingKey) != nullptr;
}

Prediction detail::predict_encoded(const nn::Module& module, const Tensor& rows) {
  // The cast is safe, because evaluation restores every flag that it changes.
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
  const nn::ModulePtr unowned(nn::ModulePtr(), const_cast<nn::Module*>(&module));
  return predict(unowned, batches_to_predict(unowned, rows));
}

Tensor encode_texts(const nn::Module& module, List<std::string> texts) {
  const std::string* json = train::input_metadata(module, kTextEncodingKey);
  require(json != nullptr, Errc::unsupported, "predict",
          "the module was not trained with a loader of from_text, so it takes a Tensor, not texts");
  const auto encoding = ParsedEncodings<std::shared_ptr<const data::TextEncoding>>::get(
      data::TextEncoding::identity_of(*json), [&] { return data::TextEncoding::from_json(*json); });
  return encoding->encode(texts);
}

Prediction predict_texts(const nn::ModulePtr& module, List<std::string> texts) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  return detail::predict_encoded(*module, encode_texts(*module, texts));
}

}  // namespace spiraltorch
