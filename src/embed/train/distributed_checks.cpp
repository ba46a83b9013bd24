#include "embed/train/distributed_checks.hpp"

#include "base/checksum.hpp"
#include "embed/state.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "tensor/checksum.hpp"

namespace spiraltorch {

std::string facts_of(const EmbeddingOptions& options) {
  std::string out;
  const Json all = options_json(options);
  for (const auto& [name, value] : all.items()) out += text(name, ' ', value.dump(), '\n');
  return out + distributed::arithmetic_of(resolve_device("fit", options.device));
}

std::string facts_of(const Hierarchy& hierarchy) {
  std::uint64_t sum = checksum_of(std::as_bytes(std::span(hierarchy.edges())), 0);
  for (const std::string& name : hierarchy.nodes()) {
    check_interrupt();
    sum = checksum_of(std::as_bytes(std::span(name)), sum);
  }
  return text("a hierarchy of ", hierarchy.size(), " nodes with the checksum ", hex_digits(sum),
              '\n');
}

std::string facts_of(const EmbeddingTable& table) {
  return text("points with the checksum ", hex_digits(checksum_of(table.narrow)), '\n');
}

void check_division(std::string_view op, const distributed::Group& group,
                    const EmbeddingOptions& options) {
  if (group.ranks() == 1) return;
  const bool has_parts = options.goal != "distances" && trains_in_tiles(options);
  if (has_parts || group.rank() > 0) return;
  warn_device(text('[', op, "] each of the ", group.ranks(),
                   " ranks trains the whole embedding: they divide only tiles, on the cpu"));
}

}  // namespace spiraltorch
