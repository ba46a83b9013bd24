#include <stdexcept>

#include "base/json.hpp"
#include "base/stored_arrays.hpp"
#include "search/index_state.hpp"
#include "search/tree_file.hpp"
#include "spiraltorch/base/text.hpp"

// Saves and loads indexes, from their own files and from those of embeddings.
namespace spiraltorch::search {
namespace {

constexpr const char* kFormat = "spiraltorch.index/1";

// A file's contents. The entries are views into the tree.
struct Contents {
  std::shared_ptr<const Tree> tree;
  std::vector<SafetensorsEntry> entries{};
  SafetensorsMetadata metadata{{"format", kFormat}, {kSafetensorsChecksum, ""}};
};

Contents contents(const IndexParts& parts) {
  const auto [state, names] = parts.all();
  Contents out{.tree = joined(state->segments)};
  if (!names.empty()) {
    out.metadata["names"] = Json(names).dump();
    state->names->put_others(out.metadata);
  }
  put_tree(*out.tree, state->space, out.entries, out.metadata);
  return out;
}

}  // namespace

void Index::save(const std::string& path) const {
  Contents all = contents(*parts_);
  write_safetensors("save", path, std::move(all.entries), all.metadata);
}

std::vector<std::byte> Index::to_bytes() const {
  Contents all = contents(*parts_);
  return pack_safetensors("to_bytes", std::move(all.entries), all.metadata);
}

Index Index::load(const std::string& path) { return read(map_safetensors("load", path), path); }

Index Index::from_bytes(std::span<const std::byte> bytes) {
  const std::string path = "(bytes)";
  return read(parse_safetensors("from_bytes", path, {bytes.begin(), bytes.end()}), path);
}

Index Index::read(const SafetensorsFile& file, const std::string& path) {
  const StoredArrays stored{"load", path,
                            "what Index.save wrote, or an embedding saved with its index", file};
  const auto [tree, space] = tree_in(file, path);
  if (tree == nullptr) stored.refuse("no search index");
  auto state = std::make_shared<IndexState>();
  state->space = space;
  try {
    const SafetensorsMetadata& all = file.metadata;
    if (all.contains("other_names") || all.at("format") != kFormat) {
      state->names = embedded_names(all);
    } else if (const auto names = all.find("names"); names != all.end()) {
      state->names = std::make_shared<const ListedNames>(
          "load", Json::parse(names->second).get<std::vector<std::string>>());
    }
  } catch (const JsonError& e) {
    stored.refuse(text("metadata without what is needed (", e.what(), ")"));
  } catch (const std::out_of_range& e) {
    stored.refuse(text("metadata without what is needed (", e.what(), ")"));
  }
  if (state->names != nullptr && std::ssize(state->names->all()) != tree->count) {
    stored.refuse("names of other points");
  }
  state->segments = SegmentedTree(tree);
  return Index(std::make_unique<IndexParts>(std::move(state)));
}

}  // namespace spiraltorch::search
