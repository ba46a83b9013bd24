#include "spiraltorch/base/text.hpp"

#include <algorithm>

#include "data/file_source.hpp"
#include "data/records.hpp"
#include "data/text_encoding.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/unicode.hpp"
#include "spiraltorch/base/warning.hpp"
#include "spiraltorch/data/sources.hpp"

namespace spiraltorch {
namespace {

using Targets = std::optional<std::vector<Tensor>>;
constexpr const char* kName = "from_text";

void check_width(std::int64_t width) {
  if (width < 1)
    fail(Errc::invalid_value, kName, text("width: got ", width, ", expected a value >= 1"));
}

class TextSource final : public SampleSource {
 public:
  TextSource(std::vector<std::string> texts, const TextEncoder& encoder, Targets targets,
             std::optional<std::int64_t> width)
      : texts_(std::move(texts)), encoder_(encoder.clone()), targets_(std::move(targets)) {
    std::int64_t longest = 1;
    for (std::size_t i = 0; i < texts_.size(); ++i) {
      require(!texts_[i].empty(), Errc::empty_input, kName, text("text ", i, " is empty"));
      longest = std::max<std::int64_t>(longest, std::ssize(decode_utf8(kName, texts_[i])));
    }
    width_ = width.value_or(encoder_->dim().value_or(2 * longest));
    check_width(width_);
    if (targets_ && targets_->size() != texts_.size()) {
      fail(Errc::length_mismatch, kName,
           text("targets: got ", targets_->size(), ", expected ", texts_.size()));
    }
  }
  [[nodiscard]] std::shared_ptr<const data::TextEncoding> encoding() const {
    return std::make_shared<data::TextEncoding>(encoder_, width_);
  }
  [[nodiscard]] std::int64_t size() const override { return std::ssize(texts_); }
  [[nodiscard]] Sample at(std::int64_t index) const override {
    const auto i = static_cast<std::size_t>(index);
    const Tensor input = encoder_->encode_z_space(texts_[i], width_);
    return {input, targets_ ? (*targets_)[i] : input};
  }

 private:
  std::vector<std::string> texts_;
  std::shared_ptr<const TextEncoder> encoder_;
  Targets targets_;
  std::int64_t width_ = 1;
};

/// How lines become samples.
struct LineForm {
  std::shared_ptr<const TextEncoder> encoder;
  Targets targets;
  std::int64_t width;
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
      warn_data(text("[from_text] targets: got ", form_.targets->size(), " for the ", index_ + 1,
                     " lines of ", lines_.path(), ": the others are left out"));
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
    const Tensor input = form_.encoder->encode_z_space(line, form_.width);
    return {input, form_.targets ? (*form_.targets)[static_cast<std::size_t>(index_)] : input};
  }

  io::LineReader lines_;
  std::int64_t index_;  // of the line at hand
  bool whole_;
  const LineForm& form_;  // the source's, which the loader's plan keeps
};

class TextFileSource final : public data::RecordSource {
 public:
  TextFileSource(const std::string& path, LineForm form)
      : RecordSource(std::make_shared<io::StoredText>(kName, path)),
        line_end_(lines(stored().whole()).end()),
        form_(std::move(form)) {}

 private:
  [[nodiscard]] std::unique_ptr<data::RecordPass> pass(
      std::unique_ptr<io::ByteSource> bytes, std::optional<std::int64_t> record) const override {
    return std::make_unique<TextPass>(stored(), bad(), lines(std::move(bytes), line_end_), record,
                                      form_);
  }

  char line_end_;
  LineForm form_;
};

}  // namespace

DataLoader dataset::from_text(std::vector<std::string> texts, const TextEncoder& encoder,
                              std::optional<std::vector<Tensor>> targets,
                              std::optional<std::int64_t> width) {
  const auto source =
      std::make_shared<TextSource>(std::move(texts), encoder, std::move(targets), width);
  return data::with_text_encoding(DataLoader(source), source->encoding());
}

DataLoader dataset::from_text_file(const std::string& path, const TextEncoder& encoder,
                                   std::optional<std::int64_t> width,
                                   std::optional<std::vector<Tensor>> targets) {
  if (!width) width = encoder.dim();
  if (!width) {
    fail(Errc::invalid_value, kName, text("width is required for a file with ", encoder.repr()));
  }
  check_width(*width);
  LineForm form{encoder.clone(), std::move(targets), *width};
  auto encoding = std::make_shared<data::TextEncoding>(form.encoder, *width);
  auto source = data::follow_files(kName, {path}, [form = std::move(form)](const auto& paths) {
    return std::make_shared<TextFileSource>(paths[0], form);
  });
  return data::with_text_encoding(DataLoader(std::move(source)), std::move(encoding));
}

}  // namespace spiraltorch
