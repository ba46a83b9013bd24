// An embedding that one thread fits while others ask it.
#include <algorithm>
#include <atomic>
#include <functional>
#include <mutex>
#include <thread>

#include "check_error.hpp"
#include "spiraltorch/embed/embedding.hpp"
#include "temporary.hpp"

using namespace spiraltorch;

namespace {

// Three children a node, below "top"; names begin with the letter.
Hierarchy tree_of(char letter, int nodes) {
  const auto name = [letter](int i) { return letter + std::to_string(i); };
  std::vector<NamedEdge> edges{{name(0), "top"}};
  for (int i = 1; i < nodes; ++i) edges.push_back({name(i), name((i - 1) / 3)});
  return Hierarchy::from_edges(edges);
}

const Hierarchy kLarge = tree_of('a', 90), kSmall = tree_of('b', 12);

bool of_one_tree(const std::vector<std::string>& names) {
  std::string letters;
  for (const std::string& name : names) letters += name == "top" ? "" : name.substr(0, 1);
  return !letters.empty() && letters.find_first_not_of(letters[0]) == std::string::npos;
}

std::vector<std::string> names_in(const std::vector<std::pair<std::string, double>>& found) {
  std::vector<std::string> names;
  for (const auto& [name, distance] : found) names.push_back(name);
  return names;
}

// Each question again and again on a thread of its own while `work` runs; what went wrong.
std::vector<std::string> asked_during(const std::vector<std::function<bool()>>& queries,
                                      const std::function<void()>& work) {
  std::atomic<bool> done{false};
  std::mutex mutex;
  std::vector<std::string> wrong;
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    threads.emplace_back([&, i] {
      std::string what;
      while (!done && what.empty()) {
        try {
          if (!queries[i]()) what = "a mixed answer";
        } catch (const std::exception& e) {
          what = e.what();
        }
      }
      if (what.empty()) return;
      const std::lock_guard lock(mutex);
      wrong.push_back("question " + std::to_string(i) + ": " + what);
    });
  }
  work();
  done = true;
  for (auto& thread : threads) thread.join();
  return wrong;
}

}  // namespace

TEST_CASE("answers during a fit have names and points of one hierarchy") {
  HierarchyEmbedding e({.dim = 3, .epochs = 2, .burn_in = 0});
  e.fit(kLarge);
  const TemporaryFolder folder;
  const std::vector<std::function<bool()>> queries{
      [&] { return of_one_tree(names_in(e.nearest("top", 8))); },
      [&] { return of_one_tree(e.names()); },
      [&] {
        const HierarchyEmbedding now = e;
        const std::int64_t nodes = std::ssize(now.names());
        return now.vectors().rows() == nodes && std::ssize(now.coordinates()) == 3 * nodes &&
               now.index(now.label(nodes - 1)) == nodes - 1;
      },
      [&] {
        const auto back = HierarchyEmbedding::from_bytes(e.to_bytes());
        return of_one_tree(back.names()) && back.vectors().rows() == std::ssize(back.names());
      },
      [&] {
        e.export_csv(folder.file("e.csv"));
        return e.contains("top") && e.vector("top").cols() == 3 && e.distance("top", "top") == 0;
      }};
  const auto wrong = asked_during(queries, [&] {
    for (int i = 0; i < 150; ++i) e.fit(i % 2 == 0 ? kSmall : kLarge);
  });
  CHECK(wrong == std::vector<std::string>());
}

TEST_CASE("a second training at the same time is refused, of a copy it is not") {
  HierarchyEmbedding e({.dim = 2, .epochs = 3, .burn_in = 0});
  int epochs = 0;
  const auto meanwhile = [&](const EmbeddingProgress&) {
    check_error(Errc::invalid_value, [&] { e.fit(kSmall); });
    check_error(Errc::invalid_value, [&] { e.resume(kLarge); });
    HierarchyEmbedding copy = e;
    CHECK(copy.fit(kSmall));
    CHECK(std::ssize(e.names()) == kLarge.len());
    return ++epochs < 2;
  };
  CHECK_FALSE(e.fit(kLarge, meanwhile));
  CHECK(e.epochs_done() == 2);
  CHECK(e.resume(kLarge));
  HierarchyEmbedding alone({.dim = 2, .epochs = 3, .burn_in = 0});
  alone.fit(kLarge);
  CHECK(e.vectors().data() == alone.vectors().data());
  const auto failing = [](const EmbeddingProgress&) -> bool { throw std::runtime_error("enough"); };
  CHECK_THROWS_AS(e.fit(kLarge, failing), std::runtime_error);
  CHECK(e.fit(kSmall));
}

TEST_CASE("names that were given out stay as long as the embedding") {
  HierarchyEmbedding e({.dim = 2, .epochs = 1, .burn_in = 0});
  CHECK(e.names().empty());
  e.fit(kLarge);
  const std::vector<std::string>& names = e.names();
  const std::string& label = e.label(3);
  e.fit(kLarge);
  CHECK(&e.names() == &names);
  HierarchyEmbedding other({.dim = 2, .epochs = 1, .burn_in = 0});
  other.fit(kSmall);
  e = other;
  e.fit(kLarge);
  e.fit(kSmall);
  CHECK(names == kLarge.nodes());
  CHECK(label == kLarge.nodes()[3]);
  CHECK(e.names() == kSmall.nodes());
}
