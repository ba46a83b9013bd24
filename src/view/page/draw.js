// Draws one frame: nodes are moved, and then edges, dots, circles and labels are drawn from typed
// arrays. Sizes on the screen depend only on 1 − |z|², and so on the hyperbolic distance from the
// view's centre. Near the boundary, nodes become dots that are written as pixels, and edges shorter
// than a pixel or two are omitted. Circles and edges have a budget, which is spent on large
// subtrees first and is smaller while the view moves.
//
// While the view moves, only part of a large graph is updated: the nodes that the last frame
// showed, and a rotating slice of the others, so that nodes entering the view appear soon. Their
// number adapts to the frame time. A frame at rest has all nodes.
const BUDGET = { moving: { edges: 1500, circles: 700, pixels: 5, looks: 20000 },
  still: { edges: 9000, circles: 4000, pixels: 1.5, looks: Infinity } };
// TOO_LONG is in milliseconds.
const WHOLE = 30000, SLICES = 24, MOST = 50000, LEAST = 8000, TOO_LONG = 9;
const MARKED = 7;  // the smallest radius of a marked node, in pixels

// Approximates x^part for x in [0, 1] to a thousandth, with a lookup table indexed by the leading
// bits of float32.
const WORD = new Float32Array(1), BITS = new Int32Array(WORD.buffer), POWERS = new Float32Array(0x7f02);
function readyPowers(part) {
  if (POWERS.part === part) return;
  POWERS.part = part;
  for (let k = 0; k < POWERS.length; ++k) {
    BITS[0] = k << 15 | 1 << 14;
    POWERS[k] = WORD[0] ** part;
  }
}

// A trained embedding puts most nodes so far from the centre that all would appear on the boundary.
// With `view.shrink` < 1, each point keeps its direction, and its distance from the view's centre
// is multiplied by that factor. At 1 the view is the Poincaré disk itself.
const shrunk = (part, x, y) => {
  const norm = Math.hypot(x, y);
  if (norm < 1e-9) return [x * part, y * part];
  const q = ((1 - norm) / (1 + norm)) ** part, scale = (1 - q) / ((1 + q) * norm);
  return [x * scale, y * scale];
};

class Painter {
  constructor(canvas, graph) {
    this.canvas = canvas;
    this.graph = graph;
    this.context = canvas.getContext("2d", { alpha: false });
    this.px = new Float32Array(graph.count);
    this.py = new Float32Array(graph.count);
    this.size = new Float32Array(graph.count);  // radius on the screen; 0 if off screen
    this.round = new Int32Array(graph.count);  // stamp of the frame that last drew it as a circle
    this.all = Int32Array.from({ length: graph.count }, (_, i) => i);
    this.shown = new Int32Array(graph.count);  // nodes that the last frame showed
    this.showing = 0;
    this.next = 0;  // where the next slice begins
    this.most = MOST;  // the most nodes in a frame while moving
    this.stamp = 0;
    this.lines = new Edges(graph);
    this.room = null;
    this.readColours();
    this.resize();
  }

  readColours() {
    const style = getComputedStyle(document.documentElement);
    const read = (name) => style.getPropertyValue(name).trim();
    const { palette, steps, legend } = this.graph, plain = read("--b0");
    const shade = (_, k) => {  // beyond eight, stronger and paler shades in turn
      const round = Math.floor(k / BRANCHES);
      return mixed(read(`--b${k % BRANCHES + 1}`), read(round % 2 ? "--text" : "--disk"), round ? 0.45 : 0);
    };
    const step = (_, k) => mixed(read("--low"), read("--high"), steps > 1 ? k / (steps - 1) : 0);
    this.colours = { page: read("--page"), disk: read("--disk"), rim: read("--rim"),
      text: read("--text"), soft: read("--soft"),
      branches: palette ? [plain, ...palette] : steps ? [plain, ...Array.from({ length: steps }, step)]
        : [plain, ...Array.from({ length: Math.max(BRANCHES, legend.length) }, shade)] };
  }

  resize(ratio = Math.min(window.devicePixelRatio || 1, 3)) {
    this.ratio = ratio;
    this.width = this.canvas.clientWidth;
    this.height = this.canvas.clientHeight;
    this.canvas.width = Math.max(1, Math.round(this.width * this.ratio));
    this.canvas.height = Math.max(1, Math.round(this.height * this.ratio));
    this.full = new Ground(this.context, this.width, this.height, this.ratio);
    this.coarse = this.ratio > 1 ? new Ground(null, this.width, this.height, 1) : this.full;
  }

  // Returns the disk's radius and centre in screen units.
  frameOf(view) {
    const [radius, x, y] = this.room ?? (this.room = roomFor(this.width, this.height));
    return [radius * view.zoom, x + view.pan[0], y + view.pan[1]];
  }

