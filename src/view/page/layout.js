// Lays out a tree that has no 2-D coordinates. Each branch gets a sector in proportion to its
// number of leaves, so branches never interleave. Distances are hyperbolic. A node lies at the
// radius where its sector is SPREAD wide, and at least one step beyond its parent. The step is long
// in small trees, unless the node holds most of the tree, whose edges then begin near the centre.
const SPREAD = 2.5;
// A double resolves positions up to a distance of about 20 from the centre. In a deeper tree,
// distances beyond INNER are compressed, increasingly so farther out.
const INNER = 12, OUTER = 8;

// Returns directions and distances from the centre, as tangent vectors. If `far` is given, its
// distances are used instead.
function treeLayout(count, tree, children, far) {
  const { up, order } = tree, leaves = new Float64Array(count), placed = new Uint8Array(count);
  for (const i of order) {
    if (leaves[i] === 0) leaves[i] = 1;
    if (up[i] >= 0) leaves[up[i]] += leaves[i];
  }
  const from = new Float64Array(count), width = new Float64Array(count), radius = new Float64Array(count);
  const roots = [];
  for (let i = 0; i < count; ++i) {
    if (up[i] < 0) roots.push(i);
  }
  const queue = new Int32Array(count);
  let last = 0;
  const place = (i, start, wide, below) => {
    if (placed[i]) return;
    placed[i] = 1;
    from[i] = start;
    width[i] = wide;
    radius[i] = below;
    queue[last++] = i;
  };
  const step = (wide) => (count > SMALL ? 0.4 : wide > Math.PI ? 0.5 : 1);
  const outside = (wide, parent) => Math.max(Math.asinh(SPREAD / wide), parent + step(wide));
  const all = roots.reduce((sum, i) => sum + leaves[i], 0);
  let at = 0;
  for (const i of roots) {
    const wide = 2 * Math.PI * leaves[i] / all;
    place(i, at, wide, roots.length === 1 ? 0 : outside(wide, 0));
    at += wide;
  }
  for (let k = 0; k < last; ++k) {
    const i = queue[k], end = children.start[i + 1];
    let start = from[i];
    for (let e = children.start[i]; e < end; ++e) {
      const c = children.list[e];
      if (up[c] !== i || placed[c]) continue;
      const wide = width[i] * leaves[c] / leaves[i];
      place(c, start, wide, outside(wide, radius[i]));
      start += wide;
    }
  }
  const most = radius.reduce((a, b) => Math.max(a, b), 0), part = (r) => Math.log1p((r - INNER) / OUTER);
  const seen = (r) => (most <= INNER + OUTER || r <= INNER ? r : INNER + OUTER * part(r) / part(most));
  const out = new Float32Array(2 * count);
  for (let i = 0; i < count; ++i) {  // clockwise from the top
    const angle = Math.PI / 2 - from[i] - width[i] / 2, r = far ? far[i] : seen(radius[i]);
    out[2 * i] = r * Math.cos(angle);
    out[2 * i + 1] = r * Math.sin(angle);
  }
  return out;
}
