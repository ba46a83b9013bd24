#include <cmath>

#include "world.hpp"

TEST_CASE("dist: collectives give what their definitions say, on the host and on the device") {
  const auto& comm = world();
  const std::int64_t p = comm.world_size();
  for (const st::DeviceId device : {st::DeviceId{}, comm.device()}) {
    const auto of = [&](double rank, double times = 1) {
      return Tensor::from_fn(
                 2 * p, 301,
                 [=](auto i, auto j) { return times * (static_cast<double>(i - j) + 2 * rank); })
          .to(device);
    };
    const auto last = static_cast<double>(p - 1);
    for (const auto& [op, expected] : {std::pair{"sum", of(last / 2, last + 1)},
                                       {"mean", of(last / 2)},
                                       {"max", of(last)},
                                       {"min", of(0)}}) {
      Tensor x = of(comm.rank());
      const Tensor block = comm.reduce_scatter(x, op);
      CHECK(block.device() == device);
      CHECK(same_bits(block, expected.to({}).slice({2 * comm.rank(), 2 * comm.rank() + 2}, {})));
      comm.all_reduce(x, op);
      CHECK(same_bits(x, expected));
    }
    Tensor x = of(comm.rank());
    const Tensor all = comm.all_gather(x).to({});
    for (int r = 0; r < p; ++r)
      CHECK(same_bits(all.slice({2 * p * r, 2 * p * (r + 1)}, {}), of(r)));
    comm.broadcast(x, comm.world_size() - 1);
    CHECK(same_bits(x, of(last)));
  }
  comm.barrier();
}

TEST_CASE("dist: every rank gets the same bytes, and a NaN of any") {
  const auto& comm = world();
  for (const char* op : {"sum", "max", "min"}) {
    for (const std::int64_t cols : {20, 100'000}) {
      Tensor x = Tensor::randn(1, cols, comm.rank());
      x.set(0, comm.rank(), std::nan(""));
      x.set(0, -1, comm.rank() == 0 ? -0.0 : 0.0);
      comm.all_reduce(x, op);
      for (int r = 0; r <= comm.world_size(); ++r)
        CHECK(std::isnan(x.at(0, r)) == (r < comm.world_size()));
      CHECK(same_bits(comm.all_gather(x).row(0), x));
    }
  }
}

TEST_CASE("dist: split makes groups that work concurrently") {
  const auto& comm = world();
  const auto half = comm.split(comm.rank() % 2);
  CHECK(half.rank() == comm.rank() / 2);
  std::vector<float> expected;
  for (int r = comm.rank() % 2; r < comm.world_size(); r += 2)
    expected.push_back(static_cast<float>(r));
  CHECK(half.all_gather(Tensor::full(1, 1, comm.rank())).data() == expected);
  {
    const st::distributed::Scope scope(half);
    CHECK(st::distributed::current().group() == half.group());
  }
  CHECK(st::distributed::current().group() == comm.group());
  half.close();
  check_fails(Errc::device, {"closed"}, [&] { half.barrier(); });
  comm.barrier();
}

TEST_CASE("dist: bad arguments leave the group whole") {
  const auto& comm = world();
  Tensor x(1, 2), none;
  check_error(Errc::invalid_value, [&] { comm.all_reduce(x, "product"); });
  check_error(Errc::invalid_value, [&] { comm.broadcast(x, comm.world_size()); });
  check_error(Errc::empty_input, [&] { comm.all_reduce(none); });
  check_error(Errc::invalid_value, [&] { (void)comm.split(-1); });
  check_error(Errc::invalid_value, [] { st::distributed::init(); });
  if (comm.world_size() > 1)
    check_error(Errc::shape_mismatch, [&] { (void)comm.reduce_scatter(x); });
  CHECK(comm.all_gather(Tensor::empty(2, 0)).rows() == 2 * comm.world_size());
}
