// Reads trees of nested XML elements, such as OPML and mind maps.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/shown.hpp"
#include "base/strings.hpp"
#include "io/graph/formats.hpp"
#include "io/graph/json_detection.hpp"
#include "io/graph/nested_table.hpp"
#include "io/word_list.hpp"
#include "io/xml.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

// Attributes and child elements that give a node's id or name, normalised by `json_key`.
inline constexpr std::string_view kXmlIds = "id code";
inline constexpr std::string_view kXmlNames =
    "text name title label term heading caption preflabel";
// Elements that count as leaves inside nodes of another element name. Other named children, such as
// a phone or an address, are attributes of the node.
inline constexpr std::string_view kXmlLeaves =
    "leaf item subitem menuitem entry element bookmark link shortcut alias symlink url file "
    "document "
    "doc page article book image video track product part component person employee member user "
    "species taxon term concept topic task place city";
inline constexpr std::string_view kXmlNotes = "desc description definition";

/// The elements of an XML document that are the nodes of a tree.
struct XmlTreeDialect {
  /// the name of the element that nests in itself, and the names of the named elements that enclose
  /// it
  std::vector<std::string> nodes;
  std::string naming;         ///< the attribute or child element that names a node
  bool by_attribute = false;  ///< whether `naming` is an attribute

  [[nodiscard]] bool is_node(std::string_view element) const {
    return std::find(nodes.begin(), nodes.end(), element) != nodes.end();
  }
};

// Looks for a named element inside a named element of the same kind.
class XmlNesting final : public XmlEvents {
 public:
  void begin(XmlName name, const XmlAttributes& attributes) override {
    const std::string key = json_key(name.local);
    if (!open_.empty() && (is_listed(kXmlNames, key) || is_listed(kXmlIds, key))) {
      name_element(key, false);
    }
    open_.push_back({std::string(name.local), false});
    attributes.each([&](XmlName attribute, std::string_view) {
      const std::string by = json_key(attribute.local);
      if (is_listed(kXmlNames, by) || is_listed(kXmlIds, by)) name_element(by, true);
    });
  }
  void end(XmlName) override { open_.pop_back(); }
  void text(std::string_view) override {}
  [[nodiscard]] bool needs_entities() const override { return false; }

  [[nodiscard]] const std::optional<XmlTreeDialect>& found() const noexcept { return found_; }

 private:
  struct Open {
    std::string element;
    bool named;
  };

  // Records that the innermost element has a name. Names take precedence over ids, and outer
  // elements over inner ones.
  void name_element(const std::string& by, bool attribute) {
    Open& inner = open_.back();
    inner.named = true;
    const auto outer = std::find_if(open_.begin(), open_.end() - 1, [&](const Open& open) {
      return open.named && open.element == inner.element;
    });
    if (outer == open_.end() - 1) return;
    const std::size_t rank = find_word(kXmlNames, by);
    const Worth worth{rank == std::string::npos, outer - open_.begin(), rank};
    if (found_ && worth > worth_) return;
    if (!found_ || worth < worth_) found_ = XmlTreeDialect{{}, by, attribute};
    worth_ = worth;
    for (const Open& open : open_) {
      if (open.named && !found_->is_node(open.element)) found_->nodes.push_back(open.element);
    }
  }

  using Worth = std::tuple<bool, std::ptrdiff_t, std::size_t>;  // lower is better
  Worth worth_;
  std::vector<Open> open_;
  std::optional<XmlTreeDialect> found_;
};

/// Detects the layout from a document's beginning; nothing if no named element nests in itself.
std::optional<XmlTreeDialect> xml_tree_dialect(std::string_view head) {
  const std::string root = xml_root(head);
  const std::string_view element = XmlName(root).local;
  if (element.empty() || element == "html" || element == "svg") return {};
  XmlNesting nesting;
  XmlReader reader("read", "", std::make_unique<TextBytes>(head), {}, nesting);
  try {
    while (reader.next()) continue;
  } catch (const FormatError&) {
    // Ignore the error, since the head is a truncated document.
  }
  return nesting.found();
}

class XmlTreeTable final : public NestedTable, private XmlEvents {
 public:
  XmlTreeTable(const Opening& o, std::unique_ptr<ByteSource> bytes, XmlTreeDialect dialect)
      : NestedTable(o),
        dialect_(std::move(dialect)),
        reader_(o.op, o.path, std::move(bytes), o.options, *this),
        given_id_(json_key(o.options.keys.id)),
        unseen_(o.options.keys.children),
        has_given_nodes_(!unseen_.empty()) {
    if (has_given_nodes_) dialect_.nodes = unseen_;
    needs_ids_ = !o.options.keys.id.empty();
    // Skip unnamed nodes in mind maps, where a node may have an image and no text.
    skips_unnamed_ = dialect_.naming == "text" && !dialect_.is_node("outline");
  }

 private:
  struct Name {
    std::string text;
    std::size_t rank = std::string::npos;
    std::string key{};
  };
  struct Open {
    std::int32_t node = kNoNode;   // the node that this element is
    std::int32_t above = kNoNode;  // the innermost enclosing node
    bool in_node = false;          // whether its parent element is a node
    std::string kind;
    Name id, name, note;
    bool is_named = false;  // whether it has an id or a name
    std::string content;    // its own text, if the option `children` names it
  };

  void read_nodes() override {
    while (reader_.next()) continue;
    if (!unseen_.empty()) {
      fail_file(spiraltorch::text("children: no element called '", shown(unseen_[0]),
                                  "' has an id, a name or a text"));
    }
  }

