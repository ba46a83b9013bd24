#include "serve/http.hpp"

#define CPPHTTPLIB_LISTEN_BACKLOG 1024
#define CPPHTTPLIB_HEADER_MAX_LENGTH 131072  // so that `Connection`'s limits apply first
#define CPPHTTPLIB_HEADER_MAX_COUNT 128
#define CPPHTTPLIB_MAX_LINE_LENGTH 131072
#define httplib spiraltorch_httplib  // a program may link another version of its own
#include <httplib.h>

#include <charconv>
#include <chrono>
#include <condition_variable>
#include <list>
#include <mutex>
#include <system_error>
#include <thread>

#include "base/json.hpp"
#include "base/small_letters.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/parallel.hpp"

// cpp-httplib parses requests and writes responses. Connections are managed here, because its own
// loop limits neither their number nor the time that a whole request may take, and ends at the
// first connection that cannot be accepted.
namespace spiraltorch::serve {
namespace {

namespace net = httplib::detail;
using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr int kKeepAliveSeconds = 75;  // above the 60 s for which load balancers reuse a connection
constexpr double kIdlePoll = 0.1;      // seconds between polls of an idle connection
constexpr std::int64_t kMaxHeaderBytes = 65536;
constexpr int kMaxHeaders = 100;
constexpr std::size_t kLargeBody = 1024;
constexpr double kMinBytesPerSecond = 1e5;  // the minimum read speed for a long response

// A counting semaphore whose slots are held by the returned pointers.
class Slots {
 public:
  explicit Slots(std::int64_t count) : free_(count) {}
  // Acquires a slot, or returns null if none becomes free in time.
  [[nodiscard]] std::shared_ptr<void> take(Seconds timeout) {
    std::unique_lock lock(mutex_);
    ++waiting_;
    const bool found = freed_.wait_for(lock, timeout, [this] { return free_ > 0; });
    --waiting_;
    if (!found) return nullptr;
    --free_;
    return {this, [](Slots* self) { self->release(); }};
  }
  [[nodiscard]] bool is_contended() {
    const std::lock_guard lock(mutex_);
    return waiting_ > free_;
  }

 private:
  void release() {
    const std::lock_guard lock(mutex_);
    ++free_;
    freed_.notify_one();
  }
  std::mutex mutex_;
  std::condition_variable freed_;
  std::int64_t free_, waiting_ = 0;
};

// A thread for each connection, so that none waits in a queue behind an idle one.
class ConnectionThreads {
 public:
  explicit ConnectionThreads(std::int64_t most) : most_(most) {}
  bool enqueue(std::function<void()> serve) {
    running_.remove_if([](Running& one) {
      if (one.done) one.thread.join();
      return !one.thread.joinable();
    });
    if (std::ssize(running_) >= most_) return false;
    Running& one = running_.emplace_back();
    try {
      one.thread = std::thread([&one, serve = std::move(serve)] {
        serve();
        one.done = true;
      });
    } catch (const std::system_error&) {
      running_.pop_back();
      return false;
    }
    return true;
  }
  void join() {
    for (Running& one : running_) one.thread.join();
  }

 private:
  struct Running {
    std::thread thread;
    std::atomic<bool> done{false};
  };
  std::list<Running> running_;
  std::int64_t most_;
};

// A socket with a deadline and a byte limit for each request. Once either is exceeded, `read`
// reports the end of the stream, and `violation` holds the HTTP status.
class Connection final : public httplib::Stream {
 public:
  Connection(socket_t socket, double timeout) : socket_(socket), timeout_(timeout) {
    net::set_nonblocking(socket, true);
    httplib::set_socket_opt(socket, IPPROTO_TCP, TCP_NODELAY, 1);
#ifdef TCP_NOTSENT_LOWAT  // a large send buffer would extend the deadline of a stalled client
    httplib::set_socket_opt(socket, IPPROTO_TCP, TCP_NOTSENT_LOWAT, 65536);
#endif
  }
  // Closing with unread input would reset the connection before the client has read its error.
  ~Connection() override {
    constexpr int kNoMoreWrites = 1;  // SHUT_WR, and SD_SEND on Windows
    ::shutdown(socket_, kNoMoreWrites);
    const auto end = Clock::now() + Seconds(1);
    while (is_last && Clock::now() < end && receive(kIdlePoll) > 0) begin_ = end_;
    net::close_socket(socket_);
  }

