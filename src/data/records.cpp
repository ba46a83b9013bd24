#include "data/records.hpp"

#include <utility>

#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/base/warning.hpp"

namespace spiraltorch::data {

void warn_of_skipped_lines(const char* op, const std::string& path, const io::Skipped& skipped) {
  if (skipped.like_rows == 0) return;
  warn_data(text("[", op, "] ", path, ", line ", skipped.first_like_row,
                 ": a comment, a ruling or a line without values is left out",
                 skipped.like_rows > 1 ? text(", and ", skipped.like_rows - 1, " more") : ""));
}

std::optional<Sample> RecordPass::next() {
  while (advance()) {
    if (bad_ != dataset::BadRows::skip) return read();
    ++seen_;
    try {
      return read();
    } catch (const FormatError& e) {
      if (skipped_++ == 0) first_ = e.what();
    }
  }
  if (skipped_ > 0) {
    warn_data(text(text_.path(), ": ", skipped_, " of ", seen_,
                   " rows are skipped because of bad_rows; the first: ", first_));
  }
  return {};
}

bool RecordPass::skip() { return bad_ == dataset::BadRows::skip ? next().has_value() : advance(); }

io::LineReader RecordSource::lines(std::unique_ptr<io::ByteSource> text, char end) const {
  return {text_->op(), text_->path(), std::move(text), {.longest = kLongestRecord, .end = end}};
}

const std::vector<std::uint64_t>& RecordSource::offsets() const {
  {
    const std::lock_guard lock(mutex_);
    if (!offsets_.empty()) return offsets_;
  }
  // Without the lock, for an interruption's check may ask for them as well.
  std::vector<std::uint64_t> out;
  const auto all = pass(text_->whole(), {});
  while (all->skip()) out.push_back(all->offset());
  out.push_back(all->next_offset());
  const std::lock_guard lock(mutex_);
  if (offsets_.empty()) offsets_ = std::move(out);
  return offsets_;
}

std::int64_t RecordSource::size() const { return std::ssize(offsets()) - 1; }

std::optional<std::int64_t> RecordSource::known_size() const {
  const std::lock_guard lock(mutex_);
  if (offsets_.empty()) return {};
  return std::ssize(offsets_) - 1;
}

std::unique_ptr<RecordPass> RecordSource::pass_from(std::int64_t first, std::int64_t count) const {
  const std::uint64_t* begin = offsets().data() + first;
  return pass(text_->part(*begin, begin[count]), first);
}

Sample RecordSource::at(std::int64_t index) const {
  (void)offsets();  // its errors have their line numbers
  try {
    if (auto sample = pass_from(index, 1)->next()) return *sample;
    fail(Errc::io, text_->op(),
         text("file: got changed content of '", text_->path(), "', expected the same as before"));
  } catch (const FormatError&) {
    // A part has no line numbers: the same record in its place gives the same error with them.
    const auto again = pass(text_->whole(), {});
    for (std::int64_t k = 0; k < index; ++k) (void)again->skip();
    (void)again->next();
    throw;
  }
}

std::unique_ptr<SampleStream> RecordSource::stream() const { return pass(text_->whole(), {}); }

}  // namespace spiraltorch::data
