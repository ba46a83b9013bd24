#include "system/socket.hpp"

#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <memory>
#include <system_error>

namespace spiraltorch::system {
namespace {

using Addresses = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

Addresses addresses_of(const std::string& host, int port, std::string& error) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int code = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
  if (code != 0) error = ::gai_strerror(code);
  return {found, ::freeaddrinfo};
}

void set_option(int socket, int level, int name, int value) {
  (void)::setsockopt(socket, level, name, &value, sizeof value);
}

}  // namespace

Socket::Socket(int number) : number_(number) {
  if (!is_open()) return;
  (void)::fcntl(number, F_SETFD, FD_CLOEXEC);
  (void)::fcntl(number, F_SETFL, O_NONBLOCK);
  set_option(number, IPPROTO_TCP, TCP_NODELAY, 1);
}

Socket::~Socket() {
  if (is_open()) (void)::close(number_);
}

Socket Socket::listen(const std::string& host, int port, std::string& error) {
  if (host.empty()) {
    Socket both = listen("::", port, error);
    return both.is_open() ? std::move(both) : listen("0.0.0.0", port, error);
  }
  const Addresses all = addresses_of(host, port, error);
  for (const addrinfo* a = all.get(); a != nullptr; a = a->ai_next) {
    Socket out(::socket(a->ai_family, SOCK_STREAM, 0));
    set_option(out.number_, SOL_SOCKET, SO_REUSEADDR, 1);
    if (a->ai_family == AF_INET6) set_option(out.number_, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (::bind(out.number_, a->ai_addr, a->ai_addrlen) == 0 &&
        ::listen(out.number_, SOMAXCONN) == 0) {
      return out;
    }
    error = std::generic_category().message(errno);
  }
  return {};
}

Socket Socket::connect(const std::string& host, int port, std::string& error) {
  const Addresses all = addresses_of(host, port, error);
  for (const addrinfo* a = all.get(); a != nullptr; a = a->ai_next) {
    Socket out(::socket(a->ai_family, SOCK_STREAM, 0));
    int code = ::connect(out.number_, a->ai_addr, a->ai_addrlen) == 0 ? 0 : errno;
    if (code == EINPROGRESS) {
      pollfd one{out.number_, POLLOUT, 0};
      socklen_t size = sizeof code;
      code = ETIMEDOUT;
      if (::poll(&one, 1, 1000) > 0) (void)::getsockopt(one.fd, SOL_SOCKET, SO_ERROR, &code, &size);
    }
    if (code == 0) return out;
    error = std::generic_category().message(code);
  }
  return {};
}

void Socket::wait(std::span<const Socket* const> sockets, int milliseconds) {
  std::vector<pollfd> all;
  all.reserve(sockets.size());
  for (const Socket* socket : sockets) all.push_back({socket->number_, POLLIN, 0});
  (void)::poll(all.data(), static_cast<nfds_t>(all.size()), milliseconds);
}

int Socket::port() const {
  sockaddr_in6 address{};  // the port has the same place in both families
  socklen_t size = sizeof address;
  (void)::getsockname(number_, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

Socket Socket::accept() const { return Socket(::accept(number_, nullptr, nullptr)); }

bool Socket::read(std::string& to) const {
  std::array<char, 65536> bytes;
  const ssize_t count = ::recv(number_, bytes.data(), bytes.size(), 0);
  if (count > 0) to.append(bytes.data(), static_cast<std::size_t>(count));
  return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
}

void Socket::write(std::string& bytes) const {
  if (bytes.empty()) return;
  const ssize_t count = ::send(number_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (count > 0) bytes.erase(0, static_cast<std::size_t>(count));
}

std::vector<std::string> own_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, ::freeifaddrs);
  std::vector<std::string> out;
  for (const ifaddrs* a = first; a != nullptr; a = a->ifa_next) {
    if (a->ifa_addr == nullptr || (a->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP) continue;
    const int family = a->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    char host[NI_MAXHOST];
    if (::getnameinfo(a->ifa_addr, size, host, sizeof host, nullptr, 0, NI_NUMERICHOST) != 0)
      continue;
    if (!std::string_view(host).starts_with("fe80")) out.emplace_back(host);  // skip link-local
  }
  return out;
}

}  // namespace spiraltorch::system
