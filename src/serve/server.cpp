#include "spiraltorch/serve/server.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdio>
#include <map>
#include <mutex>
#include <thread>
#include <tuple>

#include "base/base64.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "serve/http.hpp"
#include "serve/route.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"
#include "system/process.hpp"

namespace spiraltorch::serve {
namespace {

constexpr std::string_view kDocuments[]{"/", "/metrics", "/openapi.json"};

bool is_loopback(std::string_view host) {
  return host == "localhost" || host == "::1" || host == "[::1]" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

// "example.org" of "example.org:8000".
std::string_view without_port(std::string_view authority) {
  const std::size_t colon = authority.find_last_not_of("0123456789");
  return colon != authority.npos && authority[colon] == ':' ? authority.substr(0, colon)
                                                            : authority;
}

// "example.org:8000" of "https://example.org:8000"; empty for anything but such an origin.
std::string_view authority_of(std::string_view origin) {
  if (!origin.starts_with("http://") && !origin.starts_with("https://")) return {};
  origin.remove_prefix(origin.find('/') + 2);
  return origin.find('/') == origin.npos ? origin : std::string_view();
}

bool is_listed(const std::vector<std::string>& list, std::string_view name) {
  return std::ranges::any_of(list, [name](auto& one) { return small_letters(one) == name; });
}

std::string credentials_of(const std::string& authorization) {
  const std::size_t blank = authorization.find(' ');
  const std::string scheme = small_letters(authorization.substr(0, blank));
  if (scheme == "bearer") return authorization.substr(blank + 1);
  try {
    const std::string pair =
        scheme == "basic" ? decode_base64(authorization.substr(blank + 1)) : "";
    return pair.substr(pair.find(':') + 1);
  } catch (const JsonError&) {
    return {};
  }
}

// `invalid_value` for an address, a token, an origin or a host that is malformed or unsafe.
void check_access_options(const ServerOptions& o) {
  const auto need = [](bool ok, const std::string& message) {
    require(ok, Errc::invalid_value, "Server", message);
  };
  // cpp-httplib before 0.44 decodes %XX in headers, so a token with % would never match.
  const auto is_visible = [](char c) { return c > ' ' && c <= '~' && c != '%'; };
  need(!o.host.empty(), "host: got an empty text, expected an address such as 127.0.0.1");
  need(!o.token || (!o.token->empty() && std::ranges::all_of(*o.token, is_visible)),
       "the token must be printable ASCII without spaces and %, and not empty");
  need(!o.token || !o.no_auth, "a token and no_auth contradict each other: give one of them");
  need(o.token || o.no_auth || is_loopback(o.host),
       text("other machines can reach ", shown(o.host),
            ": set a token (--token-file), or allow anyone with no_auth (--no-auth)"));
  if (o.no_auth && is_loopback(o.host)) warn("no_auth is ignored on a loopback address");
  for (const std::string& origin : o.allow_origins) {
    need(origin == "*" || !authority_of(origin).empty(),
         text("origin: got '", shown(origin), "', expected * or one such as https://example.org"));
  }
  for (const std::string& host : o.allow_hosts) {
    need(!host.empty() && host == without_port(host) && host.find_first_of("/*") == host.npos,
         text("allowed host: got '", shown(host), "', expected a name such as example.org"));
  }
}

// 403 for a foreign Host or Origin header. Adds the CORS headers for an allowed origin.
void check_source(const ServerOptions& options, const Request& request, Response& response,
                  bool allow_loopback_origins) {
  // Against DNS rebinding, by which a web page points its own name at this machine. Health probes
  // use a replica's address, and learn nothing.
  const std::string authority = small_letters(request.header("Host"));
  const std::string_view host = without_port(authority);
  if ((is_loopback(options.host) || !options.allow_hosts.empty()) && !is_loopback(host) &&
      request.path != "/healthz" && !is_listed(options.allow_hosts, host)) {
    throw HttpError(403, text("the host '", shown(host), "' is not allowed: see --allow-host"));
  }
  response.headers.emplace_back("Vary", "Origin");
  const std::string origin = small_letters(request.header("Origin"));
  if (origin.empty() || (!authority.empty() && authority_of(origin) == authority)) return;
  if (!is_listed(options.allow_origins, origin) && !is_listed(options.allow_origins, "*") &&
      !(allow_loopback_origins && is_loopback(without_port(authority_of(origin))))) {
    throw HttpError(403,
                    text("the origin '", shown(origin), "' is not allowed: see --allow-origin"));
  }
  response.headers.emplace_back("Access-Control-Allow-Origin", origin);
  if (request.method != "OPTIONS") return;
  response.headers.emplace_back("Access-Control-Allow-Headers",
                                "Authorization, Content-Type, X-Requested-With");
  response.headers.emplace_back("Access-Control-Max-Age", "600");
}

// 401 unless the request has the token.
void check_token(const std::string& token, const Request& request, Response& response) {
  const std::string given = credentials_of(request.header("Authorization"));
  std::size_t difference = given.size() ^ token.size();  // in a time that reveals no prefix
  for (std::size_t i = 0; i < given.size(); ++i) {
    difference |= static_cast<unsigned char>(given[i] ^ token[i % token.size()]);
  }
  if (difference == 0) return;
  response.headers.emplace_back("WWW-Authenticate", "Basic realm=\"SpiralTorch\"");
  throw HttpError(401, "the token is missing or wrong: send 'Authorization: Bearer TOKEN'");
}

ServerOptions checked(ServerOptions o) {
  const auto within = [](const char* name, auto value, decltype(value) least,
                         decltype(value) most) {
    require(value >= least && value <= most, Errc::invalid_value, "Server",
            text(name, ": got ", value, ", expected ", least, " to ", most));
  };
  within("port", o.port, 0, 65535);
  within("max_body", o.max_body, 1, INT32_MAX);
  within("max_batch", o.max_batch, 1, INT32_MAX);
  within("max_connections", o.max_connections, 1, 65536);
  within("timeout", o.timeout, 0.001, 86400);
  within("reload_interval", o.reload_interval, 0, 86400);
  if (o.host == "localhost") o.host = "127.0.0.1";  // else ::1 would stand in for a port in use
  if (o.host.starts_with('[') && o.host.ends_with(']'))
    o.host = o.host.substr(1, o.host.size() - 2);
  check_access_options(o);
  return o;
}

// A client does not know the library's functions: "[index] unknown node" loses its beginning.
std::string for_client(std::string_view message) {
  return std::string(message.starts_with('[') ? message.substr(message.find(' ') + 1) : message);
}

// Whether a request may ask for more than 1,000 results.
bool is_large(const Json& arguments) {
  constexpr double kFewResults = 1000, kUsualResults = 100;  // of a text, without `k`
  double texts = 1;
  if (const Json* batch = arguments.find("texts")) texts = static_cast<double>(batch->size());
  if (const Json* queries = arguments.find("queries")) {
    texts = static_cast<double>(std::ranges::count(queries->string(), '{'));
  }
  return texts * arguments.value("k", arguments.value("limit", kUsualResults)) > kFewResults;
}

}  // namespace

/// What /metrics shows. Thread-safe.
class Metrics {
 public:
  /// `route` is a literal: a client's own text must never become a label.
  void count(std::string_view route, int status, double seconds) {
    const std::lock_guard lock(mutex_);
    Series& series = routes_[route];
    ++series.statuses[status];
    ++series.count;
    series.seconds += seconds;
    for (std::size_t i = 0; i < kBounds.size(); ++i)
      series.within[i] += seconds <= kBounds[i] ? 1 : 0;
  }