  move(view, list, from, to) {
    const { x, y, gap, base, least, marked, branch } = this.graph, { px, py, size, width, height } = this;
    const [a, b, c, d] = view.isometry, [scale, cx, cy] = this.frame, { zoom, shrink } = view;
    const margin = 40, rough = this.part && shrink < 1;
    if (rough) readyPowers(shrink);
    for (let k = from; k < to; ++k) {
      const i = list[k], xi = x[i], yi = y[i];
      const nr = a * xi - b * yi + c, ni = a * yi + b * xi + d;
      const dr = c * xi + d * yi + a, di = c * yi - d * xi - b;
      const s = 1 / (dr * dr + di * di);
      const re = (nr * dr + ni * di) * s, im = (ni * dr - nr * di) * s;
      let g = gap[i] * s, stretch = 1;
      if (shrink < 1) {
        const norm = Math.sqrt(re * re + im * im);
        let q = g / ((1 + norm) * (1 + norm));
        if (rough) {
          WORD[0] = q;
          q = POWERS[BITS[0] >>> 15];
        } else q **= shrink;
        stretch = norm > 1e-9 ? (1 - q) / ((1 + q) * norm) : shrink;
        g = 4 * q / ((1 + q) * (1 + q));
      }
      const u = cx + scale * stretch * re, v = cy - scale * stretch * im;
      px[i] = u;
      py[i] = v;
      const seen = u > -margin && v > -margin && u < width + margin && v < height + margin;
      const smallest = marked && branch[i] > 0 ? MARKED : least;
      size[i] = seen ? Math.max(smallest, base[i] * scale / zoom * Math.sqrt(Math.min(1, g * zoom))) : 0;
    }
  }

  place(view, i) {  // positions one node, even if the frame skipped it
    if (this.size[i] === 0) this.move(view, this.all, i, i + 1);
  }

  draw(view, moving) {
    const start = performance.now(), { context: g, colours } = this, { count, rank } = this.graph;
    this.frame = this.frameOf(view);
    this.part = moving && count > WHOLE;
    let list = this.all, length = count;
    if (this.part) [list, length] = this.partOf();
    this.move(view, list, 0, length);
    if (!this.part && count > WHOLE) list = rank;
    const budget = moving ? BUDGET.moving : BUDGET.still;
    const circles = this.choose(budget);
    const ground = this.vector ?? (moving ? this.coarse : this.full);
    ground.clear(this.frame, colours);
    this.showing = ground.dots(this, list, length, moving ? 2 : 4, this.shown);
    ground.show(g, this.ratio);
    this.rim();
    const edges = this.lines.draw(this, view, budget);
    this.circles(circles);
    this.lines.path(this, view);
    drawLabels(this, view, circles);
    const milliseconds = performance.now() - start;
    if (this.part) {
      this.most = Math.min(MOST, Math.max(LEAST, this.most * (milliseconds > TOO_LONG ? 0.85 : 1.05)));
    }
    return { milliseconds, edges, circles: circles.length };
  }

  // Lists the nodes to update while moving. New nodes come first, so that a list that is too long
  // drops the nodes that have been shown longest.
  partOf() {
    const { count, rank } = this.graph, top = Math.min(count, 4000);
    const slice = Math.min(Math.ceil(count / SLICES), this.most >> 2), end = Math.min(count, this.next + slice);
    const fresh = end - this.next, kept = Math.min(this.showing, this.most), list = new Int32Array(top + fresh + kept);
    list.set(rank.subarray(0, top));
    list.set(rank.subarray(this.next, end), top);
    list.set(this.shown.subarray(0, kept), top + fresh);
    this.next = end < count ? end : 0;
    this.size.fill(0);
    return [list, list.length];
  }

  rim() {
    const { context: g } = this, [scale, cx, cy] = this.frame;
    g.globalAlpha = 1;
    g.beginPath();
    g.arc(cx, cy, scale, 0, 2 * Math.PI);
    g.strokeStyle = this.colours.rim;
    g.lineWidth = 1.5;
    g.stroke();
  }

  // Returns the nodes that are large enough for a circle, within the budget, smallest first.
  choose(budget) {
    const { count, base, rank, least } = this.graph, { size, round } = this, circles = [];
    const mark = ++this.stamp, largest = this.room[0];  // an upper bound on size / base
    for (let k = 0; k < count && circles.length < budget.circles; ++k) {
      const i = rank[k];
      if (Math.max(least, base[i] * largest) < 1.6) break;
      if (size[i] < 1.6 || round[i] === mark) continue;
      circles.push(i);
      round[i] = mark;
    }
    return circles.sort((a, b) => size[a] - size[b]);
  }

  circles(list) {
    const { branch } = this.graph, { context: g, px, py, size } = this;
    g.strokeStyle = this.colours.disk;
    g.lineWidth = 0.8;
    for (const i of list) {
      g.beginPath();
      g.arc(px[i], py[i], size[i], 0, 2 * Math.PI);
      g.fillStyle = this.colours.branches[branch[i]];
      g.fill();
      if (size[i] > 2.5) g.stroke();
    }
  }
}
