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
  std::string host = "127.0.0.1";  ///< any but a loopback address needs `token` or `no_auth`
  std::int64_t port = 8000;        ///< 0: any free one
  /// Clients send it as a bearer token, or as the password of basic authentication.
  std::optional<std::string> token{};
  bool no_auth = false;
  std::vector<std::string> allow_origins{};  ///< such as "https://app.example.org", or "*"
  std::vector<std::string> allow_hosts{};    ///< further names that the Host header may have
  std::optional<SentenceEncoder> encoder{};  ///< for search and suggested parents
  std::int64_t max_body = 1 << 20;           ///< bytes of a request's body
  std::int64_t max_batch = 1000;             ///< texts of a request
  std::int64_t max_connections = 256;
  double timeout = 10.0;         ///< for a client to send its whole request
  double reload_interval = 1.0;  ///< between two checks for changed files; 0: never
  bool access_log = false;       ///< logs each request, without its query and body
  ReadOptions reading{};         ///< of a hierarchy's files
  CyclePolicy cycles = CyclePolicy::raise;
  /// Gets each line of the log, from any thread. By default it goes to standard error.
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

  /// Listens and returns; does nothing if it is running. Throws `IoError` if the port is in use.
  void start();
  /// Stops listening, and returns when the requests in flight are answered.
  void stop();
  /// Loads the files again now. If that throws, the former model is still served.
  void reload();
  /// Returns the `Hierarchy::summary` of what is served now.
  [[nodiscard]] std::string summary() const;
  /// Returns the port that it listens on; before the first `start`, that of the options.
  [[nodiscard]] int port() const noexcept;
  /// Returns the server's address, such as "http://127.0.0.1:8000"
  [[nodiscard]] std::string url() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace spiraltorch