  // Waits up to `seconds` for input. Returns the bytes buffered, or -1 if the client has closed.
  ssize_t receive(double seconds) {
    if (is_readable()) return end_ - begin_;
    if (!wait(net::select_read, seconds)) return 0;
    begin_ = 0;
    end_ = net::read_socket(socket_, buffer_.data(), buffer_.size(), 0);
    return end_ > 0 ? end_ : -1;
  }
  void begin_request() {
    began_ = Clock::now();
    allowance = kMaxHeaderBytes;
    status = violation = 0;
    has_headers = false;
    lines_ = 0;
    line_.clear();
    line_read_ = 0;
    headers_.clear();
  }
  // Restores the headers as they were sent, since some versions of cpp-httplib percent-decode them.
  void begin_body(httplib::Request& in) {
    for (const auto& [name, value] : headers_) in.headers.erase(name);
    for (const auto& [name, value] : headers_) in.headers.emplace(name, value);
    has_headers = true;
    is_chunked_ = small_letters(in.get_header_value("Transfer-Encoding")).ends_with("chunked");
    chunk_left_ = 0;
  }
  [[nodiscard]] double elapsed() const { return Seconds(Clock::now() - began_).count(); }

  ssize_t read(char* to, size_t size) override {
    if (status != 0) return -1;  // do not wait for a body that is not needed
    if (has_headers && line_read_ == line_.size()) {
      if (!is_chunked_) return read_bytes(to, size);
      if (chunk_left_ > 0) return read_chunk(to, size);
      read_chunk_size();
    } else if (line_read_ == line_.size()) {
      read_line();
    }
    const size_t count = line_.copy(to, size, line_read_);
    line_read_ += count;
    return static_cast<ssize_t>(count);
  }
  // Socket buffers hide how much a client has read. So the write timeout starts only when a client
  // that reads at kMinBytesPerSecond would have read everything sent so far.
  ssize_t write(const char* from, size_t size) override {
    all_read_ = std::max<decltype(all_read_)>(all_read_, Clock::now());
    for (size_t sent = 0; sent < size;) {
      ssize_t more = net::send_socket(socket_, from + sent, size - sent, 0);
      if (more <= 0 &&
          wait(net::select_write, timeout_ + Seconds(all_read_ - Clock::now()).count())) {
        more = net::send_socket(socket_, from + sent, size - sent, 0);
      }
      if (more <= 0) return -1;
      sent += static_cast<size_t>(more);
      all_read_ += Seconds(static_cast<double>(more) / kMinBytesPerSecond);
    }
    return static_cast<ssize_t>(size);
  }
  bool is_readable() const override { return begin_ < end_; }
  bool wait_readable() const override { return true; }
  bool wait_writable() const override { return true; }
  void get_remote_ip_and_port(std::string& ip, int& port) const override {
    net::get_remote_ip_and_port(socket_, ip, port);
  }
  void get_local_ip_and_port(std::string&, int&) const override {}
  socket_t socket() const override { return socket_; }
  time_t duration() const override { return 0; }

  std::shared_ptr<void> slot;  // null beyond the limit of connections
  std::int64_t allowance = 0;
  int status = 0, violation = 0;
  bool has_headers = false, has_unread_body = false, is_last = false;

