// The rendezvous of a new process group. Rank 0 listens at an endpoint, and the other ranks connect
// with its token. Rank 0 checks that all run the same release and back end, and sends them NCCL's
// id. The connections then serve as control channels.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "dist/line.hpp"
#include "dist/transport.hpp"

namespace spiraltorch::distributed {

/// The address at which rank 0 listens, and the token that it requires of every client.
struct Endpoint {
  std::vector<std::string> hosts{};
  int port = 0;
  std::string token{};

  [[nodiscard]] std::string text() const;
  [[nodiscard]] static std::optional<Endpoint> of(std::string_view text);
};

/// Opens rank 0's listening socket. Sets the endpoint's port if it has none.
[[nodiscard]] system::Socket listen_at(Endpoint& endpoint);
[[nodiscard]] std::string random_token();
[[nodiscard]] bool is_loopback(const std::string& host);

struct Rendezvous {
  static constexpr const char* kNoAddress = "it has left no address";

  Seat seat;
  double timeout = 0;
  std::string kind;  ///< release and back end, which all ranks must share
  std::string id{};  ///< NCCL's id, which rank 0 sends to the other ranks
  /// Connections indexed by rank. Rank 0 has one to every other rank, the others only to rank 0.
  std::vector<Line> lines{};

  /// On rank 0, waits until all other ranks have connected.
  void host(const system::Socket& listener, const std::string& token);
  /// On ranks other than 0, retries until rank 0 accepts the connection. `endpoint` is called
  /// before each attempt. If it never returns an endpoint, the error includes `reason`.
  void join(const std::function<std::optional<Endpoint>()>& endpoint,
            std::string reason = kNoAddress);
};

}  // namespace spiraltorch::distributed
