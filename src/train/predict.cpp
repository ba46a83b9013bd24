// `predict`: a module's outputs for tensors and loaders.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/long_call.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/train/prediction.hpp"
#include "spiraltorch/train/text_model.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/batch.hpp"
#include "train/preprocessing.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kRowsAtOnce = 4096;  // bounds the memory of the layers' activations

// The first layer of a container, if the others only turn its logits into probabilities; else null.
const nn::Module* wrapped_classifier(const nn::Module& module) {
  const auto* chain = train::as_layer<nn::Sequential>(module);
  if (chain == nullptr || chain->size() == 0) return nullptr;
  for (std::size_t i = 1; i < chain->size(); ++i) {
    const nn::Module& layer = *(*chain)[i];
    const bool keeps_classes = train::as_layer<nn::Softmax>(layer) != nullptr ||
                               train::as_layer<nn::LogSoftmax>(layer) != nullptr ||
                               train::as_layer<nn::Sigmoid>(layer) != nullptr;
    if (!keeps_classes) return nullptr;
  }
  return (*chain)[0].get();
}

std::vector<std::string> class_names_of(const nn::Module& module) {
  const auto found = module.metadata().find("classes");
  if (found == module.metadata().end()) {
    const nn::Module* inner = wrapped_classifier(module);
    return inner != nullptr ? class_names_of(*inner) : std::vector<std::string>();
  }
  try {
    return Json::parse(found->second).get<std::vector<std::string>>();
  } catch (const JsonError& error) {
    fail(
        Errc::invalid_value, "predict",
        text("module's metadata 'classes': got ", error.what(), ", expected a JSON list of names"));
  }
}

// The batch size for prediction: whole sequences, or all rows if their lengths are unknown.
std::int64_t rows_at_once(const nn::ModulePtr& module, const Tensor& rows) {
  if (const auto* packed = find_type<const nn::Packed>(module.get())) {
    const nn::PackedOptions& o = packed->options();
    const std::int64_t length = o.seq_len.value_or(rows.cols() / o.token_dim);
    return std::max<std::int64_t>(1, kRowsAtOnce / std::max<std::int64_t>(1, length)) *
           o.seq_len.value_or(1);
  }
  if (module == nullptr) return kRowsAtOnce;
  auto parts = module->descendants();
  parts.push_back(module);
  const bool mixes_rows = std::any_of(parts.begin(), parts.end(), [](const nn::ModulePtr& part) {
    return find_type<const nn::SequenceModule>(part.get()) != nullptr ||
           train::as_layer<nn::Packed>(*part) != nullptr;
  });
  return mixes_rows ? rows.rows() : kRowsAtOnce;
}

}  // namespace

EpochSource detail::batches_to_predict(const nn::ModulePtr& module, const Tensor& rows) {
  return EpochSource([rows, most = rows_at_once(module, rows)]() -> NextBatch {
    return [rows, most, begin = std::int64_t{0}]() mutable -> std::optional<Batch> {
      if (begin >= rows.rows()) return {};
      const std::int64_t end = std::min(rows.rows(), begin + most);
      Tensor part = begin == 0 && end == rows.rows() ? rows : rows.slice({begin, end}, {});
      begin = end;
      return Batch{std::move(part), Tensor(1, 1, kOnHost)};
    };
  });
}

Prediction predict(const nn::ModulePtr& module, const EpochSource& batches) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  std::vector<std::string> names = class_names_of(*module);
  const EpochSource source = train::to_predict("predict", *module, batches);
  std::vector<Tensor> outputs;
  const LongCall predicting("predict", train::known_batches(batches));
  train::each_output_on(train::device_of(*module), *module, source,
                        [&outputs](const Tensor& output, const Batch& batch) {
                          const Tensor here = output.detach().to({});
                          const bool is_input =
                              // Clone an output that aliases the input, which its owner may change.
                              here.buffer() == batch.input.buffer();
                          outputs.push_back(is_input ? here.clone() : here);
                        });
  require(!outputs.empty(), Errc::empty_input, "predict", "rows must not be empty");
  return Prediction(outputs.size() == 1 ? outputs[0] : Tensor::cat_rows(outputs), std::move(names));
}

Prediction predict(const nn::ModulePtr& module, const Tensor& rows) {
  if (module != nullptr) train::warn_of_raw_numbers(*module, rows);
  return predict(module, detail::batches_to_predict(module, rows));
}

Prediction ModuleTrainer::predict(const nn::ModulePtr& module, const Tensor& rows) {
  if (module != nullptr) train::warn_of_raw_numbers(*module, rows);
  return predict(module, detail::batches_to_predict(module, rows));
}

Prediction ModuleTrainer::predict(const nn::ModulePtr& module, const EpochSource& batches) {
  const auto alone = hold("predict");
  return spiraltorch::predict(module, batches);
}

}  // namespace spiraltorch
