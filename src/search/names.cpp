#include <algorithm>
#include <charconv>

#include "base/no_fork.hpp"
#include "base/shown.hpp"
#include "search/index_state.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

// The names of an index's points, and the addition of new points.
namespace spiraltorch::search {
namespace {

// Parses a name as a row number. Returns −1 for any other text.
std::int64_t row_in(std::string_view name, std::int64_t count) {
  std::int64_t row = -1;
  std::from_chars(name.data(), name.data() + name.size(), row);
  return row < count && text(row) == name ? row : -1;
}

[[noreturn]] void fail_twice(std::string_view op, std::string_view name) {
  fail(Errc::invalid_value, op,
       text("names: got '", shown(name), "' twice, expected a name of its own for each point"));
}

}  // namespace

ListedNames::ListedNames(std::string_view op, std::vector<std::string> names)
    : names_(std::move(names)) {
  rows_.reserve(names_.size());
  for (const std::string& name : names_) {
    check_interrupt();
    if (!rows_.emplace(name, std::ssize(rows_)).second) fail_twice(op, name);
  }
}

std::int64_t ListedNames::find(std::string_view name) const {
  const auto found = rows_.find(name);
  return found == rows_.end() ? -1 : found->second;
}

IndexParts::IndexParts(const IndexParts& other) {
  const ForkSafeLock lock(other.mutex_);
  state_ = other.state_;
  added_ = other.added_;
  added_rows_ = other.added_rows_;
}

std::shared_ptr<const IndexState> IndexParts::get() const {
  const ForkSafeLock lock(mutex_);
  return state_;
}

std::int64_t IndexParts::known(const IndexState& state, std::string_view name) const {
  if (state.names == nullptr) return row_in(name, state.segments.count);
  if (const std::int64_t row = state.names->find(name); row >= 0) return row;
  const auto found = added_rows_.find(std::string(name));
  return found == added_rows_.end() ? -1 : found->second;
}

std::int64_t IndexParts::find(std::string_view name) const {
  const ForkSafeLock lock(mutex_);
  return known(*state_, name);
}

std::string IndexParts::name(std::int64_t row) const {
  const ForkSafeLock lock(mutex_);
  if (state_->names == nullptr) return text(row);
  const std::vector<std::string>& first = state_->names->all();
  const auto at = static_cast<std::size_t>(row);
  return at < first.size() ? first[at] : added_[at - first.size()];
}

std::pair<std::shared_ptr<const IndexState>, std::vector<std::string>> IndexParts::all() const {
  const ForkSafeLock lock(mutex_);
  if (state_->names == nullptr) return {state_, {}};
  std::vector<std::string> out = state_->names->all();
  out.insert(out.end(), added_.begin(), added_.end());
  return {state_, std::move(out)};
}

void IndexParts::check_names(const IndexState& state, const PointRows& points,
                             List<std::string> names) const {
  constexpr const char* kOp = "add";
  if (state.names == nullptr) {
    require(names.empty(), Errc::invalid_value, kOp,
            "names are not allowed here: this index identifies its points by row");
    return;
  }
  if (std::ssize(names) != points.rows) {
    fail(Errc::length_mismatch, kOp,
         text("names: got ", names.size(), ", expected one for each of ", points.rows, " points"));
  }
  std::vector<std::string_view> all(names.begin(), names.end());
  std::sort(all.begin(), all.end());
  const auto twice = std::adjacent_find(all.begin(), all.end());
  if (twice != all.end()) fail_twice(kOp, *twice);
  const ForkSafeLock lock(mutex_);
  for (const std::string& name : names) {
    if (known(state, name) >= 0) fail_twice(kOp, name);
  }
}

std::int64_t IndexParts::add(const PointRows& points, List<std::string> names) {
  const NoInterrupt whole;
  const std::lock_guard one_at_a_time(adding_);
  const std::shared_ptr<const IndexState> before = get();
  const std::vector<double> placed = before->space.placed("add", points);
  check_names(*before, points, names);
  const std::int64_t first = before->segments.count;
  if (points.rows == 0) return first;
  auto next = std::make_shared<IndexState>(*before);
  next->segments = grown(before->segments, placed);
  const ForkSafeLock lock(mutex_);
  for (std::size_t i = 0; i < names.size(); ++i) {
    added_.push_back(names[i]);
    added_rows_.emplace(names[i], first + static_cast<std::int64_t>(i));
  }
  state_ = std::move(next);
  return first;
}

}  // namespace spiraltorch::search