 private:
  ssize_t read_bytes(char* to, size_t size) {
    const ssize_t ready = is_readable() ? end_ - begin_ : receive(timeout_ - elapsed());
    if (ready == 0) violation = 408;
    if (allowance <= 0 && violation == 0) violation = has_headers ? 413 : lines_ == 1 ? 414 : 431;
    if (ready < 0 || violation != 0) return 0;
    const ssize_t count = std::min(ready, static_cast<ssize_t>(size));
    std::copy_n(buffer_.data() + begin_, count, to);
    begin_ += count;
    allowance -= count;
    return count;
  }
  // Drops the Accept and Range headers: no route uses them, and the library rejects valid values.
  void read_line() {
    for (bool is_unused = true; is_unused;) {
      if (++lines_ > kMaxHeaders + 2) violation = 431;
      fill_line();
      const std::string name = small_letters(line_.substr(0, 7));
      is_unused = lines_ > 1 && (name == "accept:" || name.starts_with("range:")) &&
                  line_.find_first_of("\r\n") == line_.size() - 2;
    }
    if (lines_ > 1 && line_.ends_with("\r\n")) keep_header({line_.data(), line_.size() - 2});
  }
  void keep_header(std::string_view line) {
    line.remove_prefix(line.rfind('\n') + 1);  // the library skips lines that end without CR
    line = line.substr(0, line.find_last_not_of(" \t") + 1);
    const std::size_t colon = line.find(':');
    if (colon == line.npos) return;
    const std::size_t value = std::min(line.find_first_not_of(" \t", colon + 1), line.size());
    headers_.emplace_back(line.substr(0, colon), line.substr(value));
  }
  void fill_line() {
    line_.clear();
    line_read_ = 0;
    for (char c = 0; !line_.ends_with("\r\n") && read_bytes(&c, 1) > 0;) line_ += c;
  }
  // Parses a chunk size, accepting only hexadecimal digits (RFC 9112, section 7.1). Some versions
  // of cpp-httplib also accept signs.
  void read_chunk_size() {
    fill_line();
    std::uint64_t size = 0;
    const auto [end, error] = std::from_chars(line_.data(), line_.data() + line_.size(), size, 16);
    if (violation == 0 &&
        (error == std::errc::result_out_of_range || std::cmp_greater(size, allowance)))
      violation = 413;
    const bool is_valid = error == std::errc() &&
                          std::string_view("; \t\r").find(*end) != line_.npos &&
                          line_.find_first_of("\r\n") == line_.size() - 2;
    if (violation == 0 && !is_valid) violation = 400;
    if (violation != 0) line_.clear();
    is_chunked_ = size > 0;  // trailers follow the last chunk
    chunk_left_ = size + 2;  // with its line break
  }
  ssize_t read_chunk(char* to, size_t size) {
    const ssize_t count = read_bytes(to, std::min<std::uint64_t>(size, chunk_left_));
    chunk_left_ -= static_cast<std::uint64_t>(count);
    return count;
  }
  bool wait(ssize_t (*select)(socket_t, time_t, time_t), double seconds) const {
    const auto micro = static_cast<time_t>(seconds * 1e6);
    return seconds > 0 && select(socket_, micro / 1000000, micro % 1000000) > 0;
  }

  socket_t socket_;
  double timeout_;
  Clock::time_point began_{};
  std::chrono::time_point<Clock, Seconds> all_read_{};
  std::string line_;  // the current line of the head, or a chunk's size line
  std::vector<std::pair<std::string, std::string>> headers_;  // as they were sent
  bool is_chunked_ = false;
  std::uint64_t chunk_left_ = 0;
  size_t line_read_ = 0;
  int lines_ = 0;
  std::array<char, 16384> buffer_{};
  ssize_t begin_ = 0, end_ = 0;
};

thread_local Connection* current = nullptr;  // the library does not pass the stream to handlers

// Sets the socket options. cpp-httplib's default, SO_REUSEPORT, would let two servers share a port
// without an error.
void claim_port(socket_t socket) {
#ifdef _WIN32
  httplib::set_socket_opt(socket, SOL_SOCKET, SO_EXCLUSIVEADDRUSE, 1);
#else
  httplib::set_socket_opt(socket, SOL_SOCKET, SO_REUSEADDR, 1);
#endif
}

socket_t accept_client(socket_t listening) {
#ifdef SOCK_CLOEXEC
  return ::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC);
#else
  return ::accept(listening, nullptr, nullptr);
#endif
}

// "GET http://example.org/path" is "GET /path" with that Host (RFC 9112, section 3.2.2).
void resolve_absolute_target(httplib::Request& in) {
  const std::string start = small_letters(in.target.substr(0, 8));
  if (!start.starts_with("http://") && start != "https://") return;
  const std::size_t host = in.path.find('/') + 2, path = in.path.find('/', host);
  in.headers.erase("Host");
  in.set_header("Host", in.path.substr(host, path - host));
  in.path = path == std::string::npos ? "/" : in.path.substr(path);
}

std::string error_body(const std::string& message) {
  return Json{{"error", message}}.dump({.repair = true});
}

class HttpListener final : public Listener, httplib::Server {
 public:
  HttpListener(const ServerOptions& options, Callbacks callbacks)
      : options_(options), callbacks_(std::move(callbacks)) {
    set_socket_options(claim_port);
    set_keep_alive_timeout(kKeepAliveSeconds).set_keep_alive_max_count(1000000000);
    set_payload_max_length(static_cast<size_t>(options.max_body));
    set_pre_routing_handler([this](const httplib::Request& in, httplib::Response& out) {
      if (in.method == "POST" && callbacks_.post_paths.contains(in.path)) {
        return HandlerResponse::Unhandled;
      }
      answer(in, out, nullptr);
      return HandlerResponse::Handled;
    });
    for (const std::string& path : callbacks_.post_paths) {  // no other path reaches their regexes
      Post(path, [this](const httplib::Request& in, httplib::Response& out,
                        const httplib::ContentReader& reader) { answer(in, out, &reader); });
    }
    set_error_handler([this](const auto& in, auto& out) { explain(in, out); });
    set_post_routing_handler([this](const auto& in, auto& out) { finish(in, out); });

    port_ = static_cast<int>(options.port);
    if (port_ == 0) port_ = bind_to_any_port(options.host);
    if (port_ < 0 || (options.port != 0 && !bind_to_port(options.host, port_))) {
      fail(Errc::io, "Server",
           text("cannot listen on ", options.host, " port ", options.port,
                ": the port is in use or privileged, or the address is not this machine's"));
    }
    net::set_nonblocking(svr_sock_, true);
    acceptor_ = std::thread([this] { accept_clients(); });
  }
  ~HttpListener() override {
    stopping_ = true;
    net::shutdown_socket(svr_sock_);  // wakes the acceptor
    acceptor_.join();
    net::close_socket(svr_sock_);
    threads_.join();
  }
  [[nodiscard]] int port() const override { return port_; }

