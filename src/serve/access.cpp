#include "serve/access.hpp"

#include <algorithm>

#include "base/base64.hpp"
#include "base/json.hpp"
#include "base/shown.hpp"
#include "base/small_letters.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::serve {
namespace {

bool is_loopback(std::string_view host) {
  return host == "localhost" || host == "::1" || host == "[::1]" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == host.npos);
}

// Strips the port: "example.org:8000" gives "example.org".
std::string_view without_port(std::string_view authority) {
  const std::size_t colon = authority.find_last_not_of("0123456789");
  return colon != authority.npos && authority[colon] == ':' ? authority.substr(0, colon)
                                                            : authority;
}

// Returns "example.org:8000" for "https://example.org:8000", and "" for anything but an origin.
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

}  // namespace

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
  if (o.no_auth && is_loopback(o.host)) warn_usage("no_auth is ignored on a loopback address");
  for (const std::string& origin : o.allow_origins) {
    need(origin == "*" || !authority_of(origin).empty(),
         text("origin: got '", shown(origin), "', expected * or one such as https://example.org"));
  }
  for (const std::string& host : o.allow_hosts) {
    need(!host.empty() && host == without_port(host) && host.find_first_of("/*") == host.npos,
         text("allowed host: got '", shown(host), "', expected a name such as example.org"));
  }
}

void check_source(const ServerOptions& options, const Request& request, Response& response,
                  bool allow_loopback_origins) {
  // Guard against DNS rebinding, in which a web page points its own name at this machine. Health
  // probes are exempt: they use a replica's address, and the response reveals nothing.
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

void check_token(const std::string& token, const Request& request, Response& response) {
  const std::string given = credentials_of(request.header("Authorization"));
  std::size_t difference = given.size() ^ token.size();  // constant-time comparison
  for (std::size_t i = 0; i < given.size(); ++i) {
    difference |= static_cast<unsigned char>(given[i] ^ token[i % token.size()]);
  }
  if (difference == 0) return;
  response.headers.emplace_back("WWW-Authenticate", "Basic realm=\"SpiralTorch\"");
  throw HttpError(401, "the token is missing or wrong: send 'Authorization: Bearer TOKEN'");
}

}  // namespace spiraltorch::serve
