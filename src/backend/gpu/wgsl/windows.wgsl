// Windows that slide over images with their channels last. Each thread writes one element.
// KIND is 0 for the patches of a convolution, 1 for maxima and 2 for averages. With GRAD, the
// gradients `g` of the windows that have a pixel are added to it. A pass covers the `windows` from
// `first_window` on, and the elements from `first` on. Positions before an image wrap around.
struct Params {
  height: u32, out_height: u32, taps_y: u32, stride_y: u32, padding_y: u32, dilation_y: u32,
  width: u32, out_width: u32, taps_x: u32, stride_x: u32, padding_x: u32, dilation_x: u32,
  channels: u32, counts_padding: u32, first_window: u32, windows: u32, first: u32, count: u32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> x: array<f32>;
@group(0) @binding(2) var<storage, read_write> maxima: array<f32>;
@group(0) @binding(3) var<storage, read_write> g: array<f32>;
@group(0) @binding(4) var<storage, read_write> out: array<f32>;

const OUTSIDE: u32 = 0xffffffffu;

// Returns the place of a tap's first channel in x, or OUTSIDE.
fn place_of(window: u32, tap_y: u32, tap_x: u32) -> u32 {
  let line = window / p.out_width;
  let row = line % p.out_height * p.stride_y + tap_y * p.dilation_y - p.padding_y;
  let col = window % p.out_width * p.stride_x + tap_x * p.dilation_x - p.padding_x;
  if (row >= p.height || col >= p.width) { return OUTSIDE; }
  return ((line / p.out_height * p.height + row) * p.width + col) * p.channels;
}

// Returns the taps that an average counts along one axis, where `start` includes the padding.
fn counted(start: u32, taps: u32, padding: u32, size: u32) -> f32 {
  if (p.counts_padding != 0u) { return f32(min(start + taps, size + 2u * padding) - start); }
  return f32(min(start + taps, size + padding) - max(start, padding));
}

fn divisor_of(window: u32) -> f32 {
  let row = window / p.out_width % p.out_height * p.stride_y;
  return counted(row, p.taps_y, p.padding_y, p.height) *
         counted(window % p.out_width * p.stride_x, p.taps_x, p.padding_x, p.width);
}

fn patch_element(i: u32) -> f32 {
  let tap = i / p.channels % (p.taps_y * p.taps_x);
  let window = p.first_window + i / (p.channels * p.taps_y * p.taps_x);
  let place = place_of(window, tap / p.taps_x, tap % p.taps_x);
  if (place == OUTSIDE) { return 0.0; }
  return x[place + i % p.channels];
}

fn pooled(i: u32) -> f32 {
  var most = -inf_value();
  var sum = 0.0;
  for (var tap_y = 0u; tap_y < p.taps_y; tap_y++) {
    var of_line = 0.0;
    for (var tap_x = 0u; tap_x < p.taps_x; tap_x++) {
      let place = place_of(i / p.channels, tap_y, tap_x);
      if (place == OUTSIDE) { continue; }
      let value = x[place + i % p.channels];
      if (is_nan(value)) { return value; }
      if (value > most) { most = value; }
      of_line += value;
    }
    sum += of_line;
  }
  if (KIND == 1u) { return most; }
  return sum / divisor_of(i / p.channels);
}

fn is_maximum(value: f32, most: f32) -> bool {
  if (is_nan(most)) { return is_nan(value); }
  return value == most;
}

// The first tap that has the maximum takes the whole gradient.
fn takes_gradient(element: u32, window: u32, own_tap: u32) -> bool {
  let channel = element % p.channels;
  let most = maxima[window * p.channels + channel];
  if (!is_maximum(x[element], most)) { return false; }
  for (var tap = 0u; tap < own_tap; tap++) {
    let place = place_of(window, tap / p.taps_x, tap % p.taps_x);
    if (place == OUTSIDE) { continue; }
    if (is_maximum(x[place + channel], most)) { return false; }
  }
  return true;
}

// Returns the window that has a position of the padded image at this distance, or OUTSIDE.
fn window_at(position: u32, distance: u32, stride: u32, count: u32) -> u32 {
  if (position < distance) { return OUTSIDE; }
  let start = position - distance;
  if (start % stride != 0u || start / stride >= count) { return OUTSIDE; }
  return start / stride;
}

fn gradient_of(element: u32) -> f32 {
  let channel = element % p.channels;
  let line = element / p.channels / p.width;
  let row = line % p.height + p.padding_y;
  let col = element / p.channels % p.width + p.padding_x;
  var sum = 0.0;
  for (var tap_y = 0u; tap_y < p.taps_y; tap_y++) {
    let down = window_at(row, tap_y * p.dilation_y, p.stride_y, p.out_height);
    if (down == OUTSIDE) { continue; }
    for (var tap_x = 0u; tap_x < p.taps_x; tap_x++) {
      let across = window_at(col, tap_x * p.dilation_x, p.stride_x, p.out_width);
      if (across == OUTSIDE) { continue; }
      let window = (line / p.height * p.out_height + down) * p.out_width + across - p.first_window;
      if (window >= p.windows) { continue; }
      let tap = tap_y * p.taps_x + tap_x;
      if (KIND == 0u) {
        sum += g[(window * p.taps_y * p.taps_x + tap) * p.channels + channel];
      } else if (KIND == 2u) {
        sum += g[window * p.channels + channel] / divisor_of(window);
      } else if (takes_gradient(element, window, tap)) {
        sum += g[window * p.channels + channel];
      }
    }
  }
  return sum;
}

fn run(group: u32, lid: u32) {
  if (group > (p.count - 1u) / WG || lid >= p.count - group * WG) { return; }
  let i = p.first + group * WG + lid;
  if (GRAD == 0u) {
    if (KIND == 0u) { out[i] = patch_element(i); } else { out[i] = pooled(i); }
  } else if (KIND == 0u) {
    out[i] += gradient_of(i);
  } else {
    out[i] = gradient_of(i);
  }
}
