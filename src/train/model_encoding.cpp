#include "train/model_encoding.hpp"

#include <exception>
#include <optional>
#include <utility>

#include "data/table/reencoding.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/train/table_model.hpp"
#include "spiraltorch/train/text_model.hpp"
#include "train/batch.hpp"
#include "train/preprocessing.hpp"

namespace spiraltorch::train {
namespace {

using dataset::TableEncoding;

// The encodings of a module and of a loader, where both have one.
struct Encodings {
  TableEncoding of_module;
  TableEncoding of_loader;
};

std::optional<Encodings> encodings_of(const nn::Module& module, const EpochSource& batches) {
  auto of_loader = batches.loader() ? table::encoding_of_rows(*batches.loader()) : std::nullopt;
  if (!of_loader || !detail::has_table_encoding(module)) return {};
  return Encodings{table_encoding_of(module), *std::move(of_loader)};
}

EpochSource in_encoding_of(std::string_view op, const nn::Module& module,
                           const EpochSource& batches, table::Targets targets,
                           const Advise& advise) {
  warn_of_other_text_encoding(op, module, batches);
  const auto both = encodings_of(module, batches);
  if (!both || both->of_loader.agrees_with(both->of_module)) return batches;
  const auto [loader, obstacle] = table::reencoded(*batches.loader(), both->of_module, targets);
  if (loader) return *loader;
  advise(text("[", op,
              "] the loader has other columns, scales or classes than the module was trained with, "
              "so its results are not valid. Its rows cannot be given in the module's encoding, "
              "because it has ",
              obstacle));
  return batches;
}

// Returns the number of the module's outputs for a batch of the loader, or nothing if it refuses
// it.
std::optional<std::int64_t> outputs_for(nn::Module& module, const DataLoader& loader) {
  std::optional<std::int64_t> columns;
  const auto batch = loader.prefetch(0).at_epoch(0).next();
  if (!batch) return {};
  try {
    each_output_on(device_of(module), module, {*batch},
                   [&](const Tensor& output, const Batch&) { columns = output.cols(); });
  } catch (const Interrupted&) {
    throw;
  } catch (const std::exception&) {
    return {};  // training raises it again, unless the width of the input was the cause
  }
  return columns;
}

// Whether the module has got a first or last layer for the loader's encoding, and not for its own.
bool was_rebuilt(nn::Module& module, const Encodings& both, const DataLoader& in_own_encoding) {
  const auto known = std::ssize(both.of_module.classes());
  const auto given = std::ssize(both.of_loader.classes());
  if (both.of_module.width() == both.of_loader.width() && known == given) return false;
  const auto outputs = outputs_for(module, in_own_encoding);
  const auto serves = [&](std::int64_t classes) {
    return outputs == classes || (outputs == 1 && classes <= 2);
  };
  return !outputs || (serves(given) && !serves(known));
}

}  // namespace

EpochSource to_evaluate(std::string_view op, const nn::Module& module, const EpochSource& batches,
                        const Advise& advise) {
  return in_encoding_of(op, module, batches, table::Targets::encoded, advise);
}

EpochSource to_predict(std::string_view op, const nn::Module& module, const EpochSource& batches,
                       const Advise& advise) {
  return in_encoding_of(op, module, batches, table::Targets::unchanged, advise);
}

EpochSource to_train(std::string_view op, nn::Module& module, const EpochSource& batches,
                     bool is_new_encoding, const Advise& advise) {
  const auto encoding = batches.loader() ? batches.loader()->encoding() : nullptr;
  require(
      !is_new_encoding || encoding != nullptr, Errc::invalid_value, op,
      "new_encoding: got batches without an encoding, expected a loader of from_table without map");

  // Continue the module's task.
  const auto both = is_new_encoding ? std::nullopt : encodings_of(module, batches);
  if (both && table::has_same_task(*batches.loader(), both->of_module)) {
    const auto [loader, obstacle] =
        both->of_loader.agrees_with(both->of_module)
            ? table::Reencoding{batches.loader()}
            : table::reencoded(*batches.loader(), both->of_module, table::Targets::encoded);
    if (loader && !was_rebuilt(module, *both, *loader)) {
      // The encoding may be that of a container's first layer.
      if (!module.metadata().contains("table")) describe_table(module, both->of_module);
      return *loader;
    }
    if (!loader) {
      advise(
          text("[", op,
               "] the module is trained in the loader's encoding, not in its own, "
               "because the loader has ",
               obstacle,
               ". So its weights get inputs and targets in another order and scale than before"));
    }
  }

  // Begin a new one.
  describe_text(module, batches);
  if (encoding != nullptr) describe_table(module, *encoding);
  return batches;
}

}  // namespace spiraltorch::train
