// Replaces http.cpp in a build without cpp-httplib.
#include "serve/http.hpp"
#include "spiraltorch/base/error.hpp"

namespace spiraltorch::serve {
namespace {

[[noreturn]] void fail_without_http() {
  fail(Errc::unsupported, "Server",
       "this build has no HTTP server, which needs cpp-httplib: build again with GitHub reachable, "
       "or name the folder of a copy's httplib.h, as in "
       "pip install . -C cmake.define.SPIRALTORCH_HTTPLIB_INCLUDE=FOLDER");
}

}  // namespace

void require_http() { fail_without_http(); }

std::unique_ptr<Listener> open_listener(const ServerOptions& /*options*/,
                                        Callbacks /*callbacks*/) {  // NOLINT(*-value-param)
  fail_without_http();
}

Fields parse_form(const std::string& /*body*/) { fail_without_http(); }

}  // namespace spiraltorch::serve
