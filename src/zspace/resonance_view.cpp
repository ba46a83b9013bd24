#include <algorithm>
#include <array>
#include <cmath>
#include <numeric>

#include "base/number_text.hpp"
#include "base/svg.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/tensor/samples.hpp"
#include "spiraltorch/zspace/resonance.hpp"

namespace spiraltorch {
namespace {

using Numbers = std::vector<double>;

constexpr Colour kWhite{255, 255, 255};
constexpr Colour kInk{38, 44, 56};
constexpr Colour kRaises{201, 84, 32};
constexpr Colour kLowers{36, 98, 168};
constexpr std::string_view kQuiet = "fill=\"#666\"";
constexpr std::string_view kQuietEnd = "fill=\"#666\" text-anchor=\"end\"";
constexpr std::string_view kAxis = "fill=\"none\" stroke=\"#bbb\"";
constexpr double kMargin = 24.0;
constexpr double kTop = 84.0;  // below title and captions
constexpr double kPanel = 208.0;
constexpr std::size_t kBars = 10;
constexpr double kNames = 212.0;  // the width of the bar labels
constexpr double kBarsWidth = 340.0;

double largest_of(const Numbers& values) {
  double out = 0.0;
  for (const double v : values) out = std::max(out, std::abs(v));
  return out;
}

// Formats numbers with a common number of decimals. It shows three digits of the largest number, or
// more if needed to show a difference that float32 resolves. Very small and large numbers use
// scientific notation.
class Digits {
 public:
  explicit Digits(const Numbers& values, double difference = 0.0) {
    const double largest = largest_of(values);
    if (largest == 0.0) return;
    const int size = static_cast<int>(std::floor(std::log10(largest)));
    has_powers_ = size < -4 || size > 6;
    decimals_ = has_powers_ ? 1 : std::max(0, 2 - size);
    if (difference == 0.0) return;
    const int last =
        std::max(static_cast<int>(std::floor(std::log10(std::abs(difference)))), size - 6);
    decimals_ = std::max(decimals_, has_powers_ ? size - last : -last);
  }
  [[nodiscard]] std::string of(double value, bool with_plus = false) const {
    std::string digits =
        value == 0.0 && has_powers_
            ? "0"
            : number_text(std::abs(value),
                          has_powers_ ? std::chars_format::scientific : std::chars_format::fixed,
                          decimals_);
    if (digits.find_first_not_of("0.") == std::string::npos) return digits;
    return text(value < 0.0 ? "−" : with_plus ? "+" : "", digits);
  }

