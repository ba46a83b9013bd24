#include "nn/layer_settings.hpp"

namespace spiraltorch::nn {

Json LayerSettings::all() const {
  Json out = uncompared;
  for (const auto& [name, value] : compared.items()) out.set(name, value);
  return out;
}

std::int64_t LayerArguments::integer(std::string_view name) const {
  return settings->at(name).get<std::int64_t>();
}

double LayerArguments::number(std::string_view name) const {
  return settings->at(name).get<double>();
}

bool LayerArguments::flag(std::string_view name) const { return settings->at(name).get<bool>(); }

const std::string& LayerArguments::word(std::string_view name) const {
  return settings->at(name).string();
}

}  // namespace spiraltorch::nn
