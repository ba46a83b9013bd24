// A single statement of a source about a node.
#pragma once

#include <cstdint>
#include <string_view>

namespace spiraltorch {

/// The role that a statement's value has for its node. A query can find the node by any value whose
/// role is `identifier` or earlier in this list. Stored files contain these numbers.
enum class TextRole : std::uint8_t {
  preferred,
  title,  ///< a label of last resort
  alternative,
  hidden,
  notation,
  identifier,  ///< an alternative or former id
  related,     ///< a related synonym
  definition,
  other
};

/// The kind of a statement's value. Stored files contain these numbers.
enum class ValueKind : std::uint8_t { text, typed, resource };

/// A statement without its subject. The views point into a hierarchy or a record.
struct Fact {
  TextRole role = TextRole::other;
  std::string_view property{};  ///< an IRI; empty if only the role is known
  std::string_view value{};
  std::string_view tag{};  ///< a text's language, or a typed value's datatype
  ValueKind kind = ValueKind::text;
  bool is_implied = false;  ///< whether other statements imply it, as for a SKOS-XL label

  [[nodiscard]] std::string_view language() const { return kind == ValueKind::text ? tag : ""; }
};

}  // namespace spiraltorch
