#include "train/ranks/replica.hpp"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "base/checksum.hpp"
#include "base/non_copyable.hpp"
#include "nn/modes.hpp"
#include "nn/parameter_history.hpp"
#include "nn/preprocessing.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/poincare_batch_norm.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/ops/rank.hpp"
#include "spiraltorch/tensor/autograd.hpp"
#include "tensor/checksum.hpp"
#include "tensor/early_gradients.hpp"
#include "train/batch.hpp"
#include "train/default_step/options.hpp"
#include "train/ranks/batch_sums.hpp"

namespace spiraltorch::train {
namespace {

constexpr std::int64_t kLargestBucket = std::int64_t{1} << 32;  // bytes: indices have 32 bits

std::size_t bytes_in(const Tensor& x) { return static_cast<std::size_t>(x.size()) * sizeof(float); }

Tensor piece_of(const Tensor& flat, std::size_t offset, const Tensor& like) {
  const Tensor out = Tensor::empty(like.rows(), like.cols(), flat.device());
  copy_bytes(*flat.buffer(), offset, *out.buffer(), 0, bytes_in(out));
  return brought_to(out, like.device());
}

// Within its scope, ranks with equal seeds draw different dropout masks.
class OwnRandomNumbers : NonCopyable {
 public:
  explicit OwnRandomNumbers(int rank)
      : salt_(static_cast<std::uint64_t>(rank) * 0x9E3779B97F4A7C15U) {
    turn();
  }
  ~OwnRandomNumbers() { turn(); }

