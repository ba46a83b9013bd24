#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/non_copyable.hpp"
#include "base/per_process.hpp"
#include "base/safetensors.hpp"
#include "search/segmented_tree.hpp"
#include "search/space.hpp"
#include "spiraltorch/search/index.hpp"

// The internals of `Index`, for the layers above that build one.
namespace spiraltorch::search {

/// The names of an index's initial points.
class RowNames : NonCopyable {
 public:
  virtual ~RowNames() = default;
  /// The row of a name, or −1.
  [[nodiscard]] virtual std::int64_t find(std::string_view name) const = 0;
  /// The names in the order of rows.
  [[nodiscard]] virtual const std::vector<std::string>& all() const = 0;
  /// Stores the aliases that `find` accepts in a file's metadata.
  virtual void put_others(SafetensorsMetadata& metadata) const { (void)metadata; }
};

/// Reads an embedding's names and labels from its metadata. Throws JsonError or `std::out_of_range`
/// if they are missing.
[[nodiscard]] std::shared_ptr<const RowNames> embedded_names(const SafetensorsMetadata& metadata);

/// Names given as a plain list.
class ListedNames : public RowNames {
 public:
  /// Throws `invalid_value` for a duplicate.
  ListedNames(std::string_view op, std::vector<std::string> names);
  [[nodiscard]] std::int64_t find(std::string_view name) const override;
  [[nodiscard]] const std::vector<std::string>& all() const override { return names_; }

 private:
  std::vector<std::string> names_;
  std::unordered_map<std::string_view, std::int64_t> rows_;
};

/// Returns the distance that `Neighbours` reports. `order` is `Hit::order` divided by 1 − |u|²,
/// where u is the query point.
[[nodiscard]] float rounded_distance(const SegmentedTree& segments, double radius, double order);

struct IndexState {
  SegmentedTree segments;
  Space space;
  std::shared_ptr<const RowNames> names;  ///< null if rows are named by their numbers
};

/// The current state and the names of points added since the index was built, guarded for
/// concurrent use.
class IndexParts {
 public:
  explicit IndexParts(std::shared_ptr<const IndexState> state) : state_(std::move(state)) {}
  IndexParts(const IndexParts& other);
  [[nodiscard]] static const IndexParts& of(const Index& index) { return *index.parts_; }

  [[nodiscard]] std::shared_ptr<const IndexState> get() const;
  [[nodiscard]] std::int64_t find(std::string_view name) const;
  [[nodiscard]] std::string name(std::int64_t row) const;
  /// A consistent snapshot of the state and all its names.
  [[nodiscard]] std::pair<std::shared_ptr<const IndexState>, std::vector<std::string>> all() const;
  /// Adds points, and returns the row of the first.
  std::int64_t add(const PointRows& points, List<std::string> names);

 private:
  void check_names(const IndexState& state, const PointRows& points, List<std::string> names) const;
  [[nodiscard]] std::int64_t known(const IndexState& state, std::string_view name) const;

  ForkMutex adding_;
  mutable std::mutex mutex_;
  std::shared_ptr<const IndexState> state_;
  std::vector<std::string> added_;
  std::unordered_map<std::string, std::int64_t> added_rows_;
};

}  // namespace spiraltorch::search
