#include "spiraltorch/command/run.hpp"

#include <new>

#include "base/message_set.hpp"
#include "base/per_process.hpp"
#include "command/commands.hpp"
#include "command/interrupt.hpp"
#include "command/output.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::command {
namespace {

// The warnings that have been printed. A command may train several times, and prints each once.
struct Printed : MessageSet<> {};

void print_once(std::string_view message) {
  if (PerProcess<Printed>::get().insert(message)) complain(text("warning: ", message));
}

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

// Reports a failure. After Ctrl-C, which may have caused it, reports the interruption instead.
int failed(std::string_view message) {
  complain(is_interrupted() ? interruption() : message);
  return is_interrupted() ? kInterrupted : kFailed;
}

}  // namespace

void forget_warnings() { PerProcess<Printed>::get().clear(); }

}  // namespace spiraltorch::command

int spiraltorch::run_command(const std::vector<std::string>& arguments, bool own_process) {
  using namespace spiraltorch::command;
  const Interrupts interrupts(own_process);
  forget_warnings();
  const WarningScope warnings(print_once);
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
