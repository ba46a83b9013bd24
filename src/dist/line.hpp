// The control connections between ranks.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/json.hpp"
#include "system/socket.hpp"

namespace spiraltorch::distributed {

/// A connection that carries one JSON value per line. Invalid input closes it.
class Line {
 public:
  Line() = default;
  explicit Line(system::Socket socket) : socket_(std::move(socket)) {}

  [[nodiscard]] const system::Socket& socket() const noexcept { return socket_; }
  [[nodiscard]] bool is_open() const noexcept { return socket_.is_open(); }
  void close() { *this = {}; }

  void say(const Json& message) {
    if (!is_open()) return;
    unsent_ += message.dump({.repair = true}) + '\n';
    socket_.write(unsent_);
  }

  /// Returns the next message, if one has arrived.
  [[nodiscard]] std::optional<Json> hear() {
    constexpr std::size_t kLongest = 1 << 16;
    if (!is_open()) return {};
    socket_.write(unsent_);
    if (heard_.find('\n') == std::string::npos) {
      if (heard_.size() > kLongest || !socket_.read(heard_)) close();
    }
    const std::size_t end = heard_.find('\n');
    if (end == std::string::npos) return {};
    try {
      Json out = Json::parse(std::string_view(heard_).substr(0, end));
      heard_.erase(0, end + 1);
      return out;
    } catch (const JsonError&) {
      close();
      return {};
    }
  }

 private:
  system::Socket socket_;
  std::string heard_, unsent_;
};

}  // namespace spiraltorch::distributed
