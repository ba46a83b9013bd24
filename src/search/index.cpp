// `search::Index`: its queries, saving, and loading from its own file or from an embedding's.
#include "spiraltorch/search/index.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <stdexcept>

#include "base/checks.hpp"
#include "base/json.hpp"
#include "base/near_names.hpp"
#include "base/shown.hpp"
#include "base/stored_arrays.hpp"
#include "base/unfinished.hpp"
#include "search/index_state.hpp"
#include "search/segmented_tree.hpp"
#include "search/tree_file.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::search {
namespace {

Space space_of(const PointRows& points, const IndexOptions& options) {
  constexpr const char* kOp = "Index";
  const double kappa = -options.curvature;
  if (!(kappa >= kMinKappa && kappa <= kMaxKappa)) {
    fail(Errc::curvature, kOp,
         text("curvature: got ", options.curvature, ", expected a negative number, ", -kMaxKappa,
              " to ", -kMinKappa));
  }
  const bool ball = options.manifold == "poincare";
  check_word(kOp, "manifold", options.manifold, {"poincare", "lorentz"});
  require(points.rows > 0, Errc::empty_input, kOp, "points must not be empty");
  const std::int64_t dim = points.cols() - (ball ? 0 : 1);
  if (dim < 1) {
    fail(Errc::invalid_shape, kOp,
         text("points: got ", points.cols(), " numbers each, expected at least ", ball ? 1 : 2));
  }
  return {ball ? Model::ball : Model::hyperboloid, options.curvature, 1.0 / std::sqrt(kappa), dim};
}

// The optional subset of rows to which a search is restricted.
class Chosen {
 public:
  Chosen(std::string_view op, const Among& among, std::int64_t count) : some_(among.rows) {
    if (some_) rows_ = row_set(op, *among.rows, count);
  }
  [[nodiscard]] const RowSet* get() const noexcept { return some_ ? &rows_ : nullptr; }

