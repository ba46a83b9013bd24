#include <nanobind/stl/map.h>

#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/escape_xml.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/view/view.hpp>

#include "aliases.hpp"
#include "arrays.hpp"
#include "arrow_stream.hpp"
#include "cached.hpp"
#include "embed.hpp"
#include "node_arguments.hpp"

using st::Hierarchy;
using st::HierarchyEmbedding;

namespace {

using Text = std::optional<std::string>;
using Marks = std::optional<
    std::map<std::string, std::variant<std::string, std::pair<std::string, std::string>>>>;
using GivenNodes = Given<"spiraltorch.typing.AnyPath | spiraltorch.typing.SupportsArrowStream">;

// A view's options as Python has them; a data frame is a table too.
struct Shown : NonCopyable {
  st::ViewOptions options{};
  std::optional<ArrowArrayStream> rows{};

  // NOLINTNEXTLINE(readability-function-size): a parameter for each keyword
  Shown(Text title, GivenNodes table, Text link, Text image, Text text, const Text& colour,
        Text size, const Text& color, const Marks& marks, Text language)
      : options{.title = std::move(title),
                .columns = {.link = std::move(link),
                            .image = std::move(image),
                            .text = std::move(text),
                            .colour = color ? either_keyword("color", color, "colour",
                                                             colour.value_or(""))
                                            : colour,
                            .size = std::move(size)},
                .language = std::move(language)} {
    for (const auto& [node, mark] : marks.value_or(Marks::value_type())) {
      const auto [category, note] =
          mark.index() == 0 ? std::pair(std::get<0>(mark), std::string()) : std::get<1>(mark);
      options.marks.push_back({node, category, note});
    }
    if (nb::hasattr(table, "__arrow_c_stream__")) {
      rows = export_arrow_stream("view", table);
      options.rows = &*rows;
    } else if (!table.is_none()) {
      options.table = path_of(table);
    }
  }
  template <class... Rest>
  Shown(const Hierarchy* hierarchy, Text title, const HierarchyEmbedding* beside, Rest... rest)
      : Shown(std::move(title), std::move(rest)...) {
    options.hierarchy = hierarchy;
    options.beside = beside;
  }
  ~Shown() {
    if (rows && rows->release != nullptr) rows->release(&*rows);  // an error came first
  }
};

// `First` are the types of the arguments before the table, and `first` their names.
template <class Of, class... First, class... Names>
void bind_views(nb::class_<Of>& c, const char* doc, const Names&... first) {
  const auto view = [](const Of& shown, GivenPath path, First... before, GivenNodes table,
                       Text link, Text image, Text text, Text colour, Text size, Text color,
                       Marks marks, Text language) {
    const Shown how(before..., table, link, image, text, colour, size, color, marks, language);
    unlocked([&, file = path_of(path)] { st::write_view(shown, file, how.options); });
  };
  const auto html = [](const Of& shown, First... before, GivenNodes table, Text link, Text image,
                       Text text, Text colour, Text size, Text color, Marks marks, Text language) {
    const Shown how(before..., table, link, image, text, colour, size, color, marks, language);
    return unlocked([&] { return st::view_html(shown, how.options); });
  };
  const auto define = [&](const char* name, auto function, const char* about, auto... path) {
    c.def(name, function, path..., first..., "table"_a = nb::none(), "link"_a = nb::none(),
          "image"_a = nb::none(), "text"_a = nb::none(), "colour"_a = nb::none(),
          "size"_a = nb::none(), "color"_a = nb::none(), "marks"_a = nb::none(),
          "language"_a = nb::none(), about);
  };
  define("view", view, doc, "path"_a);
  define("view_html", html, "The page of `view` as a text.");
}

// The page in a frame of its own: what it holds can't reach the notebook around it.
std::string framed(const std::string& page) {
  return "<iframe title=\"Poincar\u00e9 disk\" sandbox=\"allow-scripts allow-popups "
         "allow-downloads\" "
         "style=\"width: 100%; height: 560px; border: 0\" srcdoc=\"" +
         st::detail::escape_xml(page, "&\"") + "\"></iframe>";
}

constexpr std::int64_t kMostInCell = 20'000;  // a notebook keeps its cells' pages

// What has no picture, such as a cycle, is shown as text.
template <class Of>
nb::object framed_view(const Of& shown, const st::ViewOptions& options = {}) {
  std::string page;
  try {
    const Unlock unlock;
    page = framed(st::view_html(shown, options));
  } catch (const st::InvalidArgument&) {
    return nb::none();
  }
  return nb::cast(page);
}

nb::object cell_of(const HierarchyEmbedding& e) {
  const HierarchyEmbedding now(e);
  if (!now.is_fitted() || now.size() > kMostInCell || now.options().manifold == "euclidean") {
    return nb::none();  // the notebook shows the text then
  }
  const auto hierarchy = now.hierarchy();
  return framed_view(now, {.hierarchy = hierarchy.get()});
}

nb::object cell_of_hierarchy(const Hierarchy& h) {
  return h.size() > kMostInCell ? nb::object(nb::none()) : framed_view(h);
}

}  // namespace

void bind_embed_view(nb::class_<HierarchyEmbedding>& c) {
  bind_views<HierarchyEmbedding, const Hierarchy*, Text, const HierarchyEmbedding*>(
      c,
      "Writes the Poincaré disk as one HTML file: drag, zoom, search. The hierarchy, by default "
      "the embedding's own, gives edges. table: a file or a data frame with a row for each node, "
      "whose columns link, image, text, colour (or color) and size are shown. marks: nodes to "
      "highlight, each with a category or (category, text). beside: a second embedding. language: "
      "that of the labels.",
      "hierarchy"_a = nb::none(), "title"_a = nb::none(), nb::kw_only(), "beside"_a = nb::none());
  c.def("_repr_html_", cell_of, "What a notebook shows: the disk, in a frame of its own.");
  c.def_prop_ro(
      "hierarchy",
      [](const HierarchyEmbedding& e) {
        const auto hierarchy = e.hierarchy();
        const auto copy = [&] { return hierarchy ? std::optional(*hierarchy) : std::nullopt; };
        return cached(e, "hierarchy", copy, hierarchy);
      },
      "What it was last fitted to or extended by; None before, and if its file contained none.");
}

void bind_hierarchy_view(nb::module_&) {
  auto c = class_of<Hierarchy>();
  bind_views<Hierarchy, Text>(c,
                              "Writes the hierarchy as a disk, one HTML file, without an "
                              "embedding; see HierarchyEmbedding.view.",
                              "title"_a = nb::none(), nb::kw_only());
  c.def("_repr_html_", cell_of_hierarchy,
        "What a notebook shows: the disk, in a frame of its own.");
}
