// Who may use the server: its address, the token, and the Host and Origin headers.
#pragma once

#include <string>

#include "serve/http.hpp"
#include "spiraltorch/serve/server.hpp"

namespace spiraltorch::serve {

/// Throws `invalid_value` if an address, a token, an origin or a host is malformed or unsafe.
void check_access_options(const ServerOptions& o);
/// Throws `HttpError` 403 if the Host or Origin header is foreign. Adds the CORS headers for an
/// allowed origin.
void check_source(const ServerOptions& options, const Request& request, Response& response,
                  bool allow_loopback_origins);
/// Throws `HttpError` 401 unless the request has the token.
void check_token(const std::string& token, const Request& request, Response& response);

}  // namespace spiraltorch::serve
