#include "spiraltorch/command/run.hpp"

#include <mutex>
#include <new>
#include <set>

#include "base/non_copyable.hpp"
#include "command/commands.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::command {
namespace {

// Warnings of the library as lines like the others, until the last command ends. Each is printed
// once, though a command may train several times.
class Warnings : NonCopyable {
 public:
  Warnings() {
    const std::lock_guard lock(mutex);
    if (running++ > 0) return;
    printed().clear();
    former = set_warning_handler(print_once);
  }
  ~Warnings() {
    const std::lock_guard lock(mutex);
    if (--running == 0) set_warning_handler(former);
  }
  static void forget() {
    const std::lock_guard lock(mutex);
    printed().clear();
  }

 private:
  static std::set<std::string>& printed() {
    static auto* const all = new std::set<std::string>;  // outlives other static objects
    return *all;
  }
  static void print_once(std::string_view message) {
    {
      const std::lock_guard lock(mutex);
      if (!printed().emplace(message).second) return;
    }
    complain(text("warning: ", message));
  }

  static inline std::mutex mutex;
  static inline int running = 0;
  static inline WarningHandler former = nullptr;
};

int run_parsed(Parser& parser, const std::vector<std::string>& arguments) {
  try {
    const int code = parser.run(arguments);
    if (code == kDone) check_interrupt();
    return code;
  } catch (const Usage& e) {
    const std::string command = parser.command().empty() ? "" : ' ' + parser.command();
    complain(text(e.what(), " (see spiraltorch", command, " --help)"));
    return kWrongUsage;
  }
}

// What Ctrl-C cut short may have failed of it.
int failed(std::string_view message) {
  complain(is_interrupted() ? interruption() : message);
  return is_interrupted() ? kInterrupted : kFailed;
}

}  // namespace

void forget_warnings() { Warnings::forget(); }

}  // namespace spiraltorch::command

int spiraltorch::run_command(const std::vector<std::string>& arguments, bool own_process) {
  using namespace spiraltorch::command;
  const Interrupts interrupts(own_process);
  const Warnings warnings;
  try {
    Parser parser;
    add_commands(parser);
    if (!arguments.empty() && arguments.front() == "__complete") {
      print_candidates(parser.program(), {arguments.begin() + 1, arguments.end()});
      return kDone;
    }
    return run_parsed(parser, arguments);
  } catch (const ReaderGone&) {
    return kFailed;
  } catch (const Interrupted&) {
    complain(interruption());
    return kInterrupted;
  } catch (const std::bad_alloc&) {
    return failed("out of memory");
  } catch (const std::exception& e) {
    return failed(e.what());
  }
}
