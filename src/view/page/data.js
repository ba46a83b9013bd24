// The page's data: typed arrays of points, a tree over the edges, sizes, branches and their colours.
const BRANCHES = 8, ROOTS = 200, SMALL = 150;

function decode(text, type) {
  const raw = atob(text ?? "");
  const bytes = new Uint8Array(raw.length);
  for (let i = 0; i < raw.length; ++i) bytes[i] = raw.charCodeAt(i);
  const words = new DataView(bytes.buffer);
  const size = type.BYTES_PER_ELEMENT, out = new type(raw.length / size);
  const read = type === Int32Array ? words.getInt32 : size === 4 ? words.getFloat32 : words.getFloat64;
  for (let i = 0; i < out.length; ++i) out[i] = read.call(words, size * i, true);
  return out;
}

// Decodes base64 of signed 24-bit fixed-point numbers in [-1, 1].
function decodeParts(text) {
  const raw = atob(text), out = new Float64Array(raw.length / 3);
  for (let i = 0; i < out.length; ++i) {
    const [a, b, c] = [0, 1, 2].map((k) => raw.charCodeAt(3 * i + k));
    out[i] = (c << 24 | b << 16 | a << 8) / 0x7fffff00;
  }
  return out;
}

// Returns the child and the parent of every edge. `up` has one parent per node (a root is its own
// parent), and `edges` has any further edges as pairs.
function edgesOf({ up, edges }) {
  const above = decode(up, Int32Array), pairs = decode(edges, Int32Array);
  const below = Int32Array.from(above.keys()).filter((i) => above[i] !== i);
  const child = new Int32Array(below.length + pairs.length / 2), parent = new Int32Array(child.length);
  child.set(below);
  below.forEach((i, e) => (parent[e] = above[i]));
  for (let e = below.length, k = 0; e < child.length; ++e, k += 2) [child[e], parent[e]] = [pairs[k], pairs[k + 1]];
  return [child, parent];
}

// Compressed rows: targets of node i are list[start[i]] to list[start[i + 1] - 1].
function rows(count, from, to) {
  const start = new Int32Array(count + 1);
  for (const i of from) ++start[i + 1];
  for (let i = 0; i < count; ++i) start[i + 1] += start[i];
  const next = start.slice(0, count), list = new Int32Array(from.length);
  for (let e = 0; e < from.length; ++e) list[next[from[e]]++] = to[e];
  return { start, list, of: (i) => list.subarray(start[i], start[i + 1]) };
}

// Builds a spanning forest and its subtree sizes. Each node goes below the parent that itself has
// the most parents, so that a closure gives back its tree. A cycle is cut above its first node.
function forest(count, parents) {
  const up = new Int32Array(count).fill(-1), children = new Int32Array(count);
  const { start, list } = parents, fan = (i) => start[i + 1] - start[i];
  for (let i = 0; i < count; ++i) {
    for (let e = start[i]; e < start[i + 1]; ++e) {
      if (up[i] < 0 || fan(list[e]) > fan(up[i])) up[i] = list[e];
    }
    if (up[i] >= 0) ++children[up[i]];
  }
  const size = new Int32Array(count).fill(1), left = children.slice(), order = new Int32Array(count);
  let last = 0, done = 0;
  const climb = () => {
    for (; done < last; ++done) {
      const p = up[order[done]];
      if (p < 0) continue;
      size[p] += size[order[done]];
      if (--left[p] === 0) order[last++] = p;
    }
  };
  for (let i = 0; i < count; ++i) if (left[i] === 0) order[last++] = i;
  climb();
  for (let i = 0; last < count; ++i) {
    if (left[i] === 0) continue;
    const p = up[i];
    up[i] = -1;
    if (--left[p] === 0) order[last++] = p;
    climb();
  }
  return { up, size, order };
}

const treeChildren = ({ tree, children }, i) => Array.from(children.of(i)).filter((c) => tree.up[c] === i);

// Returns the indices 0 to count - 1, largest key first. Ties are shuffled, by multiplying by a
// prime coprime to `count`, so that any slice of them is a fair sample.
function descending(keys) {
  const count = keys.length, most = 1 << 16, bin = (i) => most - 1 - Math.min(most - 1, keys[i]);
  const start = new Int32Array(most + 1), out = new Int32Array(count);
  for (let i = 0; i < count; ++i) ++start[bin(i) + 1];
  for (let b = 0; b < most; ++b) start[b + 1] += start[b];
  const large = start[1];
  for (let k = 0; k < count; ++k) {
    const i = k * 15485863 % count;
    out[start[bin(i)]++] = i;
  }
  out.subarray(0, large).sort((a, b) => keys[b] - keys[a] || a - b);
  return out;
}

// Returns the factor that shrinks the distances from a point so that 90% of the nodes lie within
// 4.5, or within 3 in a small graph, whose labels need room at the boundary.
function fitting(far, small) {
  const limit = small ? 3 : 4.5;
  far.sort();
  const most = far[Math.floor(0.9 * (far.length - 1))];
  return most > limit ? Math.max(0.1, Math.round(100 * limit / most) / 100) : 1;
}

