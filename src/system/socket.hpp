#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace spiraltorch::system {

/// A TCP socket whose reads and writes never wait. A socket that cannot be made is not open, and
/// `error` says why.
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
  /// Waits a second at most for each address of the host.
  [[nodiscard]] static Socket connect(const std::string& host, int port, std::string& error);
  /// Until one of them has something to read or to accept, or the time is over.
  static void wait(std::span<const Socket* const> sockets, int milliseconds);

  [[nodiscard]] bool is_open() const noexcept { return number_ >= 0; }
  [[nodiscard]] int port() const;
  [[nodiscard]] Socket accept() const;
  /// Appends what has come, up to 64 KiB. False once the other side has closed.
  [[nodiscard]] bool read(std::string& to) const;
  /// Sends what the system takes, and removes that from `bytes`.
  void write(std::string& bytes) const;

 private:
  explicit Socket(int number);
  int number_ = -1;
};

/// Where other machines may reach this one.
[[nodiscard]] std::vector<std::string> own_addresses();

}  // namespace spiraltorch::system
