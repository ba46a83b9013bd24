#include "io/xml.hpp"

#include <expat.h>

#include <algorithm>
#include <new>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "io/encoding.hpp"
#include "io/word_list.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

// Expat 2.9 has 64-bit versions of these functions, and deprecates the others.
std::int64_t line_number(XML_Parser parser) {
#if XML_MAJOR_VERSION > 2 || XML_MINOR_VERSION >= 9
  return static_cast<std::int64_t>(XML_GetCurrentLineNumber64(parser));
#else
  return static_cast<std::int64_t>(XML_GetCurrentLineNumber(parser));
#endif
}
std::int64_t byte_index(XML_Parser parser) {
#if XML_MAJOR_VERSION > 2 || XML_MINOR_VERSION >= 9
  return XML_GetCurrentByteIndex64(parser);
#else
  return XML_GetCurrentByteIndex(parser);
#endif
}

constexpr char kJoint = ' ';  // separates namespace and name, since URIs have no spaces

// Skips white space before a document, whose XML declaration must come first.
std::string_view without_xml_blanks(std::string_view text) {
  const std::size_t mark = text.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0;
  const std::size_t first = std::min(text.find_first_not_of(" \t\r\n", mark), text.size());
  return first == mark ? text : text.substr(first);
}

// The encoding in a document's XML declaration.
std::optional<std::string> declared_encoding(std::string_view head) {
  head = without_xml_blanks(head);
  head = head.starts_with("<?xml") ? head.substr(0, head.find("?>")) : "";
  const std::size_t quote = head.find_first_of("\"'", head.find("encoding"));
  if (quote == head.npos) return {};
  return std::string(head.substr(quote + 1, head.find(head[quote], quote + 1) - quote - 1));
}

// Decodes a document by its byte order mark, or else by the option, or else by its declaration.
std::unique_ptr<ByteSource> decoded_xml(const char* op, const std::string& path,
                                        std::unique_ptr<ByteSource> from,
                                        const TableOptions& options) {
  constexpr std::size_t kLongestDeclaration = 1024;
  auto bytes = std::make_unique<Lookahead>(std::move(from));
  const auto encoding =
      options.encoding ? options.encoding : declared_encoding(bytes->ahead(kLongestDeclaration));
  return decoded(op, path, std::move(bytes), encoding, options.code);
}

}  // namespace

XmlName::XmlName(std::string_view joined) {
  const std::size_t joint = joined.rfind(kJoint);
  const bool alone = joint == std::string_view::npos;
  space = alone ? std::string_view{} : joined.substr(0, joint);
  local = alone ? joined : joined.substr(joint + 1);
}

std::optional<std::string_view> XmlAttributes::find(std::string_view local) const {
  for (const char** pair = pairs_; *pair != nullptr; pair += 2) {
    if (XmlName(pair[0]).local == local) return pair[1];
  }
  return {};
}

// Expat's callbacks. An exception must not unwind through C code, so it is stored, and `next`
// rethrows it.
struct XmlReader::Handlers {
  template <class Call>
  static void guard(void* user, Call call) {
    auto& reader = *static_cast<XmlReader*>(user);
    if (reader.thrown_) return;
    try {
      call(reader);
    } catch (...) {
      reader.thrown_ = std::current_exception();
      XML_StopParser(reader.parser_, XML_FALSE);
    }
  }

  static void begin(void* user, const XML_Char* name, const XML_Char** attributes) {
    guard(user, [&](XmlReader& reader) {
      if (++reader.depth_ > kDeepest) {
        reader.refuse(spiraltorch::text("more than ", kDeepest, " elements inside each other"),
                      "fewer");
      }
      if (reader.skips_entities_) {
        reader.raw_.clear();
        XML_SetDefaultHandlerExpand(reader.parser_, take_raw);
        XML_DefaultCurrent(reader.parser_);
        XML_SetDefaultHandlerExpand(reader.parser_, nullptr);
        reader.check_references(reader.raw_);
      }
      reader.events_.begin(XmlName(name), XmlAttributes(attributes));
    });
  }

  static void take_raw(void* user, const XML_Char* piece, int bytes) {
    guard(user,
          [&](XmlReader& reader) { reader.raw_.append(piece, static_cast<std::size_t>(bytes)); });
  }

  static int note_unread_dtd(void* user) {
    static_cast<XmlReader*>(user)->skips_entities_ = true;
    return XML_STATUS_OK;
  }

  // NOLINTNEXTLINE(readability-function-size): Expat prescribes the parameters.
  static void declare(void* user, const XML_Char* name, int is_parameter, const XML_Char* value,
                      int bytes, const XML_Char*, const XML_Char*, const XML_Char*,
                      const XML_Char*) {
    if (is_parameter != 0 || value == nullptr) return;
    guard(user, [&](XmlReader& reader) {
      reader.entities_.try_emplace(name, value, static_cast<std::size_t>(bytes));
    });
  }

  static void skipped(void* user, const XML_Char* name, int is_parameter) {
    if (is_parameter == 0) guard(user, [&](XmlReader& reader) { reader.refuse_entity(name); });
  }

  static int external(XML_Parser parser, const XML_Char*, const XML_Char*, const XML_Char* file,
                      const XML_Char*) {
    guard(XML_GetUserData(parser), [&](XmlReader& reader) { reader.refuse_entity(file); });
    return XML_STATUS_OK;
  }
  static void end(void* user, const XML_Char* name) {
    guard(user, [&](XmlReader& reader) {
      --reader.depth_;
      reader.events_.end(XmlName(name));
    });
  }
  static void text(void* user, const XML_Char* piece, int bytes) {
    guard(user, [&](XmlReader& reader) {
      reader.events_.text({piece, static_cast<std::size_t>(bytes)});
    });
  }
};

