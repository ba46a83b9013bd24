#include "nn/preprocessing.hpp"

#include <memory>
#include <utility>

#include "base/type.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

namespace spiraltorch {
namespace {

using detail::Preprocessing;
using detail::PreprocessingAccess;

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

bool has_other_encoding(const nn::Module& module, const detail::RowEncoding* of_rows) {
  return of_rows != nullptr && of_rows->differs_from(nn::input_preprocessing(module));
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
}

const Preprocessing& nn::input_preprocessing(const Module& module) {
  return PreprocessingAccess::of(owner_of_encodings(module));
}

void nn::replace_encodings(Module& module, const Preprocessing& source) {
  const Preprocessing& own = input_preprocessing(module);
  if (!own.has_encoding()) return;
  const bool differs = Preprocessing::hash_of(own.table) != Preprocessing::hash_of(source.table) ||
                       Preprocessing::hash_of(own.texts) != Preprocessing::hash_of(source.texts);
  if (differs && source.has_encoding())
    PreprocessingAccess::set(owner_of_encodings(module), source);
}

bool nn::takes_as_given(const Module& module, const Tensor& rows) {
  return !has_other_encoding(module, detail::mark_of(rows).encoding.get());
}

detail::ModuleInput::ModuleInput(const nn::Module& module, const Tensor& rows)
    : outer_(checked_input) {
  if (!rows.defined() || !has_table_encoding(module)) return;
  encoding_ = mark_of(rows).encoding.get();
  if (outer_ != nullptr && outer_->encoding_ == encoding_) return;
  require(!has_other_encoding(module, encoding_), Errc::invalid_value, "forward",
          "input: the rows were encoded with other scales or categories than the module's own "
          "encoding, metadata()[\"table\"]. Convert their loader with encoded_as. To use their "
          "encoding instead, fit with new_encoding=True (C++: FitOptions::new_encoding), or store "
          "its to_json() with set_metadata");
  checked_input = this;
}

detail::ModuleInput::~ModuleInput() { checked_input = outer_; }

void detail::check_encoding(const nn::Module& module, const Tensor& rows) {
  const ModuleInput checked(module, rows);
}

bool detail::has_table_encoding(const nn::Module& module) {
  return nn::input_preprocessing(module).table != nullptr;
}

bool detail::has_text_encoding(const nn::Module& module) {
  return nn::input_preprocessing(module).texts != nullptr;
}

}  // namespace spiraltorch
