#include "dist/rendezvous.hpp"

#include <algorithm>
#include <list>
#include <random>

#include "base/checksum.hpp"
#include "base/shown.hpp"
#include "dist/wait.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::distributed {
namespace {

constexpr double kHandshakeSeconds = 3;  // seconds for the first message on a new connection

bool has_value(const Json& message, std::string_view key, const Json& value) {
  return message.contains(key) && message.at(key) == value;
}

std::string job_of(const Rendezvous& group) {
  return text(group.seat.ranks, " ranks of ", group.kind);
}

[[noreturn]] void cancel(Rendezvous& group, const std::string& why) {
  for (Line& line : group.lines) line.say({{"error", why}});
  fail(Errc::device, "init", why);
}

// Stores a client's connection under its rank. A client without the token changes nothing.
void admit(Rendezvous& group, Line& client, const Json& hello, const std::string& token) {
  if (!has_value(hello, "token", token)) return client.say({{"known", false}});
  const int rank = hello.at("rank").get<int>();
  const std::string& job = hello.at("job").string();
  client.say({{"known", true}});
  std::string why;
  if (job != job_of(group)) {
    why = text("rank ", rank, ": got ", shown(job), ", expected ", job_of(group), " as on rank 0");
  } else if (rank < 1 || rank >= group.seat.ranks ||
             group.lines[static_cast<std::size_t>(rank)].is_open()) {
    why = text("rank ", rank, " connected twice: every process needs its own rank");
  } else {
    group.lines[static_cast<std::size_t>(rank)] = std::move(client);
    return;
  }
  client.say({{"error", why}});
  cancel(group, why);
}

std::optional<Json> await_reply(Line& line, double seconds) {
  std::optional<Json> out;
  (void)wait_for(seconds, [&] { return (out = line.hear()) || !line.is_open(); });
  return out;
}

// Returns an open connection, or a closed one with the cause in `reason`.
Line try_connect(const Rendezvous& group, const Endpoint& to, std::string& reason) {
  for (const std::string& host : to.hosts) {
    Line line(system::Socket::connect(host, to.port, reason));
    if (line.is_open()) {
      line.say({{"token", to.token}, {"rank", group.seat.rank}, {"job", job_of(group)}});
      const Json answer = await_reply(line, kHandshakeSeconds).value_or(Json());
      if (has_value(answer, "known", true)) return line;
      reason = has_value(answer, "known", false) ? "it has another token"
                                                 : "something else listens there";
    }
    reason = text(host, ", port ", to.port, ": ", reason);
  }
  return {};
}

}  // namespace

std::string Endpoint::text() const {
  return Json{{"hosts", hosts}, {"port", port}, {"token", token}}.dump();
}

std::optional<Endpoint> Endpoint::of(std::string_view text) {
  try {
    const Json all = Json::parse(text);
    return Endpoint{all.at("hosts").get<std::vector<std::string>>(), all.at("port").get<int>(),
                    all.at("token").string()};
  } catch (const JsonError&) {
    return {};
  }
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

system::Socket listen_at(Endpoint& endpoint) {
  const std::string& first = endpoint.hosts.front();
  std::string error;
  auto listener = system::Socket::listen(is_loopback(first) ? first : "", endpoint.port, error);
  if (!listener.is_open()) {
    fail(Errc::device, "init",
         text("port: got ", endpoint.port, " (", error,
              "), expected a free one; SPIRALTORCH_PORT names another"));
  }
  endpoint.port = listener.port();
  return listener;
}

std::string random_token() {
  std::random_device source;
  std::uniform_int_distribution<std::uint64_t> any;
  return hex_digits(any(source)) + hex_digits(any(source));
}

void Rendezvous::host(const system::Socket& listener, const std::string& token) {
  lines.resize(static_cast<std::size_t>(seat.ranks));
  std::list<std::pair<Line, double>> clients;
  const auto is_handled = [&](std::pair<Line, double>& client) {
    const auto hello = client.first.hear();
    try {
      if (hello) admit(*this, client.first, *hello, token);
    } catch (const JsonError&) {
      return true;
    }
    return hello || !client.first.is_open() || seconds_now() > client.second;
  };
  const auto first_missing = [&] {
    return std::find_if_not(lines.begin() + 1, lines.end(), std::mem_fn(&Line::is_open)) -
           lines.begin();
  };
  const bool are_all_here = wait_for(timeout, [&] {
    if (auto socket = listener.accept(); socket.is_open()) {
      clients.emplace_back(Line(std::move(socket)), seconds_now() + kHandshakeSeconds);
    }
    for (Line& line : lines) (void)line.hear();  // a disconnected rank may reconnect
    clients.remove_if(is_handled);
    return first_missing() == seat.ranks;
  });
  if (!are_all_here) {
    cancel(*this, text("rank ", first_missing(), " did not connect within ", timeout, " s: all ",
                       seat.ranks, " ranks must call init"));
  }
  for (Line& line : lines) line.say({{"id", std::vector<std::uint8_t>(id.begin(), id.end())}});
}

void Rendezvous::join(const std::function<std::optional<Endpoint>()>& endpoint,
                      std::string reason) {
  constexpr double kBetweenAttempts = 0.1;
  Line& line = lines.emplace_back();
  for (const double end = seconds_now() + timeout; seconds_now() < end;) {
    if (const auto to = endpoint()) line = try_connect(*this, *to, reason);
    if (wait_for(kBetweenAttempts, [&] { return line.is_open(); })) break;
  }
  if (!line.is_open()) {
    fail(Errc::device, "init", text("rank 0 did not reply within ", timeout, " s (", reason, ")"));
  }
  try {
    const Json answer = await_reply(line, timeout + 1).value_or(Json());
    if (answer.contains("error")) fail(Errc::device, "init", answer.at("error").string());
    const auto bytes = answer.at("id").get<std::vector<std::uint8_t>>();
    id.assign(bytes.begin(), bytes.end());
  } catch (const JsonError&) {
    fail(Errc::device, "init", "rank 0 stopped replying before the group started");
  }
}

}  // namespace spiraltorch::distributed
