#include "spiraltorch/view/view.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/safetensors.hpp"
#include "base/text_name.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/node_lookup.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/escape_xml.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/hierarchy/diff.hpp"
#include "system/file.hpp"
#include "view/data.hpp"
#include "view/page.hpp"

// Fills in the page template, whose parts are in src/view/page.
namespace spiraltorch {
namespace {

// Serialises JSON for a script element. "<" is always escaped, so that no name can close the
// element.
std::string script_json(const Json& data) {
  const std::string plain = data.dump({.sorted = true, .repair = true});
  std::string out;
  out.reserve(plain.size());
  for (const char c : plain) {
    if (c == '<') {
      out += "\\u003c";
    } else {
      out += c;
    }
  }
  return out;
}

// The texts that fill a page, in document order.
struct Page {
  std::string heading, data;
  bool has_images = false;  // if set, the browser is allowed to load images

  [[nodiscard]] std::vector<std::string_view> parts() const {
    std::vector<std::string_view> out{view_page::kTop};
    if (has_images) out.emplace_back(" http: https: file:");
    for (const std::string_view part :
         {view_page::kHead, std::string_view(heading), view_page::kStyle, view_page::kBody,
          std::string_view(data), view_page::kScriptOpen}) {
      out.push_back(part);
    }
    out.insert(out.end(), std::begin(view_page::kScripts), std::end(view_page::kScripts));
    out.push_back(view_page::kTail);
    return out;
  }
};

Page page_of(Json data, const std::string& title, const ViewOptions& options) {
  data.set("title", title);
  return {detail::escape_xml(title), script_json(data), options.columns.image.has_value()};
}

// Lists the options in which two embeddings differ, for their titles: "dim 2, objective focused".
std::string told_apart(const HierarchyEmbedding& one, const HierarchyEmbedding& other) {
  const EmbeddingOptions &a = one.options(), &b = other.options();
  std::string out;
  const auto tell = [&out](std::string_view what, const auto& mine, const auto& theirs) {
    if (mine != theirs) out += text(out.empty() ? "" : ", ", what, ' ', mine);
  };
  tell("dim", a.dim, b.dim);
  tell("manifold", a.manifold, b.manifold);
  tell("curvature", a.curvature, b.curvature);
  tell("objective", a.objective, b.objective);
  tell("epochs", one.epochs_done(), other.epochs_done());
  tell("seed", a.seed, b.seed);
  return out;
}

Page page_of(const HierarchyEmbedding& given, const ViewOptions& options,
             const std::optional<std::string>& default_title) {
  const HierarchyEmbedding embedding(given);  // a snapshot, since another thread may train it
  require(embedding.is_fitted(), Errc::empty_input, "view",
          "the embedding is not fitted: call fit or load first");
  const std::string title = options.title.value_or(default_title.value_or(
      text(embedding.size(), " nodes in ", embedding.options().dim, " dimensions")));
  if (options.beside == nullptr)
    return page_of(detail::view_data(embedding, options), title, options);
  const HierarchyEmbedding other(*options.beside);
  require(other.is_fitted(), Errc::empty_input, "view",
          "beside: got an embedding without vectors, expected a fitted or loaded one");
  require(options.rows == nullptr, Errc::unsupported, "view",
          "rows: got record batches for two embeddings, expected a table in a file");
  const auto half = [&](const HierarchyEmbedding& shown, const HierarchyEmbedding& from) {
    Json data = detail::view_data(shown, options);
    const std::string apart = told_apart(shown, from);
    data.set("title", apart.empty() ? title : text(title, ": ", apart));
    return data;
  };
  return page_of({{"beside", Json::array({half(embedding, other), half(other, embedding)})}}, title,
                 options);
}

Page page_of(const Hierarchy& hierarchy, const ViewOptions& options,
             const std::optional<std::string>& default_title) {
  require(hierarchy.size() > 0, Errc::empty_input, "view", "the hierarchy has no nodes");
  require(options.beside == nullptr, Errc::unsupported, "view",
          "beside: got an embedding beside a hierarchy without one, expected two embeddings");
  if (options.hierarchy != nullptr && options.hierarchy != &hierarchy) {
    warn_usage("[view] hierarchy is ignored in the view of a hierarchy: it is for an embedding");
  }
  return page_of(detail::view_data(hierarchy, options),
                 options.title.value_or(default_title.value_or(text(hierarchy.size(), " nodes"))),
                 options);
}

std::optional<std::string> title_of(const std::string& path) {
  std::string name = system::text_of(system::path_of(path).stem());
  if (name.empty()) return std::nullopt;
  return name;
}

void write(const Page& page, const std::string& path) {
  check_text_name("view", path, "*.html");
  std::vector<std::span<const std::byte>> parts;
  for (const std::string_view part : page.parts()) parts.push_back(std::as_bytes(std::span(part)));
  write_file("view", path, parts);
}

std::string joined(const Page& page) {
  std::string out;
  for (const std::string_view part : page.parts()) out += part;
  return out;
}

}  // namespace

void write_view(const HierarchyEmbedding& embedding, const std::string& path,
                const ViewOptions& options) {
  write(page_of(embedding, options, title_of(path)), path);
}

void write_view(const Hierarchy& hierarchy, const std::string& path, const ViewOptions& options) {
  write(page_of(hierarchy, options, title_of(path)), path);
}

void write_view(const HierarchyDiff& diff, const std::string& path, ViewOptions options) {
  const Hierarchy& older = diff.older;
  HierarchyBuilder builder("view");
  builder.begin_with(diff.newer, [](const Edge&) { return true; });
  builder.root(0);
  std::vector<std::int32_t> ids = diff.new_indices;
  for (const NodeChange& change : diff.changes) {
    std::int32_t node = change.new_index;
    if (node < 0) {
      std::string name = older.nodes()[at(change.old_index)];
      while (builder.names().find(name) >= 0) name += " (removed)";
      node = ids[at(change.old_index)] = builder.node(name);
      builder.names().set_label(node, short_label(older, change.old_index));
    }
    options.marks.push_back({builder.names()[node], change.kind, diff.detail(change)});
  }
  for (const auto& [child, parent, weight] : older.edges()) {
    if (diff.new_indices[at(child)] < 0) builder.distinct_edge(ids[at(child)], ids[at(parent)]);
  }
  options.title = options.title.value_or(diff.summary());
  write_view(builder.finish(), path, options);
}

std::string view_html(const HierarchyEmbedding& embedding, const ViewOptions& options) {
  return joined(page_of(embedding, options, std::nullopt));
}

std::string view_html(const Hierarchy& hierarchy, const ViewOptions& options) {
  return joined(page_of(hierarchy, options, std::nullopt));
}

}  // namespace spiraltorch
