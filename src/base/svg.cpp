#include "base/svg.hpp"

#include <cmath>

#include "base/checksum.hpp"
#include "base/safetensors.hpp"
#include "base/shown.hpp"
#include "base/text_name.hpp"
#include "spiraltorch/base/escape_xml.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

// Rounds to a hundredth of a pixel, since finer detail is invisible.
double rounded(double length) { return std::round(length * 100.0) / 100.0 + 0.0; }

std::string escaped(std::string_view plain) {
  std::string out = detail::escape_xml(printable(plain));
  // Escape U+FFFE and U+FFFF, which XML forbids.
  for (std::size_t i = 0; (i = out.find("\xEF\xBF", i)) != std::string::npos; ++i) {
    if (out[i + 2] == '\xBE')
      out.replace(i, 3, "\\uFFFE");
    else if (out[i + 2] == '\xBF')
      out.replace(i, 3, "\\uFFFF");
  }
  return out;
}

// Returns the estimated width of a UTF-8 byte, as a fraction of the font size.
double width_of_byte(unsigned char c) {
  constexpr std::string_view kNarrow = "iljtfrI.,:;'|!()[] ";
  constexpr std::string_view kWide = "mwMW@%";
  if (c >= 0xE3) return 1.05;  // lead byte of East Asian characters and emoji
  if (c >= 0xC0) return 0.7;   // lead byte of other non-ASCII characters
  if (c >= 0x80) return 0.0;   // continuation byte
  if (kNarrow.find(static_cast<char>(c)) != std::string_view::npos) return 0.42;
  if (kWide.find(static_cast<char>(c)) != std::string_view::npos) return 1.0;
  return c >= 'A' && c <= 'Z' ? 0.74 : 0.64;
}

}  // namespace

Colour mixed(const Colour& from, const Colour& to, double share) {
  Colour out{};
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = from[i] + share * (to[i] - from[i]);
  return out;
}

std::string hex(const Colour& colour) {
  std::string out = "#";
  for (const double part : colour)
    out += hex_digits(static_cast<std::uint64_t>(std::lround(part)), 2);
  return out;
}

double Svg::width_of(std::string_view text, double font_size) {
  double out = 0.0;
  for (const char c : text) out += width_of_byte(static_cast<unsigned char>(c));
  return out * font_size;
}

Svg::Svg(double width, double height) {
  const double w = rounded(width);
  const double h = rounded(height);
  body_ = spiraltorch::text("<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"", w, "\" height=\"",
                            h, "\" viewBox=\"0 0 ", w, " ", h,
                            "\" font-family=\"system-ui, sans-serif\" font-size=\"12\">\n"
                            "<rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n");
}

void Svg::close(std::string_view name, std::string_view title) {
  body_ += title.empty() ? "/>\n"
                         : spiraltorch::text("><title>", escaped(title), "</title></", name, ">\n");
}

void Svg::circle(Point centre, double radius, std::string_view style, std::string_view title) {
  body_ += spiraltorch::text("<circle cx=\"", rounded(centre[0]), "\" cy=\"", rounded(centre[1]),
                             "\" r=\"", rounded(radius), "\" ", style);
  close("circle", title);
}

void Svg::rect(Point corner, double width, double height, std::string_view style,
               std::string_view title) {
  body_ += spiraltorch::text("<rect x=\"", rounded(corner[0]), "\" y=\"", rounded(corner[1]),
                             "\" width=\"", rounded(width), "\" height=\"", rounded(height), "\" ",
                             style);
  close("rect", title);
}

void Svg::line(std::span<const Point> points, std::string_view style) {
  body_ += "<polyline points=\"";
  for (const Point& p : points) {
    body_ += spiraltorch::text(rounded(p[0]), ",", rounded(p[1]), " ");
  }
  body_ += spiraltorch::text("\" ", style, "/>\n");
}

void Svg::label(Point at, std::string_view text, std::string_view style) {
  body_ += spiraltorch::text("<text x=\"", rounded(at[0]), "\" y=\"", rounded(at[1]), "\" ", style,
                             ">", escaped(text), "</text>\n");
}

void write_svg(const std::string& path, std::string_view svg) {
  check_text_name("view", path, "*.svg");
  write_file("view", path, std::array{std::as_bytes(std::span(svg))});
}

}  // namespace spiraltorch
