// Runs a module over batches in evaluation mode.
#include "train/outputs.hpp"

#include "base/long_call.hpp"
#include "ops/attention_parts.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "train/batch.hpp"
#include "train/model_encoding.hpp"

namespace spiraltorch {

std::int64_t train::known_batches(const EpochSource& batches) {
  const auto& loader = batches.loader();
  return (loader ? loader->known_num_batches() : batches.num_batches()).value_or(0);
}

void train::each_output_on(std::optional<DeviceId> device, nn::Module& module,
                           const EpochSource& batches, const VisitOutput& visit) {
  const NoGrad guard;
  detail::in_evaluation(module, [&] {
    const NextBatch next = batches.for_evaluation();
    while (const auto batch = next()) {
      const Tensor input = lent_to(batch->input, device.value_or(batch->input.device()));
      const Tensor output = [&] {
        const detail::BatchScope samples(batch->lengths);
        return detail::as_samples(module(input));
      }();
      visit(output, beside(output, input, *batch));
      LongCall::step();
      check_interrupt();
    }
  });
}

void each_output(const nn::ModulePtr& module, const EpochSource& batches,
                 const train::VisitOutput& visit) {
  require(module != nullptr, Errc::invalid_value, "each_output", "module is required");
  require(visit != nullptr, Errc::invalid_value, "each_output",
          "visit must be a function, not null");
  const LongCall passing("each_output", train::known_batches(batches));
  train::each_output_on(train::device_of(*module), *module,
                        train::to_evaluate("each_output", *module, batches), visit);
}

}  // namespace spiraltorch
