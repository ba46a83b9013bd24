#include <set>

#include "arrays.hpp"
#include "bind.hpp"
#include "spiraltorch/serve/server.hpp"

namespace {

using Texts = std::vector<std::string>;

struct PythonServer;
std::set<PythonServer*> servers;  // guarded by the interpreter's lock

// A server that is stopped without the GIL, because a reload needs the GIL to issue a warning.
struct PythonServer : st::Server {
  using st::Server::Server;
  ~PythonServer() {
    servers.erase(this);
    PyThreadState* state = PyEval_SaveThread();
    stop();
    restore_thread(state);
  }
};

// Stops all servers at exit, while their threads can still acquire the GIL.
void stop_all() {
  while (!servers.empty()) nb::find(*servers.extract(servers.begin()).value()).attr("stop")();
}

// NOLINTNEXTLINE(readability-function-size): one parameter for each keyword argument
void construct(PythonServer* self, const nb::args& files, std::string host, std::int64_t port,
               std::optional<std::string> token, bool no_auth, Texts allow_origins,
               Texts allow_hosts, std::optional<st::SentenceEncoder> encoder, std::int64_t max_body,
               std::int64_t max_batch, std::int64_t max_connections, double timeout,
               double reload_interval, bool access_log) {
  Texts paths;
  for (const nb::handle file : files) paths.push_back(path_of(file));
  unlocked([&] {
    new (self) PythonServer(
        paths, {std::move(host), port, std::move(token), no_auth, std::move(allow_origins),
                std::move(allow_hosts), std::move(encoder), max_body, max_batch, max_connections,
                timeout, reload_interval, access_log});
  });
  servers.insert(self);
}

}  // namespace

constexpr const char* kServerDoc =
    "Serves a hierarchy over HTTP from background threads, as `spiraltorch serve` does.\n\n"
    "It runs inside a `with` block, or between `start` and `stop`.\n\n"
    "Parameters\n----------\n"
    "*files : str or path\n"
    "    A hierarchy or a saved index, an embedding and a classifier, or some of them,\n"
    "    in any order.\n"
    "host : str, default '127.0.0.1'\n"
    "    The address. One that is not loopback needs `token` or `no_auth`.\n"
    "port : int, default 8000\n"
    "    0 selects any free port.\n"
    "token : str, optional\n"
    "    What clients must send as a bearer token or as their password.\n"
    "no_auth : bool, default False\n"
    "    Whether to serve other machines without a token.\n"
    "allow_origins, allow_hosts : list of str\n"
    "    Further values of the headers Origin and Host that are accepted.\n"
    "encoder : SentenceEncoder, optional\n"
    "    Makes search and suggestions use the meaning of names.\n"
    "max_body : int, default 1048576\n"
    "    The maximum size of a request's body, in bytes.\n"
    "max_batch : int, default 1000\n"
    "    The maximum number of texts or queries in a batch.\n"
    "max_connections : int, default 256\n"
    "    The maximum number of concurrent connections.\n"
    "timeout : float, default 10\n"
    "    The seconds in which a client must send its request.\n"
    "reload_interval : float, default 1\n"
    "    The seconds between two checks for changed files.\n"
    "access_log : bool, default False\n"
    "    Whether to log each request, without its query and body.";

void bind_serve(nb::module_& m) {
  nb::module_::import_("atexit").attr("register")(nb::cpp_function(&stop_all));
  const st::ServerOptions usual;
  nb::class_<PythonServer>(m, "Server", kServerDoc)
      .def("__init__", construct, "files"_a, "host"_a = usual.host, "port"_a = usual.port,
           "token"_a = nb::none(), "no_auth"_a = false, "allow_origins"_a = nb::tuple(),
           "allow_hosts"_a = nb::tuple(), "encoder"_a = nb::none(), "max_body"_a = usual.max_body,
           "max_batch"_a = usual.max_batch, "max_connections"_a = usual.max_connections,
           "timeout"_a = usual.timeout, "reload_interval"_a = usual.reload_interval,
           "access_log"_a = false,
           nb::sig(
               "def __init__(self, *files: spiraltorch.typing.AnyPath, host: str = '127.0.0.1', "
               "port: int = 8000, token: str | None = None, no_auth: bool = False, allow_origins: "
               "collections.abc.Sequence[str] = (), allow_hosts: collections.abc.Sequence[str] = "
               "(), encoder: SentenceEncoder | None = None, max_body: int = 1048576, max_batch: "
               "int = 1000, max_connections: int = 256, timeout: float = 10.0, reload_interval: "
               "float = 1.0, access_log: bool = False) -> None"))
      .def("start", &PythonServer::start, Unlocked(),
           "Starts listening in the background, and returns.")
      .def("stop", &PythonServer::stop, Unlocked(),
           "Stops listening, and returns when the requests in flight are answered.")
      .def("reload", &PythonServer::reload, Unlocked(),
           "Loads the files again now. If that raises, the former model is still served.")
      .def("summary", &PythonServer::summary, Unlocked(),
           "A one-line summary of the served hierarchy.")
      .def_prop_ro("port", &PythonServer::port, "The port that it listens on.")
      .def_prop_ro("url", &PythonServer::url, "The server's URL, such as 'http://127.0.0.1:8000'.")
      .def(
          "__enter__",
          [](PythonServer& self) -> PythonServer& {
            self.start();
            return self;
          },
          Unlocked(), nb::rv_policy::reference)
      .def(
          "__exit__", [](PythonServer& self, const nb::args&) { unlocked([&] { self.stop(); }); },
          nb::sig("def __exit__(self, *args: object) -> None"))
      .def("__repr__", [](const PythonServer& self) { return "Server('" + self.url() + "')"; });
}