// Returns the branches that get a colour, largest first: the roots, or eight children of a single
// root. A branch with over two thirds of the nodes is replaced by its children. In large graphs the
// largest branch is replaced until five branches have a visible size.
function branches(count, tree, children) {
  const below = (i) => treeChildren({ tree, children }, i);
  const bySize = (a, b) => tree.size[b] - tree.size[a] || a - b;
  let open = [];
  for (let i = 0; i < count; ++i) if (tree.up[i] < 0 && children.start[count] > 0) open.push(i);
  if (open.length === 1) open = below(open[0]);
  const big = () => open.filter((i) => tree.size[i] >= count / 40).length;
  for (let round = 0; round < 64 && open.length > 0; ++round) {
    open.sort(bySize);
    const most = tree.size[open[0]];
    if (most <= 0.67 * count && (count <= SMALL || big() >= 5 || most < count / 20)) break;
    const next = below(open[0]);
    if (next.length === 0 || (tree.up[open[0]] < 0 && most <= 0.67 * count)) break;
    open = open.slice(1).concat(next);
  }
  const inner = open.filter((i) => tree.up[i] >= 0 && (tree.size[i] > 1 || open.length <= BRANCHES));
  return inner.sort(bySize).slice(0, BRANCHES).concat(open.filter((i) => tree.up[i] < 0)).sort(bySize).slice(0, ROOTS);
}

// Each node has the colour of the branch that it lies on.
function byBranch(count, tree, tops) {
  const kinds = new Uint8Array(count);
  tops.forEach((top, k) => (kinds[top] = k + 1));
  for (let k = tree.order.length - 1; k >= 0; --k) {  // parents before children
    const i = tree.order[k];
    if (kinds[i] === 0 && tree.up[i] >= 0) kinds[i] = kinds[tree.up[i]];
  }
  return { kinds, legend: tops.map((node) => ({ node, size: tree.size[node] })) };
}

// Maps a tangent vector at the origin to a point z of the disk. Returns [x, y, 1 − |z|²].
function pointAt(u, v) {
  const r = Math.hypot(u, v), scale = r > 0 ? Math.tanh(r / 2) / r : 0;
  return [u * scale, v * scale, 1 / Math.cosh(r / 2) ** 2];
}

function load(given) {
  const data = { unit: 1, home: [0, 0], cells: {}, ...given }, count = data.names.length;
  const [child, parent] = edgesOf(data);
  const parents = rows(count, child, parent), children = rows(count, parent, child);
  const tree = forest(count, parents), small = count <= SMALL;
  const metric = new Metric(data, count);
  const tangents = data.points ? decode(data.points, Float32Array)
    : treeLayout(count, tree, children, metric.known && !data.schematic ? metric.far : null);
  let farthest = 0;
  const x = new Float64Array(count), y = new Float64Array(count), gap = new Float64Array(count);
  for (let i = 0; i < count; ++i) {
    [x[i], y[i], gap[i]] = pointAt(tangents[2 * i], tangents[2 * i + 1]);
    farthest = Math.max(farthest, Math.hypot(tangents[2 * i], tangents[2 * i + 1]));
  }
  const { kinds: branch, ...colouring } = data.cells.colour ? kindsOf(data.cells.colour)
    : byBranch(count, tree, branches(count, tree, children));
  const weight = new Int32Array(count);  // larger for more important nodes
  const base = new Float32Array(count);  // radius when at the centre of the unit disk
  const { size } = data.cells, most = size ? size.reduce((a, b) => Math.max(a, b), 0) : 0;
  for (let i = 0; i < count; ++i) {
    weight[i] = parents.start[i + 1] - parents.start[i] + children.start[i + 1] - children.start[i];
    base[i] = (small ? 1.8 : 1) * (0.0055 + 0.0032 * Math.log2(1 + weight[i]));
    if (data.marked && branch[i] > 0) [weight[i], base[i]] = [65535, Math.max(base[i], 0.02)];
    if (!size) continue;
    weight[i] = 65535 * Math.sqrt(size[i] / most);
    base[i] = (small ? 1.5 : 1) * (0.004 + 0.036 * Math.sqrt(size[i] / most));
  }
  const home = pointAt(...data.home);
  const fromHome = Float64Array.from(x, (_, i) => disk.distance(home, [x[i], y[i], gap[i]]));
  // Important edges come first, so that a frame that exhausts its budget omits the least important.
  const order = descending(child.map((i) => tree.size[i]));
  return {
    ...data, ...colouring, home, count, small, farthest, shrink: fitting(fromHome, small), x, y, gap, parents,
    children, base, branch, tree, metric, rank: descending(weight), widths: new Map(),
    least: Math.max(0.75, Math.min(3, 3 * (SMALL / count) ** 0.7)),  // pixels of the smallest dot
    child: order.map((e) => child[e]), parent: order.map((e) => parent[e]),
  };
}
