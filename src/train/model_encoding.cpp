#include "train/model_encoding.hpp"

#include <algorithm>
#include <exception>
#include <optional>
#include <utility>

#include "base/shown.hpp"
#include "data/table/reencoding.hpp"
#include "data/text_encoding.hpp"
#include "nn/parameter_history.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/train/table_model.hpp"
#include "train/batch.hpp"

namespace spiraltorch::train {
namespace {

using dataset::TableEncoding;

// The encodings of a module and of a loader, where both have one.
struct Encodings {
  TableEncoding of_module;
  TableEncoding of_loader;
};

// Returns the encodings of the module and the loader. A module without an encoding uses that of a
// submodule that was trained on the same table.
std::optional<Encodings> encodings_of(const nn::Module& module, const EpochSource& batches) {
  auto of_loader = batches.loader() ? table::encoding_of_rows(*batches.loader()) : std::nullopt;
  if (!of_loader) return {};
  if (const auto* own = table::stored_encoding(nn::input_preprocessing(module).table)) {
    return Encodings{*own, *std::move(of_loader)};
  }
  for (const nn::ModulePtr& part : module.descendants()) {
    const auto* of_part = table::stored_encoding(nn::input_preprocessing(*part).table);
    if (of_part != nullptr && table::has_same_task(*batches.loader(), *of_part)) {
      return Encodings{*of_part, *std::move(of_loader)};
    }
  }
  return {};
}

const data::TextEncoding* text_encoding_in(const EpochSource& batches) {
  return batches.loader() ? data::text_encoding_of(*batches.loader()) : nullptr;
}

// Returns whether the module was trained with another encoding of texts than the loader has.
bool has_other_texts(const nn::Module& module, const EpochSource& batches) {
  const auto& own = nn::input_preprocessing(module).texts;
  const data::TextEncoding* given = text_encoding_in(batches);
  return own != nullptr && given != nullptr && !given->is_stored_as(own->text);
}

// Returns the module's encoding of texts, or null if it has not stored its encoder.
std::shared_ptr<const data::TextEncoding> stored_text_encoding(const nn::Module& module) try {
  return nn::input_preprocessing(module).texts->parsed<data::TextEncoding>();
} catch (const Error&) {
  return nullptr;
}

table::Reencoding reencoded_texts(const nn::Module& module, const DataLoader& loader) {
  const auto own = stored_text_encoding(module);
  if (own == nullptr)
    return {.obstacle = "another text encoder than the module, which does not store its own"};
  return {data::TextEncoding::reencoded(loader, own),
          "only encoded rows, as after pickling, and not its texts"};
}

EpochSource in_encoding_of(std::string_view op, const nn::Module& module,
                           const EpochSource& batches, table::Targets targets) {
  const auto both = encodings_of(module, batches);
  if (both ? both->of_loader.agrees_with(both->of_module) : !has_other_texts(module, batches)) {
    return batches;
  }
  const table::Reencoding own = both ? table::reencoded(*batches.loader(), both->of_module, targets)
                                     : reencoded_texts(module, *batches.loader());
  if (own.loader) return *own.loader;
  fail(Errc::invalid_value, op,
       text("the loader has another encoding than the module was trained with. Its rows cannot be "
            "given in the module's encoding, because it has ",
            own.obstacle));
}

// Throws if training cannot continue in the module's encoding, and warns if it may learn little.
void check_reencoding(std::string_view op, const table::Reencoding& rows) {
  constexpr const char* kRemedy =
      "To take the loader's encoding, fit with new_encoding=True (C++: FitOptions::new_encoding)";
  if (!rows.loader) {
    fail(Errc::invalid_value, op,
         text("the rows cannot be given in the module's encoding, because the loader has ",
              rows.obstacle, ". ", kRemedy));
  }
  if (rows.out_of_range.empty()) return;
  warn_data(text("[", op, "] most values of ", shown_names(rows.out_of_range),
                 " lie outside the range or the categories of the module's encoding, so it may not "
                 "learn from them. ",
                 kRemedy));
}

// Other threads may be saving the module, or predicting with it.
void store_encoding(nn::Module& module, const TableEncoding& encoding) {
  const detail::ModelLock lock(module, detail::ModelLock::Purpose::write);
  describe_table(module, encoding);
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

// Rejects a table with more classes than the module has outputs. Otherwise training would fail only
// after some steps.
void check_room_for_classes(std::string_view op, const Encodings& both,
                            std::optional<std::int64_t> outputs, const std::string& obstacle) {
  const std::size_t known = both.of_module.classes().size(),
                    given = both.of_loader.classes().size();
  if (given <= known || !is_head_for(outputs, both.of_module)) return;
  fail(Errc::shape_mismatch, op,
       text("the loader has ", obstacle, ", and the module has outputs for only ", known,
            " classes. Leave out those rows, or give the module a head for ", given, " classes"));
}

// Returns the loader re-encoded with the module's encoding, if it continues the module's task.
std::optional<DataLoader> to_continue(std::string_view op, nn::Module& module,
                                      const Encodings& both, const DataLoader& given) {
  if (both.of_loader.agrees_with(both.of_module)) return given;
  table::Reencoding rows = table::reencoded(given, both.of_module, table::Targets::encoded);

  // The module's first or last layer may have been replaced to fit the new table. A loader with a
  // `map` is not probed, since its function may draw random numbers.
  const bool has_same_sizes = both.of_module.width() == both.of_loader.width() &&
                              both.of_module.classes().size() == both.of_loader.classes().size();
  std::optional<std::int64_t> outputs;
  if (!has_same_sizes && given.encoding() != nullptr) {
    const auto inputs =
        rows.loader ? rows.loader
                    : table::reencoded(given, both.of_module, table::Targets::unchanged).loader;
    if (inputs) outputs = outputs_for(module, *inputs);
    if (inputs && !outputs) return {};
  }
  if (!rows.loader) check_room_for_classes(op, both, outputs, rows.obstacle);

  const bool has_new_head = !both.of_module.classes().empty() &&
                            !is_head_for(outputs, both.of_module) &&
                            is_head_for(outputs, both.of_loader);
  const TableEncoding with_new_head = table::with_target_of(both.of_module, both.of_loader);
  if (has_new_head) rows = table::reencoded(given, with_new_head, table::Targets::encoded);
  check_reencoding(op, rows);
  if (has_new_head) store_encoding(module, with_new_head);
  return rows.loader;
}

// Returns the texts in the module's encoding, unless the user chose another kind of encoder, or the
// module takes rows of the loader's other width.
std::optional<DataLoader> to_continue_texts(std::string_view op, nn::Module& module,
                                            const DataLoader& given) {
  const data::TextEncoding& of_loader = *data::text_encoding_of(given);
  const auto own = stored_text_encoding(module);
  if (own == nullptr || !own->has_settings_of(of_loader)) return {};
  if (own->width() != of_loader.width() && outputs_for(module, given)) return {};
  const table::Reencoding rows = reencoded_texts(module, given);
  check_reencoding(op, rows);
  return rows.loader;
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
  const data::TextEncoding* texts = text_encoding_in(batches);
  require(!is_new_encoding || encoding != nullptr || texts != nullptr, Errc::invalid_value, op,
          "new_encoding: got batches without an encoding, expected a loader of from_table or "
          "from_text without map");

  // Continue the module's task.
  const auto both = is_new_encoding ? std::nullopt : encodings_of(module, batches);
  if (both && !nn::is_untrained(module) &&
      table::has_same_task(*batches.loader(), both->of_module)) {
    if (const auto loader = to_continue(op, module, *both, *batches.loader())) {
      // The encoding may come from a submodule, or from the model that this one is a slice of.
      if (nn::PreprocessingAccess::of(module).classes == nullptr) {
        store_encoding(module, both->of_module);
      }
      return *loader;
    }
  }
  if (!is_new_encoding && has_other_texts(module, batches) && !nn::is_untrained(module)) {
    if (const auto loader = to_continue_texts(op, module, *batches.loader())) return *loader;
  }

  // Begin a new task.
  if (texts != nullptr) {
    const detail::ModelLock lock(module, detail::ModelLock::Purpose::write);
    module.set_metadata(detail::kTextsKey, texts->to_json());
  }
  if (encoding != nullptr) store_encoding(module, *encoding);
  return batches;
}

}  // namespace spiraltorch::train
