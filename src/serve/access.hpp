#pragma once

// Who may send requests: hosts, origins and the token.

#include "serve/http.hpp"

namespace spiraltorch::serve {

/// `invalid_value` for an address, a token, an origin or a host that is malformed or unsafe.
void check_access_options(const ServerOptions& options);
/// 403 for a foreign Host or Origin header. Adds the CORS headers for an allowed origin.
void check_source(const ServerOptions& options, const Request& request, Response& response,
                  bool allow_loopback_origins);
/// 401 unless the request has the token.
void check_token(const std::string& token, const Request& request, Response& response);

}  // namespace spiraltorch::serve
