#include <atomic>
#include <chrono>
#include <memory>
#include <thread>

#include "base/shown.hpp"
#include "command/commands.hpp"
#include "command/encoder.hpp"
#include "command/files.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "command/reading.hpp"
#include "command/values.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/serve/server.hpp"
#include "system/process.hpp"
#include "system/signal.hpp"

// `spiraltorch serve`: a `Server` that runs until SIGTERM or Ctrl-C.
namespace spiraltorch::command {
namespace {

struct ServeArguments {
  const CLI::App* command = nullptr;
  std::vector<std::string> files{};
  std::optional<std::string> token_file{};
  ServerOptions options{};
  EncoderChoice encoder{};
  Reading reading{};
};

std::atomic<int> terminations{0};

// A second signal during the graceful shutdown ends the process at once, as in any other command.
void run_until_signal(Server& server) {
  const int before = terminations;
  system::Signal sigterm(system::Signal::Kind::terminate);
  sigterm.remember();
  const std::shared_ptr<void> restore(nullptr, [&sigterm](void*) { sigterm.give_back(); });
  sigterm.take([](int) { ++terminations; });
  const GracefulInterrupt graceful;
  server.start();
  print(text("Serving on ", server.url(), '\n'));
  while (terminations == before && !is_interrupted()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

Server open_server(const ServeArguments& a) {
  try {
    return Server(a.files, a.options);
  } catch (const InvalidArgument& error) {
    const std::string_view own = "[Server] ", message = error.what();  // other errors concern files
    if (!message.starts_with(own)) throw;
    throw Usage(std::string(message.substr(own.size())));
  }
}

int serve_files(ServeArguments& a) {
  if (std::ranges::all_of(a.files, is_embedding))
    refuse_reading(*a.command, "a hierarchy's file", true);
  warn_if_given(*a.command, "--lengths", "by this command");
  a.files.insert(a.files.end(), a.reading.more.begin(), a.reading.more.end());
  a.options.token = system::variable("SPIRALTORCH_SERVE_TOKEN");
  if (a.token_file) {
    const std::vector<std::string> lines = text_lines(*a.token_file);
    if (lines.size() != 1)
      throw Failure(text("'", *a.token_file, "' must hold one line: the token"));
    a.options.token = lines[0];
  }
  a.options.reading = a.reading.options;
  a.options.cycles = a.reading.cycles.value_or(CyclePolicy::raise);
  a.options.encoder = a.encoder.open();
  // Each load prints its own warnings, even if an earlier one had the same.
  a.options.log = [](std::string_view line) {
    alert(text("spiraltorch: ", line, '\n'));
    if (line.starts_with("reloaded") || line.starts_with("cannot reload")) forget_warnings();
  };
  Server server = open_server(a);
  forget_warnings();
  note(printable(server.summary()) + '\n');
  run_until_signal(server);
  return kDone;
}

}  // namespace

void add_serve(Parser& parser) {
  const auto a = std::make_shared<ServeArguments>();
  CLI::App& c = parser.add(
      "serve", "serve a hierarchy over HTTP: a JSON API, reconciliation and a page",
      {"serve tree.csv", "serve tree.safetensors products.classifier.safetensors --port 8080"},
      [a] { return serve_files(*a); });
  a->command = &c;
  ServerOptions& o = a->options;
  parser.files()
      .input(
          c.add_option("file", a->files,
                       "a hierarchy or a saved index, an embedding, a classifier: one or several"))
      ->type_name("")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->required();
  option(c, "--host", "ADDRESS", "the address to listen on (127.0.0.1)", o.host);
  option(c, "--port", "N", "the port; 0 is any free one (8000)", o.port, whole);
  parser.files().input(
      option(c, "--token-file", "PATH",
             "a file with the token that clients must send (or set SPIRALTORCH_SERVE_TOKEN)",
             a->token_file));
  c.add_flag("--no-auth", o.no_auth, "allow another address than loopback without a token");
  option(c, "--allow-origin", "URL[,URL]", "origins whose pages may call the API", o.allow_origins,
         words);
  option(c, "--allow-host", "NAME[,NAME]", "further names in the Host header", o.allow_hosts,
         words);
  option(c, "--max-body", "BYTES", "the largest request body (1048576)", o.max_body, whole);
  option(c, "--max-batch", "N", "the most texts of a request (1000)", o.max_batch, whole);
  option(c, "--max-connections", "N", "the most connections (256)", o.max_connections, whole);
  option(c, "--timeout", "SECONDS", "the time to send a request (10)", o.timeout, real);
  option(c, "--reload-interval", "SECONDS", "how often to check for changed files; 0 is never (1)",
         o.reload_interval, real);
  c.add_flag("--access-log", o.access_log, "log each request to standard error");
  add_encoder(c, a->encoder);
  add_reading(parser, c, a->reading);
}

}  // namespace spiraltorch::command
