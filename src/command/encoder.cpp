#include "command/encoder.hpp"

#include "command/values.hpp"
#include "io/encoding.hpp"
#include "io/lines.hpp"
#include "io/table_head.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"

namespace spiraltorch::command {

std::optional<SentenceEncoder> EncoderChoice::open() const {
  if (!model && device) warn_usage("--device is ignored without --encoder");
  if (!model) return {};
  return SentenceEncoder(*model, {.device = resolve_device("--device", device.value_or("cpu"))});
}

void add_encoder(CLI::App& command, EncoderChoice& into) {
  option(command, "--encoder", "[MODEL]",
         "use a sentence encoder: a folder, multilingual, or a name such as the default, "
         "sentence-transformers/all-MiniLM-L6-v2",
         into.model)
      ->group(kEncoding);
  option(command, "--device", "cpu|gpu|cuda|hip|wgpu|auto", "where the encoder runs (cpu)",
         into.device)
      ->group(kEncoding);
}

std::vector<std::string> text_lines(const std::string& path) {
  io::LineReader lines("read", path, io::open_text("read", path));
  std::vector<std::string> out;
  while (lines.next()) {
    lines.check_text();
    if (const auto line = io::stripped(lines.line()); !line.empty()) out.emplace_back(line);
  }
  return out;
}

}  // namespace spiraltorch::command
