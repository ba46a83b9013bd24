#include "train/ranks/distribution.hpp"

#include <array>

#include "base/json.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/dist/communicator.hpp"
#include "spiraltorch/tensor/detail.hpp"

namespace spiraltorch {
namespace train {
namespace {

constexpr const char* kGenerators = "generators";  // metadata key for each rank's seed and block
constexpr const char* kFirstGenerators = "first_generators";  // the same at the epoch's start
using Generators = std::vector<std::array<std::uint64_t, 2>>;

std::string residual_name(std::size_t rank, std::string_view parameter) {
  return text("residual/", rank, '/', parameter);
}

void add_ranks(Packets all, nn::StateFile& file) {
  Generators generators, first_generators;
  for (Packet& from : all) {
    const auto [seed, block] = from.take<PhiloxState>();
    if (from.take<bool>()) {
      const auto first = from.take<PhiloxState>();
      first_generators.push_back({first.seed, first.block});
    }
    while (!from.is_read()) {
      std::string name = residual_name(generators.size(), from.take_text());
      file.tensors.emplace_back(std::move(name), take_tensor(from));
    }
    generators.push_back({seed, block});
  }
  file.metadata.emplace(kGenerators, Json(generators).dump());
  if (first_generators.size() == generators.size()) {
    file.metadata.emplace(kFirstGenerators, Json(first_generators).dump());
  }
}

Generators generators_in(const nn::StateFile& file, const char* key) {
  const auto found = file.metadata.find(key);
  if (found == file.metadata.end()) return {};
  try {
    return Json::parse(found->second).get<Generators>();
  } catch (const JsonError& error) {
    throw FormatError("resume", text(key, ": got ", error.what(), ", expected each rank's"));
  }
}

}  // namespace

void put_tensor(Packet& packet, const Tensor& x) {
  packet.put(x.defined());
  if (!x.defined()) return;
  packet.put(x.sizes());
  const detail::Mark mark = detail::mark_of(x);
  packet.put(mark.content);
  packet.put(mark.space);
  packet.put(x.host().get(), static_cast<std::size_t>(x.size()));
}

Tensor take_tensor(Packet& packet) {
  if (!packet.take<bool>()) return {};
  const auto sizes = packet.take<Sizes>();
  const detail::Mark mark{packet.take<detail::Content>(), packet.take<detail::RecordedSpace>()};
  Tensor out = detail::marked(detail::empty_tensor(sizes, {}), mark);
  std::copy_n(packet.take<float>(static_cast<std::size_t>(out.size())), out.size(),
              static_cast<float*>(out.buffer()->native()));
  return out;
}

std::shared_ptr<distributed::Group> Distribution::group() const {
  auto out = chosen ? chosen : distributed::current_group();
  if (out && out->transport() != nullptr) return out;
  return options.compression || !residuals.empty() ? distributed::Communicator().group() : nullptr;
}

void Distribution::write_checkpoint(nn::StateFile& file, std::optional<PhiloxState> first_generator,
                                    bool together, const std::function<void()>& write) const {
  auto ranks = group();
  if (!ranks) return write();
  if (!together || ranks->is_closed() || ranks->has_failed()) {
    if (ranks->ranks() > 1 && !residuals.empty()) {
      warn_model(
          "[checkpoint] the other ranks' parts are missing: the residuals of their gradient "
          "compression are not saved");
    }
    ranks = distributed::Communicator().group();
  }
  ranks->together("checkpoint", "", [&] {
    Packets out = ranks->empty_packets(), in;
    out.front().put(rng_state());
    out.front().put(first_generator.has_value());
    if (first_generator) out.front().put(*first_generator);
    for (const auto& [name, residual] : residuals) {
      out.front().put_list(name);
      put_tensor(out.front(), residual);
    }
    ranks->exchange(out, in);
    ranks->alike([&] {
      if (ranks->rank() != 0) return;
      add_ranks(std::move(in), file);
      write();
    });
  });
}

// If there are fewer ranks than when the file was written, a rank takes over the residuals of
// several former ranks.
RankState Distribution::take_own(nn::StateFile& file, const nn::NamedParameters& all) const {
  const auto ranks = group();
  const auto own = static_cast<std::size_t>(ranks ? ranks->rank() : 0);
  const auto count = static_cast<std::size_t>(ranks ? ranks->ranks() : 1);
  const Generators stored = generators_in(file, kGenerators);
  const Generators first = generators_in(file, kFirstGenerators);
  RankState out;
  if (own < stored.size()) out.generator = {stored[own][0], stored[own][1]};
  if (own < first.size()) out.first_generator = {first[own][0], first[own][1]};
  std::map<std::string, Tensor> left(file.tensors.begin(), file.tensors.end());
  for (std::size_t rank = 0; rank < stored.size(); ++rank) {
    for (const auto& [name, parameter] : all) {
      const auto found = left.extract(residual_name(rank, name));
      if (found.empty()) continue;
      check_same_shape("resume", found.key(), found.mapped().shape(), parameter.shape());
      if (rank % count == own) out.residuals[name] += found.mapped();
    }
  }
  file.tensors.assign(left.begin(), left.end());
  return out;
}

}  // namespace train

std::string distributed::AboveBand::repr() const {
  return text("AboveBand(density=", density, ", warmup_steps=", warmup_steps, ')');
}

std::string distributed::Traffic::repr() const {
  return text("Traffic(bytes_sent=", bytes_sent, ", bytes_saved=", bytes_saved,
              ", buckets=", buckets, ", overlapped_buckets=", overlapped_buckets, ')');
}

}  // namespace spiraltorch
