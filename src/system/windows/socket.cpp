#include "system/socket.hpp"

// Only groups of several ranks need sockets, and their communication libraries do not exist for
// Windows.
namespace spiraltorch::system {

Socket::~Socket() = default;

Socket Socket::listen(const std::string&, int, std::string& error) {
  error = "Windows runs one rank alone";
  return {};
}

Socket Socket::connect(const std::string& host, int port, std::string& error) {
  return listen(host, port, error);
}

void Socket::wait(std::span<const Socket* const>, int) {}
int Socket::port() const { return 0; }
Socket Socket::accept() const { return {}; }
bool Socket::read(std::string&) const { return false; }
void Socket::write(std::string&) const {}
std::vector<std::string> own_addresses() { return {}; }

}  // namespace spiraltorch::system
