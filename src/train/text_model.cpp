#include "spiraltorch/train/text_model.hpp"

#include <algorithm>
#include <span>
#include <vector>

#include "data/text_encoding.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/nn/detail.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kSequencesAtOnce = 64;

data::TextForm text_form_of(const nn::Module& module) {
  const auto& stored = nn::input_preprocessing(module).texts;
  require(stored != nullptr, Errc::unsupported, "predict",
          "the module was not trained with a loader of from_text, so it takes a Tensor, not texts");
  return stored->parsed<data::TextEncoding>()->form();
}

}  // namespace

Tensor encode_texts(const nn::Module& module, List<std::string> texts) {
  return text_form_of(module).encode(texts).input;
}

std::variant<Tensor, EpochSource> detail::texts_to_predict(const nn::Module& module,
                                                           List<std::string> texts) {
  const data::TextForm form = text_form_of(module);
  if (!form.frames) return form.encode(texts).input;

  const auto all = std::make_shared<const std::vector<std::string>>(texts.begin(), texts.end());
  return EpochSource([form, all]() -> NextBatch {
    return [form, all, rest = std::span(*all)]() mutable -> std::optional<Batch> {
      if (rest.empty()) return {};
      const auto some = rest.first(std::min(rest.size(), kSequencesAtOnce));
      rest = rest.subspan(some.size());
      return form.encode(some);
    };
  });
}

Prediction predict_texts(const nn::ModulePtr& module, List<std::string> texts) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::read);
  return std::visit([&module](const auto& rows) { return predict(module, rows); },
                    detail::texts_to_predict(*module, texts));
}

}  // namespace spiraltorch
