#include "data/table/copies.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/checksum.hpp"
#include "base/index.hpp"
#include "spiraltorch/base/interrupt.hpp"

namespace spiraltorch::table {
namespace {

using dataset::Table;

struct HashedRow {
  std::uint64_t inputs = 0;
  std::int64_t row = 0;
  std::uint64_t target = 0;

  auto operator<=>(const HashedRow&) const = default;  // NOLINT(modernize-use-nullptr)
};

std::uint64_t hash_of_cell(const Field& field, const char* record, std::uint64_t seed) {
  return checksum_of(std::string_view(record + field.offset, field.bytes()), seed);
}

// Returns the rows in an order in which those with equal values in `fields` are adjacent.
std::vector<HashedRow> sorted_by(const Table::State& table, std::span<const Field> fields) {
  constexpr std::size_t kRowsAtOnce = 4096;
  std::vector<HashedRow> out;
  Rows read;
  for (std::int64_t row = 0; row < table.records->rows(); ++row) {
    const char* record = table.records->row(row);
    std::uint64_t hash = 0;
    for (const Field& field : fields) {
      if (field.format.kind != ColumnKind::skip) hash = hash_of_cell(field, record, hash);
    }
    out.push_back({hash, row, hash_of_cell(table.target, record, 0)});
    read.push_back(row);
    if (read.size() < kRowsAtOnce) continue;
    table.records->forget(read);
    read.clear();
    check_interrupt();
  }
  std::ranges::sort(out);
  return out;
}

// Calls `visit` with each run of rows whose hashed values are equal.
template <class Visit>
void for_each_run(std::span<const HashedRow> rows, const Visit& visit) {
  while (!rows.empty()) {
    const auto differs = [&](const HashedRow& one) { return one.inputs != rows[0].inputs; };
    const std::size_t size = at(std::ranges::find_if(rows, differs) - rows.begin());
    visit(rows.first(size));
    rows = rows.subspan(size);
  }
}

// Returns the probability that two different rows have equal values.
double chance_of_equal_pair(std::span<const HashedRow> rows) {
  const auto pairs_of = [](std::span<const HashedRow> some) {
    return static_cast<double>(some.size()) * static_cast<double>(some.size() - 1);
  };
  double pairs = 0.0;
  for_each_run(rows, [&](std::span<const HashedRow> run) { pairs += pairs_of(run); });
  return pairs / pairs_of(rows);
}

// Returns whether equal rows are far more frequent than they would be with independent columns.
bool exceeds_chance(const Table::State& table, double observed) {
  constexpr double kLeastExcess = 10.0;
  double expected = 1.0;
  return std::ranges::any_of(table.inputs, [&](const Field& field) {
    expected *= chance_of_equal_pair(sorted_by(table, {&field, 1}));
    return observed > kLeastExcess * expected;
  });
}

}  // namespace

Rows first_copies(const Table::State& table) {
  // With fewer distinct rows, holding out some of them would hide whole cases from the training.
  constexpr std::size_t kFewestDistinct = 50;
  const std::vector<HashedRow> rows = sorted_by(table, table.inputs);
  Rows out(rows.size());
  std::size_t distinct = 0;
  for_each_run(rows, [&](std::span<const HashedRow> run) {
    const auto has_first_target = [&](const HashedRow& one) { return one.target == run[0].target; };
    const bool are_copies = std::ranges::all_of(run, has_first_target);
    for (const HashedRow& one : run) out[at(one.row)] = are_copies ? run[0].row : one.row;
    ++distinct;
  });
  if (distinct == rows.size() || distinct < kFewestDistinct) return {};
  return exceeds_chance(table, chance_of_equal_pair(rows)) ? out : Rows{};
}

}  // namespace spiraltorch::table
