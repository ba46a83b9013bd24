#include "spiraltorch/dist/selection.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>
#include <numeric>

#include "base/checks.hpp"
#include "base/shown.hpp"
#include "dist/group.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// Selection across ranks. Each rank contributes candidates in column order, so their concatenation
// is in column order too. A selection among the candidates therefore breaks ties exactly as a
// selection among all columns would.
namespace spiraltorch::distributed {
namespace {

using Select = RankResult (*)(const Tensor&, std::int64_t, const RankOptions&);

struct Candidate {
  float value;
  std::uint32_t column;
};

struct Shard {
  const char* op;
  Select select;
  std::int64_t k;
  NanPolicy nan;
  Tensor local{};
  std::int64_t rows = -1, first = 0, all_columns = 0;

  [[nodiscard]] bool is(std::string_view name) const { return op == name; }
  [[nodiscard]] Candidate candidate(float value, std::int64_t column) const {
    return {value, static_cast<std::uint32_t>(first + column)};
  }
};

Shape first_nan(const Tensor& x) {
  if (x.size() == 0) return {-1, 0};
  const auto values = x.host();
  const std::int64_t at =
      std::find_if(values.get(), values.get() + x.size(), [](float v) { return std::isnan(v); }) -
      values.get();
  return {at == x.size() ? -1 : at / x.cols(), at % x.cols()};
}

// Sets the shard's position among all columns. `all` holds each rank's shape and first NaN.
void place_shard(Shard& s, Packets all, std::size_t own) {
  Shape nan{-1, 0};
  for (std::size_t rank = 0; rank < all.size(); ++rank) {
    if (rank == own) s.first = s.all_columns;
    if (all[rank].is_read()) continue;
    const auto shape = all[rank].take<Shape>(), bad = all[rank].take<Shape>();
    if (s.rows >= 0 && shape.rows != s.rows) {
      fail(Errc::shape_mismatch, s.op,
           text("rank ", rank, ": got ", shape.rows, " rows, expected ", s.rows));
    }
    if (bad.rows >= 0 && (nan.rows < 0 || bad.rows < nan.rows))
      nan = {bad.rows, s.all_columns + bad.cols};
    s.rows = shape.rows;
    s.all_columns += shape.cols;
  }
  require(s.rows >= 0, Errc::empty_input, s.op,
          "local is None on all ranks: at least one rank needs a tensor");
  if (!std::in_range<std::uint32_t>(s.all_columns)) {
    fail(Errc::invalid_value, s.op,
         text("columns: got ", s.all_columns, ", expected fewer than 2^32"));
  }
  if (s.k < 0 || s.k > s.all_columns) {
    fail(Errc::invalid_value, s.op,
         text("k: got ", s.k, ", expected 0 to ", s.all_columns, ", the columns of all ranks"));
  }
  if (nan.rows < 0) return;
  fail(Errc::non_finite, s.op,
       text("row ", nan.rows, ", column ", nan.cols, ": got NaN, expected a number"));
}

// Returns this rank's best candidates, selected on the device that holds its shard.
Packet best_of(const Shard& s, std::int64_t count) {
  Packet out;
  if (s.local.size() == 0) return out;
  count = std::min(count, s.local.cols());
  const RankResult found = s.select(s.local, count, {.sorted = false, .nan = s.nan});
  const std::vector<float> values = found.values.data();
  const std::vector<std::int64_t> columns = found.indices.data();
  std::vector<Candidate> row;
  for (std::size_t i = 0; i < values.size(); row.clear()) {
    for (std::int64_t j = 0; j < count; ++j, ++i) {
      if (columns[i] >= 0) row.push_back(s.candidate(values[i], columns[i]));
    }
    out.put_list(row);
  }
  return out;
}

// A distributed radix select. For each row it finds the keys of the first and the last selected
// element, digit by digit, from histograms that are summed over the ranks.
class Walk {
 public:
  Walk(Group& group, const Shard& shard, const float* values, std::int64_t rows)
      : group_(group), s_(shard), values_(values), ends_(static_cast<std::size_t>(2 * rows)) {
    for (int shift = 24; shift >= 0; shift -= 8) narrow(shift);
    Packet own;
    for (const End& end : ends_) own.put(end.here);
    Packets all = group.gather(own);
    for (Packet& lower : std::span(all).first(static_cast<std::size_t>(group.rank()))) {
      for (End& end : ends_) end.place -= lower.take<std::uint32_t>();
    }
  }

