// Labels the largest circles, as many as fit without overlapping. A small graph gets every label
// that has room.
const LABELS = 48;

// Makes a text run right to left if its first letter does. By default a canvas assumes left to
// right.
const directed = (text) => (/[\u0590-\u08ff\ufb1d-\ufefc]/.test(text) ? `\u2068${text}\u2069` : text);
const cut = (name) => (name.length > 40 ? name.slice(0, 39).replace(/[\ud800-\udbff]$/, "") + "…" : name);

function drawLabels(painter, view, circles) {
  const { context: g, px, py, size, graph, width, height, colours } = painter;
  const { small, widths } = graph, most = graph.count <= 4 * SMALL ? 2 * SMALL : LABELS, [, cx] = painter.frame;
  const font = (radius) => (radius > 9 ? 14 : radius > 6 || small ? 12.5 : 11);
  const placed = [], dots = small ? circles.map((i) => boxOf(px[i], py[i], size[i])) : [];
  const panels = ["legend", "title", "finder", "buttons"].map((id) => byId(id).getBoundingClientRect())
    .filter((box) => box.width > 0).map((box) => [box.left, box.top, box.right, box.bottom]);
  const free = (box, taken) =>
    !taken.some((b) => box[0] < b[2] && b[0] < box[2] && box[1] < b[3] && b[1] < box[3]);
  const place = (i, strong) => {
    const pixels = strong ? 14 : font(size[i]);
    g.font = `${strong || size[i] > 9 ? "600 " : ""}${pixels}px system-ui, "DejaVu Sans", sans-serif`;
    const name = directed(cut(shortName(graph, i)));
    const key = `${g.font} ${i}`;
    if (!widths.has(key)) widths.set(key, g.measureText(name).width);
    const wide = widths.get(key), r = size[i] + (strong ? 9 : 4), x = px[i], y = py[i];
    // Try beside the dot (away from the centre in a small graph), and then below or above it.
    const out = small && x < cx - 20 ? x - r - wide : x + r, back = out > x ? x - r - wide : x + r;
    const low = y + size[i] + 2 + pixels / 2, high = y - size[i] - 3 - pixels / 2, mid = x - wide / 2;
    const places = [[out, y], [back, y], [mid, low], [mid, high]].map(([left, line]) =>
      [left, line, [left - 3, line - pixels / 2 - 2, left + wide + 3, line + pixels / 2 + 2]])
      .filter(([, , b]) => b[0] >= 0 && b[1] >= 0 && b[2] <= width && b[3] <= height && free(b, panels));
    const fits = places.find(([, , b]) => free(b, placed) && free(b, dots)) ??
      places.find(([, , b]) => strong || free(b, placed));
    if (!fits) return;
    placed.push(fits[2]);
    g.strokeText(name, fits[0], fits[1]);
    g.fillText(name, fits[0], fits[1]);
  };
  g.textBaseline = "middle";
  g.lineJoin = "round";
  g.lineWidth = 3.5;
  g.strokeStyle = colours.disk;
  g.fillStyle = colours.text;
  if (view.selected >= 0) place(view.selected, true);
  const least = circles.length <= most ? 0 : graph.child.length > 0 ? 3.2 : 2.2;
  for (let k = circles.length - 1, tried = 0; k >= 0 && tried < 4 * most; --k, ++tried) {
    const i = circles[k];
    if (size[i] < least || placed.length >= most) break;
    if (i !== view.selected) place(i, false);
  }
  return placed.length;
}

const boxOf = (x, y, r) => [x - r, y - r, x + r, y + r];