XmlReader::XmlReader(const char* op, std::string path, std::unique_ptr<ByteSource> bytes,
                     const TableOptions& options, XmlEvents& events)
    : op_(op),
      path_(std::move(path)),
      from_(decoded_xml(op, path_, std::move(bytes), options)),
      longest_(options.longest),
      code_(options.code),
      events_(events) {
  parser_ = XML_ParserCreateNS("UTF-8", kJoint);
  if (parser_ == nullptr) throw std::bad_alloc();
  XML_SetUserData(parser_, this);
  XML_SetElementHandler(parser_, Handlers::begin, Handlers::end);
  XML_SetCharacterDataHandler(parser_, Handlers::text);
  XML_SetNotStandaloneHandler(parser_, Handlers::note_unread_dtd);
  XML_SetEntityDeclHandler(parser_, Handlers::declare);
  XML_SetSkippedEntityHandler(parser_, Handlers::skipped);
  XML_SetExternalEntityRefHandler(parser_, Handlers::external);
}

XmlReader::~XmlReader() { XML_ParserFree(parser_); }

std::int64_t XmlReader::line() const { return above_ + line_number(parser_); }

void XmlReader::refuse(const std::string& got, std::string_view expected) const {
  throw FormatError(op_,
                    spiraltorch::text(path_, path_.empty() ? "" : ", ", "line ", line(), ": got ",
                                      got, ", expected ", expected),
                    code_);
}

void XmlReader::refuse_entity(std::string_view name) const {
  if (!events_.needs_entities()) return;
  refuse(spiraltorch::text("the entity '", shown(name), "', whose text is not in the document"),
         "all entities in it, since other files are not opened: `xmllint --noent --loaddtd` "
         "inserts them");
}

// Checks the references in a start tag, and in the entities that it uses.
void XmlReader::check_references(std::string_view raw) {
  for (std::vector<std::string> texts{std::string(raw)}; !texts.empty();) {
    const std::string own = std::move(texts.back());
    texts.pop_back();
    for (std::size_t at = own.find('&'); at != own.npos; at = own.find('&', at + 1)) {
      const std::string name = own.substr(at + 1, own.find(';', at) - at - 1);
      if (const auto known = entities_.find(name); known != entities_.end()) {
        texts.push_back(std::exchange(known->second, ""));
      } else if (!name.starts_with('#') && !is_listed("amp lt gt quot apos", name)) {
        refuse_entity(name);
      }
    }
  }
}

bool XmlReader::next() {
  constexpr std::size_t kMost = std::size_t{1} << 20;  // bytes per call, since expat takes an int
  if (finished_) return false;
  std::string_view piece = from_->next();
  finished_ = piece.empty();
  if (fed_ == 0) {
    const std::string_view document = without_xml_blanks(piece);
    above_ += std::count(piece.begin(), piece.end() - std::ssize(document), '\n');
    piece = document;
  }
  do {
    const std::string_view part = piece.substr(0, kMost);
    piece.remove_prefix(part.size());
    fed_ += part.size();
    const auto status =
        XML_Parse(parser_, part.data(), static_cast<int>(part.size()), finished_ ? 1 : 0);
    if (thrown_) std::rethrow_exception(std::exchange(thrown_, nullptr));
    if (status != XML_STATUS_OK) {
      const XML_LChar* fault = XML_ErrorString(XML_GetErrorCode(parser_));
      refuse(spiraltorch::text("XML that is not well-formed (", fault, ")"), "an XML document");
    }
    const std::int64_t at = byte_index(parser_);
    if (at >= 0 && fed_ - static_cast<std::uint64_t>(at) > longest_ + 2 * kMost) {
      refuse(spiraltorch::text("a tag of more than ", longest_, " bytes"), "a shorter one");
    }
  } while (!piece.empty());
  return !finished_;
}

std::string xml_root(std::string_view head) {
  constexpr std::size_t kLongest = std::size_t{1} << 20;
  struct Root {
    XML_Parser parser;
    std::string name;
  };
  constexpr std::size_t kMark = 4;  // most bytes of a byte-order mark
  head = without_xml_blanks(head);
  if (head.find('<') > kMark) return {};
  std::string document(head.substr(0, kLongest));
  try {
    document =
        decoded_xml("read", "", std::make_unique<TextBytes>(head.substr(0, kLongest)), {})->next();
  } catch (const Error&) {  // NOLINT(bugprone-empty-catch): the reader reports it, with its line
  }

  Root root{XML_ParserCreateNS("UTF-8", kJoint), {}};
  if (root.parser == nullptr) throw std::bad_alloc();
  XML_SetUserData(root.parser, &root);
  XML_SetStartElementHandler(root.parser, [](void* user, const XML_Char* name, const XML_Char**) {
    auto& found = *static_cast<Root*>(user);
    if (!found.name.empty()) return;
    found.name.assign(name, std::min(std::string_view(name).size(), std::size_t{1000}));
    XML_StopParser(found.parser, XML_FALSE);
  });
  (void)XML_Parse(root.parser, document.data(), static_cast<int>(document.size()), 0);
  XML_ParserFree(root.parser);
  return root.name;
}

}  // namespace spiraltorch::io
