// Interning and resolution of IRIs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace spiraltorch::io {

/// The prefix of blank node names, which no IRI has.
inline constexpr std::string_view kRdfBlank = "_:";

/// The longest base, prefix or namespace. Without a limit, a short file could expand to gigabytes.
inline constexpr std::size_t kLongestRdfBase = 1000;

/// Numbers resources in the order of their first appearance.
class RdfNames {
 public:
  /// The number of a name, new or known.
  std::int32_t number(std::string_view name);
  [[nodiscard]] const std::string& operator[](std::int32_t number) const {
    return *names_[static_cast<std::size_t>(number)];
  }
  [[nodiscard]] bool is_blank(std::int32_t number) const {
    return (*this)[number].starts_with(kRdfBlank);
  }
  [[nodiscard]] std::size_t size() const noexcept { return names_.size(); }

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, std::int32_t, Hash, std::equal_to<>> numbers_;
  std::vector<const std::string*> names_;
};

/// Resolves an IRI reference against a base (RFC 3986, section 5.2). Without a base it is
/// unchanged.
[[nodiscard]] std::string resolved(std::string_view base, std::string_view reference);

}  // namespace spiraltorch::io