  void begin(XmlName name, const XmlAttributes& attributes) override {
    if (naming_ > 0) {
      ++naming_;
      return;
    }
    set_line(reader_.line());
    if (begins_name(name, attributes)) {
      naming_ = 1;
      text_.clear();
      return;
    }
    Open element;
    element.kind = name.local;
    if (!open_.empty()) {
      Open& outer = open_.back();
      if (!outer.is_named && !dialect_.is_node(name.local)) {
        outer.is_named = gives_name(json_key(name.local));
      }
      element.in_node = outer.node != kNoNode;
      element.above = element.in_node ? outer.node : outer.above;
    }
    if (dialect_.is_node(name.local)) element.node = begin_node(element.above);
    open_.push_back(std::move(element));
    attributes.each([this](XmlName attribute, std::string_view value) {
      take_name(json_key(attribute.local), value, true);
    });
  }

  void end(XmlName) override {
    if (naming_ > 0) {
      if (--naming_ == 0) take_name(by_, text_, false);
      return;
    }

    // The root element and a `head` describe the document, so they are not counted as left out.
    Open& element = open_.back();
    if (element.node != kNoNode) {
      if (element.name.text.empty()) element.name.text = strip(element.content, " \t\r\n");
      if (!element.id.text.empty() || !element.name.text.empty() || !element.note.text.empty()) {
        std::erase(unseen_, element.kind);
      }
      child_keys_.insert(element.kind);
      tell_names(element);
    } else if (element.is_named && open_.size() > 1 && element.kind != "head") {
      leave_out(spiraltorch::text("'", shown(element.kind), "' elements"));
      // The named elements of a mind map are its fonts, icons and links.
      if (element.in_node && !skips_unnamed_) note_record(element.above, element.kind);
    }
    open_.pop_back();
  }

  void text(std::string_view piece) override {
    if (naming_ > 0) {
      text_ += piece;
    } else if (has_given_nodes_ && !open_.empty() && open_.back().node != kNoNode) {
      open_.back().content += piece;
    }
  }

  // Whether an attribute or a child element holds an id or a name.
  [[nodiscard]] bool gives_name(const std::string& by) const {
    return is_listed(kXmlNames, by) || is_listed(kXmlIds, by) || (needs_ids_ && by == given_id_);
  }

  // Whether an element's text names the enclosing node.
  [[nodiscard]] bool begins_name(XmlName name, const XmlAttributes& attributes) {
    if (open_.empty() || dialect_.is_node(name.local)) return false;
    if (open_.back().node == kNoNode && !open_.back().in_node) return false;
    by_ = json_key(name.local);
    // Mind maps store formatted names as richcontent of type NODE; other types are notes.
    if (by_ == "richcontent" && attributes.value("TYPE") == "NODE") by_ = "text";
    return gives_name(by_) || is_listed(kXmlNotes, by_);
  }

  void take_name(const std::string& by, std::string_view text, bool attribute) {
    Open& element = open_.back();
    const bool named =
        element.in_node && by == dialect_.naming && attribute == dialect_.by_attribute;
    if (element.node == kNoNode && named && !has_given_nodes_ &&
        is_listed(kXmlLeaves, json_key(element.kind))) {
      element.node = begin_node(element.above);
    }
    element.is_named = element.is_named || gives_name(by);
    const auto keep = [&](Name& as, std::string_view words) {
      const std::size_t rank = find_word(words, by);
      if (rank < as.rank) as = {std::string(text), rank, by};
    };
    keep(element.id, needs_ids_ ? given_id_ : kXmlIds);
    keep(element.name, kXmlNames);
    keep(element.note, kXmlNotes);
  }

  // Sets a node's id and name. If a name such as "A00.1" or "IV" comes with a description, it is a
  // code, and is used as the id.
  void tell_names(const Open& element) {
    const std::string& name = element.name.text;
    const bool is_roman = !name.empty() && name.find_first_not_of("IVX") == std::string::npos;
    const bool code = (needs_ids_ ? element.id.text == name : element.id.text.empty()) &&
                      !element.note.text.empty() &&
                      (name.find_first_of("0123456789") != std::string::npos || is_roman) &&
                      name.find(' ') == std::string::npos;
    if (id_key_.empty()) id_key_ = code ? element.name.key : element.id.key;
    if (code) {
      set_id(element.node, name, 0);
      set_name(element.node, element.note.text, 0);
      return;
    }
    if (dialect_.naming != "text" || needs_ids_) set_id(element.node, element.id.text, 0);
    set_name(element.node, name.empty() ? element.note.text : name, 0);
  }

  XmlTreeDialect dialect_;
  XmlReader reader_;
  std::string given_id_;             // the attribute or child element that the option `id` names
  std::vector<std::string> unseen_;  // the elements of the option `children` that gave no node yet
  bool has_given_nodes_;
  std::vector<Open> open_;
  int naming_ = 0;  // the depth inside the element whose text is a name
  std::string by_;  // the name of the element whose text is being read as a name
  std::string text_;
};

}  // namespace

bool is_xml_tree(std::string_view head) { return xml_tree_dialect(head).has_value(); }

std::unique_ptr<Table> open_xml_tree(Opening o) {
  auto bytes = std::make_unique<Lookahead>(std::move(o.bytes));
  auto dialect = xml_tree_dialect(bytes->ahead(kHead).substr(0, kHead));
  if (!dialect && !o.options.keys.children.empty()) dialect.emplace();
  if (!dialect) {
    throw FormatError(o.op,
                      spiraltorch::text(o.path, o.path.empty() ? "" : ": ",
                                        "got XML without named elements inside others of their "
                                        "kind, expected such a tree"),
                      o.options.code);
  }
  return std::make_unique<XmlTreeTable>(o, std::move(bytes), *std::move(dialect));
}

}  // namespace spiraltorch::io
