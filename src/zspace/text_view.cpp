#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>

#include "base/svg.hpp"
#include "base/unicode.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMostViewed = 100;  // a larger grid would be unreadable
constexpr double kSquare = 34.0;          // pixels
constexpr double kMargin = 12.0;

struct TextLabel {
  std::string text;
  double width = 0.0;  // estimated, in pixels
};

// The beginning of a text, and how wide it is drawn.
TextLabel text_label(std::string_view text) {
  constexpr std::size_t kMostLetters = 36;
  TextLabel out;
  const std::vector<std::uint32_t> codes = decode_utf8("view", text);
  for (std::size_t i = 0; i < std::min(codes.size(), kMostLetters); ++i) {
    append_utf8(out.text, codes[i]);
    out.width += codes[i] < 0x1100 ? 6.8 : 12.0;  // for a 12-pixel font
  }
  if (codes.size() > kMostLetters) out.text += "\xE2\x80\xA6";
  return out;
}

// Returns the pairwise cosine similarities of the rows.
std::vector<double> closeness_of(const Tensor& points) {
  const auto n = static_cast<std::size_t>(points.rows());
  const auto width = static_cast<std::size_t>(points.cols());
  const std::shared_ptr<const float> data = points.host();
  const auto product = [&](std::size_t i, std::size_t j) {
    const float* const a = data.get() + i * width;
    return std::inner_product(a, a + width, data.get() + j * width, 0.0);
  };
  std::vector<double> out(n * n);
  for (std::size_t i = 0; i < n; ++i) {
    for (std::size_t j = 0; j < n; ++j) {
      const double norms = std::sqrt(product(i, i) * product(j, j));
      out[i * n + j] = norms > 0 ? std::clamp(product(i, j) / norms, -1.0, 1.0) : 0.0;
    }
  }
  return out;
}

// White for 0, blue for 1.
std::string colour_of(double closeness) {
  constexpr Colour kWhite{255, 255, 255};
  constexpr Colour kBlue{43, 108, 176};
  return text("fill=\"", hex(mixed(kWhite, kBlue, std::max(closeness, 0.0))), "\"");
}

void draw_square(Svg& picture, Svg::Point corner, double closeness, std::string_view title) {
  picture.rect(corner, kSquare - 1, kSquare - 1, colour_of(closeness), title);
  const auto hundredths = std::lround(100 * closeness);
  if (hundredths < 10 || hundredths == 100) return;
  picture.label({corner[0] + kSquare / 2, corner[1] + kSquare / 2 + 4}, text(".", hundredths),
                text("text-anchor=\"middle\" font-size=\"11\" pointer-events=\"none\" fill=\"",
                     closeness > 0.55 ? "#fff" : "#345", "\""));
}

}  // namespace

void TextEncoder::view(const std::string& path, List<std::string> texts) const {
  if (texts.size() > kMostViewed) {
    fail(Errc::invalid_value, "view",
         text("texts: got ", texts.size(), ", expected at most ", kMostViewed));
  }
  const std::vector<double> closeness = closeness_of(encode_rows(texts));
  std::vector<TextLabel> labels;
  double widest = 0.0;
  for (const std::string& one : texts) {
    labels.push_back(text_label(one));
    widest = std::max(widest, labels.back().width);
  }
  const double slanted = widest / std::numbers::sqrt2;
  const double left = kMargin + widest + 8;
  const double top = kMargin + slanted + 12;
  const double side = kSquare * static_cast<double>(texts.size());
  Svg picture(left + side + std::max(kMargin, slanted - kSquare / 2 + kMargin),
              top + side + kMargin);
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const double at = kSquare * static_cast<double>(i);
    picture.label({left - 8, top + at + kSquare / 2 + 4}, labels[i].text, "text-anchor=\"end\"");
    const double x = left + at + kSquare / 2;
    picture.label({x, top - 6}, labels[i].text,
                  text("transform=\"rotate(-45 ", x, " ", top - 6, ")\""));
    for (std::size_t j = 0; j < texts.size(); ++j) {
      draw_square(picture, {left + kSquare * static_cast<double>(j), top + at},
                  closeness[i * texts.size() + j],
                  text(labels[i].text, " \xE2\x80\x93 ", labels[j].text));
    }
  }
  write_svg(path, picture.text());
}

}  // namespace spiraltorch
