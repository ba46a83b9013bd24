#pragma once

// HTTP connections and their limits. Only http.cpp depends on the HTTP library.

#include <functional>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "spiraltorch/serve/server.hpp"

namespace spiraltorch::serve {

using Fields = std::vector<std::pair<std::string, std::string>>;

struct Request {
  std::string_view method, path;
  Fields query;
  std::function<std::string(const char*)> header;  ///< looks up a header; empty if it is absent
  std::function<std::string()> read_body;
  /// Waits for a free core, which the request then holds. This bounds the memory of large requests.
  std::function<void()> take_turn;
};

struct Response {
  int status = 200;
  std::string body{};
  const char* type = "application/json";
  Fields headers{};
};

/// Ends a request with this status and the body {"error": message}.
struct HttpError : std::runtime_error {
  HttpError(int code, const std::string& message) : std::runtime_error(message), status(code) {}
  int status;
};

/// A finished request for logs and metrics, including malformed ones.
struct Exchange {
  std::string_view client, method, path;
  int status;
  double seconds;
};

struct Callbacks {
  std::set<std::string> post_paths;  ///< bodies are read only for these paths
  std::function<void(const Request&, Response&)> answer;
  std::function<void(const Exchange&)> record;
  std::function<void(const std::string&)> log;
};

/// Accepts connections while it lives. Its destructor waits for the requests in flight.
class Listener {
 public:
  virtual ~Listener() = default;
  [[nodiscard]] virtual int port() const = 0;
};

[[nodiscard]] std::unique_ptr<Listener> open_listener(const ServerOptions& options,
                                                      Callbacks callbacks);
/// Throws `unsupported` in a build without cpp-httplib.
void require_http();
/// Decodes application/x-www-form-urlencoded.
[[nodiscard]] Fields parse_form(const std::string& body);

}  // namespace spiraltorch::serve
