// `predict`: a module's outputs for tensors and loaders.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/json.hpp"
#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/description.hpp"
#include "nn/preprocessing.hpp"
#include "ops/attention_parts.hpp"
#include "runtime/allocated.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/batch_norm.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/hyperbolic_head.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/sequence.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "spiraltorch/train/prediction.hpp"
#include "spiraltorch/train/trainer.hpp"
#include "train/batch.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

// These bound the memory of the layers' activations.
constexpr std::int64_t kRowsAtOnce = 4096, kFewestAtOnce = 32;
constexpr std::uint64_t kBytesAtOnce = std::uint64_t{32} << 20;

// The first layer of a container, if the others only turn its logits into probabilities; else null.
const nn::Module* wrapped_classifier(const nn::Module& module) {
  const auto* chain = exact_type<nn::Sequential>(module);
  if (chain == nullptr || chain->size() == 0) return nullptr;
  for (std::size_t i = 1; i < chain->size(); ++i) {
    const nn::Module& layer = *(*chain)[i];
    const bool keeps_classes = exact_type<nn::Softmax>(layer) != nullptr ||
                               exact_type<nn::LogSoftmax>(layer) != nullptr ||
                               exact_type<nn::Sigmoid>(layer) != nullptr;
    if (!keeps_classes) return nullptr;
  }
  return (*chain)[0].get();
}

std::vector<std::string> class_names_of(const nn::Module& module) {
  const auto& names = nn::PreprocessingAccess::of(module).classes;
  if (names == nullptr) {
    const nn::Module* inner = wrapped_classifier(module);
    return inner != nullptr ? class_names_of(*inner) : std::vector<std::string>();
  }
  try {
    return Json::parse(names->text).get<std::vector<std::string>>();
  } catch (const JsonError& error) {
    fail(
        Errc::invalid_value, "predict",
        text("module's metadata 'classes': got ", error.what(), ", expected a JSON list of names"));
  }
}

Tensor samples_between(const Tensor& x, std::int64_t begin, std::int64_t end) {
  return detail::selected(x.detach(),
                          detail::Region::of(x.sizes()).narrowed(0, begin, end - begin));
}

// Returns the module's output for the samples from `begin` to `kFewestAtOnce`.
Tensor output_for_few(nn::Module& module, const Tensor& rows, std::int64_t begin) {
  const Batch few{samples_between(rows, begin, kFewestAtOnce), Tensor(1, 1, kOnHost)};
  Tensor out;
  train::each_output_on(train::device_of(module), module, {few},
                        [&](const Tensor& output, const Batch&) { out = output; });
  return out;
}

// Returns how many rows fit into the memory of one batch, judged by a call with a few of them.
std::int64_t rows_that_fit(const nn::ModulePtr& module, const Tensor& rows) try {
  if (detail::sample_count(rows) <= 8 * kFewestAtOnce) return kRowsAtOnce;
  const std::uint64_t before = detail::bytes_allocated_here();
  const Tensor output = output_for_few(*module, rows, 0);
  const std::uint64_t bytes = std::max<std::uint64_t>(detail::bytes_allocated_here() - before, 1);
  const auto times = static_cast<std::int64_t>(kBytesAtOnce / bytes);
  const std::int64_t fitting = std::max(times * kFewestAtOnce, kFewestAtOnce);
  if (fitting >= std::min(detail::sample_count(rows), kRowsAtOnce)) return kRowsAtOnce;

  // Smaller batches would change the result of a module whose rows depend on each other.
  const Tensor alone = output_for_few(*module, rows, kFewestAtOnce / 2);
  const std::int64_t count = detail::sample_count(output);
  const Tensor together = samples_between(output, count / 2, count);
  return alone.allclose(together, 1e-4, 1e-4) ? fitting : kRowsAtOnce;
} catch (const Interrupted&) {
  throw;
} catch (const Error&) {
  return kRowsAtOnce;  // the module may need all rows, as one with a graph of its own does
}

bool has_packed(const nn::Module& module) {
  const auto is_packed = [](const nn::ModulePtr& part) {
    return exact_type<nn::Packed>(*part) != nullptr;
  };
  return exact_type<nn::Packed>(module) != nullptr ||
         std::ranges::any_of(module.descendants(), is_packed);
}

