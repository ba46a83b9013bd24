#include "train/ranks/shares.hpp"

#include <set>
#include <utility>

#include "data/deal.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "train/ranks/distribution.hpp"
#include "train/step.hpp"

namespace spiraltorch::train {

Share::Share(distributed::Group& group, const EpochSource& source, bool shard)
    : group_(group),
      source_(source),
      is_dealt_(shard && !(source.loader() && data::is_shard(*source.loader()))) {}

std::int64_t Share::steps_of(std::int64_t batches) const {
  return is_dealt_ ? (batches + group_.ranks() - 1) / group_.ranks() : batches;
}

NextBatch Share::pass(std::int64_t epoch, std::int64_t done) const {
  const auto& loader = source_.loader();
  group_.agree(!is_dealt_ ? "batches of its own"
               : loader   ? text(data::order_of(*loader), "a loader's epoch ", epoch)
                          : "batches without a loader");
  const data::Deal deal = is_dealt_ ? data::Deal{done + group_.rank(), group_.ranks()}
                                    : data::Deal{done / group_.ranks(), 1};
  if (loader)
    return [own = data::dealt(*loader, deal).at_epoch(epoch)]() mutable { return own.next(); };
  return [all = source_.next_epoch(), deal, others = deal.first]() mutable -> std::optional<Batch> {
    for (std::int64_t i = std::exchange(others, deal.every - 1); i > 0; --i) {
      if (!all()) return {};
    }
    return all();
  };
}

NextBatch Share::next_epoch(std::int64_t done) const {
  const auto& loader = source_.loader();
  const auto epoch = static_cast<std::int64_t>(loader ? loader->epoch() : 0);
  if (loader) loader->set_epoch(epoch + 1);
  return pass(epoch, done);
}

std::string Share::advice() const {
  std::optional<Sample> first;
  if (is_dealt_ && source_.loader()) first = data::first_sample(*source_.loader());
  if (is_dealt_ && !source_.loader() && source_.num_batches()) first = source_.for_evaluation()();
  Packet own;
  if (first)
    own.put(checksum_of(first->input) + static_cast<std::uint64_t>(known_batches(source_)));
  std::set<std::uint64_t> kinds;
  for (Packet& from : group_.gather(own)) {
    if (!from.is_read()) kinds.insert(from.take<std::uint64_t>());
  }
  if (kinds.size() < 2) return {};
  return text(
      "[distribute] batches: got data that differ between the ranks, and each rank takes one batch "
      "in ",
      group_.ranks(), ". Give all ranks the same data, or call distribute with shard false");
}

void Share::each_output(DeviceId device, nn::Module& module, bool with_inputs,
                        const VisitOutput& visit) const {
  const NoGrad guard;
  const auto visit_all = [&](const Tensor& output, const Batch& batch) {
    return visit_ranks(group_, output, batch, with_inputs,
                       [&](const Tensor& other, const Batch& its) {
                         const Tensor here = brought_to(other, device);
                         visit(here, beside(here, its.input, its));
                       });
  };
  const std::function<NextBatch()> start = [this] { return pass(0, 0); };
  each_output_on(device, module, EpochSource(start), visit_all);
  while (visit_all({}, {})) continue;
}

bool visit_ranks(distributed::Group& group, const Tensor& output, const Batch& batch,
                 bool with_inputs, const VisitOutput& visit) {
  Packet own;
  if (output.defined()) {
    const Tensor input = with_inputs ? batch.input : Tensor::empty(batch.input.rows(), 0);
    for (const Tensor& x : {output, input, batch.target, batch.weight.value_or(Tensor())})
      put_tensor(own, x);
  }
  Packets all = group.gather(own);
  std::erase_if(all, std::mem_fn(&Packet::is_read));
  for (Packet& from : all) {
    const Tensor other = take_tensor(from);
    Batch its{take_tensor(from), take_tensor(from), take_tensor(from)};
    if (!its.weight->defined()) its.weight.reset();
    group.same([&] { visit(other, its); });
  }
  return !all.empty();
}

}  // namespace spiraltorch::train
