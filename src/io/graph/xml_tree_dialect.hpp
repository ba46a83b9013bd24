// Detects which elements of an XML document are the nodes of a tree.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::io {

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
  std::vector<std::string> nodes;  ///< element names: one that nests in itself, and those around it
  std::string naming;              ///< the attribute or child element that names a node
  bool by_attribute = false;       ///< whether `naming` is an attribute

  [[nodiscard]] bool is_node(std::string_view element) const;
};

/// Detects the layout from a document's beginning; nothing if no named element nests in itself.
[[nodiscard]] std::optional<XmlTreeDialect> xml_tree_dialect(std::string_view head);

}  // namespace spiraltorch::io
