#include "spiraltorch/base/warning.hpp"

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/message_set.hpp"
#include "base/per_process.hpp"
#include "base/shown.hpp"
#include "base/subnormals.hpp"
#include "spiraltorch/base/text.hpp"
#include "system/file.hpp"

namespace spiraltorch {
namespace {
void to_standard_error(std::string_view message) {
  if (!PerProcess<MessageSet<10'000>>::get().insert(message)) return;
  const std::string line = text("spiraltorch: warning: ", message, '\n');
  (void)system::write(system::kError, line.data(), line.size());
}
std::atomic<WarningHandler> handler_slot{to_standard_error};

// A handler with a state, and who is in it.
struct Listener {
  std::function<void(std::string_view)> handler;
  std::shared_mutex calls;
  WarningHandler former = nullptr;  // what it replaced; guarded by the scopes' lock
};

// The last one is in force.
struct Scopes {
  std::mutex mutex;
  std::vector<std::shared_ptr<Listener>> listeners;
  bool survives_fork() { return is_free_after_fork(mutex); }
};

thread_local bool in_listener = false;
std::atomic<WarningHandler> after_scopes{to_standard_error};  // what the last scope had replaced

void to_scope(std::string_view message) {
  std::shared_ptr<Listener> listener;
  {
    Scopes& scopes = PerProcess<Scopes>::get();
    const std::lock_guard lock(scopes.mutex);
    if (!scopes.listeners.empty()) listener = scopes.listeners.back();
  }
  if (in_listener) return to_standard_error(message);  // a handler may warn itself
  in_listener = true;
  struct Leave {
    ~Leave() { in_listener = false; }
  } const leave;

  // The last scope may have ended meanwhile, and a forked child may have lost the scopes.
  if (listener == nullptr) {
    if (const auto handler = after_scopes.load()) handler(message);
    return;
  }
  const std::shared_lock call(listener->calls);
  if (listener->handler) listener->handler(message);
}

thread_local WarningCategory current_category = WarningCategory::other;

void pass_to_handler(WarningCategory category, std::string_view message) {
  struct Restore {
    WarningCategory former;
    ~Restore() { current_category = former; }
  } const restore{std::exchange(current_category, category)};
  const WarningHandler handler = handler_slot.load();
  if (handler == nullptr) return;
  const CallbackScope callback;

  // Escaping is most of a warning's cost in a loop, and plain ASCII needs none.
  const bool is_plain = std::ranges::all_of(message, [](char c) { return c >= ' ' && c <= '~'; });
  is_plain ? handler(message) : handler(printable_lines(message));
}
}  // namespace

WarningHandler set_warning_handler(WarningHandler handler) noexcept {
  return handler_slot.exchange(handler);
}

WarningScope::WarningScope(std::function<void(std::string_view)> handler)
    : listener_(std::make_shared<Listener>()) {
  const auto listener = std::static_pointer_cast<Listener>(listener_);
  listener->handler = std::move(handler);
  Scopes& scopes = PerProcess<Scopes>::get();
  const std::lock_guard lock(scopes.mutex);
  scopes.listeners.push_back(listener);
  listener->former = set_warning_handler(to_scope);
}

WarningScope::~WarningScope() {
  const auto listener = std::static_pointer_cast<Listener>(listener_);
  {
    Scopes& scopes = PerProcess<Scopes>::get();
    const std::lock_guard lock(scopes.mutex);
    auto next = std::ranges::find(scopes.listeners, listener);
    if (next != scopes.listeners.end()) next = scopes.listeners.erase(next);
    if (next != scopes.listeners.end()) {
      // A later scope is still alive, and restores the former handler in this one's place.
      if ((*next)->former == to_scope) (*next)->former = listener->former;
    } else {
      // Restore the former handler, unless `set_warning_handler` has set a newer one.
      if (listener->former != to_scope) after_scopes = listener->former;
      WarningHandler own = to_scope;
      handler_slot.compare_exchange_strong(own, listener->former);
    }
  }
  if (!in_listener) const std::unique_lock rest(listener->calls);  // other threads' calls end first
}

WarningCategory warning_category() noexcept { return current_category; }

void warn_usage(std::string_view message) { pass_to_handler(WarningCategory::usage, message); }
void warn_data(std::string_view message) { pass_to_handler(WarningCategory::data, message); }
void warn_model(std::string_view message) { pass_to_handler(WarningCategory::model, message); }
void warn_device(std::string_view message) { pass_to_handler(WarningCategory::device, message); }
void warn(std::string_view message) { pass_to_handler(WarningCategory::other, message); }

}  // namespace spiraltorch