  void put_winners(Packet& out) const {
    std::vector<Candidate> winners;
    for (std::size_t row = 0; 2 * row < ends_.size(); ++row, winners.clear()) {
      End first = ends_[2 * row], last = ends_[2 * row + 1];
      each_key(row, [&](std::uint32_t key, float value, std::int64_t column) {
        const bool is_early = key < first.key || (key == first.key && first.place-- > 0);
        const bool is_late = key > last.key || (key == last.key && last.place-- < 0);
        if (!is_early && !is_late) winners.push_back(s_.candidate(value, column));
      });
      out.put_list(winners);
    }
  }

 private:
  static constexpr std::size_t kDigits = 256;
  struct End {
    std::uint32_t key = 0;   // the digits found so far
    std::int64_t place = 0;  // position among the keys with this prefix
    std::uint32_t here = 0;  // number of such keys on this rank
  };

  // Visits a row's elements with their sort keys. The best element has the smallest key.
  template <class Visit>
  void each_key(std::size_t row, Visit visit) const {
    const std::int64_t columns = s_.local.cols();
    const float* x = values_ + static_cast<std::int64_t>(row) * columns;
    const std::uint32_t turn = s_.is("topk") ? ~0U : 0U;
    for (std::int64_t j = 0; j < columns; ++j) {
      if (std::isnan(x[j]) && s_.nan != NanPolicy::largest) continue;
      auto bits = std::bit_cast<std::uint32_t>(x[j]);
      if (bits << 1U == 0) bits = 0;
      const std::uint32_t key = std::isnan(x[j]) ? ~0U : bits ^ ((0U - (bits >> 31U)) | 1U << 31U);
      visit(key ^ turn, x[j], j);
    }
  }

  void narrow(int shift) {
    std::vector<std::uint32_t> own(ends_.size() * kDigits);
    parallel_for(std::ssize(ends_) / 2, 1, [&](std::int64_t begin, std::int64_t end) {
      for (auto row = static_cast<std::size_t>(begin); std::cmp_less(row, end); ++row) {
        const std::array known{ends_[2 * row].key, ends_[2 * row + 1].key};
        std::uint32_t* counts = &own[2 * row * kDigits];
        each_key(row, [=](std::uint32_t key, float, std::int64_t) {
          const std::uint32_t first = (key ^ known[0]) >> shift, last = (key ^ known[1]) >> shift;
          if (first < kDigits) ++counts[first];
          if (last < kDigits) ++counts[kDigits + last];
        });
      }
    });
    std::vector<std::uint32_t> all = own;
    group_.add_up(all);
    for (std::size_t i = 0; i < ends_.size(); ++i) {
      End& end = ends_[i];
      const std::uint32_t* counts = &all[i * kDigits];
      if (shift == 24) {
        const auto present = std::accumulate(counts, counts + kDigits, std::int64_t{0});
        const std::int64_t taken = std::min(s_.k, present);
        end.place = (s_.is("midk") ? (present - taken) / 2 : 0) + (i % 2 == 0 ? 0 : taken - 1);
      }
      std::uint32_t digit = 0;
      while (digit + 1 < kDigits && end.place >= counts[digit]) end.place -= counts[digit++];
      end.key |= digit << shift;
      end.here = own[i * kDigits + digit];
    }
  }