  /// In Prometheus' text format 0.0.4.
  [[nodiscard]] std::string exposition(std::int64_t nodes) const {
    std::string out, name;
    const auto family = [&](const char* suffix, const char* type, const char* help) {
      name = text("spiraltorch_", suffix);
      out += text("# HELP ", name, ' ', help, "\n# TYPE ", name, ' ', type, '\n');
    };
    family("nodes", "gauge", "Nodes of the served hierarchy.");
    out += text(name, ' ', nodes, '\n');
    family("reloads_total", "counter", "Reloads of the files.");
    out += text(name, "{result=\"success\"} ", reloads.load(), '\n');
    out += text(name, "{result=\"failure\"} ", failed_reloads.load(), '\n');
    const std::lock_guard lock(mutex_);
    family("requests_total", "counter", "Answered requests.");
    for (const auto& [route, series] : routes_) {
      for (const auto& [status, count] : series.statuses) {
        out += text(name, "{route=\"", route, "\",status=\"", status, "\"} ", count, '\n');
      }
    }
    family("request_duration_seconds", "histogram", "Time from the first byte to the response.");
    for (const auto& [route, series] : routes_) {
      const std::string label = text("{route=\"", route, '"');
      for (std::size_t i = 0; i < kBounds.size(); ++i) {
        out += text(name, "_bucket", label, ",le=\"", kBounds[i], "\"} ", series.within[i], '\n');
      }
      out += text(name, "_bucket", label, ",le=\"+Inf\"} ", series.count, '\n');
      out += text(name, "_sum", label, "} ", series.seconds, '\n');
      out += text(name, "_count", label, "} ", series.count, '\n');
    }
    return out;
  }

