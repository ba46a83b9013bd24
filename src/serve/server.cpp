#include "spiraltorch/serve/server.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <mutex>
#include <thread>
#include <tuple>

#include "base/checks.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "serve/access.hpp"
#include "serve/http.hpp"
#include "serve/metrics.hpp"
#include "serve/route.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/file_not_found.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/runtime/backend.hpp"
#include "system/process.hpp"

namespace spiraltorch::serve {
namespace {

constexpr std::string_view kDocuments[]{"/", "/metrics", "/openapi.json"};

ServerOptions checked(ServerOptions o) {
  check_count("Server", "port", o.port, 0, 65535);
  check_count("Server", "max_body", o.max_body, 1, INT32_MAX);
  check_count("Server", "max_batch", o.max_batch, 1, INT32_MAX);
  check_count("Server", "max_connections", o.max_connections, 1, 65536);
  check_range("Server", "timeout", o.timeout, 0.001, 86400);
  check_range("Server", "reload_interval", o.reload_interval, 0, 86400);
  if (o.host == "localhost") o.host = "127.0.0.1";  // or a busy port would fall back to ::1
  if (o.host.starts_with('[') && o.host.ends_with(']'))
    o.host = o.host.substr(1, o.host.size() - 2);
  check_access_options(o);
  return o;
}

// Drops a former model, once the requests in flight have ended or a second has passed, and returns
// its memory to the system.
void release(std::shared_ptr<const Model> former) {
  for (int i = 0; i < 100 && former.use_count() > 1; ++i) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  former.reset();
  free_unused_memory({});
}

// Schedules the attempts to load one version of the files, in intervals of the watcher. A fault of
// their content, or a missing file, ends the attempts. After any other failure, the pause doubles.
class Retry {
 public:
  [[nodiscard]] bool is_due() { return !has_ended_ && ++waited_ >= pause_; }
  // Returns whether the error differs from the previous one.
  bool postpone(const std::exception& error) {
    constexpr int kLongestPause = 64;
    has_ended_ = dynamic_cast<const FormatError*>(&error) != nullptr ||
                 dynamic_cast<const InvalidArgument*>(&error) != nullptr ||
                 dynamic_cast<const FileNotFound*>(&error) != nullptr;
    pause_ = std::clamp(2 * pause_, 1, kLongestPause);
    waited_ = 0;
    return std::exchange(message_, error.what()) != error.what();
  }

 private:
  int pause_ = 0, waited_ = 0;
  bool has_ended_ = false;
  std::string message_;
};

// Strips the function prefix of a message such as "[index] unknown node", which clients don't need.
std::string for_client(std::string_view message) {
  return std::string(message.starts_with('[') ? message.substr(message.find(' ') + 1) : message);
}

// Whether a request may ask for more than 1,000 results.
bool is_large(const Json& arguments) {
  // kUsualResults is the number of results assumed for each text if `k` is absent.
  constexpr double kFewResults = 1000, kUsualResults = 100;
  double texts = 1;
  if (const Json* batch = arguments.find("texts")) texts = static_cast<double>(batch->size());
  if (const Json* queries = arguments.find("queries")) {
    texts = static_cast<double>(std::ranges::count(queries->string(), '{'));
  }
  return texts * arguments.value("k", arguments.value("limit", kUsualResults)) > kFewResults;
}

}  // namespace

}  // namespace spiraltorch::serve

namespace spiraltorch {

struct Server::State {
  State(const std::vector<std::string>& paths, ServerOptions given)
      : options(serve::checked(std::move(given))), files(paths) {
    std::ranges::move(serve::reconciliation_routes(), std::back_inserter(routes));
    log_differences(*model);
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

  void log_differences(const serve::Model& loaded) const {
    for (const std::string& difference : loaded.differences) log("warning: " + difference);
  }

  // Loads the files, which had the stamp `before`, unless they may be incomplete.
  std::shared_ptr<const serve::Model> load(const std::string& before,
                                           const serve::Model* former) const {
    require(!files.are_being_written(), Errc::io, "Server", "a file is still open for writing");
    auto loaded = files.load(options, former);
    require(files.stamp() == before, Errc::io, "Server", "a file changed while it was read");
    return loaded;
  }

  // Reloads the files. With `reuse`, parts whose files have not changed are kept.
  void reload(bool reuse) {
    const std::lock_guard one_at_a_time(loading);
    try {
      const std::string before = files.stamp();
      auto loaded = load(before, reuse ? current().get() : nullptr);
      ++metrics.reloads;
      log_differences(*loaded);
      {
        const std::lock_guard lock(mutex);
        model.swap(loaded);
        stamp = before;
      }
      serve::release(std::move(loaded));
    } catch (const std::exception&) {
      ++metrics.failed_reloads;
      throw;
    }
  }

  // Reloads files that have changed, stayed the same for one interval, and been closed.
  void watch() {
    const InterruptScope scope([this] {
      if (stopping) throw Interrupted();
    });
    const std::chrono::duration<double> interval(options.reload_interval);
    std::string seen;
    serve::Retry retry;
    std::unique_lock lock(mutex);
    while (!stopped.wait_for(lock, interval, [this] { return stopping.load(); })) {
      const std::string served = stamp;
      lock.unlock();
      const std::string former = std::exchange(seen, files.stamp());
      if (seen != former) retry = {};
      try {
        if (seen == former && seen != served && !files.are_being_written() && retry.is_due()) {
          reload(true);
          log("reloaded: " + current()->taxonomy->hierarchy.summary());
        }
      } catch (const std::exception& error) {
        if (retry.postpone(error) && !stopping) {
          log(text("cannot reload, so the former model is served: ", error.what()));
        }
      }
      lock.lock();
    }
  }

  const serve::Route* find_route(std::string_view path) const {
    const auto found = std::ranges::find(routes, path, &serve::Route::path);
    return found == routes.end() ? nullptr : &*found;
  }

  // Returns a path's metric label: the known path as a literal, or "other".
  std::string_view label_of(std::string_view path) const {
    if (const serve::Route* route = find_route(path)) return route->path;
    const auto* document = std::ranges::find(serve::kDocuments, path);
    return document == std::end(serve::kDocuments) ? "other" : *document;
  }

  // Returns false if the request has already been answered, as for a CORS preflight.
  bool admit(const serve::Route* route, const serve::Request& in, serve::Response& out) const {
    using namespace serve;
    check_source(options, in, out, route != nullptr && route->has(kReconciliation));
    const bool is_get = in.method == "GET" || in.method == "HEAD";
    // The Reconciliation API requires a public manifest, but wrong credentials are still rejected.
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
      Json arguments = route->arguments(in);
      const Json* language = arguments.find("language");
      const Hierarchy& labelled =
          language != nullptr ? served->taxonomy->in_language(language->string()) : hierarchy;
      const serve::Call call{*served, labelled, options, in, std::move(arguments)};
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

  // A forked child has no server threads, and shares the listening socket with its parent.
  [[nodiscard]] bool runs_in_parent() const {
    return process != 0 && process != system::process_id();
  }

  const ServerOptions options;
  const serve::ModelFiles files;
  std::vector<serve::Route> routes = serve::api_routes(options);
  serve::Metrics metrics;
  std::mutex mutex;  // guards `stamp` and `model`
  std::string stamp = files.stamp();
  std::shared_ptr<const serve::Model> model = load(stamp, nullptr);
  std::mutex loading, starting;
  std::condition_variable stopped;
  std::atomic<bool> stopping{false};
  std::atomic<int> port{static_cast<int>(options.port)};
  std::atomic<int> process{0};  // the id of the process that runs the server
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
