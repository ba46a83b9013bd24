// Lines between nodes: geodesics in the true disk, gentle curves where distances are shrunk.
class Edges {
  constructor(graph) {
    this.graph = graph;
    this.cells = new Int32Array(1 << 16);
    this.stamp = 0;
  }

  // Draws the edges longer than a few pixels, large subtrees first, until the budget is spent.
  draw(painter, view, budget) {
    const { child, parent, branch } = this.graph, { context: g, px, py, size } = painter;
    const mark = ++this.stamp, least2 = budget.pixels ** 2, cell = 1 / (2 * budget.pixels);
    const chosen = painter.colours.branches.map(() => []), { cells } = this;
    const most = Math.min(child.length, budget.looks);
    let left = budget.edges;
    for (let e = 0; e < most && left > 0; ++e) {
      const i = child[e], j = parent[e];
      if (size[i] === 0 || (size[j] === 0 && painter.part)) continue;
      const dx = px[i] - px[j], dy = py[i] - py[j];
      if (dx * dx + dy * dy < least2) continue;
      // Draw only one of the edges that join the same two small cells of the screen.
      const key = (Math.imul(px[i] * cell | 0, 73856093) ^ Math.imul(py[i] * cell | 0, 19349663) ^
        Math.imul(px[j] * cell | 0, 83492791) ^ Math.imul(py[j] * cell | 0, 48611)) & 0xffff;
      if (cells[key] === mark) continue;
      cells[key] = mark;
      chosen[branch[i]].push(e);
      --left;
    }
    g.lineWidth = this.graph.small ? 1.4 : 0.9;
    g.globalAlpha = this.graph.small ? 0.65 : 0.5;
    chosen.forEach((list, k) => {
      g.strokeStyle = painter.colours.branches[k];
      for (let first = 0; first < list.length; first += 100) {  // one long path would be slow
        g.beginPath();
        for (const e of list.slice(first, first + 100)) this.line(painter, view, child[e], parent[e]);
        g.stroke();
      }
    });
    g.globalAlpha = 1;
    return budget.edges - left;
  }

  line({ context: g, px, py, frame: [scale, cx, cy] }, view, i, j) {
    g.moveTo(px[i], py[i]);
    if (view.shrink < 1) {
      this.bend(g, px[i], py[i], px[j], py[j], cx, cy);
    } else {
      this.arc(g, (px[i] - cx) / scale, (py[i] - cy) / scale, (px[j] - cx) / scale,
        (py[j] - cy) / scale, scale, cx, cy);
      g.lineTo(px[j], py[j]);
    }
  }

  // Draws a curve that bends towards the disk's centre like a geodesic, by at most a sixth of its
  // length.
  bend(g, x1, y1, x2, y2, cx, cy) {
    const dx = x2 - x1, dy = y2 - y1, chord = Math.hypot(dx, dy) || 1;
    const mx = (x1 + x2) / 2, my = (y1 + y2) / 2;
    const off = ((cy - my) * dx - (cx - mx) * dy) / chord;  // the centre's offset from the line
    const lean = Math.max(-chord / 3, Math.min(chord / 3, off * 0.6)) / chord;
    g.quadraticCurveTo(mx - dy * lean, my + dx * lean, x2, y2);
  }

  // Draws an arc of the circle that meets the boundary at right angles, whose centre k solves 2 k·z
  // = 1 + |z|² for both ends. Draws no arc if a straight line is close enough.
  arc(g, x1, y1, x2, y2, scale, cx, cy) {
    const det = 2 * (x1 * y2 - x2 * y1);
    const s1 = 1 + x1 * x1 + y1 * y1, s2 = 1 + x2 * x2 + y2 * y2;
    const kx = (s1 * y2 - s2 * y1) / det, ky = (s2 * x1 - s1 * x2) / det;
    const r2 = kx * kx + ky * ky - 1;
    const chord2 = (x1 - x2) ** 2 + (y1 - y2) ** 2;
    // The rise of the arc over its chord is about chord²/8r.
    if (!(r2 > 0) || !(chord2 * scale > 2.5 * Math.sqrt(r2))) return;
    // The tangents at both ends meet at k + (m − k) r²/|m − k|², m being the chord's middle.
    const mx = (x1 + x2) / 2 - kx, my = (y1 + y2) / 2 - ky, t = r2 / (mx * mx + my * my);
    g.arcTo(cx + scale * (kx + mx * t), cy + scale * (ky + my * t), cx + scale * x2,
      cy + scale * y2, scale * Math.sqrt(r2));
  }

  // Draws a ring around the selected node, and its path to the root.
  path(painter, view) {
    if (view.selected < 0) return;
    const { tree } = this.graph, { context: g, px, py, size } = painter;
    painter.place(view, view.selected);
    g.strokeStyle = painter.colours.text;
    g.lineWidth = 2;
    g.beginPath();
    for (let i = view.selected, n = 0; tree.up[i] >= 0 && n < 1000; i = tree.up[i], ++n) {
      painter.place(view, tree.up[i]);
      this.line(painter, view, i, tree.up[i]);
    }
    g.stroke();
    g.beginPath();
    g.arc(px[view.selected], py[view.selected], size[view.selected] + 4, 0, 2 * Math.PI);
    g.stroke();
  }
}
