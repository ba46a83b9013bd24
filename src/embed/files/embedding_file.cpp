#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <stdexcept>
#include <string_view>
#include <utility>

#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/stored_arrays.hpp"
#include "base/stream_path.hpp"
#include "base/unfinished.hpp"
#include "embed/query/point_table.hpp"
#include "embed/state.hpp"
#include "hierarchy/hierarchy_builder.hpp"
#include "hierarchy/packed_hierarchy.hpp"
#include "search/tree_file.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/embedding.hpp"

// Saves and loads embeddings as safetensors. Names, options and the training state are in the
// metadata.
namespace spiraltorch {
namespace {

constexpr const char* kFormat = "spiraltorch.embedding/2";
// The format of version 0.1, which trained in batches.
constexpr const char* kBatchFormat = "spiraltorch.embedding/1";
constexpr const char* kEdgesChecksum = "edges_checksum";
constexpr const char* kByTiles = "by_tiles";
constexpr const char* kInexactNodes = "inexact_nodes";  // stored only for constructed points
constexpr const char* kCounts = "ancestor_counts";      // not stored for exact constructions

// Returns whether the stored tensor "vectors" already has unit-ball coordinates, without scaling.
bool is_unit(const EmbeddingOptions& o) { return o.manifold == "poincare" && o.curvature == -1.0; }

// Rejects points outside the unit ball. Non-finite coordinates are reported where they are used.
template <class T>
void check_inside(const std::vector<T>& values, std::int64_t cols, const StoredArrays& stored) {
  const auto dim = static_cast<std::size_t>(cols);
  for (std::size_t i = 0; i < values.size(); i += dim) {
    double square = 0.0;
    bool finite = true;
    for (std::size_t j = i; j < i + dim; ++j) {
      square += static_cast<double>(values[j]) * values[j];
      finite = finite && std::isfinite(values[j]);
    }
    if (finite && square >= 1) {
      stored.refuse(text("a point of norm ", std::sqrt(square), " in row ", i / dim));
    }
  }
}

// A state with the file's nodes and hierarchy, which share one table of names.
EmbeddingState read_nodes(const StoredArrays& stored) {
  const SafetensorsFile& file = stored.file;
  auto names = Json::parse(file.metadata.at("names")).get<std::vector<std::string>>();
  EmbeddingState state{};
  if (has_packed_hierarchy(file)) {
    std::vector<std::string> labels;
    if (file.metadata.contains("labels")) Json::parse(file.metadata.at("labels")).get_to(labels);
    try {
      state.hierarchy = std::make_shared<const Hierarchy>(
          unpack_hierarchy(file, std::move(names), std::move(labels)));
    } catch (const JsonError& e) {
      stored.refuse(text("a damaged hierarchy (", e.what(), ")"));
    } catch (const InvalidArgument& e) {
      stored.refuse(text("a damaged hierarchy (", e.what(), ")"));
    }
  }
  EmbeddedNodes nodes = state.hierarchy
                            ? EmbeddedNodes(HierarchyBuilder::names_of(*state.hierarchy))
                            : EmbeddedNodes(names);
  if (nodes.names.empty() || !nodes.is_distinct) {
    stored.refuse("names that are missing or repeated");
  }
  nodes.read_labels(file.metadata);
  if (file.metadata.contains(kInexactNodes)) {
    const std::int64_t count = std::stoll(file.metadata.at(kInexactNodes));
    if (count < 0 || count > std::ssize(nodes.names)) stored.refuse(text(count, " inexact nodes"));
    state.inexact_nodes = count;
  }
  if (file.metadata.contains(kCounts)) {
    auto counts = Json::parse(file.metadata.at(kCounts)).get<std::vector<std::int32_t>>();
    const auto is_possible = [&](std::int32_t k) { return k >= 0 && k < std::ssize(nodes.names); };
    stored.need(counts.size() <= nodes.names.size() && std::ranges::all_of(counts, is_possible),
                "impossible numbers of ancestors");
    state.counts = std::make_shared<const std::vector<std::int32_t>>(std::move(counts));
  }
  state.nodes = std::make_shared<const EmbeddedNodes>(std::move(nodes));
  return state;
}

}  // namespace

// A file's contents. The entries are views into the tensors.
struct HierarchyEmbedding::Contents {
  std::shared_ptr<const EmbeddingState> state;
  std::vector<Tensor> tensors;
  std::vector<SafetensorsEntry> entries;
  SafetensorsMetadata metadata;
  std::unique_ptr<const PackedHierarchy> hierarchy;

