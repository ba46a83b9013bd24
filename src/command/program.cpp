#include "spiraltorch/command/run.hpp"

#if defined(_WIN32)
#include <filesystem>

// On Windows, only the UTF-16 arguments preserve exactly what was typed.
int wmain(int count, wchar_t** words) {
  std::vector<std::string> arguments;
  for (int i = 1; i < count; ++i) {
    const std::u8string word = std::filesystem::path(words[i]).u8string();
    arguments.emplace_back(word.begin(), word.end());
  }
  return spiraltorch::run_command(arguments, true);
}
#else
int main(int count, char** words) {
  return spiraltorch::run_command({words + (count > 0 ? 1 : 0), words + count}, true);
}
#endif
