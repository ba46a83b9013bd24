// Non-blocking TCP sockets.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace spiraltorch::system {

/// If a socket cannot be created, it is not open, and `error` has the reason.
class Socket {
 public:
  Socket() = default;
  Socket(Socket&& other) noexcept : number_(std::exchange(other.number_, -1)) {}
  Socket& operator=(Socket&& other) noexcept {
    std::swap(number_, other.number_);
    return *this;
  }
  ~Socket();

  /// An empty host means every address of this machine, and port 0 any free one.
  [[nodiscard]] static Socket listen(const std::string& host, int port, std::string& error);
  /// Connects to a host, waiting at most one second for each of its addresses.
  [[nodiscard]] static Socket connect(const std::string& host, int port, std::string& error);
  /// Blocks until a socket can be read or can accept a connection, or until the timeout.
  static void wait(std::span<const Socket* const> sockets, int milliseconds);

  [[nodiscard]] bool is_open() const noexcept { return number_ >= 0; }
  [[nodiscard]] int port() const;
  [[nodiscard]] Socket accept() const;
  /// Appends up to 64 KiB of received bytes. Returns false once the peer has closed.
  [[nodiscard]] bool read(std::string& to) const;
  /// Sends as much as possible without blocking, and removes that from `bytes`.
  void write(std::string& bytes) const;

 private:
  explicit Socket(int number);
  int number_ = -1;
};

/// The addresses at which other machines may reach this one.
[[nodiscard]] std::vector<std::string> own_addresses();

}  // namespace spiraltorch::system
