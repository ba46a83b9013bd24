// Thread-local objects that remain usable during static destruction.
#pragma once

namespace spiraltorch {

/// Returns the calling thread's T, one for each `Tag`. A plain `thread_local` is destroyed before
/// static objects, whose destructors may still need it. Such a destructor gets a new T, which is
/// never freed.
template <class T, class Tag = T>
[[nodiscard]] T& per_thread() {
  constinit thread_local T* own = nullptr;
  constinit thread_local bool has_ended = false;
  struct Owner {
    ~Owner() {
      delete own;
      own = nullptr;
      has_ended = true;
    }
  };
  if (own == nullptr) [[unlikely]] {
    if (!has_ended) {
      thread_local Owner owner;
    }
    own = new T();
  }
  return *own;
}

}  // namespace spiraltorch
