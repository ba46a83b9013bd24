// Saves a sharded embedding as a folder of ordinary embedding files and a manifest, shards.json.
// File names contain the number of the save, so the previous files stay until the manifest is
// replaced.
#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <functional>
#include <set>
#include <sstream>

#include "base/json.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "embed/state.hpp"
#include "embed/train/tiles/distributed_engine.hpp"
#include "sharded/folder.hpp"
#include "sharded/state.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/file.hpp"

namespace spiraltorch::distributed {
namespace {

using State = ShardedEmbedding::State;
constexpr const char* kShardsFormat = "spiraltorch.shards/1";

// One file of a save, which holds consecutive rows of the rank that wrote it.
struct ShardFile {
  std::uint32_t rank = 0, first = 0, rows = 0;
};

struct Manifest {
  std::string folder;
  std::uint32_t save = 0, ranks = 1;
  std::int64_t epochs_done = 0;
  std::string hierarchy{};
  std::vector<ShardFile> files{};
  /// False if the saved hierarchy was read with root placeholders such as NULL as nodes, and with
  /// duplicate records counted.
  bool is_normalized = true;
  std::optional<std::int64_t> inexact_nodes{};

  [[nodiscard]] std::string path() const { return text(folder, '/', kShardList); }
  [[nodiscard]] std::string name_of(const ShardFile& file) const {
    return text("shard-", save, '-', file.rank, '-', file.first, ".safetensors");
  }
  [[nodiscard]] std::string path_of(const ShardFile& file) const {
    return text(folder, '/', name_of(file));
  }

  void write() const {
    Json list = Json::array();
    for (const ShardFile& f : files) {
      list.push_back(
          {{"name", name_of(f)}, {"rank", f.rank}, {"first", f.first}, {"rows", f.rows}});
    }
    const std::string all = Json{{"format", kShardsFormat},
                                 {"save", save},
                                 {"world_size", ranks},
                                 {"epochs_done", epochs_done},
                                 {"hierarchy", hierarchy},
                                 {"files", list},
                                 {"normalized", true},
                                 {"inexact_nodes", inexact_nodes ? Json(*inexact_nodes) : Json()}}
                                .dump({.indent = 1});
    write_file("save", path(), [&](const PutBytes& put) { put(std::as_bytes(std::span(all))); });
  }

  void read(std::string_view op) {
    std::ifstream in(system::path_of(path()));
    if (!in) fail_to_open(op, path(), {errno, std::generic_category()});
    std::ostringstream all;
    all << in.rdbuf();
    try {
      const Json j = Json::parse(all.str());
      if (j.at("format").string() != kShardsFormat) throw JsonError("another format");
      j.at("save").get_to(save);
      j.at("world_size").get_to(ranks);
      j.at("epochs_done").get_to(epochs_done);
      j.at("hierarchy").get_to(hierarchy);
      is_normalized = j.contains("normalized");
      if (j.contains("inexact_nodes") && !j.at("inexact_nodes").is_null()) {
        inexact_nodes = j.at("inexact_nodes").get<std::uint32_t>();
      }
      for (const Json& f : j.at("files")) {
        files.push_back({f.at("rank").get<std::uint32_t>(), f.at("first").get<std::uint32_t>(),
                         f.at("rows").get<std::uint32_t>()});
        if (files.back().rank >= ranks) throw JsonError("a rank beyond the world size");
      }
      if (files.empty()) throw JsonError("no files");
    } catch (const JsonError& error) {
      throw FormatError(
          op, text("file '", path(), "': got ", error.what(), ", expected a list of shards",
                   op == "save" ? ": remove it, or take another folder" : ""));
    }
  }
};

// Writes this rank's rows, split over several files if the names are too large for one. Names are
// stored in the header, which readers of safetensors limit to 100 MB.
std::vector<ShardFile> write_local_shards(const State& state, const Manifest& to) {
  constexpr std::size_t kNameBytes = std::size_t{1} << 22, kBesideName = 5;
  const NodeNames& all = state.tree->names;
  std::vector<ShardFile> out;
  for (std::uint32_t first = 0, end = 0; first < all.size(); first = end) {
    std::vector<NodeText> names;
    for (std::size_t bytes = 0; end < all.size() && bytes < kNameBytes; ++end) {
      const NodeText& node = names.emplace_back(NodeText::of(all, static_cast<std::int32_t>(end)));
      bytes += node.name.size() + node.label.size() + kBesideName;
    }
    const ShardPoints some(state.options, end - first);
    std::copy(state.points->row(first), state.points->row(end), some.row(0));
    out.push_back({static_cast<std::uint32_t>(state.group().rank()), first, end - first});
    EmbeddingState shard = *EmbeddingState::of(state.embedding_of(names, some), "save");
    if (state.inexact_nodes != 0) {
      shard.counts = count_ancestors_among(
          state.tree->skeleton.parents, std::span(state.tree->nodes).subspan(first, end - first));
    }
    EmbeddingState::embedding(state.options, std::move(shard)).save(to.path_of(out.back()));
  }
  return out;
}

void remove_shards(const std::string& folder,
                   const std::function<bool(const std::string& name)>& is_stale) {
  std::vector<std::filesystem::path> stale;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator it(system::path_of(folder), error), end;
       !error && it != end; it.increment(error)) {
    const std::string name = system::text_of(it->path().filename());
    if (is_saved_shard(name) && is_stale(name) && !it->is_directory(ignored))
      stale.push_back(it->path());
  }
  for (const auto& path : stale) std::filesystem::remove(path, ignored);
}

// Writes the new manifest, then deletes the files of earlier saves, including interrupted ones.
void replace_manifest(const Manifest& next) {
  std::set<std::string> listed;
  for (const ShardFile& file : next.files) {
    listed.insert(next.name_of(file));
    if (system::facts_of(next.path_of(file))) continue;
    fail(Errc::io, "save",
         text("folder '", next.folder, "' lacks the file of rank ", file.rank,
              ": use a folder that all ranks share"));
  }
  next.write();
  remove_shards(next.folder, [&](const std::string& name) { return !listed.contains(name); });
}

// Each rank reads one file at a time, and sends its rows to their present owners.
class ShardLoader {
 public:
  ShardLoader(const State& state, const Manifest& from) : state_(state), from_(from) {}

