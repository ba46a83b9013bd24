#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace spiraltorch::io {

// What names an element, as `json_key` writes it: its attributes, or elements in it.
inline constexpr std::string_view kXmlIds = "id code";
inline constexpr std::string_view kXmlNames =
    "text name title label term heading caption preflabel";
// Elements that are leaves in nodes of another kind. What else has a name there may tell of a node:
// a phone, an address.
inline constexpr std::string_view kXmlLeaves =
    "leaf item subitem menuitem entry element bookmark link shortcut alias symlink url file "
    "document "
    "doc page article book image video track product part component person employee member user "
    "species taxon term concept topic task place city";
inline constexpr std::string_view kXmlNotes = "desc description definition";

/// The elements of an XML document that are the nodes of a tree.
struct XmlTreeDialect {
  std::vector<std::string>
      nodes;                  ///< names of elements: one that stands in itself, those around it
  std::string naming;         ///< what names that one
  bool by_attribute = false;  ///< whether that is an attribute, or an element in it

  [[nodiscard]] bool is_node(std::string_view element) const;
};

/// The form of a document that begins so; nothing where no named element stands in another one of
/// its kind.
[[nodiscard]] std::optional<XmlTreeDialect> xml_tree_dialect(std::string_view head);

}  // namespace spiraltorch::io