 private:
  bool some_;
  RowSet rows_;
};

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

float rounded_distance(const SegmentedTree& segments, double radius, double order) {
  const double apart = std::sqrt(order);
  return static_cast<float>(radius * (segments.flat ? apart : 2.0 * std::asinh(apart)));
}

PointRows::PointRows(const Tensor& points) : rows(points.rows()), space(detail::space_of(points)) {
  detail::check_matrices("points", points);
  const std::vector<float> all = points.data();
  values.assign(all.begin(), all.end());
}

Index::Index(std::unique_ptr<IndexParts> parts) noexcept : parts_(std::move(parts)) {}

Index::Index(const PointRows& points, IndexOptions options) {
  const auto stated = detail::StatedSpace::unless_default(options.manifold, options.curvature);
  options.manifold = stated.manifold_for(points.space);
  options.curvature = stated.curvature_for(points.space);

  auto state = std::make_shared<IndexState>();
  state->space = space_of(points, options);
  if (!options.names.empty()) {
    if (std::ssize(options.names) != points.rows) {
      fail(Errc::length_mismatch, "Index",
           text("names: got ", options.names.size(), ", expected one for each of ", points.rows,
                " points"));
    }
    state->names = std::make_shared<const ListedNames>("Index", std::move(options.names));
  }
  state->segments =
      SegmentedTree(tree_of(state->space.placed("Index", points), state->space.dim, false));
  parts_ = std::make_unique<IndexParts>(std::move(state));
}

Index::Index(const Index& other) : parts_(std::make_unique<IndexParts>(*other.parts_)) {}
Index& Index::operator=(const Index& other) {
  if (this != &other) parts_ = std::make_unique<IndexParts>(*other.parts_);
  return *this;
}
Index::~Index() = default;

namespace {

// Runs several queries. `point_of` gives each one's point and the row to exclude.
template <class PointOf>
Neighbours answer(const SegmentedTree& segments, double radius, std::int64_t queries,
                  const Query& like, const PointOf& point_of) {
  std::vector<std::int64_t> rows(at(queries * like.k), -1);
  std::vector<float> distances(rows.size(), std::numeric_limits<float>::infinity());
  search_many(segments, queries, like, point_of,
              [&](std::size_t position, const Hit& hit, double order) {
                rows[position] = hit.row;
                distances[position] = rounded_distance(segments, radius, order);
              });
  return {IndexTensor::from_values(queries, like.k, rows, ElementType::i32, DeviceId{}),
          Tensor(queries, like.k, std::span<const float>(distances), kOnHost)};
}

// Runs a query, and returns its results by name.
Index::Found found(const IndexParts& parts, const IndexState& state, const Query& query) {
  std::vector<Hit> hits;
  search_segments(state.segments, query, hits);
  const std::vector<double> apart = distances_of(state.segments, query.point, hits);
  Index::Found out;
  for (std::size_t i = 0; i < hits.size(); ++i) {
    out.emplace_back(parts.name(hits[i].row), state.space.radius * apart[i]);
  }
  return out;
}

// Returns an upper bound on the distance key of points within `distance`. The caller then filters
// by exact distances.
double limit_of(const SegmentedTree& segments, const double* point, double distance) {
  if (segments.flat) return distance * distance * (1 + 1e-12);
  const double half = std::sinh(distance / 2);
  return half * half * gap_of(point, segments.dim) * (1 + 1e-9);
}

Index::Found found_within(const IndexParts& parts, const IndexState& state, const double* point,
                          std::int64_t self, double radius, const Among& among) {
  if (!(radius >= 0)) {
    fail(Errc::invalid_value, "within", text("radius: got ", radius, ", expected 0 or more"));
  }
  const Chosen chosen("within", among, state.segments.count);
  Index::Found out = found(parts, state,
                           {.point = point,
                            .limit = limit_of(state.segments, point, radius / state.space.radius),
                            .skip = self,
                            .inner = among.ancestors,
                            .among = chosen.get()});
  std::erase_if(out, [radius](const auto& one) { return one.second > radius; });
  return out;
}

}  // namespace

Neighbours Index::nearest(const PointRows& points, std::int64_t k, const Among& among) const {
  constexpr const char* kOp = "nearest";
  const auto state = parts_->get();
  check_count(kOp, "k", k, 1);
  require(points.rows > 0, Errc::empty_input, kOp, "points must not be empty");
  const std::vector<double> placed = state->space.placed(kOp, points);
  const SegmentedTree& segments = state->segments;
  const Chosen chosen(kOp, among, segments.count);
  const std::int64_t most = std::min(k, segments.count);
  const Query like{.k = most, .inner = among.ancestors, .among = chosen.get()};
  return answer(segments, state->space.radius, points.rows, like,
                each_row_of(placed, segments.dim));
}

Neighbours Index::nearest_many(List<std::string> names, std::int64_t k, const Among& among) const {
  constexpr const char* kOp = "nearest_many";
  check_count(kOp, "k", k, 1);
  require(!names.empty(), Errc::empty_input, kOp, "names must not be empty");
  std::vector<std::int64_t> requested;
  for (const std::string& name : names) requested.push_back(row(name));
  const auto state = parts_->get();
  const SegmentedTree& segments = state->segments;
  const Chosen chosen(kOp, among, segments.count);
  const std::int64_t most = std::min(k, segments.count - 1);
  if (most == 0) {
    return {IndexTensor::empty(std::ssize(requested), 0, ElementType::i32),
            Tensor::empty(std::ssize(requested), 0)};
  }
  const Query like{.k = most, .inner = among.ancestors, .among = chosen.get()};
  return answer(segments, state->space.radius, std::ssize(requested), like,
                [&](std::int64_t q, std::vector<double>& room, std::int64_t& skip) {
                  skip = requested[at(q)];
                  segments.point(skip, room.data());
                  return room.data();
                });
}

Index::Found Index::nearest(std::string_view name, std::int64_t k, const Among& among) const {
  constexpr const char* kOp = "nearest";
  check_count(kOp, "k", k, 1);
  const std::int64_t self = row(name);
  const auto state = parts_->get();
  std::vector<double> point(at(state->segments.dim));
  state->segments.point(self, point.data());
  const Chosen chosen(kOp, among, state->segments.count);
  return found(*parts_, *state,
               {.point = point.data(),
                .k = k,
                .skip = self,
                .inner = among.ancestors,
                .among = chosen.get()});
}

Index::Found Index::within(std::string_view name, double radius, const Among& among) const {
  const std::int64_t self = row(name);
  const auto state = parts_->get();
  std::vector<double> point(at(state->segments.dim));
  state->segments.point(self, point.data());
  return found_within(*parts_, *state, point.data(), self, radius, among);
}

Index::Found Index::within(const PointRows& point, double radius, const Among& among) const {
  if (point.rows != 1) {
    fail(Errc::shape_mismatch, "within", text("point: got ", point.rows, " rows, expected one"));
  }
  const auto state = parts_->get();
  const std::vector<double> placed = state->space.placed("within", point);
  return found_within(*parts_, *state, placed.data(), -1, radius, among);
}

std::int64_t Index::add(const PointRows& points, List<std::string> names) {
  return parts_->add(points, names);
}

std::int64_t Index::size() const noexcept { return parts_->get()->segments.count; }
std::int64_t Index::width() const noexcept { return parts_->get()->space.width(); }
double Index::curvature() const noexcept { return parts_->get()->space.curvature; }
std::size_t Index::bytes() const noexcept { return parts_->get()->segments.bytes(); }

std::int64_t Index::row(std::string_view name) const {
  const std::int64_t found = parts_->find(name);
  if (found >= 0) return found;
  const std::vector<std::string> all = parts_->all().second;
  fail(Errc::out_of_range, "row",
       text("name: got '", shown(name), "', expected ",
            all.empty() ? text("a row from 0 to ", size() - 1)
                        : text("one of the ", size(), " points"),
            did_you_mean(name, all)));
}

std::string Index::name(std::int64_t row) const {
  if (row < 0 || row >= size()) {
    fail(Errc::out_of_range, "name",
         text("row: got ", row, ", expected a value in [0, ", size(), ")"));
  }
  return parts_->name(row);
}

std::string Index::repr() const {
  const auto state = parts_->get();
  return text("Index(points=", state->segments.count, ", dim=", state->segments.dim,
              ", curvature=", curvature(), ")");
}

void Index::save(const std::string& path) const {
  Contents all = contents(*parts_);
  write_safetensors("save", path, std::move(all.entries), all.metadata);
}

std::vector<std::byte> Index::to_bytes() const {
  Contents all = contents(*parts_);
  return pack_safetensors("to_bytes", std::move(all.entries), all.metadata);
}

Index Index::load(const std::string& path) {
  const SafetensorsFile file = map_safetensors("load", path);
  Index out = read(file, path);
  warn_if_unfinished("load", file, path);
  return out;
}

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
