#include "spiraltorch/base/text.hpp"

#include <algorithm>

#include "base/unicode.hpp"
#include "data/file_source.hpp"
#include "data/records.hpp"
#include "data/text_encoding.hpp"
#include "spiraltorch/base/error.hpp"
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

struct Texts {
  std::vector<std::string> texts;
  Targets targets;
};

class TextSource final : public SampleSource {
 public:
  TextSource(std::shared_ptr<const Texts> given, std::shared_ptr<const TextEncoder> encoder,
             std::int64_t width)
      : given_(std::move(given)), encoder_(std::move(encoder)), width_(width) {}
  [[nodiscard]] std::int64_t size() const override { return std::ssize(given_->texts); }
  [[nodiscard]] Sample at(std::int64_t index) const override {
    const auto i = static_cast<std::size_t>(index);
    const Tensor input = encoder_->encode_z_space(given_->texts[i], width_);
    return {input, given_->targets ? (*given_->targets)[i] : input};
  }

 private:
  std::shared_ptr<const Texts> given_;
  std::shared_ptr<const TextEncoder> encoder_;
  std::int64_t width_;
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
  std::int64_t longest = 1;
  for (std::size_t i = 0; i < texts.size(); ++i) {
    require(!texts[i].empty(), Errc::empty_input, kName, text("text ", i, " is empty"));
    longest = std::max<std::int64_t>(longest, std::ssize(decode_utf8(kName, texts[i])));
  }
  if (!width) width = encoder.dim().value_or(2 * longest);
  check_width(*width);
  if (targets && targets->size() != texts.size()) {
    fail(Errc::length_mismatch, kName,
         text("targets: got ", targets->size(), ", expected ", texts.size()));
  }

  const auto given = std::make_shared<const Texts>(Texts{std::move(texts), std::move(targets)});
  return data::TextEncoding::loader(encoder.clone(), *width, [given](auto own, auto own_width) {
    return std::make_shared<TextSource>(given, std::move(own), own_width);
  });
}

DataLoader dataset::from_text_file(const std::string& path, const TextEncoder& encoder,
                                   std::optional<std::int64_t> width,
                                   std::optional<std::vector<Tensor>> targets) {
  if (!width) width = encoder.dim();
  if (!width) {
    fail(Errc::invalid_value, kName, text("width is required for a file with ", encoder.repr()));
  }
  check_width(*width);
  const auto make_source = [path, targets = std::move(targets)](auto own, auto own_width) {
    return data::follow_files(kName, {path},
                              [form = LineForm{own, targets, own_width}](const auto& paths) {
                                return std::make_shared<TextFileSource>(paths[0], form);
                              });
  };
  return data::TextEncoding::loader(encoder.clone(), *width, make_source);
}

}  // namespace spiraltorch