// The batch size for prediction: whole sequences, or all rows if several may form one.
std::int64_t rows_at_once(const nn::ModulePtr& module, const Tensor& rows) {
  if (const auto* packed = find_type<const nn::Packed>(module.get())) {
    const nn::PackedOptions& o = packed->options();
    const std::int64_t length = o.seq_len.value_or(detail::sample_rows(rows).cols() / o.token_dim);
    return std::max<std::int64_t>(1, kRowsAtOnce / std::max<std::int64_t>(1, length)) *
           (rows.ndim() == 2 ? o.seq_len.value_or(1) : 1);
  }
  const bool may_join_rows = has_packed(*module) || detail::surrounding_sequences() != nullptr;
  return may_join_rows ? detail::sample_count(rows) : rows_that_fit(module, rows);
}

// A vector is one row, except for a model whose first layer with weights takes a single column.
Tensor as_batch(const nn::Module& module, const Tensor& given) {
  if (given.ndim() >= 2) return given;
  std::vector<const nn::Module*> parts{&module};
  for (const nn::ModulePtr& part : module.descendants()) parts.push_back(part.get());
  for (const nn::Module* part : parts) {
    const nn::NamedParameters own = detail::ModuleParts::parameters(*part);
    if (own.empty()) continue;
    const bool is_column =
        exact_type<nn::BatchNorm>(*part) != nullptr
            ? own.front().second.size() == 1
            : own.front().second.rows() == 1 && (exact_type<nn::Linear>(*part) != nullptr ||
                                                 exact_type<nn::HyperbolicHead>(*part) != nullptr);
    if (is_column && !has_packed(module)) return detail::flat_column(given.detach());
    break;
  }
  return detail::as_rows(given);
}

EpochSource batches_to_predict(const nn::ModulePtr& module, const Tensor& given) {
  const Tensor rows = as_batch(*module, given);
  const std::int64_t count = detail::sample_count(rows), most = rows_at_once(module, rows);
  if (count > 0 && count <= most) return {Batch{rows, Tensor(1, 1, kOnHost)}};
  return EpochSource([rows, count, most]() -> NextBatch {
    return [rows, count, most, begin = std::int64_t{0}]() mutable -> std::optional<Batch> {
      if (begin >= count) return {};
      const std::int64_t end = std::min(count, begin + most);
      return Batch{samples_between(rows, std::exchange(begin, end), end), Tensor(1, 1, kOnHost)};
    };
  });
}

}  // namespace

Prediction predict(const nn::ModulePtr& module, const EpochSource& batches) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::read);
  std::vector<std::string> names = class_names_of(*module);
  const Scores scores = scores_of(*module);
  const EpochSource source = train::to_predict("predict", *module, batches);
  std::vector<Tensor> outputs;
  const LongCall predicting("predict", train::known_batches(batches));
  const auto keep = [&](const Tensor& output, const Batch& batch) {
    Tensor here = output.detach().to({});
    // The owner of the input may change it later.
    if (here.buffer() == batch.input.buffer()) here = here.clone();

    // A vector for one row may also have a number for each of its tokens.
    if (detail::sample_count(batch.input) == 1 &&
        (outputs.empty() ? !has_packed(*module) : outputs.front().cols() > 1)) {
      here = train::unsqueezed(std::move(here), batch);
    }
    outputs.push_back(here.ndim() == 0 ? detail::folded(here) : std::move(here));
  };
  train::each_output_on(train::device_of(*module), *module, source, keep);
  require(!outputs.empty(), Errc::empty_input, "predict", "rows must not be empty");
  return Prediction(outputs.size() == 1 ? outputs[0] : ops::cat(outputs, 0), std::move(names),
                    scores);
}

Prediction predict(const nn::ModulePtr& module, const Tensor& rows) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::read);
  return predict(module, batches_to_predict(module, rows));
}

Prediction ModuleTrainer::predict(const nn::ModulePtr& module, const Tensor& rows) {
  const auto alone = hold("predict");
  return spiraltorch::predict(module, rows);
}

Prediction ModuleTrainer::predict(const nn::ModulePtr& module, const EpochSource& batches) {
  const auto alone = hold("predict");
  return spiraltorch::predict(module, batches);
}

}  // namespace spiraltorch
