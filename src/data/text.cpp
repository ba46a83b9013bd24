#include "spiraltorch/base/text.hpp"

#include <algorithm>

#include "base/lazy.hpp"
#include "base/unicode.hpp"
#include "data/file_source.hpp"
#include "data/records.hpp"
#include "data/text_encoding.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/data/sources.hpp"

namespace spiraltorch {
namespace {

using Targets = std::optional<std::vector<Tensor>>;
constexpr const char* kName = "from_text";

constexpr std::int64_t kKeptFloats = std::int64_t{1} << 28;  // of a loader's rows: 1 GiB
constexpr std::int64_t kTextsOfBlock = 256;                  // which are encoded together

// Returns at least the number of floats that a text's rows have.
std::int64_t floats_of(const data::TextForm& form, std::string_view one) {
  return std::min(form.width, kKeptFloats) *
         (form.frames ? std::ssize(one) / form.frames->hop + 1 : 1);
}

struct Texts {
  std::vector<std::string> texts;
  Targets targets;
};

// The blocks depend on the texts alone, so that a text's row does not depend on the epoch's order.
class TextSource final : public SampleSource {
 public:
  TextSource(std::shared_ptr<const Texts> given, data::TextForm form)
      : given_(std::move(given)),
        form_(std::move(form)),
        kept_(count_kept()),
        blocks_(static_cast<std::size_t>((kept_ + kTextsOfBlock - 1) / kTextsOfBlock)) {}
  [[nodiscard]] std::int64_t size() const override { return std::ssize(given_->texts); }
  [[nodiscard]] Sample at(std::int64_t index) const override {
    const auto i = static_cast<std::size_t>(index);
    const Tensor input = index < kept_ ? kept_rows(index) : form_.encode({given_->texts[i]}).input;
    return {input, given_->targets ? (*given_->targets)[i] : input};
  }

 private:
  [[nodiscard]] std::int64_t count_kept() const {
    std::int64_t count = 0, floats = 0;
    for (const std::string& one : given_->texts) {
      floats += floats_of(form_, one);
      if (floats > kKeptFloats) break;
      ++count;
    }
    return count;
  }

  [[nodiscard]] Tensor kept_rows(std::int64_t index) const {
    const std::int64_t each = (kept_ - 1) / std::ssize(blocks_) + 1, place = index % each;
    const Batch& block = blocks_[static_cast<std::size_t>(index / each)].get([&] {
      const std::int64_t first = index - place;
      const std::span texts(given_->texts.begin() + first,
                            static_cast<std::size_t>(std::min(each, kept_ - first)));
      Batch out = form_.encode(texts);
      out.target = Tensor();
      return out;
    });
    const auto start = [&](std::int64_t i) {
      return block.lengths ? block.lengths->offsets()[static_cast<std::size_t>(i)] : i;
    };
    return block.input.slice({start(place), start(place + 1)}, {});
  }

  std::shared_ptr<const Texts> given_;
  data::TextForm form_;
  std::int64_t kept_;  // the first texts, whose rows are kept
  mutable std::vector<Lazy<Batch>> blocks_;
};

/// How lines become samples. Lines with targets keep their rows, as those are in memory too.
class LineForm {
 public:
  LineForm(data::TextForm form, Targets given)
      : targets(std::move(given)), form_(std::move(form)), kept_(targets ? targets->size() : 0) {}

  [[nodiscard]] Tensor rows_of(std::string_view line, std::int64_t index) const {
    const auto encode = [&] { return form_.encode({std::string(line)}).input; };
    const bool is_kept = targets && floats_of(form_, line) <= kKeptFloats / std::ssize(kept_);
    return is_kept ? kept_[static_cast<std::size_t>(index)].get(encode) : encode();
  }

  const Targets targets;

 private:
  data::TextForm form_;
  mutable std::vector<Lazy<Tensor>> kept_;
};

class TextPass final : public data::RecordPass {
 public:
  /// `index`: number of the only line of a part; none for the whole text.
  TextPass(const io::StoredText& text, dataset::BadRows bad, io::LineReader lines,
           std::optional<std::int64_t> index, const LineForm& form)
      : RecordPass(text, bad),
        lines_(std::move(lines)),
        index_(index.value_or(0) - 1),
        whole_(!index),
        form_(form) {}

  std::uint64_t offset() const noexcept override { return lines_.offset(); }
  std::uint64_t next_offset() const noexcept override { return lines_.next_offset(); }

