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
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/train/prediction.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/batch.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

constexpr std::int64_t kRowsAtOnce = 4096;  // bounds the memory of the layers' activations

std::vector<std::string> class_names_of(const nn::Module& module) {
  const auto found = module.metadata().find("classes");
  if (found == module.metadata().end()) return {};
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
           find_type<const nn::Packed>(part.get()) != nullptr;
  });
  return mixes_rows ? rows.rows() : kRowsAtOnce;
}

EpochSource parts_of(const nn::ModulePtr& module, const Tensor& rows) {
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

}  // namespace

Prediction predict(const nn::ModulePtr& module, const EpochSource& batches) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  std::vector<std::string> names = class_names_of(*module);
  const EpochSource source = train::to_predict("predict", *module, batches, warn);
  std::vector<Tensor> outputs;
  const LongCall predicting("predict", train::known_batches(batches));
  train::each_output_on(train::device_of(*module), *module, source,
                        [&outputs](const Tensor& output, const Batch& batch) {
                          const Tensor here = output.detach().to({});
                          const bool is_input =
                              here.buffer() == batch.input.buffer();  // which its owner may change
                          outputs.push_back(is_input ? here.clone() : here);
                        });
  require(!outputs.empty(), Errc::empty_input, "predict", "rows must not be empty");
  return Prediction(outputs.size() == 1 ? outputs[0] : Tensor::cat_rows(outputs), std::move(names));
}

Prediction predict(const nn::ModulePtr& module, const Tensor& rows) {
  return predict(module, parts_of(module, rows));
}

Prediction ModuleTrainer::predict(const nn::ModulePtr& module, const Tensor& rows) {
  return predict(module, parts_of(module, rows));
}

Prediction ModuleTrainer::predict(const nn::ModulePtr& module, const EpochSource& batches) {
  const auto alone = hold("predict");
  return spiraltorch::predict(module, batches);
}

}  // namespace spiraltorch
