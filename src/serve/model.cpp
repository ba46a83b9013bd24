#include "serve/model.hpp"

#include <algorithm>
#include <filesystem>

#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "base/unicode.hpp"
#include "base/unicode_nfc.hpp"
#include "hierarchy/node_lookup.hpp"
#include "hierarchy/statements.hpp"
#include "io/bytes.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/hierarchy/diff.hpp"
#include "spiraltorch/view/view.hpp"
#include "system/file.hpp"
#include "system/file_identity.hpp"
#include "view/page.hpp"

namespace spiraltorch::serve {
namespace {

namespace fs = std::filesystem;

// Makes a path absolute, so that reloads do not depend on the working directory. "-" and missing
// files are returned unchanged.
std::string absolute_path(const std::string& path) {
  if (path == "-" || !system::facts_of(path)) return path;
  return system::text_of(fs::absolute(system::path_of(path)));
}

// The regular files among these paths. A folder contributes its files.
std::vector<fs::path> files_in(const std::vector<std::string>& paths) {
  std::vector<fs::path> out;
  std::error_code unknown;
  for (const std::string& path : paths) {
    out.push_back(system::path_of(path));
    for (fs::directory_iterator entry(system::path_of(path), unknown), end; entry != end;
         entry.increment(unknown)) {
      out.push_back(entry->path());
    }
  }
  std::erase_if(out, [&](const fs::path& file) { return !fs::is_regular_file(file, unknown); });
  return out;
}

// Returns the files' identities, sizes and modification times.
std::string stamp_of(const std::vector<std::string>& paths) {
  std::string out;
  std::error_code unknown;
  for (const fs::path& file : files_in(paths)) {
    for (const auto part : system::identity_of(system::text_of(file))) out += text(part, ' ');
    const auto time = fs::last_write_time(file, unknown).time_since_epoch().count();
    out += text(fs::file_size(file, unknown), '@', static_cast<std::int64_t>(time), ';');
  }
  return out;
}

bool have_writer(const std::vector<std::string>& paths) {
  return std::ranges::any_of(files_in(paths), [](const fs::path& file) {
    return !system::text_of(file.filename()).starts_with('.') &&  // such as an editor's swap file
           system::has_writer(system::text_of(file));
  });
}

// The tree of a classifier. Its nodes are named by their ids if it has any, and else by their
// paths.
Hierarchy hierarchy_of(const std::vector<PathAnswer>& classes) {
  const bool has_ids = std::ranges::any_of(classes, [](auto& c) { return c.path != c.labels; });
  HierarchyParts parts;
  std::map<std::string, std::int32_t> known;
  for (const PathAnswer& one : classes) {
    std::string name;
    std::int32_t parent = -1;
    for (std::size_t i = 0; i < one.path.size(); ++i) {
      name = has_ids || i == 0 ? one.path[i] : text(name, " > ", one.path[i]);
      const auto [node, is_new] = known.emplace(name, static_cast<std::int32_t>(known.size()));
      if (is_new) parts.nodes.push_back(name);
      if (is_new && has_ids) parts.labels.push_back(one.labels[i]);
      if (is_new && parent >= 0) parts.edges.push_back({node->second, parent});
      parent = node->second;
    }
  }
  return Hierarchy::from_parts(std::move(parts));
}

// False, with a warning, if the hierarchy has nodes without a point.
bool is_embedded(const Hierarchy& hierarchy, const HierarchyEmbedding& embedding) {
  const auto lost = std::ranges::count_if(
      hierarchy.nodes(), [&](const std::string& name) { return !embedding.contains(name); });
  if (lost > 0)
    warn_data(text(lost, " nodes are not in the embedding, so the page does not show it"));
  return lost == 0;
}

// Returns the viewer's page, with the input box that sends texts to this server.
std::string page_of(const Taxonomy& taxonomy) {
  const ViewOptions options{.title = taxonomy.title, .hierarchy = &taxonomy.hierarchy};
  const std::optional<HierarchyEmbedding>& embedding = taxonomy.embedding;
  std::string page = embedding && embedding->options().manifold != "euclidean" &&
                             is_embedded(taxonomy.hierarchy, *embedding)
                         ? view_html(*embedding, options)
                         : view_html(taxonomy.hierarchy, options);
  page.insert(page.find("script-src"), "connect-src 'self'; ");
  // The box's style must apply before the viewer's script measures the space for the disk.
  return page.insert(page.find("<script id=\"data\""), view_page::kService);
}

// Records how the served hierarchy differs from the one that a file was made for. Edited texts,
// such as definitions, do not change a node's identity.
void compare_versions(const Hierarchy& stored, const std::string& path, Model& model) {
  const HierarchyDiff diff = stored.diff(model.taxonomy->hierarchy);
  const auto first = std::ranges::find_if(diff.changes, [](auto& c) { return c.kind != "edited"; });
  if (first == diff.changes.end()) return;
  const std::string node = first->new_index < 0 ? label_and_name(diff.older, first->old_index)
                                                : label_and_name(diff.newer, first->new_index);
  const std::string detail = diff.detail(*first);
  model.differences.push_back(text("the served hierarchy differs from that of '", path,
                                   "': ", diff.summary(), "; for example, ", node, " is ",
                                   first->kind, detail.empty() ? "" : ": ", detail));
}

std::string lower_case(std::string_view name) {
  std::string out;
  for (const std::uint32_t code : decode_utf8(composed(name))) {
    append_utf8(out, small_code_point(code));
  }
  return out;
}

}  // namespace

NodeIds Taxonomy::nodes_named(std::string_view name) const {
  NodeIds exact;
  const std::vector<NodeMatch> matches = hierarchy.resolve(name);
  for (const NodeMatch& match : matches) {
    if (match.kind != MatchKind::synonym || matches[0].kind != MatchKind::label)
      exact.push_back(match.node);
  }
  if (!exact.empty()) return exact;
  const auto& nodes = by_lower_case_.get([this] {
    std::map<std::string, NodeIds> out;
    for (std::int32_t node = 0; node < hierarchy.size(); ++node) {
      out[lower_case(short_label(hierarchy, node))].push_back(node);
    }
    return out;
  });
  const auto found = nodes.find(lower_case(name));
  return found == nodes.end() ? NodeIds() : found->second;
}

const Hierarchy& Taxonomy::in_language(std::string_view language) const {
  // Map unknown regional variants to one tag, so that clients cannot grow the cache without bound.
  std::string tag = small_letters(language);
  const auto& known = languages_.get([this] { return hierarchy.languages(); });
  const auto extends = [&tag](const std::string& one) {
    return (one + '-').starts_with(tag + '-');
  };
  while (std::ranges::none_of(known, extends) && tag.find_first_of("-_") != std::string::npos)
    tag.resize(tag.find_last_of("-_"));

  const std::lock_guard lock(translating_);
  if (const auto found = translations_.find(tag); found != translations_.end())
    return found->second;
  const std::string others = find_language_fault(statements_of(hierarchy), tag);
  require(others.empty(), Errc::out_of_range, "language",
          text("no label has the language '", shown(language), "'. The hierarchy has ", others));
  return translations_.emplace(tag, hierarchy.with_language(tag)).first->second;
}

const SemanticIndex* Taxonomy::index(IndexUse use) const {
  if (prepared_ < use) {
    const std::lock_guard lock(preparing_);
    try {
      if (prepared_ == IndexUse::none && !index_) index_.emplace(hierarchy, encoder_);
    } catch (const InvalidArgument& error) {
      // With an encoder the index is built at load time, so warn now. Otherwise requests get a 404.
      if (encoder_)
        warn_data(text("search and suggested parents are not available: ", error.what()));
    }
    if (index_) (void)index_->search({"a"});
    if (index_ && use == IndexUse::parents) (void)index_->suggest_parents({"a"});
    prepared_ = std::max(prepared_.load(), use);
  }
  return use != IndexUse::none && index_ ? &*index_ : nullptr;
}

std::vector<std::string> Model::cells(std::string_view text) const {
  std::vector<std::string> out(columns);
  for (std::string& cell : out) {
    cell = text.substr(0, &cell == &out.back() ? text.npos : text.find('\t'));
    text.remove_prefix(std::min(cell.size() + 1, text.size()));
  }
  return out;
}

std::int32_t Model::node_of(const PathAnswer& answer) const {
  if (answer.path.empty()) return -1;
  const Hierarchy& h = taxonomy->hierarchy;
  NodeIds nodes;
  if (answer.path.back() == answer.labels.back())
    nodes = nodes_at_path(h, std::vector<std::string_view>(answer.path.begin(), answer.path.end()));
  // If the path no longer exists, find the moved or replaced node by its id. A label is not enough:
  // "Tools > Other" is not "Food > Other".
  if (nodes.empty() && answer.path != answer.labels) {
    for (const auto& [node, kind] : h.resolve(answer.path.back())) {
      if (kind == MatchKind::id) return node;
      if (kind == MatchKind::synonym) nodes.push_back(node);
    }
  }
  return nodes.size() == 1 ? nodes[0] : -1;
}

ModelFiles::ModelFiles(const std::vector<std::string>& paths) {
  require(!paths.empty(), Errc::empty_input, "Server",
          "files: got none, expected a hierarchy, an embedding or a classifier");
  for (const std::string& path : paths) {
    std::string* kind = io::has_format(path, "filing")     ? &classifier_
                        : io::has_format(path, "semantic") ? &index_
                        : io::is_safetensors(path)         ? &embedding_
                                                           : &tables_.emplace_back();
    require(kind->empty(), Errc::invalid_value, "Server",
            text("'", *kind, "' and '", path, "' are of the same kind: serve one of them"));
    *kind = absolute_path(path);
    if (kind != &classifier_) taxonomy_files_.push_back(*kind);
  }
  require(tables_.empty() || index_.empty(), Errc::invalid_value, "Server",
          text("the index '", index_, "' contains its hierarchy: serve it without a second one"));
}

std::string ModelFiles::stamp() const {
  return stamp_of(taxonomy_files_) + stamp_of({classifier_});
}

bool ModelFiles::are_being_written() const {
  return have_writer(taxonomy_files_) || have_writer({classifier_});
}

std::shared_ptr<const Taxonomy> ModelFiles::load_taxonomy(
    const ServerOptions& options, const std::vector<PathAnswer>& classes) const {
  const std::string stamp = stamp_of(taxonomy_files_);
  std::optional<HierarchyEmbedding> embedding;
  std::optional<SemanticIndex> index;
  if (!embedding_.empty()) embedding = HierarchyEmbedding::load(embedding_);
  if (!index_.empty()) index = SemanticIndex::load(index_, options.encoder);
  const auto read = [&] {
    if (index) return index->hierarchy();
    if (tables_.size() == 1) return Hierarchy::read(tables_[0], options.reading);
    if (!tables_.empty()) return Hierarchy::read(tables_, options.reading);
    if (!embedding) return hierarchy_of(classes);
    require(embedding->hierarchy() != nullptr, Errc::invalid_value, "Server",
            text("'", embedding_, "' contains no hierarchy: add the file that it was trained on"));
    return *embedding->hierarchy();
  };
  fs::path first = system::path_of(taxonomy_files_.empty() ? classifier_ : taxonomy_files_[0]);
  if (!first.has_filename()) first = first.parent_path();  // "folder/"
  const std::string name = system::text_of(first.filename());
  Hierarchy nodes = read().without_cycles(options.cycles);
  if (tables_.empty() && options.reading.language)
    nodes = nodes.with_language(*options.reading.language);
  const auto out = std::make_shared<Taxonomy>(std::move(nodes), options.encoder, index);
  for (const std::string& warning : out->hierarchy.warnings()) warn_data(warning);
  out->embedding = std::move(embedding);
  out->stamp = stamp;
  out->title = name.substr(0, name.find('.', 1));
  out->page = page_of(*out);
  if (index) out->index(IndexUse::parents);
  return out;
}

std::shared_ptr<const Model> ModelFiles::load(const ServerOptions& options,
                                              const Model* former) const {
  const auto model = std::make_shared<Model>();
  std::vector<PathAnswer> classes;
  if (!classifier_.empty()) {
    const bool takes_encoder =
        options.encoder && !read_safetensors("load", classifier_).metadata["encoder"].empty();
    const PathClassifier& classifier = model->classifier.emplace(
        PathClassifier::load(classifier_, false, takes_encoder ? options.encoder : std::nullopt));
    model->columns = std::max<std::size_t>(classifier.column_names().text.size(), 1);
    try {  // only predictions have the labels of the classes
      classes = classifier.top(model->cells("a"), std::ssize(classifier.classes()));
    } catch (const InvalidArgument& error) {
      fail(Errc::unsupported, "Server",
           text("'", classifier_, "' needs features or unnamed columns besides a text, which a ",
                "request cannot hold: ", error.what()));
    }
    std::ranges::sort(classes, {}, &PathAnswer::path);
  }
  const bool is_current = former != nullptr && !taxonomy_files_.empty() &&
                          former->taxonomy->stamp == stamp_of(taxonomy_files_);
  model->taxonomy = is_current ? former->taxonomy : load_taxonomy(options, classes);
  // Prepare the index now, so that no request waits for encoding, or for a rebuild after a reload.
  if (options.encoder) model->taxonomy->index(IndexUse::search);
  if (former != nullptr) model->taxonomy->index(former->taxonomy->prepared());
  const auto lost = std::ranges::count_if(classes, [&](auto& c) { return model->node_of(c) < 0; });
  if (lost > 0) warn_data(text(lost, " classes of '", classifier_, "' are not in the hierarchy"));

  // Compare each part's hierarchy with the served one, unless the served one came from that part.
  const std::optional<HierarchyEmbedding>& embedding = model->taxonomy->embedding;
  if (embedding && embedding->hierarchy() && taxonomy_files_.size() > 1) {
    compare_versions(*embedding->hierarchy(), embedding_, *model);
  }
  if (model->classifier && !taxonomy_files_.empty()) {
    const std::optional<Hierarchy> stored = model->classifier->hierarchy();
    if (stored) compare_versions(*stored, classifier_, *model);
  }
  return model;
}

}  // namespace spiraltorch::serve