 private:
  // Targets belong to lines: one without a text would move them.
  bool advance() override {
    while (lines_.next()) {
      if (!lines_.line().empty()) {
        ++index_;
        return true;
      }
      if (form_.targets) {
        lines_.refuse(text(lines_.place(), ", column 1: got an empty line, expected a text"));
      }
    }
    if (whole_ && form_.targets && index_ + 1 < std::ssize(*form_.targets)) {
      fail(Errc::length_mismatch, kName,
           text("targets: got ", form_.targets->size(), ", expected one for each of the ",
                index_ + 1, " lines of ", lines_.path()));
    }
    return false;
  }

  Sample read() override {
    const std::string_view line = lines_.line();
    if (const auto at = find_invalid_utf8(line)) {
      lines_.refuse(
          text(lines_.place(), ", column ", *at + 1, ": got invalid UTF-8, expected text"));
    }
    if (form_.targets && index_ >= std::ssize(*form_.targets)) {
      fail(Errc::length_mismatch, kName,
           text("targets: got ", form_.targets->size(), ", expected one for each line of ",
                lines_.path()));
    }
    const Tensor input = form_.rows_of(line, index_);
    return {input, form_.targets ? (*form_.targets)[static_cast<std::size_t>(index_)] : input};
  }

  io::LineReader lines_;
  std::int64_t index_;  // of the line at hand
  bool whole_;
  const LineForm& form_;  // the source's, which the loader's plan keeps
};

class TextFileSource final : public data::RecordSource {
 public:
  TextFileSource(const std::string& path, data::TextForm form, Targets targets)
      : RecordSource(std::make_shared<io::StoredText>(kName, path)),
        line_end_(lines(stored().whole()).end()),
        form_(std::move(form), std::move(targets)) {}

 private:
  [[nodiscard]] std::unique_ptr<data::RecordPass> pass(
      std::unique_ptr<io::ByteSource> bytes, std::optional<std::int64_t> record) const override {
    return std::make_unique<TextPass>(stored(), bad(), lines(std::move(bytes), line_end_), record,
                                      form_);
  }

  char line_end_;
  LineForm form_;
};

// Returns the width that needs no texts, if there is one.
std::optional<std::int64_t> own_width(const TextEncoder& encoder,
                                      const std::optional<dataset::TextFrames>& frames) {
  return frames ? 2 * std::min(frames->window, kKeptFloats) : encoder.dim();
}

}  // namespace

DataLoader dataset::from_text(std::vector<std::string> texts, const TextEncoder& encoder,
                              std::optional<std::vector<Tensor>> targets,
                              std::optional<std::int64_t> width, std::optional<TextFrames> frames) {
  std::int64_t longest = 1;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    require(!texts[i].empty(), Errc::empty_input, kName, text("text ", i, " is empty"));
    longest = std::max<std::int64_t>(longest, std::ssize(decode_utf8(kName, texts[i])));
  }
  if (!width) width = own_width(encoder, frames).value_or(2 * longest);
  const data::TextForm form{encoder.clone(), *width, frames};
  form.check(kName);
  if (targets && targets->size() != texts.size()) {
    fail(Errc::length_mismatch, kName,
         text("targets: got ", targets->size(), ", expected ", texts.size()));
  }

  const auto given = std::make_shared<const Texts>(Texts{std::move(texts), std::move(targets)});
  return data::TextEncoding::loader(form, [given](const data::TextForm& own) {
    return std::make_shared<TextSource>(given, own);
  });
}

DataLoader dataset::from_text_file(const std::string& path, const TextEncoder& encoder,
                                   std::optional<std::int64_t> width,
                                   std::optional<std::vector<Tensor>> targets,
                                   std::optional<TextFrames> frames) {
  if (!width) width = own_width(encoder, frames);
  if (!width) {
    fail(Errc::invalid_value, kName, text("width is required for a file with ", encoder.repr()));
  }
  const data::TextForm form{encoder.clone(), *width, frames};
  form.check(kName);
  const auto make_source = [path, targets = std::move(targets)](const data::TextForm& own) {
    return data::follow_files(kName, {path}, [own, targets](const auto& paths) {
      return std::make_shared<TextFileSource>(paths[0], own, targets);
    });
  };
  return data::TextEncoding::loader(form, make_source);
}

}  // namespace spiraltorch
