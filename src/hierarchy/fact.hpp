// One thing that a source says about a node.
#pragma once

#include <cstdint>
#include <string_view>

namespace spiraltorch {

/// What a statement's value is to its node. The roles up to `identifier` name the node in queries.
/// Stored files contain these numbers.
enum class TextRole : std::uint8_t {
  preferred,
  title,  ///< a label of last resort
  alternative,
  hidden,
  notation,
  identifier,  ///< another or a former id
  related,     ///< a related synonym
  definition,
  other
};

/// Stored files contain these numbers.
enum class ValueKind : std::uint8_t { text, typed, resource };

/// A statement without its subject. The views point into a hierarchy or a record.
struct Fact {
  TextRole role = TextRole::other;
  std::string_view property{};  ///< an IRI; empty where the role alone is known
  std::string_view value{};
  std::string_view tag{};  ///< a text's language, or a typed value's datatype
  ValueKind kind = ValueKind::text;
  bool is_implied = false;  ///< whether other statements say it, as those of a SKOS-XL label do

  [[nodiscard]] std::string_view language() const { return kind == ValueKind::text ? tag : ""; }
};

}  // namespace spiraltorch
