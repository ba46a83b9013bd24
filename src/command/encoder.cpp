#include "command/encoder.hpp"

#include <filesystem>

#include "command/values.hpp"
#include "io/encoding.hpp"
#include "io/lines.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "system/file.hpp"

namespace spiraltorch::command {

std::optional<SentenceEncoder> EncoderChoice::open() const {
  if (!model && device) warn("--device is ignored without --encoder");
  if (!model) return {};
  return SentenceEncoder(*model, {.device = resolve_device("--device", device.value_or("cpu"))});
}

void add_encoder(CLI::App& command, EncoderChoice& into) {
  option(command, "--encoder", "[MODEL]",
         "use a sentence encoder: a folder, or a name such as the default, "
         "sentence-transformers/all-MiniLM-L6-v2",
         into.model, word);
  option(command, "--device", "cpu|gpu|cuda|hip|wgpu|auto", "where the encoder runs (cpu)",
         into.device, word);
}

bool names_a_model(const std::string& word) {
  std::error_code error;
  const auto status = std::filesystem::status(system::path_of(word), error);
  if (std::filesystem::exists(status)) return std::filesystem::is_directory(status);
  return word.find('/') != word.npos && word.find(' ') == word.npos && word[0] != '-';
}

std::vector<std::string> text_lines(const std::string& path) {
  io::LineReader lines("read", path, io::decoded("read", path, io::open_bytes("read", path), {}));
  std::vector<std::string> out;
  while (lines.next()) {
    lines.check_text();
    if (const auto line = io::stripped(lines.line()); !line.empty()) out.emplace_back(line);
  }
  return out;
}

}  // namespace spiraltorch::command