 private:
  int decimals_ = 2;
  bool has_powers_ = false;
};

std::string fill(const Colour& colour, double strength) {
  return text("fill=\"", hex(mixed(kWhite, colour, strength)), "\"");
}

std::string fill_of_share(double share, double largest) {
  const double strength = largest > 0.0 ? std::abs(share) / largest : 0.0;
  return fill(share < 0.0 ? kLowers : kRaises, strength);
}

// Formats a single number without trailing zeros.
std::string plain(double value) {
  std::string out = Digits({value}).of(value);
  if (out.find('.') == std::string::npos || out.find('e') != std::string::npos) return out;
  out.erase(out.find_last_not_of('0') + 1);
  if (out.back() == '.') out.pop_back();
  return out;
}

double cell_size(Shape shape) {
  return kPanel / static_cast<double>(std::max(shape.rows, shape.cols));
}

bool begins_letter(char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }

// Returns how many bytes of a text fit into `room`, without splitting a character.
std::size_t fitting_bytes(std::string_view name, double room, double font_size) {
  std::size_t out = 0;
  double width = 0.0;
  for (std::size_t i = 0; i < name.size(); ++i) {
    width += Svg::width_of(name.substr(i, 1), font_size);
    if (width > room) break;
    if (i + 1 == name.size() || begins_letter(name[i + 1])) out = i + 1;
  }
  return out;
}

// Shortens a name to fit by removing its middle, since names often differ at their ends.
std::string fitting(std::string_view name, double room) {
  if (Svg::width_of(name) <= room) return std::string(name);
  room -= Svg::width_of("…");
  const std::size_t begin = fitting_bytes(name, 0.55 * room, 12.0);
  room -= Svg::width_of(name.substr(0, begin));
  std::size_t end = name.size();
  for (std::size_t i = name.size(); i > begin; --i) {
    if (!begins_letter(name[i - 1])) continue;
    if (Svg::width_of(name.substr(i - 1)) > room) break;
    end = i - 1;
  }
  return text(name.substr(0, begin), "…", name.substr(end));
}

// Draws the title on one or two lines, and truncates a longer one with "…".
void draw_title(Svg& svg, std::string_view title, double room) {
  constexpr double kSize = 17.0 * 1.12;  // letters are bold
  constexpr std::string_view kStyle = "font-size=\"17\" font-weight=\"600\" fill=\"#222\"";
  if (Svg::width_of(title, kSize) <= room) {
    svg.label({kMargin, 34}, title, kStyle);
    return;
  }
  const std::size_t most = fitting_bytes(title, room, kSize);
  const std::size_t space = title.substr(0, most + 1).rfind(' ');
  const bool has_space = space != std::string_view::npos && space > 0;
  svg.label({kMargin, 26}, title.substr(0, has_space ? space : most), kStyle);
  std::string rest(title.substr(has_space ? space + 1 : most));
  if (Svg::width_of(rest, kSize) > room) {
    rest.resize(fitting_bytes(rest, room - Svg::width_of("…", kSize), kSize));
    rest += "…";
  }
  svg.label({kMargin, 48}, rest, kStyle);
}

// An image whose cells have the style `colour(number of the pixel)`.
template <class F>
void draw_cells(Svg& svg, Svg::Point corner, Shape shape, F&& colour) {
  const double cell = cell_size(shape);
  for (std::int64_t i = 0; i < shape.rows; ++i) {
    for (std::int64_t j = 0; j < shape.cols; ++j) {
      const auto pixel = static_cast<std::size_t>(i * shape.cols + j);
      svg.rect(
          {corner[0] + cell * static_cast<double>(j), corner[1] + cell * static_cast<double>(i)},
          cell, cell, text(colour(pixel), " shape-rendering=\"crispEdges\""));
    }
  }
  svg.rect(corner, cell * static_cast<double>(shape.cols), cell * static_cast<double>(shape.rows),
           kAxis);
}

// Draws the colour scale.
void draw_scale(Svg& svg, Svg::Point corner, double largest) {
  constexpr int kCells = 26;
  constexpr double kCell = kPanel / kCells;
  for (int i = 0; i < kCells; ++i) {
    const double share = (2.0 * i + 1.0) / kCells - 1.0;
    svg.rect({corner[0] + kCell * i, corner[1]}, kCell, 8, fill_of_share(share, 1.0));
  }
  const Digits digits({largest});
  svg.label({corner[0], corner[1] + 24}, text(digits.of(-largest), " lowers"), kQuiet);
  svg.label({corner[0] + kPanel, corner[1] + 24}, text("raises ", digits.of(largest, true)),
            kQuietEnd);
}

// Returns the sum of each pixel's channels.
Numbers pixel_sums(const Numbers& values, std::size_t channels) {
  Numbers out(values.size() / channels);
  for (std::size_t i = 0; i < values.size(); ++i) out[i / channels] += values[i];
  return out;
}

// Draws the input image and the attribution of each of its pixels. Three channels are colours.
void draw_image(Svg& svg, Shape shape, const Numbers& inputs, const Numbers& of_channels) {
  const std::size_t channels = inputs.size() / static_cast<std::size_t>(shape.size());
  const Numbers levels = channels == 3 ? inputs : pixel_sums(inputs, channels);
  const auto [lowest, highest] = std::ranges::minmax(levels);
  const double span = highest > lowest ? highest - lowest : 1.0;
  const auto level = [&](std::size_t i) { return (levels[i] - lowest) / span; };
  svg.label({kMargin, kTop - 14}, "the input", kQuiet);
  draw_cells(svg, {kMargin, kTop}, shape, [&](std::size_t i) {
    if (channels != 3) return fill(kInk, level(i));
    return fill({255 * level(3 * i), 255 * level(3 * i + 1), 255 * level(3 * i + 2)}, 1.0);
  });

  const Numbers shares = pixel_sums(of_channels, channels);
  const double left = kMargin + kPanel + kMargin;
  const double largest = largest_of(shares);
  svg.label({left, kTop - 14}, "contribution to the output", kQuiet);
  draw_cells(svg, {left, kTop}, shape,
             [&](std::size_t i) { return fill_of_share(shares[i], largest); });
  const double bottom = kTop + cell_size(shape) * static_cast<double>(shape.rows);
  draw_scale(svg, {left, bottom + 10}, largest);
}

// The tokens of a text in their order, broken into lines.
class TokenLines {
 public:
  TokenLines(const Numbers& ids, const std::vector<std::string>& names) {
    Svg::Point next{0, 0};
    for (std::size_t i = 0; i < ids.size(); ++i) {
      std::string name = fitting(names.empty() ? plain(ids[i]) : names[i], kNames);
      const double width = Svg::width_of(name) + 10;
      if (next[0] + width > kNames + kBarsWidth) next = {0, next[1] + kLine};
      tokens_.push_back({std::move(name), next, width});
      next[0] += width + 3;
    }
  }

