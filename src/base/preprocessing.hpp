// The encodings of tables and texts that a model stores in its metadata.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/checksum.hpp"
#include "base/lazy.hpp"

namespace spiraltorch::detail {

/// An entry of the metadata, which is hashed and parsed once for all modules that share it.
class StoredEntry {
 public:
  explicit StoredEntry(std::string value) : text(std::move(value)), hash(checksum_of(text)) {}

  /// Returns `T::from_json(text)`. An entry is always parsed as the same type.
  template <class T>
  [[nodiscard]] const auto& parsed() const {
    using Parsed = decltype(T::from_json(text));
    const auto parse = [this] { return std::make_shared<const Parsed>(T::from_json(text)); };
    return *static_cast<const Parsed*>(parsed_.get(parse).get());
  }

  const std::string text;
  const std::uint64_t hash;

 private:
  mutable Lazy<std::shared_ptr<const void>> parsed_;
};

inline constexpr const char* kTableKey = "table";
inline constexpr const char* kClassesKey = "classes";
inline constexpr const char* kTextsKey = "text_encoding";

/// How a model gets its inputs, and what its outputs are called. A missing entry is null.
struct Preprocessing {
  using Entry = std::shared_ptr<const StoredEntry>;

  Entry table{};    ///< a `TableEncoding` as JSON
  Entry classes{};  ///< a JSON list of names
  Entry texts{};    ///< a `TextEncoding` as JSON

  static constexpr std::array<std::pair<const char*, Entry Preprocessing::*>, 3> kEntries{
      {{kTableKey, &Preprocessing::table},
       {kClassesKey, &Preprocessing::classes},
       {kTextsKey, &Preprocessing::texts}}};

  [[nodiscard]] bool has_encoding() const noexcept { return table != nullptr || texts != nullptr; }
  [[nodiscard]] static std::uint64_t hash_of(const Entry& entry) noexcept {
    return entry != nullptr ? entry->hash : 0;
  }
};

/// The encoding that produced a table's rows. It lets modules check their input without depending
/// on tables.
class RowEncoding {
 public:
  /// Returns whether the model stores the encoding of a table, and that is not this one.
  [[nodiscard]] virtual bool differs_from(const Preprocessing& model) const = 0;

 protected:
  RowEncoding() = default;
  RowEncoding(const RowEncoding&) = default;
  RowEncoding& operator=(const RowEncoding&) = default;
  ~RowEncoding() = default;
};

}  // namespace spiraltorch::detail