  Group& group_;
  const Shard& s_;
  const float* values_;
  std::vector<End> ends_;  // two per row
};

Packet candidates_of(Group& group, const Shard& s) {
  // From this number of candidates per row on, exchanging histograms takes fewer bytes than
  // exchanging the candidates.
  constexpr std::int64_t kMany = 4096;
  constexpr std::int64_t kRowsAtOnce = 2048;
  if (s.k == 0) return {};
  if (!s.is("midk") && s.k < kMany) return best_of(s, s.k);
  if (s.all_columns < kMany / 2) return best_of(s, s.all_columns);
  Packet out;
  const auto values = s.local.size() == 0 ? nullptr : s.local.host();
  for (std::int64_t row = 0; row < s.rows; row += kRowsAtOnce) {
    Walk(group, s, values.get() + row * s.local.cols(), std::min(kRowsAtOnce, s.rows - row))
        .put_winners(out);
  }
  return out;
}

// Selects among all ranks' candidates. Short rows are padded with NaN. That is safe, because a row
// can be short only if the selection excludes NaNs.
RankResult select_among(Packets all, const Shard& s, bool sorted, DeviceId device) {
  std::erase_if(all, std::mem_fn(&Packet::is_read));
  const auto rows = static_cast<std::size_t>(s.rows), k = static_cast<std::size_t>(s.k);
  std::vector<std::size_t> filled(rows);
  std::size_t width = std::max<std::size_t>(1, k);
  for (Packet counted : all) {
    for (std::size_t& n : filled)
      width = std::max(width, n += counted.take_list<Candidate>().size());
  }
  const Tensor joined = Tensor::empty(s.rows, static_cast<std::int64_t>(width));
  auto* values = static_cast<float*>(joined.buffer()->native());
  std::fill_n(values, rows * width, std::numeric_limits<float>::quiet_NaN());
  std::vector<std::uint32_t> columns(rows * width);
  for (std::size_t row = 0; row < rows; ++row) {
    std::size_t at = row * width;
    for (Packet& from : all) {
      for (const Candidate& c : from.take_list<Candidate>()) {
        values[at] = c.value;
        columns[at++] = c.column;
      }
    }
  }
  RankResult out = s.select(joined.to(device), s.k, {.sorted = sorted, .nan = s.nan});
  std::vector<std::int64_t> found = out.indices.data();
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (found[i] >= 0) found[i] = columns[i / k * width + static_cast<std::size_t>(found[i])];
  }
  const auto type =
      std::in_range<std::int32_t>(s.all_columns) ? ElementType::i32 : ElementType::i64;
  out.indices = IndexTensor::from_values(s.rows, s.k, found, type, device);
  return out;
}

RankResult over_shards(const char* op, Select select, const std::optional<Tensor>& local,
                       std::int64_t k, const SelectionOptions& o) {
  if (o.shard == "rows") {
    require(local.has_value(), Errc::empty_input, op, "local is required: pass this rank's rows");
    return select(*local, k, {.sorted = o.sorted, .nan = o.nan});
  }
  check_word(op, "shard", o.shard, {"cols", "rows"});
  Shard shard{op, select, k, o.nan == NanPolicy::raise ? NanPolicy::last : o.nan};
  Group& group = *o.comm.group();
  Packets candidates;
  group.together(op, text("k ", k, "\nnan ", to_text(o.nan)), [&] {
    Packet own;
    if (local && local->defined()) {
      detail::check_matrices(op, *local);
      shard.local = local->detach();
      own.put(local->shape());
      own.put(o.nan == NanPolicy::raise ? first_nan(*local) : Shape{-1, 0});
    }
    group.same(
        [&] { place_shard(shard, group.gather(own), static_cast<std::size_t>(group.rank())); });
    candidates = group.gather(candidates_of(group, shard));
  });
  return select_among(std::move(candidates), shard, o.sorted,
                      local ? local->device() : o.comm.device());
}

}  // namespace

RankResult topk(const std::optional<Tensor>& local, std::int64_t k,
                const SelectionOptions& options) {
  return over_shards("topk", spiraltorch::topk, local, k, options);
}
RankResult midk(const std::optional<Tensor>& local, std::int64_t k,
                const SelectionOptions& options) {
  return over_shards("midk", spiraltorch::midk, local, k, options);
}
RankResult bottomk(const std::optional<Tensor>& local, std::int64_t k,
                   const SelectionOptions& options) {
  return over_shards("bottomk", spiraltorch::bottomk, local, k, options);
}

}  // namespace spiraltorch::distributed
