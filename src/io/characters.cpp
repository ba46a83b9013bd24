#include "io/characters.hpp"

#include <algorithm>
#include <utility>

namespace spiraltorch::io {

Characters::Characters(std::unique_ptr<ByteSource> text) : from_(std::move(text)) {
  (void)take(kByteOrderMark);
}

// Drops the consumed bytes and appends the next chunk.
bool Characters::refill() {
  if (finished_) return false;
  buffer_.erase(0, at_);
  at_ = 0;
  const std::string_view piece = from_->next();
  finished_ = piece.empty();
  buffer_.append(piece);
  return !finished_;
}

int Characters::beyond(std::size_t ahead) {
  while (at_ + ahead >= buffer_.size()) {
    if (!refill()) return kEnd;
  }
  return static_cast<unsigned char>(buffer_[at_ + ahead]);
}

bool Characters::take(std::string_view text) {
  if (text.empty()) return true;
  if (peek(text.size() - 1) == kEnd) return false;
  if (std::string_view(buffer_).substr(at_, text.size()) != text) return false;
  line_ += std::count(text.begin(), text.end(), '\n');
  at_ += text.size();
  return true;
}

void Characters::skip(std::string_view set) {
  while (peek() != kEnd && set.find(static_cast<char>(peek())) != std::string_view::npos) take();
}

bool Characters::take_until(std::string_view stops, std::string& out, std::size_t longest) {
  while (peek() != kEnd) {
    const std::string_view rest = std::string_view(buffer_).substr(at_);
    const std::size_t end = std::min(rest.find_first_of(stops), rest.size());
    const std::string_view part = rest.substr(0, end);
    out.append(part);
    line_ += std::count(part.begin(), part.end(), '\n');
    at_ += end;
    if (out.size() > longest) return false;
    if (end < rest.size()) return true;
  }
  return true;
}

}  // namespace spiraltorch::io
