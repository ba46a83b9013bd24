#include "io/graph/xml_tree_dialect.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <tuple>
#include <utility>

#include "io/graph/json_detection.hpp"
#include "io/word_list.hpp"
#include "io/xml.hpp"
#include "spiraltorch/base/format_error.hpp"

namespace spiraltorch::io {
namespace {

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

}  // namespace

bool XmlTreeDialect::is_node(std::string_view element) const {
  return std::find(nodes.begin(), nodes.end(), element) != nodes.end();
}

std::optional<XmlTreeDialect> xml_tree_dialect(std::string_view head) {
  const std::string root = xml_root(head);
  const std::string_view element = XmlName(root).local;
  if (element.empty() || element == "html" || element == "svg") return {};
  XmlNesting nesting;
  XmlReader reader("read", "", std::make_unique<TextBytes>(head), {}, nesting);
  try {
    while (reader.next()) continue;
  } catch (const FormatError&) {
    // The head is a truncated document.
  }
  return nesting.found();
}

}  // namespace spiraltorch::io
