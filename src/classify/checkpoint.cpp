#include "classify/checkpoint.hpp"

#include <filesystem>
#include <string_view>
#include <system_error>

#include "base/checksum.hpp"
#include "base/stored_arrays.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch::classify {

bool Checkpoint::exists(const char* op, const PathFitOptions& options, const char* format) {
  return options.checkpoint && system::facts_of(*options.checkpoint) &&
         map_safetensors(op, *options.checkpoint).metadata["format"] == format;
}

std::size_t Checkpoint::resume(Layers& layers) {
  // A second pass starts afresh, and replaces the file of the first when it saves.
  if (!options_.checkpoint || !missed_rows.empty()) return 0;
  const std::string& path = *options_.checkpoint;
  // The hash also covers the layers from which an update starts.
  for (const Layer* first : {&layers.inputs, &layers.outputs}) {
    identity_ = checksum_of(std::as_bytes(std::span(first->squares)), identity_);
  }
  if (!system::facts_of(path)) {
    save(layers, 0);  // so that an unwritable path fails before the training
    return 0;
  }
  const StoredArrays stored{op_, path,
                            "a checkpoint of these texts and options: remove it, or name another",
                            map_safetensors(op_, path)};
  const std::string format = stored.note("format");
  const bool is_update = is_of_two_passes() || std::string_view(format_) == kOfUpdate;
  const bool is_former_update = is_update && (format == kOfSoftmax || format == kOfSigmoids);
  stored.need(format == format_ || is_former_update, "another kind of file");
  stored.need(stored.note("identity") == hex_digits(identity_), "another training");

  // Up to 0.11.0, an update trained on its batch alone. Those steps made the model forget, so they
  // are taken again.
  if (is_former_update) return 0;
  if (is_of_two_passes()) {
    missed_rows = values_of<std::uint32_t>(stored.entry<std::uint32_t>("missed_rows"));
  }
  stored.copy("inputs", layers.inputs.rows.size(), layers.inputs.rows);
  stored.copy("input_squares", layers.inputs.squares.size(), layers.inputs.squares);
  stored.copy("outputs", layers.outputs.rows.size(), layers.outputs.rows);
  stored.copy("output_squares", layers.outputs.squares.size(), layers.outputs.squares);
  const double looks = io::number_of(stored.note("looks")).value_or(-1.0);
  stored.need(looks >= 0.0 && looks < 0x1p63, "no progress");
  return static_cast<std::size_t>(looks);
}

void Checkpoint::save(const Layers& layers, std::size_t looks) {
  if (!options_.checkpoint) return;
  const NoInterrupt whole;
  write_safetensors(
      op_, *options_.checkpoint,
      {entry_of("inputs", layers.inputs.rows), entry_of("input_squares", layers.inputs.squares),
       entry_of("outputs", layers.outputs.rows), entry_of("output_squares", layers.outputs.squares),
       entry_of("missed_rows", missed_rows)},
      {{"format", format_},
       {"identity", hex_digits(identity_)},
       {"looks", text(looks)},
       {kSafetensorsChecksum, ""}});
  saved_ = std::chrono::steady_clock::now();
}

bool Checkpoint::is_due() const {
  const std::chrono::duration<double> passed = std::chrono::steady_clock::now() - saved_;
  return options_.checkpoint && passed.count() >= options_.checkpoint_seconds;
}

void Checkpoint::remove() const {
  std::error_code stays;  // a leftover file is harmless: the same training resumes from it
  if (options_.checkpoint) std::filesystem::remove(system::path_of(*options_.checkpoint), stays);
}

}  // namespace spiraltorch::classify
