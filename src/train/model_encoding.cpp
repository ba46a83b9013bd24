#include "train/model_encoding.hpp"

#include <algorithm>
#include <exception>
#include <optional>
#include <utility>

#include "data/table/reencoding.hpp"
#include "nn/parameter_history.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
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

std::optional<TableEncoding> stored_encoding(const nn::Module& module) try {
  if (!detail::has_table_encoding(module)) return {};
  return table_encoding_of(module);
} catch (const FormatError&) {
  return {};  // the user stores something else under this key
}

// Returns the encodings of the module and the loader. A module without an encoding uses that of a
// submodule that was trained on the same table.
std::optional<Encodings> encodings_of(const nn::Module& module, const EpochSource& batches) {
  auto of_loader = batches.loader() ? table::encoding_of_rows(*batches.loader()) : std::nullopt;
  if (!of_loader) return {};
  if (auto own = stored_encoding(module)) return Encodings{*std::move(own), *std::move(of_loader)};
  for (const nn::ModulePtr& part : module.descendants()) {
    auto of_part = stored_encoding(*part);
    if (of_part && table::has_same_task(*batches.loader(), *of_part)) {
      return Encodings{*std::move(of_part), *std::move(of_loader)};
    }
  }
  return {};
}

EpochSource in_encoding_of(std::string_view op, const nn::Module& module,
                           const EpochSource& batches, table::Targets targets) {
  warn_of_other_text_encoding(op, module, batches);
  const auto both = encodings_of(module, batches);
  if (!both || both->of_loader.agrees_with(both->of_module)) return batches;
  const auto [loader, obstacle] = table::reencoded(*batches.loader(), both->of_module, targets);
  if (loader) return *loader;
  warn_data(
      text("[", op,
           "] the loader has other columns, scales or classes than the module was trained with, "
           "so its results are not valid. Its rows cannot be given in the module's encoding, "
           "because it has ",
           obstacle));
  return batches;
}

// Returns the module's number of outputs for a batch of the loader, or nothing if the module
// rejects the batch.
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
    return {};  // training reports it later, unless the input width was the cause
  }
  return columns;
}

bool is_head_for(std::optional<std::int64_t> outputs, const TableEncoding& encoding) {
  const auto classes = std::ssize(encoding.classes());
  return classes > 0 && (outputs == classes || (outputs == 1 && classes == 2));
}

// Returns whether the module has only initial weights, which know nothing of an earlier table.
bool is_untrained(const nn::Module& module) {
  const auto parameters = module.parameters();
  return !parameters.empty() && std::ranges::all_of(parameters, nn::has_initial_values);
}

// Rejects a table with more classes than the module has outputs. Otherwise training would fail only
// after some steps.
void check_room_for_classes(std::string_view op, nn::Module& module, const Encodings& both,
                            const DataLoader& loader, const std::string& obstacle) {
  const std::size_t known = both.of_module.classes().size(),
                    given = both.of_loader.classes().size();
  if (known == 0 || given <= known || loader.encoding() == nullptr) return;
  const auto inputs = table::reencoded(loader, both.of_module, table::Targets::unchanged).loader;
  if (!inputs || !is_head_for(outputs_for(module, *inputs), both.of_module)) return;
  fail(Errc::shape_mismatch, op,
       text("the loader has ", obstacle, ", and the module has outputs for only ", known,
            " classes. Leave out those rows, or give the module a head for ", given, " classes"));
}

// Returns the loader re-encoded with the module's encoding, if it continues the module's task.
std::optional<DataLoader> to_continue(std::string_view op, nn::Module& module,
                                      const Encodings& both, const DataLoader& given) {
  if (both.of_loader.agrees_with(both.of_module)) return given;
  const auto [loader, obstacle] = table::reencoded(given, both.of_module, table::Targets::encoded);
  if (!loader) {
    check_room_for_classes(op, module, both, given, obstacle);
    warn_data(
        text("[", op,
             "] the module is trained in the loader's encoding, not in its own, "
             "because the loader has ",
             obstacle,
             ". So its weights get inputs and targets in another order and scale than before"));
    return {};
  }

  // The module's first or last layer may have been replaced to fit the new table. A loader with a
  // `map` is not probed, since its function may draw random numbers.
  const bool has_same_sizes = both.of_module.width() == both.of_loader.width() &&
                              both.of_module.classes().size() == both.of_loader.classes().size();
  if (has_same_sizes || given.encoding() == nullptr) return loader;
  const auto outputs = outputs_for(module, *loader);
  if (!outputs) return {};
  if (both.of_module.classes().empty() || is_head_for(outputs, both.of_module) ||
      !is_head_for(outputs, both.of_loader)) {
    return loader;
  }
  const TableEncoding with_new_head = table::with_target_of(both.of_module, both.of_loader);
  describe_table(module, with_new_head);
  return table::reencoded(given, with_new_head, table::Targets::encoded).loader;
}

}  // namespace

EpochSource to_evaluate(std::string_view op, const nn::Module& module, const EpochSource& batches) {
  return in_encoding_of(op, module, batches, table::Targets::encoded);
}

EpochSource to_predict(std::string_view op, const nn::Module& module, const EpochSource& batches) {
  return in_encoding_of(op, module, batches, table::Targets::unchanged);
}

EpochSource to_train(std::string_view op, nn::Module& module, const EpochSource& batches,
                     bool is_new_encoding) {
  const auto encoding = batches.loader() ? batches.loader()->encoding() : nullptr;
  require(
      !is_new_encoding || encoding != nullptr, Errc::invalid_value, op,
      "new_encoding: got batches without an encoding, expected a loader of from_table without map");

  // Continue the module's task.
  const auto both = is_new_encoding ? std::nullopt : encodings_of(module, batches);
  if (both && !is_untrained(module) && table::has_same_task(*batches.loader(), both->of_module)) {
    if (const auto loader = to_continue(op, module, *both, *batches.loader())) {
      // The encoding may come from a submodule, or from the model that this one is a slice of.
      if (!module.metadata().contains("classes")) describe_table(module, both->of_module);
      return *loader;
    }
  }

  // Begin a new task.
  describe_text(module, batches);
  if (encoding != nullptr) describe_table(module, *encoding);
  return batches;
}

}  // namespace spiraltorch::train
