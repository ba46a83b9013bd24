// The HTTP server for a hierarchy, its embedding and a classifier.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"

namespace spiraltorch {

/// Settings of a `Server`. Times are in seconds.
struct ServerOptions {
  /// The address to listen on. Any but a loopback address needs `token` or `no_auth`.
  std::string host = "127.0.0.1";
  std::int64_t port = 8000;  ///< 0 selects a free port
  /// The access token. Clients send it as a bearer token, or as the password of basic
  /// authentication.
  std::optional<std::string> token{};
  bool no_auth = false;
  std::vector<std::string> allow_origins{};  ///< such as "https://app.example.org", or "*"
  std::vector<std::string> allow_hosts{};    ///< further names that the Host header may have
  std::optional<SentenceEncoder> encoder{};  ///< for search and suggested parents
  std::int64_t max_body = 1 << 20;           ///< the maximum size of a request body, in bytes
  std::int64_t max_batch = 1000;             ///< the maximum number of texts in a request
  std::int64_t max_connections = 256;
  double timeout = 10.0;  ///< the time limit for a client to send its whole request
  /// The time between two checks for changed files; 0 disables them.
  double reload_interval = 1.0;
  bool access_log = false;  ///< logs each request, without its query and body
  ReadOptions reading{};    ///< how a hierarchy's files are read
  CyclePolicy cycles = CyclePolicy::raise;
  /// Receives each line of the log, from any thread. By default the log goes to standard error.
  std::function<void(std::string_view)> log{};
};

/// Serves a hierarchy over HTTP from background threads: a JSON API, the Reconciliation Service API
/// and the interactive page (docs/serving.md). It makes the process ignore SIGPIPE.
///
/// @code
///   Server server({"taxonomy.csv", "products.classifier.safetensors"}, {.port = 0});
///   server.start();
///   std::cout << server.url();
/// @endcode
class SPIRALTORCH_API Server {
 public:
  /// Loads the files, in any order: a hierarchy or a saved `SemanticIndex`, an embedding, and a
  /// `PathClassifier`. One of them suffices. Throws `InvalidArgument` if the options are invalid or
  /// unsafe, and `Unsupported` if the library was built without cpp-httplib.
  explicit Server(const std::vector<std::string>& files, ServerOptions options = {});
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Starts listening in the background, unless the server is already running. Throws `IoError` if
  /// the port is in use.
  void start();
  /// Stops listening, and returns when the requests in flight are answered.
  void stop();
  /// Reloads the files now. If that throws, the previous model is still served.
  void reload();
  /// Returns the `Hierarchy::summary` of what is served now.
  [[nodiscard]] std::string summary() const;
  /// Returns the port that the server listens on. Before the first `start`, it is the port in the
  /// options.
  [[nodiscard]] int port() const noexcept;
  /// Returns the server's address, such as "http://127.0.0.1:8000"
  [[nodiscard]] std::string url() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace spiraltorch