  void put_hierarchy(bool with_report) {
    if (!state->hierarchy) return;
    hierarchy =
        std::make_unique<PackedHierarchy>(*state->hierarchy, state->nodes->labels, with_report);
    hierarchy->put(entries);
  }
  void put(std::string name, const Tensor& x) {
    tensors.push_back(x.to({}));
    const std::span values(tensors.back().host().get(), static_cast<std::size_t>(x.size()));
    entries.push_back({std::move(name), "F32", {x.rows(), x.cols()}, std::as_bytes(values)});
  }
};

HierarchyEmbedding::Contents HierarchyEmbedding::contents(const State& state) const {
  Contents out;
  out.state = state;
  const auto& [unit, wide] = state->table;
  if (options_.manifold == "lorentz") check_finite("save", *state);
  out.put("vectors", vectors_of(unit));
  // Store the unit-ball table too: training resumes from it, and rescaling would round it.
  if (!is_unit(options_)) out.put("unit_vectors", unit);
  if (!wide.empty()) out.entries.push_back(entry_of("wide_vectors", wide.values(), unit.cols()));
  out.metadata = {{"format", kFormat},
                  {"names", Json(state->nodes->names).dump()},
                  {"options", options_json(options_).dump({.sorted = true})},
                  {"epochs_done", text(state->epochs_done)},
                  {kSafetensorsChecksum, ""}};
  state->nodes->put_labels(out.metadata);
  if (state->epochs_done < state->epochs_planned) {
    out.metadata[kEpochsPlanned] = text(state->epochs_planned);
  }
  if (state->counts) out.metadata[kCounts] = Json(*state->counts).dump();
  if (state->by_tiles) out.metadata[kByTiles] = "true";
  if (state->inexact_nodes) out.metadata[kInexactNodes] = text(*state->inexact_nodes);
  if (std::string edges = state->edges_checksum(options_); !edges.empty()) {
    out.metadata[kEdgesChecksum] = std::move(edges);
  }
  return out;
}

void HierarchyEmbedding::save(const std::string& path, const EmbeddingSaveOptions& options) const {
  EmbeddingState::save(*this, path, options, {});
}

void EmbeddingState::save(const HierarchyEmbedding& embedding, const std::string& path,
                          const EmbeddingSaveOptions& options, SafetensorsMetadata notes) {
  const auto now = options.index ? embedding.finite("save") : embedding.fitted("save");
  HierarchyEmbedding::Contents all = embedding.contents(now);
  all.metadata.merge(notes);
  // Omit the report, so that equal hierarchies give equal files whatever their source.
  if (options.hierarchy) all.put_hierarchy(false);
  std::shared_ptr<const search::Tree> tree;
  if (options.index) {
    tree = search::joined(*now->tree->get(now->table, embedding.is_euclidean()));
    search::put_tree(*tree, embedding.space(), all.entries, all.metadata);
  }
  write_safetensors("save", path, std::move(all.entries), all.metadata);
}

void HierarchyEmbedding::save(std::ostream& out, const EmbeddingSaveOptions& options) const {
  save(StreamPath(out), options);
}

HierarchyEmbedding HierarchyEmbedding::load(std::istream& in) { return load(StreamPath(in)); }

HierarchyEmbedding HierarchyEmbedding::load(const std::string& path) {
  const SafetensorsFile file = read_safetensors("load", path);
  HierarchyEmbedding out = read(file, path);
  warn_if_unfinished("load", file, path);
  return out;
}

HierarchyEmbedding EmbeddingState::load_silently(const std::string& path) {
  return HierarchyEmbedding::read(read_safetensors("load", path), path);
}

// Unlike a file, the bytes include the device options and the hierarchy's report.
std::vector<std::byte> HierarchyEmbedding::to_bytes() const {
  Contents all;
  if (const State now = current_.get()) {
    all = contents(now);
    all.put_hierarchy(true);
  } else {
    all.metadata = {{"format", kFormat},
                    {"options", options_json(options_).dump({.sorted = true})}};
  }
  all.metadata["device"] = options_.device;
  all.metadata["mode"] = options_.mode;
  all.metadata["method"] = options_.method;
  if (options_.threads) all.metadata["threads"] = text(*options_.threads);
  return pack_safetensors("to_bytes", std::move(all.entries), all.metadata);
}

HierarchyEmbedding HierarchyEmbedding::from_bytes(std::span<const std::byte> bytes) {
  const std::string path = "(bytes)";
  const SafetensorsFile file = parse_safetensors("from_bytes", path, {bytes.begin(), bytes.end()});
  HierarchyEmbedding out = read(file, path);
  const StoredArrays stored{"from_bytes", path, "an embedding", file};
  EmbeddingOptions options = out.options_;
  if (const std::string device = stored.note("device"); !device.empty()) options.device = device;
  if (const std::string method = stored.note("method"); !method.empty()) options.method = method;
  if (const std::string mode = stored.note("mode"); !mode.empty()) {
    const std::string began_by = std::exchange(options.mode, stored_mode(mode));
    // Training resumes in its original mode, even if "auto" now selects a newer mode.
    const TrainingMode now = mode_of(options);
    const bool differs = (began_by == "batch" && now != TrainingMode::batch) ||
                         (began_by == "pools" && now == TrainingMode::tiles);
    if (out.current_.get() && differs) options.mode = began_by;
  }
  if (const int threads = std::atoi(stored.note("threads").c_str()); threads > 0) {
    options.threads = threads;
  }
  out.options_ = HierarchyEmbedding(options).options_;  // validates them
  return out;
}

HierarchyEmbedding HierarchyEmbedding::read(const SafetensorsFile& file, const std::string& path) {
  const StoredArrays stored{"load", path, "an embedding in safetensors", file};
  try {
    const SafetensorsMetadata& metadata = file.metadata;
    if (metadata.contains("manifolds") || metadata.contains("hyperboloids")) {
      stored.refuse(
          "parameters without the names of their rows (convert a table with "
          "HierarchyEmbedding.read_points(path, names).save)");
    }
    const std::string& format = metadata.at("format");
    if (format != kFormat && format != kBatchFormat) stored.refuse("another format");
    HierarchyEmbedding out(parse_options(Json::parse(metadata.at("options"))));
    if (file.entries.empty() && !metadata.contains("names")) return out;  // not yet fitted
    auto state = std::make_shared<EmbeddingState>(read_nodes(stored));
    const std::int64_t epochs = std::stoll(metadata.at("epochs_done"));
    if (epochs < 0) stored.refuse(text(epochs, " epochs"));
    const std::int64_t rows = std::ssize(state->nodes->names), cols = out.options_.dim;
    std::vector<float> values;
    std::vector<double> wide;
    if (out.options_.dtype == "float64") {  // rounding may put the float32 copy outside the ball
      wide = values_of<double>(stored.entry<double>("wide_vectors", cols, rows));
      check_inside(wide, cols, stored);
      values = rounded_points(wide, cols);
    } else {
      const char* name = is_unit(out.options_) ? "vectors" : "unit_vectors";
      values = values_of<float>(stored.entry<float>(name, cols, rows));
      check_inside(values, cols, stored);
    }
    state->table = {Tensor(rows, cols, std::span<const float>(values), kOnHost), std::move(wide)};
    state->epochs_done = epochs;
    state->epochs_planned = epochs_if_unfinished(metadata).value_or(0);
    state->by_tiles = metadata.contains(kByTiles);
    if (metadata.contains(kEdgesChecksum)) {
      state->stored_checksum = metadata.at(kEdgesChecksum);
      if (state->stored_checksum != state->edges_checksum(out.options_)) {
        stored.refuse("a damaged hierarchy (other edges than those that were trained on)");
      }
    }
    if (auto tree = search::tree_in(file, path).tree)
      state->tree->put(std::move(tree), state->table);
    out.current_.set(std::move(state));
    return out;
  } catch (const Error& e) {
    if (e.code() == Errc::io) throw;
    stored.refuse(text("values out of range (", e.what(), ")"));
  } catch (const JsonError& e) {
    stored.refuse(text("a header without what is needed (", e.what(), ")"));
  } catch (const std::out_of_range& e) {
    stored.refuse(text("metadata without what is needed (", e.what(), ")"));
  } catch (const std::logic_error& e) {
    stored.refuse(text("a number that cannot be read (", e.what(), ")"));
  }
}

}  // namespace spiraltorch
