#include "embed/train/tiles/distributed_engine.hpp"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <utility>

#include "base/index.hpp"
#include "base/per_thread.hpp"
#include "spiraltorch/runtime/parallel.hpp"

namespace spiraltorch::tiles {
namespace {

constexpr std::size_t kRowsAhead = 24;  // prefetch distance, in rows

template <class T>
T* row_in(const Packet& packet, std::size_t index, std::int64_t width) {
  return reinterpret_cast<T*>(packet.data()) + static_cast<std::int64_t>(index) * width;
}

// Copies a short row, faster than a call of memcpy.
template <class T>
inline void copy_row(const T* from, std::int64_t count, T* to) {
  constexpr std::int64_t kSome = 4;
  if (count < kSome) {
    std::copy_n(from, count, to);
    return;
  }
  for (std::int64_t j = 0; j < count; j += kSome) {
    const std::int64_t first = std::min(j, count - kSome);
    std::memcpy(to + first, from + first, kSome * sizeof(T));
  }
}

template <class T>
inline void add_row(const T* __restrict from, std::int64_t count, T* __restrict to) {
  std::int64_t j = 0;
  for (; j + 4 <= count; j += 4) {
    for (std::int64_t i = 0; i < 4; ++i) to[j + i] += from[j + i];
  }
  for (; j < count; ++j) to[j] += from[j];
}

template <class Run, class Work>
void for_each_run(std::span<Run> runs, Work work) {
  parallel_blocks(std::ssize(runs), 1,
                  [&](std::int64_t i, std::int64_t, std::int64_t) { work(runs[at(i)]); });
}

}  // namespace

// A wave's length is a multiple of kParts·ranks runs, because each rank owns exactly kParts of that
// many consecutive runs.
template <class T>
DistributedEngine<T>::DistributedEngine(distributed::Group& group, Plan plan, const Forest& forest,
                                        std::span<const std::int32_t> rows, std::int64_t dim)
    : group_(group),
      partition_(partition_of(group)),
      nodes_(std::ssize(forest.preorder)),
      plan_(std::move(plan)),
      points_(rows, dim, forest.sizes, partition_),
      order_(plan_.runs()),
      requests_(group.empty_packets()),
      outgoing_(group.empty_packets()) {
  constexpr std::uint32_t kRunsOfThread = 4;
  std::vector threads{static_cast<std::uint32_t>(thread_count())};
  group.add_up(threads);
  const std::size_t least = kParts * partition_.ranks;
  wave_ = (std::size_t{threads.front()} * kRunsOfThread + least - 1) / least * least;
}

template <class T>
double DistributedEngine<T>::find_forces(const T* table, const Epoch& epoch, const Rows<T>* whole) {
  const Rows<T>& own = points_.all();
  points_.load(table, epoch);
  double loss = 0;
  for (std::size_t next = 0; next < order_.size(); next += wave_) {
    check_interrupt();
    const auto wave = std::span(order_).subspan(next, std::min(wave_, order_.size() - next));
    std::size_t count = 0;
    for (const std::int64_t first : wave) {
      if (partition_.owner(first * kTile) != partition_.rank) continue;
      if (count == runs_.size()) runs_.emplace_back();
      runs_[count++].first = first;
    }
    const auto runs = std::span(runs_).first(count);
    for_each_run(runs, [&](Run& run) { draw(run, epoch); });
    send_requests(runs);
    if (whole == nullptr) send_points();
    for (std::size_t r = 0; r < totals_.size(); ++r) {
      (void)outgoing_[r].add<T>(totals_[r] * at(own.dim));
    }
    for_each_run(runs, [&](Run& run) { compute(run, epoch, whole); });
    group_.exchange(outgoing_, incoming_);
    parallel_blocks(
        own.count, std::max(kRowsOfThread, own.count / thread_count() + 1),
        [&](std::int64_t, std::int64_t begin, std::int64_t end) { add(wave, begin, end); });
    for (const Run& run : runs) loss += run.loss;
  }
  Packet part;
  part.put(std::exchange(loss, 0.0));
  for (Packet& from : group_.gather(part)) loss += from.take<double>();
  return loss;
}

template <class T>
bool DistributedEngine<T>::are_finite() const {
  const Rows<T>& sums = points_.sums();
  return std::all_of(sums.first, sums[sums.count], [](T x) { return std::isfinite(x); });
}

template <class T>
void DistributedEngine<T>::move(T* table, const Epoch& epoch) const {
  parallel_for(points_.all().count, kRowsOfThread, [&](std::int64_t begin, std::int64_t end) {
    points_.move(table, epoch, begin, end);
  });
}

// Samples the candidates of a run's tiles. Each address holds the candidate's position within its
// owner's rows, until `send_requests` replaces that by its index in the packet.
template <class T>
void DistributedEngine<T>::draw(Run& run, const Epoch& epoch) const {
  const std::int64_t end = std::min(run.first + kRun, plan_.tiles());
  std::size_t capacity = 0;
  for (std::int64_t tile = run.first; tile < end; ++tile) capacity += at(plan_.capacity(tile));
  run.positions.resize(capacity);
  run.layers.resize(capacity);
  run.weights.resize(capacity);
  run.addresses.resize(capacity);
  run.counts.assign(partition_.ranks, 0);
  run.tiles.clear();
  const Partition partition = partition_;
  Address* address = run.addresses.data();
  for (std::int64_t tile = run.first, used = 0; tile < end; used += plan_.capacity(tile++)) {
    const Candidates drawn = plan_.draw(tile, epoch.random_word(tile), run.positions.data() + used,
                                        run.layers.data() + used, run.weights.data() + used);
    run.tiles.push_back(drawn);
    for (const std::int32_t position : std::span(drawn.positions, drawn.positions + drawn.count)) {
      *address = {partition.owner(position), static_cast<std::uint32_t>(partition.local(position))};
      ++run.counts[address++->rank];
    }
  }
  run.addresses.resize(static_cast<std::size_t>(address - run.addresses.data()));
}

template <class T>
void DistributedEngine<T>::send_requests(std::span<Run> runs) {
  totals_.assign(partition_.ranks, 0);
  std::vector<std::uint32_t*> positions;
  std::vector<std::uint32_t> counts;
  for (std::size_t r = 0; r < totals_.size(); ++r, counts.clear()) {
    for (Run& run : runs)
      totals_[r] += counts.emplace_back(std::exchange(run.counts[r], totals_[r]));
    requests_[r].put_list(counts);
    requests_[r].put<std::uint64_t>(totals_[r]);
    positions.push_back(requests_[r].add<std::uint32_t>(totals_[r]));
  }
  for_each_run(runs, [&](Run& run) {
    for (Address& a : run.addresses) {
      const std::uint32_t index = run.counts[a.rank]++;
      positions[a.rank][index] = std::exchange(a.index, index);
    }
  });
  group_.exchange(requests_, received_);
}

template <class T>
void DistributedEngine<T>::send_points() {
  const Rows<T> own = points_.all();
  for (std::size_t r = 0; r < received_.size(); ++r) {
    Packet request = received_[r];
    (void)request.take_list<std::uint32_t>();
    const auto positions = request.take_list<std::uint32_t>();
    T* out = outgoing_[r].add<T>(positions.size() * at(own.dim + 1));
    parallel_for(std::ssize(positions), 2048, [=](std::int64_t begin, std::int64_t end) {
      T* to = out + begin * (own.dim + 1);
      for (auto i = static_cast<std::size_t>(begin); std::cmp_less(i, end);
           ++i, to += own.dim + 1) {
        __builtin_prefetch(own[positions[std::min(i + kRowsAhead, positions.size() - 1)]]);
        copy_row(own[positions[i]], own.dim + 1, to);
      }
    });
  }
  group_.exchange(outgoing_, incoming_);
}

// Copies the tile's own points, and then its candidates' points, into thread-local memory.
template <class T>
Rows<T> DistributedEngine<T>::gather_points(Candidates& tile, const Address* addresses) const {
  const Rows<T> own = points_.all();
  const Rows<T> out{per_thread<Aligned<T>, Address>().at_least((kTile + tile.count) * own.stride),
                    nodes_, own.dim, own.stride};
  std::int32_t* rows = per_thread<Aligned<std::int32_t>, Address>().at_least(tile.count + kUnroll);
  std::copy_n(own[partition_.local(tile.first)], kTile * own.stride, out.first);
  std::fill_n(out[kTile], tile.count * own.stride, T(0));
  for (std::int64_t i = 0; i < tile.count; ++i) {
    rows[i] = static_cast<std::int32_t>(kTile + i);
    copy_row(row_in<T>(incoming_[addresses[i].rank], addresses[i].index, own.dim + 1), own.dim + 1,
             out[kTile + i]);
  }
  std::fill_n(rows + tile.count, kUnroll, 0);
  tile.first_row = 0;
  tile.rows = rows;
  return out;
}

template <class T>
void DistributedEngine<T>::compute(Run& run, const Epoch& epoch, const Rows<T>* whole) const {
  const NoInterrupt holds_scratch;
  const Address* address = run.addresses.data();
  run.loss = 0;
  for (Candidates tile : run.tiles) {
    const Rows<T> points = whole != nullptr ? *whole : gather_points(tile, address);
    T* force = per_thread<Aligned<T>, Run>().at_least((tile.count + kUnroll) * points.stride);
    run.loss += kernels_.forces(points, tile, epoch.objective, force);
    for (std::int64_t i = 0; i < tile.count; ++i, ++address, force += points.stride) {
      copy_row(force, points.dim, row_in<T>(outgoing_[address->rank], address->index, points.dim));
    }
  }
}

template <class T>
void DistributedEngine<T>::add(std::span<const std::int64_t> wave, std::int64_t begin,
                               std::int64_t end) const {
  struct Sender {
    const std::uint32_t* counts;
    std::span<const std::uint32_t> positions;
    std::size_t next = 0;
  };
  std::vector<Sender> senders;
  senders.reserve(received_.size());
  for (Packet request : received_) {
    senders.push_back(
        {request.take_list<std::uint32_t>().data(), request.take_list<std::uint32_t>()});
  }
  const Rows<T> sums = points_.sums();
  std::vector<std::uint32_t> mine;  // a run's gradients for this thread's rows
  for (const std::int64_t first : wave) {
    const std::uint32_t rank = partition_.owner(first * kTile);
    Sender& from = senders[rank];
    const auto positions = from.positions.subspan(from.next, *from.counts++);
    const T* forces = row_in<T>(incoming_[rank], from.next, sums.dim);
    from.next += positions.size();
    mine.resize(std::max(mine.size(), positions.size()));
    std::size_t count = 0;
    for (std::uint32_t i = 0; i < positions.size(); ++i) {
      mine[count] = i;
      count +=
          static_cast<std::uint64_t>(positions[i] - begin) < static_cast<std::uint64_t>(end - begin)
              ? 1U
              : 0U;
    }
    for (std::size_t k = 0; k < count; ++k) {
      __builtin_prefetch(sums[positions[mine[std::min(k + kRowsAhead, count - 1)]]]);
      add_row(forces + mine[k] * sums.dim, sums.dim, sums[positions[mine[k]]]);
    }
  }
}

template class DistributedEngine<float>;
template class DistributedEngine<double>;

}  // namespace spiraltorch::tiles