 private:
  // Keeps running after errors, since most concern one connection or a temporary shortage.
  void accept_clients() {
    for (int logged = 0; !stopping_;) {
      if (net::select_read(svr_sock_, 0, static_cast<time_t>(kIdlePoll * 1e6)) == 0) continue;
      const socket_t client = accept_client(svr_sock_);
      const int error = errno;
      if (client != INVALID_SOCKET) {
        logged = 0;
        if (threads_.enqueue([this, client] { process_and_close_socket(client); })) continue;
        net::close_socket(client);
      } else if (!stopping_ && error != EAGAIN && error != EINTR) {
        if (std::exchange(logged, error) != error) {
          callbacks_.log("cannot accept a connection: " + std::generic_category().message(error));
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
      }
    }
  }

  bool process_and_close_socket(socket_t socket) override {
    Connection connection(socket, options_.timeout);
    current = &connection;
    connection.slot = connections_.take(Seconds(3 * kIdlePoll));
    std::string client;
    int client_port = 0;
    connection.get_remote_ip_and_port(client, client_port);
    const std::function<void(httplib::Request&)> prepare = [&](httplib::Request& in) {
      connection.begin_body(in);
      in.ranges.clear();  // range requests and WebSockets are not supported
      in.headers.erase("Upgrade");
      resolve_absolute_target(in);
      connection.has_unread_body =
          in.get_header_value("Content-Length", "0") != "0" || in.has_header("Transfer-Encoding");
      connection.allowance += 2 * options_.max_body;  // with room for the framing of chunks
    };
    try {
      for (bool closed = false; !closed && await_request(connection);) {
        connection.begin_request();
        if (!process_request(connection, client, client_port, "", 0, false, closed, prepare)) break;
        closed = closed || connection.is_last;
      }
    } catch (const std::exception&) {  // out of memory: only this connection is lost
      return false;
    }
    return true;
  }

  bool await_request(Connection& connection) {
    for (double idle = 0; idle < kKeepAliveSeconds; idle += kIdlePoll) {
      if (const ssize_t ready = connection.receive(kIdlePoll); ready != 0) return ready > 0;
      if (stopping_ || !connection.slot || connections_.is_contended()) break;
    }
    return false;
  }

  std::string read_body(const httplib::Request& in, httplib::Response& out,
                        const httplib::ContentReader* reader) const {
    std::string body;
    if (reader == nullptr || !current->has_unread_body) return body;
    if (std::cmp_greater(in.get_header_value_u64("Content-Length"), options_.max_body)) {
      throw HttpError(413, reason(413));
    }
    const bool is_whole = (*reader)([&](const char* bytes, size_t size) {
      body.append(bytes, size);
      return true;
    });
    const int status = current->violation != 0 ? current->violation : std::max(out.status, 400);
    if (!is_whole || current->violation != 0) throw HttpError(status, reason(status));
    current->has_unread_body = false;
    return body;
  }

  // A request that has to wait is dropped once its client has left. A client that has only stopped
  // sending looks the same, so it is told to try again.
  std::shared_ptr<void> wait_for_core() {
    std::shared_ptr<void> core = cores_.take(Seconds(0));
    while (!core) {
      core = cores_.take(Seconds(kIdlePoll));
      if (!net::is_socket_alive(current->socket())) {
        throw HttpError(503, "the client closed its connection while the server was busy");
      }
    }
    return core;
  }

  void answer(const httplib::Request& in, httplib::Response& out,
              const httplib::ContentReader* reader) {
    std::shared_ptr<void> core;
    const auto take_turn = [&] {
      if (!core) core = wait_for_core();
    };
    const auto body = [&] {
      std::string bytes = read_body(in, out, reader);
      if (bytes.size() > kLargeBody) take_turn();
      return bytes;
    };
    const auto header = [&in](const char* name) { return in.get_header_value(name); };
    Response response;
    try {
      if (!current->slot && in.path != "/healthz") throw HttpError(503, reason(503));
      callbacks_.answer(
          {in.method, in.path, {in.params.begin(), in.params.end()}, header, body, take_turn},
          response);
    } catch (const HttpError& error) {
      response = {error.status, error_body(error.what()), "application/json", response.headers};
    }
    out.status = response.status;
    if (in.method == "HEAD") out.set_header("Accept-Ranges", "none");
    if (!response.body.empty()) out.set_content(std::move(response.body), response.type);
    for (const auto& [name, value] : response.headers) out.set_header(name, value);
  }

  // Sets the status and message of errors that the library detects, all of which it reports as 400.
  void explain(const httplib::Request& in, httplib::Response& out) const {
    if (!out.body.empty()) return;
    if (current->violation != 0) {
      out.status = current->violation;
    } else if (in.version == "HTTP/1.1" && in.path.empty()) {  // an unknown method
      out.status = 405;
      out.set_header("Allow", "GET, HEAD, POST, OPTIONS");
    }
    out.set_content(error_body(reason(out.status)), "application/json");
  }

  void finish(const httplib::Request& in, httplib::Response& out) const {
    current->status = out.status;
    out.set_header("X-Content-Type-Options", "nosniff");
    if (out.status == 503) out.set_header("Retry-After", "1");
    current->is_last = stopping_ || !current->slot || out.status >= 400 || current->has_unread_body;
    if (current->is_last && out.headers.erase("Keep-Alive") > 0)
      out.set_header("Connection", "close");
    callbacks_.record({in.remote_addr, in.method, in.path, out.status, current->elapsed()});
  }

  [[nodiscard]] std::string reason(int status) const {
    if (status == 408) return text("the request took longer than ", options_.timeout, " seconds");
    if (status == 413) return text("the body is larger than ", options_.max_body, " bytes");
    if (status == 503) return "the server has too many connections: try again";
    return httplib::status_message(status);
  }

  const ServerOptions& options_;
  Callbacks callbacks_;
  Slots connections_{options_.max_connections}, cores_{thread_count()};
  // Up to 256 connections beyond `max_connections` get status 503; any further ones are closed.
  ConnectionThreads threads_{options_.max_connections + 256};
  std::atomic<bool> stopping_{false};
  int port_ = 0;
  std::thread acceptor_;
};

}  // namespace

std::unique_ptr<Listener> open_listener(const ServerOptions& options, Callbacks callbacks) {
  return std::make_unique<HttpListener>(options, std::move(callbacks));
}

void require_http() {}

Fields parse_form(const std::string& body) {
  httplib::Params fields;
  net::parse_query_text(body, fields);
  return {fields.begin(), fields.end()};
}

}  // namespace spiraltorch::serve