  ShardPoints run() {
    for (std::size_t first = 0; first < from_.files.size(); first += at(group_.ranks())) {
      group_.alike([&] {
        if (const std::size_t own = first + at(group_.rank()); own < from_.files.size())
          send(from_.files[own]);
      });
      group_.exchange(out_, in_);
      group_.alike([&] { receive(); });
    }
    group_.alike([&] {
      const auto missing = std::find(is_loaded_.begin(), is_loaded_.end(), false);
      if (missing != is_loaded_.end())
        refuse(tree_.names.names()[at(missing - is_loaded_.begin())]);
    });
    return points_;
  }

 private:
  [[noreturn]] void refuse(std::string_view name) const {
    throw FormatError("load", text("file '", from_.path(), "' lacks the row of '", shown(name),
                                   "' in its place: all files must come from one save"));
  }

  void send(const ShardFile& file) {
    const auto part = EmbeddingState::load_silently(from_.path_of(file));
    if (std::exchange(writer_, file.rank) != file.rank)
      nodes_ = tree_.skeleton.nodes_of({file.rank, from_.ranks});
    if (part.size() != file.rows ||
        (!by_name_ && std::size_t{file.first} + file.rows > nodes_.size()) ||
        part.epochs_done() != from_.epochs_done ||
        options_json(part.options()) != options_json(state_.options)) {
      throw FormatError("load", text("file '", from_.path_of(file),
                                     "' holds another embedding than the shard that is listed"));
    }
    const auto stored = EmbeddingState::of(part, "load");
    const auto& [narrow, wide] = stored->table;
    const auto* row = static_cast<const std::byte*>(
        wide.empty() ? narrow.buffer()->native() : static_cast<const void*>(wide.values().data()));
    for (std::uint32_t i = 0; i < file.rows; ++i, row += points_.row_bytes()) {
      const std::span<Packet> all(out_);
      for (Packet& to : by_name_ ? all : all.subspan(owners_[at(nodes_[file.first + i])], 1)) {
        to.put_list(stored->nodes->names[i]);
        to.put(row, points_.row_bytes());
      }
    }
  }

  void receive() {
    for (Packet& packet : in_) {
      while (!packet.is_read()) {
        const std::string_view name = packet.take_text();
        const std::byte* point = packet.take<std::byte>(points_.row_bytes());
        const std::int32_t row = tree_.names.find_any(name);
        if (row < 0 && !by_name_) refuse(name);
        if (row < 0) continue;
        const std::string& found = tree_.names.names()[at(row)];
        if (found != name && composed(found) != composed(name)) continue;  // only a label matched
        points_.set(row, point);
        is_loaded_[at(row)] = true;
      }
    }
  }

