#include "base/unfinished.hpp"

#include <algorithm>
#include <cstdlib>

#include "base/json.hpp"
#include "base/shell_word.hpp"
#include "base/stream_path.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch {

std::optional<std::int64_t> epochs_if_unfinished(const SafetensorsMetadata& metadata) {
  const auto value = [&metadata](const char* key) {
    const auto found = metadata.find(key);
    return found == metadata.end() ? std::string() : found->second;
  };
  const auto number = [&value](const char* key) -> std::int64_t {
    return std::strtoll(value(key).c_str(), nullptr, 10);
  };
  if (!value("format").starts_with("spiraltorch.embedding/")) return {};

  // Files older than 0.6.0 store the planned epochs only in their options, and only if given.
  std::int64_t planned = number(kEpochsPlanned);
  if (planned == 0 && number("epochs_done") > 0) {
    try {
      planned = Json::parse(value("options")).value("epochs", std::int64_t{0});
    } catch (const JsonError&) {
      return {};
    }
  }
  return number("epochs_done") < planned ? std::optional(planned) : std::nullopt;
}

void warn_if_unfinished(const char* op, const SafetensorsFile& file, const std::string& path) {
  const auto planned = epochs_if_unfinished(file.metadata);
  if (!planned || !file.metadata.contains("epochs_done")) return;
  const bool has_hierarchy = std::ranges::any_of(
      file.entries, [](const auto& entry) { return entry.name.starts_with("hierarchy."); });
  const bool is_stream = StreamPath::input(path) != nullptr;
  warn_model(
      text('[', op, "] the embedding is unfinished, at ", file.metadata.at("epochs_done"), " of ",
           *planned, " epochs, and its results may be poor until its training is resumed. ",
           "Unless your program calls resume next, run: spiraltorch embed",
           has_hierarchy ? "" : " EDGES", " --resume ", is_stream ? "FILE" : path_word(path)));
}

}  // namespace spiraltorch
