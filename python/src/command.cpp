#include <string>
#include <vector>

#include "arrays.hpp"
#include "bind.hpp"
#include "spiraltorch/command/run.hpp"

void bind_command(nb::module_& m) {
  m.def(
      "run_command",
      [](const nb::typed<nb::list, Said<"spiraltorch.typing.AnyPath">>& arguments,
         bool own_process) {
        std::vector<std::string> words;
        for (nb::handle word : arguments) words.push_back(path_of(word));
        const Unlock unlock;
        return st::run_command(words, own_process);
      },
      "arguments"_a, "own_process"_a = false,
      "Runs a command line of the program spiraltorch, and returns its exit code.\n\n"
      "Parameters\n----------\n"
      "arguments : list of str\n"
      "    The words after the program's name.\n"
      "own_process : bool, default False\n"
      "    Whether Ctrl-C may end the process.");
}
