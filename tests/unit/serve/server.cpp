#include "spiraltorch/serve/server.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "check_error.hpp"
#include "system/socket.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

// The whole response; empty if the server cannot be reached.
std::string get(const Server& server, const std::string& target) {
  std::string error, response;
  std::string request = "GET " + target + " HTTP/1.0\r\nHost: localhost\r\n\r\n";
  const auto socket = system::Socket::connect("127.0.0.1", server.port(), error);
  const system::Socket* waited[]{&socket};
  while (socket.is_open() && socket.read(response)) {
    if (!request.empty()) socket.write(request);
    system::Socket::wait(waited, 100);
  }
  return response;
}

}  // namespace

TEST_CASE("a server answers between start and stop, and logs through its function") {
  const TemporaryFolder folder;
  std::vector<std::string> lines;
  std::mutex mutex;
  const auto log = [&](std::string_view line) {
    const std::lock_guard lock(mutex);
    lines.emplace_back(line);
  };
  const std::string tree = folder.write("tree.csv", "a,b\nmammal,dog\nmammal,cat\n");
  Server server({tree},
                {.port = 0, .access_log = true, .reading = {.columns = {"b", "a"}}, .log = log});
  server.start();
  CHECK(server.url() == "http://127.0.0.1:" + std::to_string(server.port()));
  CHECK(get(server, "/is-ancestor?a=mammal&b=dog").ends_with(R"({"is_ancestor":true})"));
  check_fails(Errc::io, {"in use"}, [&] {
    Server({tree}, {.port = server.port(), .reading = {.columns = {"b", "a"}}}).start();
  });
  server.stop();
  CHECK(get(server, "/healthz").empty());
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].starts_with("127.0.0.1 GET \"/is-ancestor\" 200 "));
}

TEST_CASE("reloads and concurrent first searches share a model safely") {
  const TemporaryFolder folder;
  const std::string tree = folder.write("tree.csv", "child,parent\ndog,mammal\ncat,mammal\n");
  Server server({tree}, {.port = 0, .reload_interval = 0});
  server.start();
  std::atomic<int> answered{0};
  std::vector<std::thread> clients;
  for (const char* target : {"/search?text=dog", "/suggest?text=fox", "/search?text=cat", "/"}) {
    clients.emplace_back([&, target] {
      for (int i = 0; i < 20; ++i)
        answered += get(server, target).starts_with("HTTP/1.1 200") ? 1 : 0;
    });
  }
  for (int i = 0; i < 10; ++i) server.reload();
  for (std::thread& client : clients) client.join();
  CHECK(answered == 80);

  folder.write("tree.csv", "child,parent\ndog,mammal\nmammal,dog\n");
  check_fails(Errc::invalid_value, {"cycle"}, [&] { server.reload(); });
  CHECK(get(server, "/distance?a=dog&b=cat").ends_with(R"({"distance":2})"));
}
