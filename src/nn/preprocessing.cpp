#include "nn/preprocessing.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "base/checksum.hpp"
#include "base/type.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/tensor/detail.hpp"
#include "spiraltorch/zspace/differential_trace.hpp"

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

std::uint64_t checksum_of_values(const nn::Parameter& parameter) {
  const auto values = parameter.detach().host();
  const std::span all(values.get(), static_cast<std::size_t>(parameter.size()));
  return checksum_of(std::as_bytes(all), 0);
}

// Returns the checksum, and computes it only if the values may have changed since the last call.
std::uint64_t cached_checksum(const nn::Parameter& parameter) {
  struct Cached {
    std::uint64_t changes = 0, checksum = 0;
  };
  thread_local std::map<std::weak_ptr<detail::Storage>, Cached, std::owner_less<>> cache;

  // Writes through an exported address are not counted, even after the array has been released.
  const std::shared_ptr<detail::Storage>& storage = parameter.impl()->storage;
  if (storage->pinned || storage->writers > 0) return checksum_of_values(parameter);

  const std::uint64_t changes = storage->changes;
  const auto found = cache.find(storage);
  if (found != cache.end() && found->second.changes == changes) return found->second.checksum;
  if (found == cache.end()) std::erase_if(cache, [](auto& one) { return one.first.expired(); });
  const std::uint64_t checksum = checksum_of_values(parameter);
  cache.insert_or_assign(storage, Cached{changes, checksum});
  return checksum;
}

// Returns the parameter's entry in `converted_weights`.
std::string checksum_entry(const nn::Parameter& parameter) {
  return text('[', cached_checksum(parameter), ']');
}

// The last parameters are compared first, because they are small and nearly always trained.
bool has_confirmed_weights(const nn::Module& module, const Preprocessing& own) {
  if (own.converted_weights == nullptr) return false;
  const std::string& checksums = own.converted_weights->text;
  const auto is_listed = [&](const nn::Parameter& parameter) {
    return checksums.find(checksum_entry(parameter)) != std::string::npos;
  };
  const auto parameters = module.parameters();
  return std::ranges::count(checksums, '[') == std::ssize(parameters) &&
         std::all_of(parameters.rbegin(), parameters.rend(), is_listed);
}

Match match_of(const detail::RowEncoding* encoding, const Preprocessing& own) {
  return encoding != nullptr ? encoding->match_with(own) : Match::unrelated;
}

}  // namespace

const Preprocessing& PreprocessingAccess::of(const nn::Module& module) noexcept {
  static const Preprocessing none;
  return module.preprocessing_ != nullptr ? *module.preprocessing_ : none;
}

void PreprocessingAccess::set(nn::Module& module, Preprocessing value) {
  if (value.converted == nullptr) value.converted_weights = nullptr;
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
  Preprocessing next = own;
  if (differs && source.has_encoding()) {
    next = {source.table, source.classes, source.texts, own.table};
  } else if (source.has_encoding()) {
    next.converted = source.converted;
    next.converted_weights = source.converted_weights;
  }
  PreprocessingAccess::set(owner_of_encodings(module), std::move(next));
  if (differs && source.has_encoding()) confirm_conversion(owner_of_encodings(module));
}

void nn::confirm_conversion(Module& module) {
  Preprocessing next = PreprocessingAccess::of(module);
  if (next.converted == nullptr) return;
  std::string checksums;
  for (const Parameter& parameter : module.parameters()) checksums += checksum_entry(parameter);
  next.converted_weights = std::make_shared<detail::StoredEntry>(std::move(checksums));
  PreprocessingAccess::set(module, std::move(next));
}

bool nn::takes_as_given(const Module& module, const Tensor& rows) {
  const Preprocessing& own = input_preprocessing(module);
  if (own.table == nullptr) return true;
  const Match match = match_of(detail::mark_of(rows).encoding.get(), own);
  return match == Match::same || match == Match::unrelated;
}

detail::ModuleInput::ModuleInput(nn::Module& module, const Tensor& rows)
    : given_(&rows), outer_(checked_input) {
  const Preprocessing& own = nn::input_preprocessing(module);
  if (own.table == nullptr || !rows.defined()) return;
  encoding_ = mark_of(rows).encoding.get();
  if (outer_ != nullptr && outer_->encoding_ == encoding_) return;

  // A conversion is not differentiable, so rows that need a gradient stay as they are.
  const Match match = match_of(encoding_, own);
  if (match == Match::convertible && !rows.requires_grad() && has_confirmed_weights(module, own)) {
    converted_ = encoding_->converted(rows, own);
    encoding_ = mark_of(*converted_).encoding.get();
  } else if (match == Match::convertible || match == Match::conflicting) {
    warn_data(
        "[forward] input: the rows were encoded with other scales or categories than the module's "
        "own encoding, metadata()[\"table\"]. Convert their loader with encoded_as. To use their "
        "encoding instead, fit with new_encoding=True (C++: FitOptions::new_encoding), or store "
        "its to_json() with set_metadata");
  }
  checked_input = this;
}

detail::ModuleInput::~ModuleInput() { checked_input = outer_; }

std::optional<Tensor> detail::converted_rows(const nn::Module& module, const Tensor& rows) {
  const Preprocessing& own = nn::input_preprocessing(module);
  const auto encoding = mark_of(rows).encoding;
  if (own.table == nullptr || match_of(encoding.get(), own) != Match::convertible) return {};
  if (!has_confirmed_weights(module, own)) return {};
  return encoding->converted(rows, own);
}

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