  const State& state_;
  const Manifest& from_;
  Group& group_ = state_.group();
  const ShardedHierarchy::Parts& tree_ = *state_.tree;
  const bool by_name_ = from_.hierarchy != tree_.checksum;  // if so, every rank gets every row
  const std::vector<std::uint16_t> owners_ = tree_.skeleton.owners(tiles::partition_of(group_));
  ShardPoints points_{state_.options, std::ssize(tree_.nodes)};
  std::vector<bool> is_loaded_ = std::vector<bool>(tree_.nodes.size());
  Packets out_ = group_.empty_packets(), in_;
  std::int64_t writer_ = -1;
  std::vector<std::int32_t> nodes_;  // the nodes of rank `writer_`
};

// A save that is not normalized may have another checksum for the same input files. Its rows are
// then matched by name. A few may stay unmatched: those of root placeholders such as NULL.
void check_unnormalized_save(const Manifest& from, std::int64_t nodes) {
  constexpr std::int64_t kMostMarks = 16;
  std::int64_t extra = -nodes;
  for (const ShardFile& file : from.files) extra += file.rows;
  if (from.is_normalized || extra < 0 || extra > kMostMarks) {
    fail(Errc::invalid_value, "load",
         text("the hierarchy has other names or edges than '", from.folder,
              "' was trained on: pass the same records in the same order"));
  }
  warn_data(text("[load] '", from.folder,
                 "' was saved by an earlier version, and its edges cannot be ",
                 "verified. Points are matched by name; rows without a node: ", extra));
}

}  // namespace

void ShardedEmbedding::save(const std::string& folder) const {
  require(!folder.empty(), Errc::invalid_value, "save", "the folder name must not be empty");
  Group& group = state_->group();
  state_->together("save", text("the folder '", folder, '\''), [&] {
    Manifest former{folder};
    Packets found = group.gather_results([&](Packet& own) {
      std::error_code ignored;  // any failure is reported when the first file is opened
      std::filesystem::create_directories(system::path_of(folder), ignored);
      if (group.rank() == 0 && system::facts_of(former.path())) former.read("save");
      own.put(former.save);
    });
    Manifest next{folder, found.front().take<std::uint32_t>() + 1,
                  static_cast<std::uint32_t>(group.ranks()), epochs_done(), state_->tree->checksum};
    next.inexact_nodes = state_->inexact_nodes;
    try {
      for (Packet& from : group.gather_results(
               [&](Packet& own) { own.put_list(write_local_shards(*state_, next)); })) {
        for (const ShardFile& file : from.take_list<ShardFile>()) next.files.push_back(file);
      }
      group.alike([&] {
        if (group.rank() == 0) replace_manifest(next);
      });
    } catch (const Error&) {
      // If the group has failed, rank 0 may already have written a manifest that lists these files.
      if (group.has_failed()) throw;
      const std::string own = text("shard-", next.save, '-', group.rank(), '-');
      remove_shards(folder, [&](const std::string& name) { return name.starts_with(own); });
      throw;
    }
  });
}

ShardedEmbedding ShardedEmbedding::load(const std::string& folder,
                                        const ShardedHierarchy& hierarchy) {
  Group& group = *hierarchy.parts_->group;
  ShardedEmbedding out(hierarchy);
  std::int64_t planned = 0;
  group.together("load", text("the folder '", folder, '\''), [&] {
    Manifest from{folder};
    group.alike([&] {
      from.read("load");
      if (from.hierarchy != hierarchy.parts_->checksum)
        check_unnormalized_save(from, hierarchy.size());
      const auto first = EmbeddingState::load_silently(from.path_of(from.files.front()));
      out = ShardedEmbedding(hierarchy, first.options());
      planned = EmbeddingState::of(first, "load")->epochs_planned;
    });
    group.agree(text("save ", from.save, " of ", from.files.size(), " files"));
    out.state_->restart(ShardLoader(*out.state_, from).run(), from.inexact_nodes);
    out.state_->epochs_done = from.epochs_done;
    out.state_->epochs_planned = planned;
  });
  if (out.epochs_done() < planned) {
    warn_model(text("[load] the embedding is unfinished, at ", out.epochs_done(), " of ", planned,
                    " epochs, so its results may be poor until resume has run"));
  }
  return out;
}

}  // namespace spiraltorch::distributed
