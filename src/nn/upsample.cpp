// Resizes one axis after the other, by looking up rows.
#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "base/checks.hpp"
#include "base/shown.hpp"
#include "nn/init.hpp"
#include "ops/cached_uploads.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/upsampling.hpp"
#include "spiraltorch/ops/gather.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::string_view kUpsample = "Upsample";

bool interpolates(const UpsampleOptions& o) { return o.mode.ends_with("linear"); }

// How an axis is resized. Positions are computed in float32, so that they round as PyTorch's do.
struct Resizing {
  std::int64_t before, after;
  float spacing;  // of the result's positions in the input

  Resizing(const UpsampleOptions& o, std::size_t axis, std::int64_t length) : before(length) {
    const auto own = [axis](const auto& all) { return all[std::min(axis, all.size() - 1)]; };
    const double scaled = o.size.empty() ? std::floor(own(o.scale_factor) * double(length))
                                         : static_cast<double>(own(o.size));
    if (length < 1 || scaled < 1 || scaled > 0x1p24) {
      fail(Errc::shape_mismatch, kUpsample,
           text("an axis of length ", length, " would get the length ", scaled,
                ", expected from 1 to 2^24"));
    }
    after = static_cast<std::int64_t>(scaled);
    spacing = o.align_corners  ? float(before - 1) / float(std::max<std::int64_t>(after - 1, 1))
              : o.size.empty() ? static_cast<float>(1 / own(o.scale_factor))
                               : float(before) / float(after);
  }

  [[nodiscard]] float source(const UpsampleOptions& o, std::int64_t position) const {
    const auto i = static_cast<float>(position);
    if (o.mode == "nearest" || o.align_corners) return spacing * i;
    return interpolates(o) ? std::max(spacing * (i + 0.5F) - 0.5F, 0.0F) : spacing * (i + 0.5F);
  }
};

Tensor resized(const Tensor& x, int axis, const UpsampleOptions& o) {
  const Resizing lengths(o, static_cast<std::size_t>(axis - 1), x.sizes()[axis]);
  const Sizes sizes = x.sizes().replaced(axis, axis + 1, {lengths.after});
  detail::check_sizes(kUpsample, sizes);
  const std::int64_t outer = sizes.product(0, axis), inner = sizes.product(axis + 1, sizes.ndim());

  // Each position lies between two of the input's, and has a share of the second.
  std::array<std::vector<std::int64_t>, 2> sources;
  std::vector<double> shares;
  for (std::int64_t i = 0; i < lengths.after; ++i) {
    const float source =
        lengths.after == lengths.before ? static_cast<float>(i) : lengths.source(o, i);
    const std::int64_t first = std::min(static_cast<std::int64_t>(source), lengths.before - 1);
    sources[0].push_back(first);
    sources[1].push_back(std::min(first + 1, lengths.before - 1));
    shares.push_back(std::min(source - static_cast<float>(first), 1.0F));
  }

  const Tensor rows = detail::viewed(x, Shape{outer * lengths.before, inner});
  const auto looked_up = [&](const std::vector<std::int64_t>& positions) {
    std::vector<std::int64_t> all;
    all.reserve(static_cast<std::size_t>(outer * lengths.after));
    for (std::int64_t line = 0; line < outer; ++line) {
      for (const std::int64_t position : positions) all.push_back(line * lengths.before + position);
    }
    return detail::relabelled(ops::index_select(rows, detail::constant_indices(all, x.device())),
                              {outer, lengths.after, inner});
  };
  if (!interpolates(o)) return detail::relabelled(looked_up(sources[0]), sizes);

  const Tensor share = detail::constant_tensor({lengths.after, 1}, shares, x.device());
  const Tensor second = detail::viewed(share, Sizes{1, lengths.after, 1});
  return detail::relabelled(looked_up(sources[0]) * (1.0 - second) + looked_up(sources[1]) * second,
                            sizes);
}

template <class T>
std::string shown_numbers(const std::vector<T>& all) {
  return all.size() == 1 ? text(all[0]) : text("(", all[0], ", ", all[1], ")");
}

}  // namespace

Upsample::Upsample(UpsampleOptions options) : options_(std::move(options)) {
  const UpsampleOptions& o = options_;
  require(o.size.empty() != o.scale_factor.empty() && o.size.size() + o.scale_factor.size() <= 2,
          Errc::invalid_value, kUpsample,
          "give either size or scale_factor, with one or two numbers");
  for (const std::int64_t size : o.size) check_size(kUpsample, "size", size);
  for (const double factor : o.scale_factor) check_positive(kUpsample, "scale_factor", factor);

  constexpr std::array kModes{"nearest", "nearest-exact", "linear", "bilinear"};
  if (!std::ranges::contains(kModes, o.mode)) {
    fail(Errc::invalid_value, kUpsample,
         text("mode: got '", shown(o.mode),
              "', expected 'nearest', 'nearest-exact', 'linear' or 'bilinear'"));
  }
  require(!o.align_corners || interpolates(o), Errc::invalid_value, kUpsample,
          "align_corners needs the mode 'linear' or 'bilinear'");
}

Tensor Upsample::forward(const Tensor& input) {
  const UpsampleOptions& o = options_;
  const bool takes_images = o.mode != "linear";
  const bool takes_sequences = o.mode != "bilinear" && o.size.size() + o.scale_factor.size() == 1;
  if (!(input.ndim() == 4 && takes_images) && !(input.ndim() == 3 && takes_sequences)) {
    fail(Errc::shape_mismatch, kUpsample,
         text("input: got ", to_text(input.sizes()), ", expected ",
              takes_images ? "images of the shape (N, height, width, channels)"
                           : "sequences of the shape (B, T, channels), and one size or factor"));
  }

  // The rows of the last axis are the shortest, so it is resized while they are fewest.
  Tensor out = input;
  for (int axis = input.ndim() - 2; axis > 0; --axis) out = resized(out, axis, o);
  return out;
}

std::string Upsample::repr() const {
  const UpsampleOptions& o = options_;
  return text("Upsample(",
              o.size.empty() ? "scale_factor=" + shown_numbers(o.scale_factor)
                             : "size=" + shown_numbers(o.size),
              ", mode='", o.mode, "'", o.align_corners ? ", align_corners=True" : "", ")");
}

}  // namespace spiraltorch::nn
