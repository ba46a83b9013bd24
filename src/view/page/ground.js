// The pixel layer under edges and circles: background, disk and dots. While the view moves, it uses
// one pixel per CSS pixel.
const wordOf = (colour) => {  // packs "#rrggbb" as an RGBA pixel
  const rgb = parseInt(colour.slice(1), 16);
  return (0xff << 24 | (rgb & 255) << 16 | (rgb >> 8 & 255) << 8 | rgb >> 16) >>> 0;
};

class Ground {
  constructor(target, width, height, ratio) {
    this.ratio = ratio;
    this.columns = Math.max(1, Math.round(width * ratio));
    this.lines = Math.max(1, Math.round(height * ratio));
    this.own = target ? null : document.createElement("canvas");
    if (this.own) [this.own.width, this.own.height] = [this.columns, this.lines];
    this.target = target ?? this.own.getContext("2d", { alpha: false });
    this.image = this.target.createImageData(this.columns, this.lines);
    this.pixels = new Uint32Array(this.image.data.buffer);
  }

  clear([scale, cx, cy], { page, disk: inside }) {
    const { pixels, columns, lines, ratio } = this, radius = scale * ratio, word = wordOf(inside);
    pixels.fill(wordOf(page));
    const top = Math.max(0, Math.ceil((cy - scale) * ratio));
    const bottom = Math.min(lines, (cy + scale) * ratio);
    for (let line = top; line < bottom; ++line) {
      const half = Math.sqrt(Math.max(0, radius ** 2 - (line + 0.5 - cy * ratio) ** 2));
      const left = Math.max(0, Math.round(cx * ratio - half));
      const right = Math.min(columns, Math.round(cx * ratio + half));
      if (left < right) pixels.fill(word, line * columns + left, line * columns + right);
    }
  }

  // Draws a square for each of the first `count` nodes of `list` that has no circle. Writes the
  // nodes that changed a pixel to `kept`, and returns their number.
  dots({ px, py, size, round, stamp, colours, graph }, list, count, most, kept) {
    const { pixels, columns, lines, ratio } = this, { branch } = graph;
    const words = Uint32Array.from(colours.branches, wordOf);
    let left = 0;
    for (let k = 0; k < count; ++k) {
      const i = list[k];
      if (size[i] === 0 || round[i] === -stamp) continue;
      if (round[i] === stamp) {
        kept[left++] = i;
        round[i] = -stamp;  // a list may have a node twice
        continue;
      }
      const side = Math.max(1, Math.min(most, size[i] * 1.7) * ratio + 0.5 | 0);
      const x = px[i] * ratio - side / 2 + 0.5 | 0, y = py[i] * ratio - side / 2 + 0.5 | 0;
      if (x < 0 || y < 0 || x + side > columns || y + side > lines) continue;
      const word = words[branch[i]];
      let changed = false;
      for (let line = y * columns + x, n = 0; n < side; ++n, line += columns) {
        for (let at = line; at < line + side; ++at) {
          if (pixels[at] === word) continue;
          pixels[at] = word;
          changed = true;
        }
      }
      if (!changed) continue;
      kept[left++] = i;
      round[i] = -stamp;
    }
    return left;
  }

  show(context, ratio) {
    this.target.putImageData(this.image, 0, 0);
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    if (this.own) context.drawImage(this.own, 0, 0);
  }
}
