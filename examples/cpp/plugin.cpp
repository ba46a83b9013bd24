// A plugin: a shared object with the library inside, of which the host sees one C function.
#include "plugin.hpp"

#include <spiraltorch/spiraltorch.hpp>

namespace st = spiraltorch;

extern "C" void related(const char* text, const char* name, Log log, void* host) try {
  const st::WarningScope warnings(
      [&](std::string_view line) { log(host, std::string(line).c_str()); });
  st::HierarchyEmbedding embedding({.dim = 2, .objective = st::EmbeddingObjective::focused});
  embedding.fit(st::Hierarchy::read_text(text));
  for (const auto& [other, distance] : embedding.nearest(name, 2)) log(host, other.c_str());
} catch (const std::exception& error) {
  log(host, error.what());  // exceptions must not cross the C interface
}