  std::atomic<std::int64_t> reloads{0}, failed_reloads{0};

 private:
  static constexpr std::array kBounds{0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 5.0};
  struct Series {
    std::map<int, std::int64_t> statuses;
    std::array<std::int64_t, kBounds.size()> within{};
    std::int64_t count = 0;
    double seconds = 0;
  };
  mutable std::mutex mutex_;
  std::map<std::string_view, Series> routes_;
};

}  // namespace spiraltorch::serve

namespace spiraltorch {

struct Server::State {
  State(const std::vector<std::string>& paths, ServerOptions given)
      : options(serve::checked(std::move(given))), files(paths) {
    std::ranges::move(serve::reconciliation_routes(), std::back_inserter(routes));
  }

  std::shared_ptr<const serve::Model> current() {
    const std::lock_guard lock(mutex);
    return model;
  }

  void log(const std::string& message) const {
    const std::string line = printable(message);
    if (options.log) return options.log(line);
    (void)std::fprintf(stderr, "spiraltorch: %s\n", line.c_str());
  }

  // `reuse`: of the parts whose files have not changed.
  void reload(bool reuse) {
    const std::lock_guard one_at_a_time(loading);
    try {
      const std::string before = files.stamp();
      auto loaded = files.load(options, reuse ? current().get() : nullptr);
      require(files.stamp() == before, Errc::io, "Server", "a file changed while it was read");
      ++metrics.reloads;
      const std::lock_guard lock(mutex);
      model.swap(loaded);
      stamp = before;
    } catch (const std::exception&) {
      ++metrics.failed_reloads;
      throw;
    }
  }

  // Reloads files that have changed and then stayed the same for one interval.
  void watch() {
    const InterruptScope scope([this] {
      if (stopping) throw Interrupted();
    });
    const std::chrono::duration<double> interval(options.reload_interval);
    std::string seen, failed = "none";
    std::unique_lock lock(mutex);
    while (!stopped.wait_for(lock, interval, [this] { return stopping.load(); })) {
      const std::string served = stamp;
      lock.unlock();
      const std::string former = std::exchange(seen, files.stamp());
      try {
        if (seen == former && seen != served && seen != failed) {
          reload(true);
          log("reloaded: " + current()->taxonomy->hierarchy.summary());
        }
      } catch (const std::exception& error) {
        failed = seen;
        if (!stopping) log(text("cannot reload, so the former model is served: ", error.what()));
      }
      lock.lock();
    }
  }

  const serve::Route* find_route(std::string_view path) const {
    const auto found = std::ranges::find(routes, path, &serve::Route::path);
    return found == routes.end() ? nullptr : &*found;
  }

  // The path as a literal, or "other".
  std::string_view label_of(std::string_view path) const {
    if (const serve::Route* route = find_route(path)) return route->path;
    const auto* document = std::ranges::find(serve::kDocuments, path);
    return document == std::end(serve::kDocuments) ? "other" : *document;
  }

  // False if the request is answered already, as a preflight is.
  bool admit(const serve::Route* route, const serve::Request& in, serve::Response& out) const {
    using namespace serve;
    check_source(options, in, out, route != nullptr && route->has(kReconciliation));
    const bool is_get = in.method == "GET" || in.method == "HEAD";
    // By its standard the manifest is public, but wrong credentials are refused there too.
    const bool is_manifest =
        in.path == "/reconcile" && in.query.empty() && in.header("Authorization").empty();
    const bool is_public =
        in.method == "OPTIONS" || (is_get && (in.path == "/healthz" || is_manifest));
    if (options.token && !is_public) check_token(*options.token, in, out);
    if (!route && label_of(in.path) == "other")
      throw HttpError(404, "no such route: see /openapi.json");
    const bool gets = route == nullptr || route->has(kGet),
               posts = route != nullptr && route->has(kPost);
    if (is_get ? gets : in.method == "POST" && posts) return true;
    const std::string allowed = text(gets ? "GET, HEAD, " : "", posts ? "POST, " : "", "OPTIONS");
    out.headers.emplace_back("Allow", allowed);
    if (in.method != "OPTIONS") throw HttpError(405, text("this route allows ", allowed));
    return false;
  }

