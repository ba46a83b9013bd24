#include "nn/preprocessing.hpp"

#include <memory>
#include <utility>

#include "base/type.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch {
namespace {

using detail::Preprocessing;
using detail::PreprocessingAccess;
using Match = detail::RowEncoding::Match;

thread_local const detail::ModuleInput* checked_input = nullptr;

// Returns the first layer of a container, if only that has an encoding, and otherwise the module.
template <class Module>
Module& owner_of_encodings(Module& module) {
  if (PreprocessingAccess::of(module).has_encoding()) return module;
  if (const auto* residual = exact_type<nn::Residual>(module)) {
    return owner_of_encodings<Module>(*residual->module());
  }
  const auto* chain = exact_type<nn::Sequential>(module);
  return chain != nullptr && chain->size() > 0 ? owner_of_encodings<Module>(*(*chain)[0]) : module;
}

// A conversion is not differentiable, so rows that need a gradient stay as they are.
Match match_of(const detail::RowEncoding* encoding, const Tensor& rows, const Preprocessing& own) {
  const Match match = encoding != nullptr ? encoding->match_with(own) : Match::unrelated;
  return match == Match::convertible && rows.requires_grad() ? Match::conflicting : match;
}

}  // namespace

const Preprocessing& PreprocessingAccess::of(const nn::Module& module) noexcept {
  static const Preprocessing none;
  return module.preprocessing_ != nullptr ? *module.preprocessing_ : none;
}

void PreprocessingAccess::set(nn::Module& module, Preprocessing value) {
  for (const auto& [key, entry] : Preprocessing::kEntries) {
    if (value.*entry == nullptr) {
      module.metadata_.erase(key);
    } else if (value.*entry != of(module).*entry) {
      module.metadata_.insert_or_assign(key, (value.*entry)->text);
    }
  }
  module.preprocessing_ = std::make_shared<const Preprocessing>(std::move(value));
  module.version_at_other_rows_ = 0;
}

// A call cannot know whether a step will follow, so the next call looks for changed weights.
void PreprocessingAccess::watch_training(nn::Module& module, nn::Module& owner,
                                         bool has_other_rows) {
  const std::uint64_t noted = owner.version_at_other_rows_;
  if (noted == 0 && !has_other_rows) return;
  std::uint64_t version = 1;
  for (const nn::Parameter& parameter : module.parameters()) {
    version += parameter.impl()->storage->changes;
  }
  owner.version_at_other_rows_ = version;
  if (noted == 0 || noted == version) return;
  module.set_metadata(kConvertedKey, "");
  for (const nn::ModulePtr& part : module.descendants()) part->set_metadata(kConvertedKey, "");
}

const Preprocessing& nn::input_preprocessing(const Module& module) {
  return PreprocessingAccess::of(owner_of_encodings(module));
}

void nn::replace_encodings(Module& module, const Preprocessing& source) {
  const Preprocessing& own = input_preprocessing(module);
  if (!own.has_encoding()) return;
  const bool differs = Preprocessing::hash_of(own.table) != Preprocessing::hash_of(source.table) ||
                       Preprocessing::hash_of(own.texts) != Preprocessing::hash_of(source.texts);
  Preprocessing next = own;
  if (differs && source.has_encoding()) {
    next = {source.table, source.classes, source.texts, own.table};
  } else if (source.has_encoding()) {
    next.converted = source.converted;
  }
  PreprocessingAccess::set(owner_of_encodings(module), std::move(next));
}

bool nn::takes_as_given(const Module& module, const Tensor& rows) {
  const Preprocessing& own = input_preprocessing(module);
  if (own.table == nullptr) return true;
  const Match match = match_of(detail::mark_of(rows).encoding.get(), rows, own);
  return match == Match::same || (match == Match::unrelated && own.converted == nullptr);
}

detail::ModuleInput::ModuleInput(nn::Module& module, const Tensor& rows)
    : given_(&rows), outer_(checked_input) {
  nn::Module& owner = owner_of_encodings(module);
  const auto own = [&owner]() -> const Preprocessing& { return PreprocessingAccess::of(owner); };
  if (own().table == nullptr || !rows.defined()) return;
  encoding_ = mark_of(rows).encoding.get();
  if (outer_ != nullptr && outer_->encoding_ == encoding_) return;

  Match match = match_of(encoding_, rows, own());
  if (own().converted != nullptr && grad_enabled()) {
    PreprocessingAccess::watch_training(module, owner, match != Match::same);
    if (own().converted == nullptr) match = match_of(encoding_, rows, own());
  }

  if (match == Match::convertible) {
    converted_ = encoding_->converted(rows, own());
    encoding_ = mark_of(*converted_).encoding.get();
  } else if (match == Match::conflicting) {
    warn_data(
        "[forward] input: the rows were encoded with other scales or categories than the module's "
        "own encoding, metadata()[\"table\"]. Convert their loader with encoded_as. To use their "
        "encoding instead, fit with new_encoding=True, or store its to_json() with set_metadata");
  }
  checked_input = this;
}

detail::ModuleInput::~ModuleInput() { checked_input = outer_; }

bool detail::has_table_encoding(const nn::Module& module) {
  return nn::input_preprocessing(module).table != nullptr;
}

bool detail::has_text_encoding(const nn::Module& module) {
  return nn::input_preprocessing(module).texts != nullptr;
}

bool detail::has_borrowed_encoding(const nn::Module& module) {
  const Preprocessing& own = PreprocessingAccess::of(module);
  return own.table == nullptr || own.is_of_slice;
}

}  // namespace spiraltorch
