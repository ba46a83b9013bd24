// A workgroup's threads on one of the host's: each runs until a barrier, then the next does.

// The fortified `longjmp`, which is Ubuntu's default, aborts at a jump to another stack.
#undef _FORTIFY_SOURCE

#include <setjmp.h>
#include <ucontext.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <vector>

#include "gpu.hpp"

namespace fake {
namespace {

constexpr unsigned kWarp = 32;

enum class State : std::uint8_t { ready, at_warp, at_group, done };

struct Fiber {
  ucontext_t start{};
  jmp_buf where{};
  bool is_started = false;
  State state = State::done;
  unsigned long long offer = 0;
  std::unique_ptr<char[]> stack;
};
constexpr std::size_t kStack = std::size_t{256} << 10U;

std::vector<std::unique_ptr<Fiber>> fibers;
jmp_buf scheduler;
Fiber* current = nullptr;
const Kernel* running = nullptr;
const void* given = nullptr;
Machine machine{};
std::array<unsigned long long, kWarp> offers{};  // of the running warp's last exchange

void pause(State state) {
  current->state = state;
  if (_setjmp(current->where) == 0) _longjmp(scheduler, 1);
}

void live() {
  for (;;) {
    running->run(given);
    current->offer = 0;
    pause(State::done);
  }
}

Fiber& fiber(std::size_t i) {
  while (fibers.size() <= i) {
    auto made = std::make_unique<Fiber>();
    made->stack = std::make_unique_for_overwrite<char[]>(kStack);
    getcontext(&made->start);
    made->start.uc_stack.ss_sp = made->stack.get();
    made->start.uc_stack.ss_size = kStack;
    makecontext(&made->start, live, 0);
    fibers.push_back(std::move(made));
  }
  return *fibers[i];
}

void go_on(Fiber& next) {
  current = &next;
  if (_setjmp(scheduler) != 0) return;
  if (next.is_started) _longjmp(next.where, 1);
  next.is_started = true;
  setcontext(&next.start);
}

class Group {
 public:
  Group(Three id, std::size_t first_fiber, unsigned threads)
      : id_(id), first_(first_fiber), threads_(threads) {
    for (unsigned i = 0; i < threads; ++i) thread(i).state = State::ready;
  }

  // Until all threads are done (true), or one waits for another workgroup.
  bool run() {
    machine.block = id_;
    if (memory_.empty()) std::fill(running->shared[0], running->shared[1], '\xff');
    std::copy(memory_.begin(), memory_.end(), running->shared[0]);
    const unsigned warps = (threads_ + kWarp - 1) / kWarp;
    for (;; backwards_ = !backwards_) {
      for (unsigned n = 0; n < warps; ++n) run_warp((backwards_ ? warps - 1 - n : n) * kWarp);
      if (any(State::ready, 0, threads_)) break;
      if (!any(State::at_group, 0, threads_)) return true;
      release(0, threads_);
    }
    memory_.assign(running->shared[0], running->shared[1]);
    return false;
  }

 private:
  [[nodiscard]] Fiber& thread(unsigned i) const { return fiber(first_ + i); }

  [[nodiscard]] bool any(State state, unsigned begin, unsigned end) const {
    for (unsigned i = begin; i < end; ++i) {
      if (thread(i).state == state) return true;
    }
    return false;
  }

  void release(unsigned begin, unsigned end) const {
    for (unsigned i = begin; i < end; ++i) {
      if (thread(i).state != State::done) thread(i).state = State::ready;
    }
  }

  void run_warp(unsigned begin) const {
    const unsigned end = std::min(begin + kWarp, threads_);
    for (bool backwards = backwards_;; backwards = !backwards) {
      for (unsigned n = begin; n < end; ++n) {
        const unsigned i = backwards ? begin + end - 1 - n : n;
        machine.thread = {i, 0, 0};
        if (thread(i).state == State::ready) go_on(thread(i));
      }
      if (!any(State::at_warp, begin, end) || any(State::ready, begin, end)) return;
      if (any(State::at_group, begin, end)) forbidden("a warp's exchange without all its threads");
      offers.fill(0);
      for (unsigned i = begin; i < end; ++i) offers[i - begin] = thread(i).offer;
      release(begin, end);
    }
  }

  Three id_;
  std::size_t first_;
  unsigned threads_;
  bool backwards_ = true;
  std::vector<char> memory_;  // its own, while others run
};

}  // namespace

void run(const Kernel& kernel, const void* arguments, Three groups, unsigned threads,
         bool together) {
  running = &kernel;
  given = arguments;
  *kernel.machine = &machine;
  machine.barrier = [] { pause(State::at_group); };
  machine.let_others_run = [] { pause(State::ready); };
  machine.exchange = [](unsigned long long offer) -> const unsigned long long* {
    current->offer = offer;
    pause(State::at_warp);
    return offers.data();
  };
  machine.grid = groups;
  std::vector<Group> waiting;
  for (unsigned z = 0; z < groups.z; ++z) {
    for (unsigned y = 0; y < groups.y; ++y) {
      for (unsigned x = 0; x < groups.x; ++x) {
        Group group({x, y, z}, waiting.size() * threads, threads);
        if (group.run()) continue;
        if (!together) forbidden("a wait for a workgroup that need not be running");
        waiting.push_back(std::move(group));
      }
    }
  }
  while (!waiting.empty()) {
    std::reverse(waiting.begin(), waiting.end());
    std::erase_if(waiting, [](Group& group) { return group.run(); });
  }
}

}  // namespace fake
