#include "world.hpp"

namespace {

struct Learner {
  st::nn::ModulePtr net;
  st::ModuleTrainer trainer;

  static st::nn::ModulePtr network(int seed, st::DeviceId device) {
    st::manual_seed(static_cast<std::uint64_t>(seed));
    auto out =
        st::nn::sequential({st::nn::Linear(5, 8, "a"), st::nn::Tanh(), st::nn::Linear(8, 2, "b")});
    for (auto& parameter : out->parameters()) parameter.move_to(device);
    return out;
  }
  Learner(int seed, st::DeviceId device)
      : net(network(seed, device)),
        trainer({.optimizer = st::optim::SGD(net->parameters(), {.lr = 0.1, .momentum = 0.5}),
                 .clip_norm = 0.7}) {}

  st::History fit(std::int64_t batch, std::vector<std::shared_ptr<st::Callback>> callbacks = {}) {
    const auto data = st::dataset::from_tensors(Tensor::randn(67, 5, 1), Tensor::randn(67, 2, 2));
    return trainer.fit(net, st::nn::MeanSquaredError(), data.shuffle(3).batched(batch), 2,
                       data.batched(30), {.progress = {}, .callbacks = std::move(callbacks)});
  }
  [[nodiscard]] Tensor weights() const {
    std::vector<Tensor> all;
    for (const auto& parameter : net->parameters())
      all.push_back(parameter.detach().to({}).reshape(1, -1));
    return Tensor::cat_cols(all);
  }
};

}  // namespace

TEST_CASE("dist: a training is that of one process with the summed batch") {
  const auto& comm = world();
  Learner one(0, {});
  one.trainer.distribute({});
  const auto expected = one.fit(std::int64_t{4} * comm.world_size()).epochs.back();
  for (const bool small_buckets : {false, true}) {
    Learner all(comm.rank(), comm.device());
    if (small_buckets) all.trainer.distribute(comm, {.bucket_bytes = 80});
    const auto found = all.fit(4).epochs.back();
    CHECK(all.weights().allclose(one.weights(), 0, 1e-6));
    CHECK(same_bits(comm.all_gather(all.weights()).row(0), all.weights()));
    CHECK(found.train.samples == 67);
    CHECK(found.train.batches == expected.train.batches);
    CHECK(found.train.mean_loss == doctest::Approx(expected.train.mean_loss));
    CHECK(found.validation->mean_loss == doctest::Approx(expected.validation->mean_loss));
    if (comm.backend() != "none" && comm.rank() == 0)
      CHECK(all.trainer.traffic().overlapped_buckets ==
            (small_buckets ? 2 * all.trainer.step() : 0));
  }
}

TEST_CASE("dist: a compressed training resumes from a checkpoint deterministically") {
  const auto& comm = world();
  const TemporaryFolder folder;
  const std::string path = of_all_ranks(folder, "half");
  Learner whole(0, comm.device()), resumed(1, comm.device());
  for (Learner* one : {&whole, &resumed})
    one->trainer.distribute(comm, {.compression = st::distributed::AboveBand{0.1, 1}});
  whole.fit(4, {st::after_batch([&](st::FitState& fit) {
              if (fit.trainer.step() == 2) fit.trainer.checkpoint(path);
            })});
  resumed.trainer.resume(path, resumed.net);
  resumed.fit(4);
  CHECK(same_bits(resumed.weights(), whole.weights()));
  // 7 of 66 entries, each with its index.
  CHECK(resumed.trainer.traffic().bytes_sent ==
        (resumed.trainer.step() - 2) * 7 * 8 * (comm.world_size() - 1));
}

// From w = 0 the gradient of (x·w − 1)² is −2x. Inputs of 0 have none, so only the rest travels.
TEST_CASE("dist: compression sends later what it has held back, the largest first") {
  const auto& comm = world();
  if (comm.backend() == "none") return;  // nothing travels
  const auto net =
      st::nn::sequential({st::nn::Linear(4, 1, "w", {.bias = false, .init = st::nn::Init::zeros})});
  for (auto& parameter : net->parameters()) parameter.move_to(comm.device());
  st::ModuleTrainer trainer({.optimizer = st::optim::SGD(net->parameters(), {.lr = 1})});
  trainer.distribute(comm, {.compression = st::distributed::AboveBand{0.25}, .shard = false});
  const auto after = [&](const Tensor& x) {
    trainer.train_epoch(net, st::nn::MeanSquaredError(),
                        st::dataset::from_tensors(x, Tensor::ones(1, 1)));
    return net->parameters().front().detach().to({});
  };
  CHECK(after(Tensor(1, 4, {1, 4, 2, 3})).allclose(Tensor(4, 1, {0, 8, 0, 0})));
  CHECK(after(Tensor(1, 4)).allclose(Tensor(4, 1, {0, 8, 0, 6})));
  CHECK(after(Tensor(1, 4)).allclose(Tensor(4, 1, {0, 8, 4, 6})));
}
