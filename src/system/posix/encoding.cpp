#include "system/encoding.hpp"

#include <iconv.h>

#include <array>
#include <bit>
#include <cerrno>
#include <cstdint>

namespace spiraltorch::system {

struct Encoding::State {
  explicit State(iconv_t opened) : iconv(opened) {}
  ~State() { ::iconv_close(iconv); }
  State(const State&) = delete;
  State& operator=(const State&) = delete;
  iconv_t iconv;
};

Encoding::Encoding(const std::string& name) {
  const iconv_t opened = ::iconv_open("UTF-8", name.c_str());
  if (std::bit_cast<std::intptr_t>(opened) != -1) state_ = std::make_unique<State>(opened);
}
Encoding::~Encoding() = default;

std::size_t Encoding::decode(std::string_view in, std::string& out) {
  char* from = const_cast<char*>(in.data());
  std::size_t left = in.size();
  while (left > 0) {
    const std::size_t before = out.size();
    out.resize(before + 2 * left + 16);
    char* to = out.data() + before;
    std::size_t room = out.size() - before;
    const std::size_t done = ::iconv(state_->iconv, &from, &left, &to, &room);
    out.resize(out.size() - room);
    if (done == static_cast<std::size_t>(-1) && errno != E2BIG) break;
  }
  return in.size() - left;
}

void Encoding::finish(std::string& out) {
  std::array<char, 16> rest{};
  char* to = rest.data();
  std::size_t room = rest.size();
  (void)::iconv(state_->iconv, nullptr, nullptr, &to, &room);
  out.append(rest.data(), to);
}

}  // namespace spiraltorch::system
