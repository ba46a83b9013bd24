#include "train/ranks/shares.hpp"

#include <set>
#include <utility>

#include "data/batch_sharding.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "tensor/checksum.hpp"
#include "train/batch.hpp"
#include "train/ranks/distribution.hpp"

namespace spiraltorch::train {

Share::Share(distributed::Group& group, const EpochSource& source, bool shard,
             std::string_view name)
    : group_(group),
      source_(source),
      name_(name),
      is_sharded_(shard && !(source.loader() && data::is_shard(*source.loader()))) {}

NextBatch Share::pass(std::int64_t epoch, std::int64_t done) const {
  const auto& loader = source_.loader();
  group_.agree(!is_sharded_ ? "batches of its own"
               : loader     ? text(data::describe_order(*loader), "a loader's epoch ", epoch)
                            : "batches without a loader");
  const data::BatchSharding sharding =
      is_sharded_ ? data::BatchSharding{done + group_.rank(), group_.ranks()}
                  : data::BatchSharding{done / group_.ranks(), 1};
  if (loader) {
    DataLoader peeked = *loader;
    compare_data(data::peek_sample(peeked));
    return [own = data::shard_batches(peeked, sharding).at_epoch(epoch)]() mutable {
      return own.next();
    };
  }
  const NextBatch all = source_.next_epoch();
  std::optional<Batch> first = all();
  compare_data(first);
  return [all, first, sharding, has_begun = false]() mutable {
    std::optional<Batch> batch = has_begun ? all() : std::exchange(first, {});
    for (std::int64_t i = has_begun ? sharding.every - 1 : sharding.first; i > 0 && batch; --i)
      batch = all();
    has_begun = true;
    return batch;
  };
}

NextBatch Share::next_epoch(std::int64_t done) const {
  const auto& loader = source_.loader();
  const auto epoch = static_cast<std::int64_t>(loader ? loader->epoch() : 0);
  if (loader) loader->set_epoch(epoch + 1);
  return pass(epoch, done);
}

void Share::compare_data(const std::optional<Sample>& first) const {
  const auto& loader = source_.loader();
  Packet own;
  const std::uint64_t checksum = first ? checksum_of(first->input) : 0;
  own.put(checksum);
  own.put_list(text(checksum, loader ? data::describe_order(*loader) : ""));
  // Send the source's length, or -1 if it is unknown, as for a file before its first pass.
  own.put<std::int64_t>(!loader                       ? source_.num_batches().value_or(-1)
                        : loader->known_num_batches() ? loader->num_samples().value()
                                                      : -1);
  std::set<std::uint64_t> first_rows;
  std::set<std::string> kinds;
  std::set<std::int64_t> lengths;
  for (Packet& from : group_.gather(own)) {
    first_rows.insert(from.take<std::uint64_t>());
    kinds.emplace(from.take_text());
    lengths.insert(from.take<std::int64_t>());
  }
  lengths.erase(-1);
  if (is_sharded_ && (kinds.size() > 1 || lengths.size() > 1)) {
    return warn_data(text(
        "[distribute] ", name_,
        ": got data that differ between the ranks, and each rank takes one batch in ",
        group_.ranks(),
        ". Give all ranks the same data in the same order, or call distribute with shard false"));
  }
  if (!loader || !data::is_shard(*loader)) return;
  group_.same([&] {
    if (std::ssize(kinds) == group_.ranks()) return;
    fail(Errc::invalid_value, "distribute",
         text(name_,
              ": got the same shard on several ranks. Give each rank its own, as in "
              "shard(comm.rank, comm.world_size), or leave out shard"));
  });

  // Each host may have a stream of its own, which its ranks divide.
  if (first_rows.size() > 1 && lengths.empty()) {
    warn_data(text("[distribute] ", name_,
                   ": got streams that begin with different rows. If they are one query, its "
                   "shards overlap: sort it"));
  }
}

void Share::evaluate(DeviceId device, nn::Module& module,
                     const std::function<Outcome(const Tensor&, const Batch&)>& measure,
                     bool with_inputs, const VisitOutcome& visit) const {
  const NoGrad guard;
  const auto visit_all = [&](const Tensor& output, const Batch& batch) {
    const auto own = [&] { return output.defined() ? measure(output, batch) : Outcome{}; };
    return visit_ranks(group_, own, with_inputs, visit);
  };
  const std::function<NextBatch()> start = [&] { return pass(0, 0); };
  each_output_on(device, module, EpochSource(start), visit_all);
  while (visit_all({}, {})) continue;
}

bool visit_ranks(distributed::Group& group, const std::function<Outcome()>& own, bool with_inputs,
                 const VisitOutcome& visit) {
  Packets all = group.gather_results([&](Packet& out) {
    const auto [output, batch, loss] = own();
    if (!output.defined()) return;
    const Tensor input =
        with_inputs ? batch.input : Tensor::empty(detail::sample_count(batch.input), 0);
    for (const Tensor& x : {output, input, batch.target, batch.weight.value_or(Tensor())})
      put_tensor(out, x);
    out.put(loss);
    out.put_list(batch.lengths ? batch.lengths->lengths() : std::vector<std::int64_t>());
  });
  std::erase_if(all, std::mem_fn(&Packet::is_read));
  for (Packet& from : all) {
    Outcome one{take_tensor(from),
                {take_tensor(from), take_tensor(from), take_tensor(from)},
                from.take<double>()};
    if (!one.batch.weight->defined()) one.batch.weight.reset();
    if (const auto lengths = from.take_list<std::int64_t>(); !lengths.empty()) {
      one.batch.lengths = std::vector(lengths.begin(), lengths.end());
    }
    group.same([&] { visit(one); });
  }
  return !all.empty();
}

}  // namespace spiraltorch::train
