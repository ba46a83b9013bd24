#include "sharded/name_directory.hpp"

#include <algorithm>
#include <utility>

#include "base/checksum.hpp"
#include "base/shown.hpp"
#include "base/unicode_nfc.hpp"
#include "embed/train/tiles/distributed_engine.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::distributed {

std::int32_t renumbered(std::int32_t node, const std::vector<std::int32_t>& removed) {
  const auto next = std::ranges::lower_bound(removed, node);
  if (next != removed.end() && *next == node) return -1;
  return node - static_cast<std::int32_t>(next - removed.begin());
}

std::vector<std::int32_t> NameDirectory::assign_ids(const read::TablePart& file) {
  std::vector<std::uint16_t> homes;
  homes.reserve(file.flags.size());
  const auto names = file.tree ? HierarchyBuilder::names_of(*file.tree) : nullptr;
  for (std::int32_t i = 0; names != nullptr && i < names->size(); ++i) {
    const std::string& name = names->names()[at(i)];
    const std::uint64_t hash = may_compose(name) ? checksum_of(composed(name)) : checksum_of(name);
    Packet& to = out_[homes.emplace_back(hash % out_.size())];
    NodeText::of(*names, i).put(to);
    to.put(file.flags[at(i)]);
  }
  group_.exchange(out_, in_);
  const auto requested = register_names();
  number_new(homes);
  for (Packet& from : in_) {
    while (!from.is_read()) ids_.push_back(from.take<std::int32_t>());
  }
  for (std::size_t r = 0; r < requested.size(); ++r) {
    for (const std::int32_t entry : requested[r]) out_[r].put(ids_[at(entry)]);
  }
  group_.exchange(out_, in_);
  std::vector<std::int32_t> ids;
  ids.reserve(homes.size());
  for (const std::uint16_t home : homes) ids.push_back(in_[home].take<std::int32_t>());
  return ids;
}

// Reports to each rank which of its names are new. Returns the entries of each rank's names.
std::vector<std::vector<std::int32_t>> NameDirectory::register_names() {
  std::vector<std::vector<std::int32_t>> requested(in_.size());
  std::vector<std::string> relabelled;
  for (std::size_t r = 0; r < in_.size(); ++r) {
    while (!in_[r].is_read()) {
      const auto [name, label] = NodeText::take(in_[r]);
      const std::string whole = may_compose(name) ? composed(name) : std::string();
      const std::string_view key = whole.empty() ? name : whole;
      std::int32_t entry = names_.find(key);
      out_[r].put(entry < 0);
      if (entry < 0) {
        entry = names_.add(key);
        flags_.push_back(0);
        if (key != name) decomposed_[entry] = name;
      }
      if (key == name) decomposed_.erase(entry);
      if (!label.empty()) names_.set_label(entry, label);
      if (!label.empty() && names_.label(entry) != label) relabelled.emplace_back(name);
      flags_[at(entry)] |= in_[r].take<std::uint8_t>();
      requested[r].push_back(entry);
    }
  }
  group_.exchange(out_, in_);
  if (!relabelled.empty()) {
    warn_data(text("[read] the files give different labels to one id, and the first is kept: ",
                   shown_names(relabelled)));
  }
  return requested;
}

void NameDirectory::number_new(const std::vector<std::uint16_t>& homes) {
  std::vector<std::uint32_t> counts(in_.size());
  std::vector<std::uint16_t> of_new;
  for (const std::uint16_t home : homes) {
    if (in_[home].take<bool>()) of_new.push_back(home);
  }
  counts[at(group_.rank())] = static_cast<std::uint32_t>(of_new.size());
  group_.add_up(counts);
  std::int64_t next = 0;
  for (int r = 0; r < group_.ranks(); count_ += counts[at(r++)]) {
    if (r == group_.rank()) next = count_;
  }
  if (!std::in_range<std::int32_t>(count_ + tiles::Partition::kPositions)) {
    fail(Errc::invalid_value, "read",
         text("nodes: got ", count_, " so far, expected fewer than 2^31"));
  }
  for (const std::uint16_t home : of_new) out_[home].put(static_cast<std::int32_t>(next++));
  group_.exchange(out_, in_);
}

std::vector<std::int32_t> NameDirectory::remove_root_marks() {
  using Part = read::TablePart;
  const auto is_unknown = [](std::uint8_t flags) {
    return (flags & (Part::kRootMark | Part::kHasRecord)) == 0;
  };
  std::vector unknown{static_cast<std::uint32_t>(std::ranges::count_if(flags_, is_unknown))};
  group_.add_up(unknown);
  const int marking = Part::kRootMark | (unknown[0] == 1 ? Part::kMayMarkRoots : 0);
  Packet own;
  for (std::size_t i = 0; i < ids_.size(); ++i) {
    if ((flags_[i] & marking) != 0 && (flags_[i] & Part::kHasRecord) == 0) own.put(ids_[i]);
  }
  std::vector<std::int32_t> marks;
  for (Packet& from : group_.gather(own)) {
    while (!from.is_read()) marks.push_back(from.take<std::int32_t>());
  }
  std::ranges::sort(marks);
  for (std::int32_t& id : ids_) id = renumbered(id, marks);
  count_ -= std::ssize(marks);
  return marks;
}

void NameDirectory::refuse_cycle(std::int32_t node) const {
  group_.alike([&] {
    const auto found = std::ranges::find(ids_, node);
    if (found == ids_.end()) return;
    fail(Errc::invalid_value, "read",
         text("edges: got a cycle through '", shown(names_.names()[at(found - ids_.begin())]),
              "', expected none"));
  });
}

std::uint64_t NameDirectory::distribute_names(ShardedHierarchy::Parts& to) {
  // Send each name and label to the owner of its node.
  std::uint64_t sum = 0;
  const auto owners = to.skeleton.owners(tiles::partition_of(group_));
  for (std::int32_t i = 0; i < names_.size(); ++i) {
    const std::int32_t node = ids_[at(i)];
    if (node < 0) continue;
    NodeText texts = NodeText::of(names_, i);
    sum += checksum_of(texts.name, at(node));
    if (const auto found = decomposed_.find(i); found != decomposed_.end())
      texts.name = found->second;
    out_[owners[at(node)]].put(node);
    texts.put(out_[owners[at(node)]]);
  }
  names_ = {};
  group_.exchange(out_, in_);
  out_.clear();

  // Order the received names by row.
  std::vector<NodeText> by_row(to.nodes.size());
  for (Packet& from : in_) {
    for (auto row = to.nodes.begin(); !from.is_read();) {  // each sender's ids ascend
      row = std::find(row, to.nodes.end(), from.take<std::int32_t>());
      by_row[at(row - to.nodes.begin())] = NodeText::take(from);
    }
  }

  // Store the names, and count the memory of long ones.
  to.names.reserve(by_row.size());
  for (const auto& [name, label] : by_row) {
    const std::int32_t row = to.names.add(name);
    if (!label.empty()) to.names.set_label(row, label);
    if (may_compose(name)) to.names.add_alias(row, composed(name));
    if (name.size() > 15) to.long_name_bytes += std::ssize(name) + 16;
    if (!label.empty()) to.long_name_bytes += std::ssize(label) + 64;
  }

  // Add up the checksums of all ranks.
  Packet own;
  own.put(std::exchange(sum, 0));
  for (Packet& from : group_.gather(own)) sum += from.take<std::uint64_t>();
  return sum;
}

}  // namespace spiraltorch::distributed
