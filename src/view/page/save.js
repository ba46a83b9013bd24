// Saves the view as a file. For SVG, the painter draws on this class, which implements the methods
// of a canvas and of `Ground` that the painter uses.
class Drawing {
  constructor({ context, width, height }) {
    Object.assign(this, { ruler: context, width, height, parts: [], d: "", globalAlpha: 1 });
  }

  static number = (v) => String(Math.round(v * 100) / 100);
  static text = (plain) => plain.replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`)
    .replace(/[\0-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/g, "\ufffd");  // characters that XML forbids

  path(command, ...numbers) {
    this.d += command + numbers.map(Drawing.number).join(" ");
    this.at = numbers.slice(-2);
  }
  beginPath() { this.d = ""; }
  moveTo(x, y) { this.path("M", x, y); }
  lineTo(x, y) { this.path("L", x, y); }
  quadraticCurveTo(...numbers) { this.path("Q", ...numbers); }
  arc(x, y, r) {
    this.d += `M${[x - r, y].map(Drawing.number).join(" ")}`;
    for (const way of [2, -2]) this.d += `a${[r, r, 0, 1, 0, way * r, 0].map(Drawing.number).join(" ")}`;
  }
  arcTo(cx, cy, x, y, r) {
    const [u, v] = this.at, turn = (cx - u) * (y - cy) - (cy - v) * (x - cx);
    this.path("A", r, r, 0, 0, turn > 0 ? 1 : 0, x, y);
  }
  fill() { this.parts.push(`<path d="${this.d}" fill="${this.fillStyle}"/>`); }
  stroke() {
    const faint = this.globalAlpha < 1 ? ` stroke-opacity="${this.globalAlpha}"` : "";
    if (this.d) {
      this.parts.push(`<path d="${this.d}" fill="none" stroke="${this.strokeStyle}" stroke-width="${this.lineWidth}"${faint}/>`);
    }
  }
  measureText(text) {
    this.ruler.font = this.font;
    return this.ruler.measureText(text);
  }
  strokeText() {}  // fillText also draws the stroke
  fillText(text, x, y) {
    const [, bold, size] = /^(600 )?([\d.]+)/.exec(this.font), at = [x, y + size * 0.35].map(Drawing.number);
    this.parts.push(`<text x="${at[0]}" y="${at[1]}" font-size="${size}"${bold ? ' font-weight="600"' : ""} ` +
      `fill="${this.fillStyle}" stroke="${this.strokeStyle}">${Drawing.text(text)}</text>`);
  }

  clear([scale, cx, cy], { page, disk }) {
    this.parts.push(`<rect width="100%" height="100%" fill="${page}"/>`);
    this.beginPath();
    this.arc(cx, cy, scale);
    this.fillStyle = disk;
    this.fill();
  }
  dots({ px, py, size, round, stamp, colours, graph }, list, count) {
    const paths = colours.branches.map(() => "");
    for (let k = 0; k < count; ++k) {
      const i = list[k];
      if (size[i] === 0 || round[i] === stamp) continue;
      paths[graph.branch[i]] += `M${px[i].toFixed(1)} ${py[i].toFixed(1)}h0`;
    }
    paths.forEach((d, k) => d && this.parts.push(
      `<path d="${d}" stroke="${colours.branches[k]}" stroke-width="1.5" stroke-linecap="round"/>`));
    return 0;
  }
  show() {}

  toString() {
    return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${this.width} ${this.height}" ` +
      `width="${this.width}" height="${this.height}" font-family="system-ui, DejaVu Sans, sans-serif" ` +
      `stroke-linejoin="round"><style>text{paint-order:stroke;stroke-width:3.5px}</style>\n` +
      `${this.parts.join("\n")}\n</svg>\n`;
  }
}

// Draws the title and the legend, which are not part of the on-screen canvas, at their screen
// positions.
function caption({ context: g, colours, graph }) {
  const write = (element, font, colour, left = 0) => {
    const box = element.getBoundingClientRect();
    g.font = `${font}px system-ui, "DejaVu Sans", sans-serif`;
    g.fillStyle = colour;
    g.strokeStyle = colours.page;
    g.fillText(directed(element.textContent), box.left + left, (box.top + box.bottom) / 2);
  };
  write(byId("title"), "600 17", colours.text);
  document.querySelectorAll("#legend button").forEach((button, k) => {
    const [dot, name, size] = button.children, box = dot.getBoundingClientRect();
    if (box.width === 0) return;
    g.beginPath();
    g.arc(box.left + 5, (box.top + box.bottom) / 2, 5, 0, 2 * Math.PI);
    g.fillStyle = colours.branches[k + 1];
    g.fill();
    write(name, "13", colours.text);
    write(size, "11", colours.soft);
  });
}

async function pictureOf(painter, view, kind) {
  const { context } = painter;
  if (kind === "svg") {
    const drawing = painter.context = painter.vector = new Drawing(painter);
    try {
      painter.draw(view, false);
      caption(painter);
    } finally {
      painter.context = context;
      painter.vector = null;
    }
    return new Blob([drawing.toString()], { type: "image/svg+xml" });
  }
  painter.resize(Math.max(2, window.devicePixelRatio || 1));
  painter.draw(view, false);
  caption(painter);
  const blob = await new Promise((done) => painter.canvas.toBlob(done));
  painter.resize();
  return blob;
}

async function savePicture(painter, view, kind) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(await pictureOf(painter, view, kind));
  link.download = `${painter.graph.title.replace(/[^\p{L}\p{N} ._-]+/gu, "_").slice(0, 80) || "view"}.${kind}`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 10000);
}
