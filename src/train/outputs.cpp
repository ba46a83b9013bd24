// Runs a module over batches in evaluation mode.
#include "spiraltorch/train/outputs.hpp"

#include <unordered_map>
#include <utility>
#include <vector>

#include "base/long_call.hpp"
#include "base/non_copyable.hpp"
#include "data/table/reencoding.hpp"
#include "nn/modes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/one_thread.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/batch.hpp"
#include "train/model_encoding.hpp"

namespace spiraltorch {
namespace {

// The saved training flags of a module. The first of several concurrent calls saves them, and the
// last restores them.
struct Evaluation {
  int calls = 0;
  std::vector<nn::SavedMode> modes{};
};

// Keeps a module in evaluation mode for the object's lifetime, even if several threads evaluate it.
class Evaluated : NonCopyable {
 public:
  explicit Evaluated(nn::Module& module) : module_(&module) {
    const auto turn = door().take_turn();
    Evaluation& own = running()[module_];
    if (own.calls++ > 0) return;
    own.modes = nn::modes_of(module);
    try {
      module.eval();
    } catch (...) {
      leave();
      throw;
    }
  }
  ~Evaluated() { leave(); }
  /// Restores the flags. Exceptions from an overridden `train` propagate.
  void put_back() {
    const auto turn = door().take_turn();
    if (std::exchange(inside_, false)) {
      const auto own = running().find(module_);
      if (--own->second.calls == 0) {
        modes_ = std::move(own->second.modes);
        running().erase(own);
      }
    }
    // `train` also sets submodules, so parents go first, and each module ends with its own flag.
    while (!modes_.empty()) {
      const nn::SavedMode mode = modes_.back();
      modes_.pop_back();
      mode.restore();
    }
  }

 private:
  static OneThread& door() {
    static OneThread one;
    return one;
  }
  static std::unordered_map<nn::Module*, Evaluation>& running() {
    static std::unordered_map<nn::Module*, Evaluation> all;
    return all;
  }

  void leave() {
    while (inside_ || !modes_.empty()) {
      try {
        put_back();
      } catch (...) {
        continue;  // the caller gets the error that ended the pass
      }
    }
  }

  nn::Module* module_;
  bool inside_ = true;
  std::vector<nn::SavedMode> modes_;  // the flags that are still to be restored
};

}  // namespace

std::int64_t train::known_batches(const EpochSource& batches) {
  const auto& loader = batches.loader();
  return (loader ? loader->known_num_batches() : batches.num_batches()).value_or(0);
}

void train::each_output_on(std::optional<DeviceId> device, nn::Module& module,
                           const EpochSource& batches, const VisitOutput& visit) {
  const NoGrad guard;
  Evaluated evaluated(module);
  const NextBatch next = batches.for_evaluation();
  // The callers have compared the encoding of a table's loader.
  bool is_checked = batches.loader() && table::encoding_of_rows(*batches.loader());
  while (const auto batch = next()) {
    if (!std::exchange(is_checked, true)) detail::warn_of_other_encoding(module, batch->input);
    const Tensor input = input_on(device.value_or(batch->input.device()), module, *batch);
    const Tensor output = module.forward(input);
    visit(output, beside(output, input, *batch));
    LongCall::step();
    check_interrupt();
  }
  evaluated.put_back();
}

void each_output(const nn::ModulePtr& module, const EpochSource& batches,
                 const VisitOutput& visit) {
  require(module != nullptr, Errc::invalid_value, "each_output", "module is required");
  require(visit != nullptr, Errc::invalid_value, "each_output",
          "visit must be a function, not null");
  const LongCall passing("each_output", train::known_batches(batches));
  train::each_output_on(train::device_of(*module), *module,
                        train::to_evaluate("each_output", *module, batches), visit);
}

}  // namespace spiraltorch
