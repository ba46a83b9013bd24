// A streaming (SAX) XML parser with namespaces, built on expat.
#pragma once

#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/non_copyable.hpp"
#include "io/bytes.hpp"
#include "io/table.hpp"

struct XML_ParserStruct;

namespace spiraltorch::io {

/// The name of an element or an attribute: "http://www.w3.org/1999/02/22-rdf-syntax-ns#" and
/// "about". Prefixes are resolved; without a namespace `space` is empty.
struct XmlName {
  std::string_view space;
  std::string_view local;
  /// Splits "space local", as expat joins them.
  explicit XmlName(std::string_view joined = {});
};

/// An element's attributes.
class XmlAttributes {
 public:
  explicit XmlAttributes(const char** pairs) : pairs_(pairs) {}
  /// The value of the first attribute with this local name, whatever its namespace.
  [[nodiscard]] std::optional<std::string_view> find(std::string_view local) const;
  [[nodiscard]] std::string_view value(std::string_view local) const {
    return find(local).value_or(std::string_view{});
  }
  /// Calls `use(XmlName, value)` for each attribute.
  template <class Use>
  void each(Use use) const {
    for (const char** pair = pairs_; *pair != nullptr; pair += 2) use(XmlName(pair[0]), pair[1]);
  }

 private:
  const char** pairs_;  // name, value, name, value, nullptr
};

/// The receiver of parse events. An exception ends the parsing and propagates to the caller.
class XmlEvents {
 public:
  virtual void begin(XmlName name, const XmlAttributes& attributes) = 0;
  virtual void end(XmlName /*name*/) {}
  /// Character data. One text may arrive in several calls.
  virtual void text(std::string_view /*piece*/) {}
  /// Whether an entity that cannot be resolved is an error. The search for a dialect reads on.
  [[nodiscard]] virtual bool needs_entities() const { return true; }

 protected:
  ~XmlEvents() = default;
};

/// Parses a document in chunks. Internal entities are expanded up to expat's amplification limit,
/// and external ones are never opened, so a reference to one is an error.
class XmlReader : NonCopyable {
 public:
  /// The limit on the nesting of elements.
  static constexpr std::int64_t kDeepest = 10'000;

  /// Takes undecoded bytes: the document declares its encoding, unless the options give one.
  /// `events` must outlive the reader.
  XmlReader(const char* op, std::string path, std::unique_ptr<ByteSource> bytes,
            const TableOptions& options, XmlEvents& events);
  ~XmlReader();

  /// Parses the next chunk; false at the end. FormatError for XML that is not well-formed, a tag
  /// longer than `TableOptions::longest`, or nesting deeper than `kDeepest`.
  bool next();
  /// The line of the current event, counted from 1.
  [[nodiscard]] std::int64_t line() const;

 private:
  struct Handlers;
  [[noreturn]] void refuse(const std::string& got, std::string_view expected) const;

  void refuse_entity(std::string_view name) const;
  void check_references(std::string_view raw);

  const char* op_;
  std::string path_;
  std::unique_ptr<ByteSource> from_;
  std::size_t longest_;
  Errc code_;
  XmlEvents& events_;
  XML_ParserStruct* parser_;
  std::exception_ptr thrown_;
  std::int64_t depth_ = 0;
  std::uint64_t fed_ = 0;   // number of bytes parsed
  std::int64_t above_ = 0;  // the number of lines skipped before the document
  bool finished_ = false;
  bool skips_entities_ = false;  // expat does so without a report if it has not seen the whole DTD
  std::map<std::string, std::string, std::less<>> entities_;  // internal ones, with unchecked texts
  std::string raw_;  // the current start tag as it is written
};

/// The name of the root element as "space local", from a document's first bytes; empty if it is not
/// XML.
[[nodiscard]] std::string xml_root(std::string_view head);

}  // namespace spiraltorch::io
