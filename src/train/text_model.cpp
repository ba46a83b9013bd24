#include "spiraltorch/train/text_model.hpp"

#include "data/text_encoding.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/nn/detail.hpp"

namespace spiraltorch {

Tensor encode_texts(const nn::Module& module, List<std::string> texts) {
  const auto& stored = nn::input_preprocessing(module).texts;
  require(stored != nullptr, Errc::unsupported, "predict",
          "the module was not trained with a loader of from_text, so it takes a Tensor, not texts");
  return stored->parsed<data::TextEncoding>()->encode(texts);
}

Prediction predict_texts(const nn::ModulePtr& module, List<std::string> texts) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::read);
  return predict(module, encode_texts(*module, texts));
}

}  // namespace spiraltorch