  void dispatch(const serve::Request& in, serve::Response& out) {
    const serve::Route* route = find_route(in.path);
    if (!admit(route, in, out)) return;
    const auto served = current();
    const Hierarchy& hierarchy = served->taxonomy->hierarchy;
    if (route != nullptr) {
      if (const char* missing = route->missing(*served)) {
        throw serve::HttpError(404, text("this route needs a server with ", missing));
      }
      const serve::Call call{*served, hierarchy, options, in, route->arguments(in)};
      if (serve::is_large(call.arguments)) in.take_turn();
      out.body = route->answer(call).dump({.repair = true});
    } else if (in.path == "/") {
      out.body = served->taxonomy->page;
      out.type = "text/html; charset=utf-8";
      out.headers.emplace_back("Content-Security-Policy", "frame-ancestors 'self'");
    } else if (in.path == "/metrics") {
      out.body = metrics.exposition(hierarchy.size());
      out.type = "text/plain; version=0.0.4; charset=utf-8";
    } else {
      out.body = serve::openapi(routes, *served, options.token.has_value()).dump({.repair = true});
    }
  }

  void answer(const serve::Request& in, serve::Response& out) {
    try {
      dispatch(in, out);
    } catch (const serve::HttpError&) {
      throw;
    } catch (const InvalidArgument& error) {
      throw serve::HttpError(error.code() == Errc::out_of_range ? 404 : 400,
                             serve::for_client(error.what()));
    } catch (const std::exception& error) {
      log(text(label_of(in.path), " failed: ", error.what()));
      throw serve::HttpError(500, "the request failed: the server's log says why");
    }
  }

  void record(const serve::Exchange& e) {
    metrics.count(label_of(e.path), e.status, e.seconds);
    if (!options.access_log) return;
    log(text(e.client, ' ', shown(e.method), ' ', Json(shown(e.path)).dump(), ' ', e.status, ' ',
             static_cast<std::int64_t>(e.seconds * 1e6), "us"));
  }

  // A forked child has none of the threads, and shares the listening socket with its parent.
  [[nodiscard]] bool runs_in_parent() const {
    return process != 0 && process != system::process_id();
  }

  const ServerOptions options;
  const serve::ModelFiles files;
  std::vector<serve::Route> routes = serve::api_routes(options);
  serve::Metrics metrics;
  std::mutex mutex;  // of `stamp` and `model`
  std::string stamp = files.stamp();
  std::shared_ptr<const serve::Model> model = files.load(options, nullptr);
  std::mutex loading, starting;
  std::condition_variable stopped;
  std::atomic<bool> stopping{false};
  std::atomic<int> port{static_cast<int>(options.port)};
  std::atomic<int> process{0};  // in which it runs
  std::unique_ptr<serve::Listener> listener;
  std::thread watcher;
};

Server::Server(const std::vector<std::string>& files, ServerOptions options) {
  serve::require_http();
  state_ = std::make_unique<State>(files, std::move(options));
}

Server::~Server() {
  stop();
  if (state_->runs_in_parent()) std::ignore = state_.release();
}

void Server::start() {
  State& s = *state_;
  const std::lock_guard lock(s.starting);
  if (s.listener) return;
  serve::Callbacks callbacks{{},
                             std::bind_front(&State::answer, &s),
                             std::bind_front(&State::record, &s),
                             std::bind_front(&State::log, &s)};
  for (const serve::Route& route : s.routes) {
    if (route.has(serve::kPost)) callbacks.post_paths.emplace(route.path);
  }
  s.listener = serve::open_listener(s.options, std::move(callbacks));
  s.port = s.listener->port();
  s.process = system::process_id();
  s.stopping = false;
  if (s.options.reload_interval > 0) s.watcher = std::thread(&State::watch, &s);
}

void Server::stop() {
  State& s = *state_;
  if (s.runs_in_parent()) return;
  const std::lock_guard lock(s.starting);
  {
    const std::lock_guard before_the_watcher_sleeps(s.mutex);
    s.stopping = true;
  }
  s.stopped.notify_all();
  s.listener.reset();
  if (s.watcher.joinable()) s.watcher.join();
  s.process = 0;
}

void Server::reload() { state_->reload(false); }

std::string Server::summary() const { return state_->current()->taxonomy->hierarchy.summary(); }

int Server::port() const noexcept { return state_->port; }

std::string Server::url() const {
  const std::string& host = state_->options.host;
  return text("http://", host.find(':') == host.npos ? host : text('[', host, ']'), ':', port());
}

}  // namespace spiraltorch