  [[nodiscard]] double height() const {
    return tokens_.empty() ? 0 : tokens_.back().at[1] + 3 * kLine;
  }

  // Gives each token the colour of its contribution.
  void draw(Svg& svg, double top, const Numbers& shares) const {
    if (tokens_.empty()) return;
    svg.label({kMargin, top + 0.6 * kLine}, "the tokens: orange raises, and blue lowers", kQuiet);
    const double largest = largest_of(shares);
    for (std::size_t i = 0; i < tokens_.size(); ++i) {
      const auto& [name, at, width] = tokens_[i];
      const Svg::Point corner{kMargin + at[0], top + kLine + at[1]};
      svg.rect(corner, width, kLine - 4, fill_of_share(0.7 * shares[i], largest), plain(shares[i]));
      svg.label({corner[0] + 0.5 * width, corner[1] + 15}, name,
                "fill=\"#222\" text-anchor=\"middle\"");
    }
  }

 private:
  static constexpr double kLine = 26.0;
  struct Token {
    std::string name;
    Svg::Point at;
    double width;
  };
  std::vector<Token> tokens_;
};

struct Curve {
  Numbers positions, answers;
  bool ends_at_input;
  // Formats the output at the path's start and end, with enough digits to distinguish them.
  [[nodiscard]] std::array<std::string, 2> ends() const {
    const Digits digits(answers, answers.back() - answers.front());
    return {digits.of(answers.front()), digits.of(answers.back())};
  }
};

void draw_curve(Svg& svg, Svg::Point corner, const Curve& curve) {
  const auto [low, high] = std::minmax_element(curve.answers.begin(), curve.answers.end());
  const double span = *high > *low ? *high - *low : 1.0;
  const double bottom = corner[1] + kPanel;
  std::vector<Svg::Point> line;
  line.reserve(curve.answers.size());
  for (std::size_t i = 0; i < curve.answers.size(); ++i) {
    line.push_back({corner[0] + kPanel * curve.positions[i],
                    bottom - 12.0 - (kPanel - 24.0) * (curve.answers[i] - *low) / span});
  }
  svg.rect(corner, kPanel, kPanel, kAxis);
  svg.line(line, "fill=\"none\" stroke=\"#262c38\" stroke-width=\"2\"");
  const auto [first, last] = curve.ends();
  svg.circle(line.front(), 3.5, "fill=\"#262c38\"");
  svg.label({corner[0] - 8, line.front()[1] + 4}, first, kQuietEnd);
  svg.circle(line.back(), 3.5, "fill=\"#262c38\"");
  svg.label({corner[0] + kPanel + 8, line.back()[1] + 4}, last, kQuiet);
  svg.label({corner[0], bottom + 20}, "reference", kQuiet);
  svg.label({corner[0] + kPanel, bottom + 20},
            curve.ends_at_input ? "this input" : "end of the path", kQuietEnd);
}

struct Bar {
  std::string name;
  double share;
};

// Returns bars for the largest contributions, and one for the sum of the rest.
std::vector<Bar> strongest(const Numbers& shares, const Numbers& inputs,
                           const std::vector<std::string>& names) {
  std::vector<std::size_t> order(shares.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  std::stable_sort(order.begin(), order.end(), [&shares](std::size_t a, std::size_t b) {
    return std::abs(shares[a]) > std::abs(shares[b]);
  });
  const std::size_t shown = shares.size() <= kBars + 1 ? shares.size() : kBars;
  std::vector<Bar> out;
  for (std::size_t i = 0; i < shown; ++i) {
    const std::size_t j = order[i];
    const std::string value = text(" = ", plain(inputs[j]));
    const std::string name = names.empty() ? text("column ", j) : names[j];
    out.push_back({text(fitting(name, kNames + 12.0 - Svg::width_of(value)), value), shares[j]});
  }
  if (shown == shares.size()) return out;
  Bar rest{text("the other ", shares.size() - shown), 0.0};
  for (std::size_t i = shown; i < order.size(); ++i) rest.share += shares[order[i]];
  out.push_back(std::move(rest));
  return out;
}

double bar_height(std::size_t bars) {
  return std::clamp(kPanel / static_cast<double>(bars), 24.0, 36.0);
}

void draw_bars(Svg& svg, const std::vector<Bar>& bars) {
  constexpr double kNumbers = 62.0;  // room beside the bars on both sides
  Numbers shares;
  for (const Bar& bar : bars) shares.push_back(bar.share);
  const double low = std::min(0.0, *std::min_element(shares.begin(), shares.end()));
  const double high = std::max(0.0, *std::max_element(shares.begin(), shares.end()));
  const double before = low < 0.0 ? kNumbers : 16.0;
  const double scale = (kBarsWidth - before - kNumbers) / (high > low ? high - low : 1.0);
  const double zero = kMargin + kNames + before - low * scale;
  const double height = bar_height(bars.size());
  const Digits digits(shares);
  for (std::size_t i = 0; i < bars.size(); ++i) {
    const double y = kTop + height * static_cast<double>(i);
    const double length = std::abs(shares[i]) * scale;
    const bool lowers = shares[i] < 0.0;
    svg.label({kMargin + kNames, y + 0.5 * height + 4}, bars[i].name,
              "fill=\"#222\" text-anchor=\"end\"");
    svg.rect({lowers ? zero - length : zero, y + 3}, length, height - 6,
             fill_of_share(shares[i], std::abs(shares[i])));
    svg.label({lowers ? zero - length - 6 : zero + length + 6, y + 0.5 * height + 4},
              digits.of(shares[i], true), lowers ? kQuietEnd : kQuiet);
  }
  const std::array<Svg::Point, 2> axis{
      {{zero, kTop - 4}, {zero, kTop + 4 + height * static_cast<double>(bars.size())}}};
  svg.line(axis, kAxis);
}

Numbers row_of(const Tensor& x, std::int64_t row) {
  const auto host = x.host();
  return {host.get() + row * x.cols(), host.get() + (row + 1) * x.cols()};
}

void check_options(const Tensor& seed, const ResonanceViewOptions& o) {
  if (o.row < 0 || o.row >= seed.rows()) {
    fail(Errc::out_of_range, "view", text("row: got ", o.row, ", expected 0 to ", seed.rows() - 1));
  }
  const auto has_channels = [&](std::int64_t count) {
    const std::int64_t pixels = seed.cols() / count;
    return seed.cols() % count == 0 && pixels % o.shape->cols == 0 &&
           pixels / o.shape->cols == o.shape->rows;
  };
  if (o.shape &&
      (o.shape->rows < 1 || o.shape->cols < 1 || !(has_channels(1) || has_channels(3)))) {
    fail(Errc::shape_mismatch, "view",
         text("shape: got ", to_text(*o.shape), ", expected one of ", seed.cols(), " elements"));
  }
  if (!o.names.empty() && std::ssize(o.names) != seed.cols()) {
    fail(Errc::length_mismatch, "view",
         text("names: got ", o.names.size(), ", expected ", seed.cols()));
  }
}

}  // namespace

void DifferentialResonance::view(const std::string& path,
                                 const ResonanceViewOptions& options) const {
  const Tensor all_shares = value("contributions");
  check_options(seed_, options);
  const Numbers shares = row_of(detail::sample_rows(all_shares), options.row);
  const Numbers inputs = row_of(seed_, options.row);
  const Tensor answers = value("path_answers").transpose();
  const Tensor points = detail::sample_rows(value("path_points"));
  const Curve curve{row_of(value("path_positions").transpose(), 0),
                    row_of(answers, answers.rows() == seed_.rows() ? options.row : 0),
                    row_of(points, points.rows() - seed_.rows() + options.row) == inputs};
  const auto [first, last] = curve.ends();
  const std::string title =
      options.title.value_or(first == last ? text("Why the output stays ", last)
                                           : text("Why the output is ", last, " and not ", first));

  // Lay out an image or bars, then the curve, and any tokens below them.
  std::optional<Shape> image = options.shape;
  if (!image && all_shares.ndim() == 4) image = {all_shares.sizes()[1], all_shares.sizes()[2]};
  const TokenLines tokens(find("token_ids") != nullptr ? inputs : Numbers(), options.names);
  const auto bars = strongest(shares, inputs, options.names);
  const double left = image ? 2.0 * (kPanel + kMargin) : kNames + kBarsWidth;
  const double height =
      image ? kPanel : std::max(kPanel, bar_height(bars.size()) * static_cast<double>(bars.size()));
  const Svg::Point corner{kMargin + left + std::max(56.0, 20.0 + Svg::width_of(first)), kTop};
  const double width = corner[0] + kPanel + std::max(64.0, 20.0 + Svg::width_of(last));
  Svg svg(width, kTop + height + 52 + tokens.height());

  draw_title(svg, title, width - 2.0 * kMargin);
  svg.label({corner[0], kTop - 14}, "the output along the path", kQuiet);
  if (image) {
    draw_image(svg, *image, inputs, shares);
  } else {
    svg.label({kMargin + kNames, kTop - 14}, "what each input adds", kQuietEnd);
    draw_bars(svg, bars);
  }
  draw_curve(svg, corner, curve);
  if (unexplained_ > 0.01 * largest_of(shares)) {
    svg.label({kMargin, kTop + height + 36}, text("unexplained: ", plain(unexplained_)), kQuiet);
  }
  tokens.draw(svg, kTop + height + 52, shares);
  write_svg(path, svg.text());
}

}  // namespace spiraltorch