 private:
  void turn() const {
    const PhiloxState now = rng_state();
    set_rng_state({now.seed ^ salt_, now.block});
  }
  std::uint64_t salt_;
};

// Returns the module's parameters in reverse, as a backward pass reaches them, followed by the
// optimiser's other parameters.
nn::NamedParameters in_backward_order(const nn::Module& module, const optim::Optimizer* optimizer) {
  nn::NamedParameters out = all_parameters(module, optimizer);
  std::reverse(out.begin(), out.begin() + std::ssize(module.named_parameters()));
  return out;
}

// Strips the address from the repr of a user's class, since it differs between processes.
std::string portable(const std::string& repr) { return repr.substr(0, repr.find(" at 0x")); }

std::string settings_of(const ModuleTrainer::State& state) {
  const TrainerOptions& o = state.options;
  const distributed::DistributeOptions& d = state.ranks.options;
  std::string out =
      text("a trainer at step ", state.step, '\n',
           o.optimizer != nullptr ? o.optimizer->repr() : "no optimizer", '\n',
           o.scheduler != nullptr ? portable(o.scheduler->repr()) : "no scheduler", "\nclip_norm ",
           o.clip_norm ? text(*o.clip_norm) : "none", "\nfallback_learning_rate ",
           o.fallback_learning_rate ? text(*state.fallback_rate) : "none", "\ndefault_step ",
           o.default_step ? "true" : "false", "\nbucket_bytes ", d.bucket_bytes, '\n',
           d.compression ? d.compression->repr() : "no compression", '\n');
  if (o.optimizer == nullptr) return out;
  for (const optim::ParamGroup& g : o.optimizer->param_groups()) {
    out += text(g.params.size(), " parameters with lr ", g.lr, " and weight_decay ", g.weight_decay,
                '\n');
  }
  const optim::OptimizerState retained = o.optimizer->state();
  std::uint64_t moments = 0;
  for (const auto& slots : retained.slots) {
    for (const auto& [name, x] : slots) moments += checksum_of(x);
  }
  return text(out, "an optimizer after ", retained.step, " steps, whose state has the checksum ",
              moments, '\n');
}

// Resynchronises the ranks' random generators if they began equal. Ranks draw different amounts of
// numbers, but a program may rely on equal generators for shuffling.
void keep_generators_equal(Packets& all) {
  std::set<std::pair<std::uint64_t, std::uint64_t>> starts;
  std::uint64_t end = 0;
  for (Packet& from : all) {
    const auto [seed, block] = from.take<PhiloxState>();
    starts.emplace(seed, block);
    end = std::max(end, from.take<std::uint64_t>());
  }
  if (starts.size() == 1) set_rng_state({rng_state().seed, std::max(end, rng_state().block)});
}

// Checks that all ranks have the same table encoding. Encodings fitted to each rank's own rows
// would number classes and scale columns differently.
void check_encodings(distributed::Group& group, const nn::Module& module) {
  const nn::Preprocessing& stored = nn::PreprocessingAccess::of(module);
  Packet own;
  own.put(nn::Preprocessing::hash_of(stored.table) ^ nn::Preprocessing::hash_of(stored.classes));
  std::set<std::uint64_t> kinds;
  for (Packet& from : group.gather(own)) kinds.insert(from.take<std::uint64_t>());
  kinds.erase(0);  // a rank sends 0 if it has not loaded the module's file
  group.same([&] {
    require(
        kinds.size() < 2, Errc::invalid_value, "distribute",
        "table: got classes or encodings of columns that differ between the ranks, expected the "
        "same. Call from_table with the same rows and seed on every rank, and take a part by the "
        "loader's shard(rank, world_size)");
  });
}

std::vector<std::shared_ptr<nn::PoincareBatchNorm>> frozen_batch_norms(const nn::Module& module) {
  std::vector<std::shared_ptr<nn::PoincareBatchNorm>> out;
  for (const nn::ModulePtr& part : module.descendants()) {
    const auto norm = std::dynamic_pointer_cast<nn::PoincareBatchNorm>(part);
    if (norm != nullptr && !norm->weight().requires_grad() && !norm->bias().requires_grad()) {
      out.push_back(norm);
    }
  }
  return out;
}

bool follows_batches(const nn::PoincareBatchNorm& norm) {
  const auto followed = norm.metadata().find(nn::kFollowedVariance);
  return followed != norm.metadata().end() &&
         followed->second == to_text(double{norm.running_variance().item()});
}

void add_rank(StepResult& sum, const StepResult& one, double share) {
  sum.rows += one.rows;
  if (!one.energy) return;
  const BandEnergy before = sum.energy.value_or(BandEnergy{});
  sum.energy = {before.above + share * one.energy->above, before.here + share * one.energy->here,
                before.beneath + share * one.energy->beneath};
}

}  // namespace

Buckets::Buckets(distributed::Group& group, Distribution& kept,
                 const nn::NamedParameters& parameters, const Tables::Identities& tables)
    : group_(group), kept_(kept), tables_(group, kept, parameters, tables) {
  const std::int64_t room = std::min(kept.options.bucket_bytes, kLargestBucket) / 4;
  for (const auto& [name, parameter] : parameters) {
    if (!parameter.requires_grad() || tables.contains(parameter.identity()) ||
        !by_leaf_.emplace(parameter.identity(), entries_.size()).second)
      continue;
    if (buckets_.empty() || buckets_.back().size + parameter.size() > room) {
      buckets_.push_back({.first = entries_.size()});
    }
    Bucket& last = buckets_.back();
    entries_.push_back(
        {name, parameter, buckets_.size() - 1, static_cast<std::size_t>(4 * last.size)});
    last.end = entries_.size();
    last.size += parameter.size();
    if (kept.options.compression && !std::in_range<std::int32_t>(last.size)) {
      fail(Errc::unsupported, "distribute",
           text("parameter '", name, "': got ", last.size,
                " entries, expected fewer than 2^31 to compress"));
    }
  }
}

void Buckets::sum(const Tensor& output, const Tensor& gradient, double share, bool compresses,
                  bool pools_sums) {
  const NoGrad guard;
  share_ = share;
  compresses_ = compresses;
  pools_sums_ = pools_sums;
  sent_ = 0;
  for (Bucket& bucket : buckets_) bucket.missing = bucket.end - bucket.first;
  std::exception_ptr refusal;  // rethrown after the other ranks have received their buckets
  const auto backward = [&] {
    tables_.weigh(share);
    if (!output.requires_grad()) return;
    const auto wants = [this](const Tensor& leaf) { return by_leaf_.contains(leaf.identity()); };
    detail::backward_by_leaf(output, gradient.scale(share),
                             {wants, std::bind_front(&Buckets::take, this)});
  };
  try {
    pools_sums ? with_pooled_sums(group_, ops::SumsOverRanks::Pass::backward, backward)
               : backward();
  } catch (const InvalidArgument&) {
    refusal = std::current_exception();
  }
  for (; sent_ < buckets_.size(); ++sent_) {
    const auto transfer = transfer_of(buckets_[sent_]);
    if (on_the_way_.valid()) on_the_way_.get();
    transfer();
  }
  Packets all = group_.gather_results([&](Packet& own) {
    if (refusal) std::rethrow_exception(refusal);
    for (const Entry& entry : entries_) {
      own.put(entry.is_present);
      if (entry.parameter.tape() != nullptr || !entry.parameter.grad()) continue;
      fail(Errc::unsupported, "train_epoch",
           text("parameter '", entry.name,
                "': got a gradient of an inner backward pass after its "
                "bucket had left, expected bucket_bytes that hold the whole module"));
    }
    tables_.put(own);
  });
  for (Packet& from : all) {
    for (Entry& entry : entries_) {
      entry.is_present |= from.take<bool>();
    }
  }
  tables_.sum(all);
  group_.same([&] {
    for (Bucket& bucket : buckets_) deliver(bucket);
  });
}

// The last bucket is sent without a thread, since no computation is left to overlap with.
void Buckets::take(const Tensor& leaf, const Tensor& gradient) {
  Entry& entry = entries_[by_leaf_.at(leaf.identity())];
  entry.gradient = gradient;
  --buckets_[entry.bucket].missing;
  if (pools_sums_) return;
  for (; sent_ + 1 < buckets_.size() && buckets_[sent_].missing == 0; ++sent_) {
    auto transfer = transfer_of(buckets_[sent_]);
    on_the_way_ = std::async(std::launch::async, [before = std::move(on_the_way_),
                                                  transfer = std::move(transfer)]() mutable {
      if (before.valid()) before.get();
      transfer();
    });
    ++kept_.traffic.overlapped_buckets;
  }
}

// Packs a bucket's gradients into one column, including any that a loss left in the parameters
// before the backward pass.
Tensor Buckets::pack(const Bucket& bucket) {
  const DeviceId device = entries_[bucket.first].parameter.device();
  Tensor flat = Tensor::empty(bucket.size, 1, device);
  for (Entry& entry : entries_of(bucket)) {
    Tensor sum;
    const auto add = [&](const Tensor& part) {
      sum = sum.defined() ? sum + brought_to(part, device) : brought_to(part, device);
    };
    if (entry.gradient.defined()) add(std::exchange(entry.gradient, {}));
    if (const auto earlier = entry.parameter.grad()) add(earlier->scale(share_));
    if (const auto due = kept_.residuals.find(entry.name); due != kept_.residuals.end()) {
      if (due->second.shape() == entry.parameter.shape()) add(due->second);
    }
    entry.parameter.zero_grad();
    entry.is_present = sum.defined();
    if (!entry.is_present) sum = Tensor(entry.parameter.size(), 1, {.device = device});
    copy_bytes(*sum.buffer(), 0, *flat.buffer(), entry.offset, bytes_in(sum));
  }
  return flat;
}

std::function<void()> Buckets::transfer_of(Bucket& bucket) {
  const Tensor flat = pack(bucket);
  const DeviceId memory = group_.memory();
  const std::int64_t ranks = group_.ranks(), whole = 8 * bucket.size * (ranks - 1) / ranks;
  ++kept_.traffic.buckets;
  if (!compresses_) {
    kept_.traffic.bytes_sent += whole;
    bucket.values = brought_to(flat, memory);
    return [this, &bucket] {
      group_.reduce(bucket.values.buffer(), static_cast<std::size_t>(bucket.size),
                    distributed::Fold::sum);
    };
  }
  const auto k = static_cast<std::int64_t>(
      std::ceil(kept_.options.compression->density * static_cast<double>(bucket.size)));
  kept_.traffic.bytes_sent += 8 * k * (ranks - 1);
  kept_.traffic.bytes_saved += whole - 8 * k * (ranks - 1);
  // NaN counts as the largest entry, so it is always sent and every rank rejects the step.
  const IndexTensor above =
      topk(flat.abs().reshape(1, -1), k, {.sorted = false, .nan = NanPolicy::largest}).indices;
  const Tensor chosen = ops::index_select(flat, above);
  bucket.rest = ops::index_add(flat, above, -chosen);
  bucket.values = Tensor::empty(k * ranks, 1, memory);
  bucket.places = IndexTensor::empty(k * ranks, 1, ElementType::i32, memory);
  return [this, &bucket, k, places = above.to(memory), values = brought_to(chosen, memory)] {
    group_.gather(places.buffer(), bucket.places.buffer(), static_cast<std::size_t>(k));
    group_.gather(values.buffer(), bucket.values.buffer(), static_cast<std::size_t>(k));
  };
}

// Passes the summed gradients to the parameters. A tape validates the sum as it would the gradient
// of a single process.
void Buckets::deliver(Bucket& bucket) {
  const DeviceId device = entries_[bucket.first].parameter.device();
  Tensor sum = brought_to(std::exchange(bucket.values, {}), device);
  if (compresses_)
    sum = ops::index_add(Tensor(bucket.size, 1, {.device = device}), bucket.places.to(device), sum);
  for (Entry& entry : entries_of(bucket)) {
    if (!entry.is_present) continue;
    const Tensor gradient = piece_of(sum, entry.offset, entry.parameter);
    if (entry.parameter.tape() == nullptr) {
      entry.parameter.set_grad(gradient);
    } else {
      entry.parameter.backward(gradient);
    }
  }
}

void Buckets::commit() {
  kept_.residuals.clear();
  if (!compresses_) return;
  for (Bucket& bucket : buckets_) {
    const Tensor rest = std::exchange(bucket.rest, {});
    for (const Entry& entry : entries_of(bucket)) {
      if (entry.is_present)
        kept_.residuals[entry.name] = piece_of(rest, entry.offset, entry.parameter);
    }
  }
}

// Converts the targets to one-hot probabilities, for which the loss is a mean over rows, whatever
// the class weights.
std::optional<Batch> as_mean_over_rows(const nn::Loss& loss, const Batch& batch) {
  const std::span<const double> of_classes = class_weights_of(loss, batch);
  if (of_classes.empty()) return {};
  const std::vector<float> classes = batch.target.data();
  std::vector<float> ones(classes.size() * of_classes.size());
  for (std::size_t i = 0; i < classes.size(); ++i)
    ones[i * of_classes.size() + static_cast<std::size_t>(classes[i])] = 1;
  Batch out = batch;
  out.target = Tensor(std::ssize(classes), std::ssize(of_classes), std::span<const float>(ones),
                      {.requires_grad = false, .device = batch.target.device()});
  return out;
}

std::string settings_of(std::int64_t epochs, bool validates, const FitOptions& options) {
  std::string out = text(epochs, " epochs\n", validates ? "a" : "no", " validation\nmetrics");
  for (const auto& metric : options.metrics) out += text(" '", metric->name(), '\'');
  const auto& e = options.early_stopping;
  if (!e) return out + "\nno early stopping";
  return text(out, "\nearly stopping on '", e->monitor, "' with patience ", e->patience,
              ", min_delta ", e->min_delta, e->restore_best ? ", restore_best" : "", ", mode ",
              to_text(e->mode));
}

std::string settings_of(const RoundtableSchedule* schedule) {
  return schedule != nullptr ? schedule->repr() : "no schedule";
}

Replica::Replica(distributed::Group& group, ModuleTrainer::State& state, const nn::Module& module)
    : group_(group),
      state_(state),
      module_(module),
      parameters_(in_backward_order(module, state.options.optimizer.get())) {}

void Replica::synchronise(const nn::Loss* loss) const {
  const DeviceId home = state_.home_of(module_), gpu = group_.memory();
  nn::StateDict all = module_.named_buffers();
  all.insert(all.end(), parameters_.begin(), parameters_.end());
  std::string facts =
      text(settings_of(state_), loss != nullptr ? portable(loss->repr()) : "no loss", '\n',
           distributed::arithmetic_of(home));
  for (const auto& [name, x] : all) {
    facts +=
        text('\'', name, "' of ", to_text(x.shape()), x.requires_grad() ? "" : ", not trained");
    if (const auto p = nn::Parameter::of(x); p && curvature_of(p->manifold()) != 0) {
      facts += text(std::holds_alternative<Lorentz>(p->manifold()) ? ", hyperboloid" : "",
                    ", curvature ", curvature_of(p->manifold()),
                    p->tape() ? text(", tape's rate ", p->tape()->learning_rate()) : "");
    }
    facts += '\n';
  }
  check_encodings(group_, module_);
  group_.agree(facts);
  group_.alike([&] {
    if (home.type != gpu.type || home == gpu) return;
    fail(Errc::device, "distribute",
         text("the module is on ", to_text(home), ": move it to the communicator's device ",
              to_text(gpu)));
  });
  take_first(all);
  take_first_histories();
}

// Copies what rank 0's steps depend on beside the values.
void Replica::take_first_histories() const {
  const auto tape_of = [this](const nn::Parameter& p) {
    return uses_hidden_tapes(state_.options) ? &nn::ensure_step_tape(p) : p.tape().get();
  };
  Packet own;
  for (const auto& [name, parameter] : parameters_) {
    if (group_.rank() > 0) break;
    const Hypergrad* tape = tape_of(parameter);
    const detail::TapeUse use = tape != nullptr ? detail::use_of(*tape) : detail::TapeUse{};
    own.put(tape != nullptr ? tape->step_count() : std::int64_t{0});
    own.put(use.recent_steps);
    own.put(use.largest_gradient);
    own.put_list(detail::coordinates_text(parameter));
    const nn::RowHistory rows = nn::row_history(parameter);
    put_tensor(own, rows.roots);
    own.put(rows.steps);
    own.put(rows.entry);
  }
  Packets all = group_.gather(own);
  if (group_.rank() == 0) return;

  Packet& first = all.front();
  for (const auto& [name, parameter] : parameters_) {
    const auto count = first.take<std::int64_t>();
    const detail::TapeUse use{.recent_steps = first.take<std::int64_t>(),
                              .largest_gradient = first.take<double>()};
    if (Hypergrad* tape = tape_of(parameter)) {
      const bool is_unsaturated = detail::use_of(*tape).is_unsaturated;
      tape->set_step_count(count);
      detail::set_use(*tape, {is_unsaturated, use.recent_steps, use.largest_gradient});
    }
    const auto length = first.take<std::uint64_t>();
    detail::set_coordinates_text(parameter, {first.take<char>(length), length});
    nn::set_row_history(parameter,
                        {take_tensor(first), first.take<std::int64_t>(), first.take<double>()});
  }
}

// After the first epoch parameters are equal, so only their checksums are exchanged.
void Replica::take_first(const nn::StateDict& tensors) const {
  const NoGrad guard;
  Packet own;
  for (const auto& [name, x] : tensors) own.put(checksum_of(x));

  // A batch norm that gets rank 0's statistics follows its batches if that of rank 0 does.
  const auto norms = frozen_batch_norms(module_);
  for (const auto& norm : norms) own.put(follows_batches(*norm));

  Packets all = group_.gather(own);
  std::vector<std::pair<Tensor, Tensor>> changes;
  for (auto& [name, x] : tensors) {
    std::set<std::uint64_t> kinds;
    for (Packet& from : all) kinds.insert(from.take<std::uint64_t>());
    if (kinds.size() == 1) continue;
    const Tensor first = brought_to(x, group_.memory()).clone();
    group_.broadcast(first.buffer(), static_cast<std::size_t>(x.size()), 0);
    if (group_.rank() > 0) changes.emplace_back(x, brought_to(first, x.device()));
  }
  const NoInterrupt whole;
  const detail::ModelLock lock(module_, detail::ModelLock::Purpose::write);
  for (auto& [x, first] : changes) x.copy_(first);
  for (const auto& norm : norms) {
    const bool follows = all.front().take<bool>();
    norm->set_metadata(nn::kFollowedVariance,
                       follows ? to_text(double{norm->running_variance().item()}) : std::string());
  }
}

void Replica::end_epoch() const {
  std::string facts;
  for (const auto& [name, x] : parameters_)
    facts += text("parameter '", name, "' with the checksum ", checksum_of(x), " after an epoch\n");
  group_.agree(facts);
  take_first(module_.named_buffers());
}

std::string Replica::describe_buffers() const {
  std::string out = "a step";
  for (const auto& [name, x] : module_.named_buffers()) {
    out += text("\nthe buffer '", name, "' of ", to_text(x.shape()));
  }
  return out;
}

void Replica::share_buffers() const {
  if (const nn::StateDict buffers = module_.named_buffers(); !buffers.empty()) {
    take_first(buffers);
  }
}

std::string Replica::follow_freezing() {
  const auto tables = Tables::find(parameters_, state_.options.optimizer.get(), state_.ranks);
  std::string now;
  for (const auto& [name, x] : parameters_) {
    now += tables.contains(x.identity()) ? 'T' : x.requires_grad() ? '1' : '0';
  }
  if (std::exchange(trained_, now) != now || !buckets_)
    buckets_.emplace(group_, state_.ranks, parameters_, tables);
  return text("requires_grad ", now, ", last parameter first");
}

bool Replica::begin_step(bool has_work) {
  return group_.agree(
      text("a step with the learning rate ", state_.learning_rate(), '\n', follow_freezing()),
      has_work);
}

NextBatch Replica::next_epoch(const EpochSource& source, std::int64_t done) {
  const Share share(group_, source, state_.ranks.options.shard);
  is_sharded_ = share.is_sharded();
  if (done > 0) {
    // With one source per rank, a checkpoint gives only a weak lower bound on each source's number
    // of batches.
    const Position& place = state_.to_finish->place;
    const std::int64_t ranks = group_.ranks();
    const std::int64_t least =
        is_sharded_ ? place.least_batches() : (place.sums.batches + ranks - 1) / ranks;
    const std::int64_t batches = source.num_batches().value_or(least);
    const bool has_enough = group_.agree("a resumed epoch", batches >= least);
    group_.same([&] {
      if (!has_enough) refuse_short_epoch(batches, least);
    });
  }
  return [this, next = share.next_epoch(done)]() mutable -> std::optional<Batch> {
    const std::optional<Batch> own = next ? next() : std::nullopt;
    if (!own) next = nullptr;
    if (!begin_step(own.has_value())) return {};
    return own.value_or(Batch{});
  };
}

Packets Replica::forward_on_all(const std::function<Forward(bool is_repeated)>& forward,
                                const Observe& observe, Forward& own) {
  const PhiloxState start = rng_state();
  Packets all;
  const auto pass = [&](bool is_repeated) {
    own = {};
    all = group_.gather_results([&](Packet& figures) {
      const NoInterrupt whole;
      if (is_repeated) set_rng_state(start);
      const OwnRandomNumbers different(group_.rank());
      const auto work = [&] { own = forward(is_repeated); };
      pools_sums_ ? with_pooled_sums(group_, ops::SumsOverRanks::Pass::forward, work) : work();
      figures.put(start);
      figures.put(rng_state().block);
      figures.put(own.divisor);
      figures.put(own.result);
    });
  };
  const auto mean_loss = [&] {
    Packet part;
    part.put(own.result);
    double total = 0, mass = 0;
    for (Packet& from : group_.gather(part)) {
      const auto result = from.take<StepResult>();
      total += result.mass * result.loss;
      mass += result.mass;
    }
    return total / mass;
  };
  observe != nullptr ? observe({pass, mean_loss, &group_}) : pass(false);
  return all;
}

StepResult Replica::step(const std::function<Forward(bool is_repeated)>& forward,
                         const Observe& observe, Gathered* metrics,
                         const std::function<void(StepResult&)>& update) {
  std::optional<NoInterrupt> without_waits;
  if (group_.ranks() == 1) without_waits.emplace();
  pools_sums_ = observe != nullptr && group_.ranks() > 1 && has_batch_norm(module_);
  Forward own;
  Packets all = forward_on_all(forward, observe, own);
  keep_generators_equal(all);
  std::vector<double> shares;
  double total = 0;
  for (Packet& from : all) total += shares.emplace_back(from.take<double>());
  StepResult sum;
  std::vector<StepResult> results;
  for (std::size_t r = 0; r < all.size(); ++r) {
    results.push_back(all[r].take<StepResult>());
    if (shares[r] > 0) sum.mass += results[r].mass;
    sum.weights.own += results[r].weights.own;
    sum.weights.of_loader += results[r].weights.of_loader;
  }
  sum.weight_factor = state_.sample_weights.factor(sum.weights);
  for (std::size_t r = 0; r < all.size(); ++r) {
    const StepResult& one = results[r];
    if (sum.mass > 0) sum.loss += one.mass / sum.mass * one.loss;
    if (total > 0) shares[r] = (shares[r] > 0 ? shares[r] : one.mass) / total * sum.weight_factor;
    add_rank(sum, one, shares[r]);
    if (is_sharded_ && r > 0 && one.rows > 0) ++sum.dealt_to_others;
  }
  sum.batches = group_.ranks();
  const auto& band = state_.ranks.options.compression;
  const bool compresses = band && state_.step >= band->warmup_steps;
  buckets_->sum(own.output, own.gradient, shares[static_cast<std::size_t>(group_.rank())],
                compresses, pools_sums_);
  if (metrics != nullptr) {
    const auto outcome = [&] { return Outcome{own.output, own.batch}; };
    visit_ranks(group_, outcome, metrics->may_read_inputs(),
                [&](const Outcome& one) { metrics->add(one.output, one.batch); });
  }
  const NoInterrupt whole;
  group_.same([&] { update(sum); });
  buckets_->commit();
  return sum;
}

}  // namespace spiraltorch::train
