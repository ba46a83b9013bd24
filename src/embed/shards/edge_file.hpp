#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "embed/name_table.hpp"
#include "embed/shards/skeleton.hpp"
#include "runtime/packet.hpp"
#include "spiraltorch/embed/sharded.hpp"

namespace spiraltorch::distributed {

/// How all files of a sharded hierarchy are read. The first tells, as `Hierarchy::read` would.
struct EdgeLayout {
  struct Form {
    std::array<std::size_t, 2> ends{};  ///< the columns of child and parent
    std::size_t width = 0;
    char delimiter = 0;
    bool has_keys = false;
  } form;
  std::array<std::string, 2> titles;  ///< of those columns, if they have any
  std::vector<std::string> heading;   ///< the records before the first edge

  static void put(const std::vector<std::string>& files, const ShardOptions& options, Packet& out);
  explicit EdgeLayout(Packet from);
};

/// A record that was read as an edge, and has words as a header has them.
struct HeaderDoubt {
  std::string cells;        ///< for a message
  bool is_respelt = false;  ///< both titles of the first file are among them
};

/// One file, with numbers of its own for its nodes.
struct EdgeFile {
  NameTable names;
  std::vector<BareEdge> edges;
  std::optional<HeaderDoubt> doubt;  ///< about the first edge

  EdgeFile() = default;
  EdgeFile(const std::string& path, const EdgeLayout& layout, const ShardOptions& options);
};

/// Folders become their files, by name.
[[nodiscard]] std::vector<std::string> files_in(const std::vector<std::string>& paths);

}  // namespace spiraltorch::distributed
