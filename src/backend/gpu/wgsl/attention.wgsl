// Attention in tiles of TILE tokens of one sequence and head. A workgroup computes one tile of the
// result (its "own" tokens) and loops over the tiles of the other tokens. Thread (x, y) holds the
// own tokens y + SIDE·i as the components of its vectors. Needs math.wgsl.
// PASS 0 writes out and log_sums, and PASS 1 the means ⟨g, out⟩. PASS 2 writes the gradients with
// respect to `parts` of q, k and v, starting at `first_part`.
// The rows of qkv begin with q, and the rows of kv end with k and v. `key_starts` and `key_ends`
// are indices into offsets. Each key head serves heads / key_heads consecutive heads.
struct Params {
  rows: u32, heads: u32, sequences: u32, tiles: u32, causal: u32, q_stride: u32, kv_stride: u32,
  key_starts: u32, key_ends: u32, first_part: u32, parts: u32, key_heads: u32, scale: f32,
}
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> qkv: array<f32>;
@group(0) @binding(2) var<storage, read_write> offsets: array<u32>;
@group(0) @binding(3) var<storage, read_write> out: array<f32>;
@group(0) @binding(4) var<storage, read_write> log_sums: array<f32>;
@group(0) @binding(5) var<storage, read_write> g: array<f32>;
@group(0) @binding(6) var<storage, read_write> means: array<f32>;
@group(0) @binding(7) var<storage, read_write> by_qkv: array<f32>;
@group(0) @binding(8) var<storage, read_write> kv: array<f32>;

const SIDE: u32 = TILE / 4u;
const LINE: u32 = SIDE + 1u;  // padded, so that lines lie in different banks
const CHUNKS: u32 = (WIDTH + TILE - 1u) / TILE;  // chunks of a head's columns
const Q: u32 = 0u;
const K: u32 = 1u;
const V: u32 = 2u;
const G: u32 = 3u;
const OUT: u32 = 4u;
const LOWEST: f32 = -3.0e38;

var<workgroup> left: array<vec4<f32>, TILE * LINE>;
var<workgroup> right: array<vec4<f32>, TILE * LINE>;
var<workgroup> exchange: array<vec4<f32>, SIDE * SIDE>;
var<workgroup> found: vec4<u32>;
var<workgroup> found_keys: vec4<u32>;

// The thread's coordinates. They are not part of `Place`, which must be uniform for the barriers.
var<private> thread_x: u32;
var<private> thread_y: u32;

// A workgroup's position: the first row and the count of its sequence's queries, and likewise of
// its keys. `own` is the tile's first token.
struct Place {
  start: u32, length: u32, key_start: u32, keys: u32, own: u32, head: u32, key_head: u32,
}
// Four vectors. Vector i belongs to the other tile's token x + SIDE·i, or to column 4x + i, where x
// is the thread's first coordinate.
struct Block { a: vec4<f32>, b: vec4<f32>, c: vec4<f32>, d: vec4<f32> }

fn filled(v: vec4<f32>) -> Block { return Block(v, v, v, v); }
fn times(s: Block, v: vec4<f32>) -> Block { return Block(s.a * v, s.b * v, s.c * v, s.d * v); }
fn spaced(first: u32) -> vec4<u32> { return first + SIDE * vec4<u32>(0u, 1u, 2u, 3u); }
fn exps(v: vec4<f32>) -> vec4<f32> { return vec4<f32>(exp(v.x), exp(v.y), exp(v.z), exp(v.w)); }

fn is_key(source: u32) -> bool { return source == K || source == V; }
fn count_of(at: Place, source: u32) -> u32 { return select(at.length, at.keys, is_key(source)); }

// Returns the index of a token's first column for this head, in `source` and in its gradient.
fn row_of(at: Place, source: u32, token: u32) -> u32 {
  let dim = p.heads * WIDTH;
  if (is_key(source)) {
    let row_end = (at.key_start + token + 1u) * p.kv_stride;
    return row_end - (3u - source) * (p.key_heads * WIDTH) + at.key_head * WIDTH;
  }
  return (at.start + token) * select(dim, p.q_stride, source == Q) + at.head * WIDTH;
}

fn entry(at: Place, source: u32, token: u32, col: u32) -> f32 {
  if (token >= count_of(at, source) || col >= WIDTH) { return 0.0; }
  let i = row_of(at, source, token) + col;
  if (PASS > 0u && source == G) { return g[i]; }
  if (PASS == 1u) { return out[i]; }
  if (source == Q) { return qkv[i]; }
  return kv[i];
}

fn four(at: Place, source: u32, token: u32, col: u32) -> vec4<f32> {
  return vec4<f32>(entry(at, source, token, col), entry(at, source, token, col + 1u),
                   entry(at, source, token, col + 2u), entry(at, source, token, col + 3u));
}

// Loads this thread's part of the tile that begins at (token, col).
fn fetch(at: Place, source: u32, token: u32, col: u32) -> Block {
  let t = spaced(token + thread_y);
  let c = col + 4u * thread_x;
  return Block(four(at, source, t.x, c), four(at, source, t.y, c), four(at, source, t.z, c),
               four(at, source, t.w, c));
}

// Stores two tiles in workgroup memory: l in the lines `line` + SIDE·i of `left`, r in `right`.
fn share(l: Block, line: u32, slot: u32, r: Block) {
  let i = spaced(line) * LINE + slot;
  let j = spaced(thread_y) * LINE + thread_x;
  workgroupBarrier();
  left[i.x] = l.a; left[i.y] = l.b; left[i.z] = l.c; left[i.w] = l.d;
  right[j.x] = r.a; right[j.y] = r.b; right[j.z] = r.c; right[j.w] = r.d;
  workgroupBarrier();
}

fn dot_onto(sum: f32, u: vec4<f32>, v: vec4<f32>) -> f32 {
  return fma(u.w, v.w, fma(u.z, v.z, fma(u.y, v.y, fma(u.x, v.x, sum))));
}
fn dots_onto(sum: vec4<f32>, u: Block, v: vec4<f32>) -> vec4<f32> {
  return vec4<f32>(dot_onto(sum.x, u.a, v), dot_onto(sum.y, u.b, v), dot_onto(sum.z, u.c, v),
                   dot_onto(sum.w, u.d, v));
}

// Returns the inner products between this tile's rows of `mine` and the other tile's rows of
// `theirs`.
fn products(at: Place, mine: u32, theirs: u32, other: u32) -> Block {
  var s = filled(vec4<f32>());
  for (var col = 0u; col < WIDTH; col += TILE) {
    share(fetch(at, mine, at.own, col), thread_y, thread_x, fetch(at, theirs, other, col));
    for (var c = 0u; c < min(SIDE, (WIDTH + 3u) / 4u); c++) {
      let i = spaced(thread_y) * LINE + c;
      let j = spaced(thread_x) * LINE + c;
      let u = Block(left[i.x], left[i.y], left[i.z], left[i.w]);
      s = Block(dots_onto(s.a, u, right[j.x]), dots_onto(s.b, u, right[j.y]),
                dots_onto(s.c, u, right[j.z]), dots_onto(s.d, u, right[j.w]));
    }
  }
  return s;
}

// Returns sum + weights · (the other tokens' rows of `source`), for the columns from `col` on.
fn weighted(at: Place, sum: Block, weights: Block, source: u32, other: u32, col: u32) -> Block {
  share(weights, thread_x, thread_y, fetch(at, source, other, col));
  var s = sum;
  for (var j = 0u; j < min(TILE, count_of(at, source) - other); j++) {
    let w = left[j * LINE + thread_y];
    let v = right[j * LINE + thread_x];
    s = Block(fma(w, v.xxxx, s.a), fma(w, v.yyyy, s.b), fma(w, v.zzzz, s.c), fma(w, v.wwww, s.d));
  }
  return s;
}

// Returns the maximum or the sum of v over the threads that compute the same result tokens.
fn across(v: vec4<f32>, is_max: bool) -> vec4<f32> {
  workgroupBarrier();
  exchange[thread_x * SIDE + thread_y] = v;
  workgroupBarrier();
  var total = exchange[thread_y];
  for (var x = 1u; x < SIDE; x++) {
    let next = exchange[x * SIDE + thread_y];
    total = select(total + next, max(total, next), is_max);
  }
  return total;
}

// Returns the scaled scores against one other token, or LOWEST where the pair is masked.
fn masked(at: Place, s: vec4<f32>, token: u32, own_queries: bool) -> vec4<f32> {
  if (token >= select(at.length, at.keys, own_queries)) { return vec4<f32>(LOWEST); }
  if (p.causal == 0u) { return s * p.scale; }
  let own = spaced(at.own + thread_y);
  let past = at.keys - at.length;
  let future = select(own > vec4<u32>(token + past), own + past < vec4<u32>(token), own_queries);
  return select(s * p.scale, vec4<f32>(LOWEST), future);
}

fn put(at: Place, part: u32, i: u32, col: u32, v: vec4<f32>) {
  let token = at.own + thread_y + SIDE * i;
  if (token >= count_of(at, part)) { return; }
  for (var c = 0u; c < 4u; c++) {
    if (col + c >= WIDTH) { break; }
    let to = row_of(at, part, token) + col + c;
    if (PASS == 0u) { out[to] = v[c]; } else { by_qkv[to] = v[c]; }
  }
}
fn put_block(at: Place, part: u32, col: u32, s: Block) {
  let c = col + 4u * thread_x;
  put(at, part, 0u, c, vec4<f32>(s.a.x, s.b.x, s.c.x, s.d.x));
  put(at, part, 1u, c, vec4<f32>(s.a.y, s.b.y, s.c.y, s.d.y));
  put(at, part, 2u, c, vec4<f32>(s.a.z, s.b.z, s.c.z, s.d.z));
  put(at, part, 3u, c, vec4<f32>(s.a.w, s.b.w, s.c.w, s.d.w));
}

// Returns the indices of the queries' log sums and means, clamped to the last query.
fn slots(at: Place, tokens: vec4<u32>) -> vec4<u32> {
  return at.head * p.rows + at.start + min(tokens, vec4<u32>(at.length - 1u));
}
fn put_per_query(at: Place, v: vec4<f32>) {
  let tokens = spaced(at.own + thread_y);
  let to = slots(at, tokens);
  for (var i = 0u; i < 4u; i++) {
    if (tokens[i] >= at.length) { break; }
    if (PASS == 0u) { log_sums[to[i]] = v[i]; } else { means[to[i]] = v[i]; }
  }
}
fn per_query(at: Place, other: u32, own_queries: bool, of_means: bool) -> Block {
  let i = slots(at, spaced(select(other + thread_x, at.own + thread_y, own_queries)));
  var v = vec4<f32>(log_sums[i.x], log_sums[i.y], log_sums[i.z], log_sums[i.w]);
  if (of_means) { v = vec4<f32>(means[i.x], means[i.y], means[i.z], means[i.w]); }
  if (own_queries) { return filled(v); }
  return Block(v.xxxx, v.yyyy, v.zzzz, v.wwww);
}

fn scores(at: Place, other: u32, own_queries: bool) -> Block {
  let s = products(at, select(K, Q, own_queries), select(Q, K, own_queries), other);
  let t = spaced(other + thread_x);
  return Block(masked(at, s.a, t.x, own_queries), masked(at, s.b, t.y, own_queries),
               masked(at, s.c, t.z, own_queries), masked(at, s.d, t.w, own_queries));
}
fn weights_of(s: Block, top: Block) -> Block {
  return Block(exps(s.a - top.a), exps(s.b - top.b), exps(s.c - top.c), exps(s.d - top.d));
}

// Returns the number of keys that at least one query of this workgroup's tile attends to.
fn seen_keys(at: Place) -> u32 {
  return select(at.keys, min(at.keys, at.own + TILE + at.keys - at.length), p.causal == 1u);
}

fn forward(at: Place, col: u32) {
  var top = vec4<f32>(LOWEST);
  var sum = vec4<f32>();
  var result = filled(vec4<f32>());
  let end = seen_keys(at);
  for (var other = 0u; other < end; other += TILE) {
    let s = scores(at, other, true);
    let higher = across(max(top, max(max(s.a, s.b), max(s.c, s.d))), true);
    let w = weights_of(s, filled(higher));
    let factor = exps(top - higher);
    sum = sum * factor + ((w.a + w.b) + (w.c + w.d));
    result = weighted(at, times(result, factor), w, V, other, col);
    top = higher;
  }
  sum = across(sum, false);
  put_block(at, OUT, col, times(result, 1.0 / sum));
  if (col > 0u || thread_x > 0u) { return; }
  put_per_query(at, top + vec4<f32>(st_log(sum.x), st_log(sum.y), st_log(sum.z), st_log(sum.w)));
}

// Adds one head's part of a gradient to `before`.
fn add_gradient(at: Place, before: Block, part: u32, col: u32) -> Block {
  let own_queries = part == Q;
  let past = min(at.own, at.keys - at.length);
  let begin = select(0u, at.own - past, p.causal == 1u && !own_queries);
  let end = select(at.length, seen_keys(at), own_queries);
  var result = before;
  for (var other = begin; other < end; other += TILE) {
    let s = scores(at, other, own_queries);
    var w = weights_of(s, per_query(at, other, own_queries, false));
    if (part != V) {
      let e = products(at, select(V, G, own_queries), select(G, V, own_queries), other);
      let m = per_query(at, other, own_queries, true);
      w = Block(w.a * (e.a - m.a), w.b * (e.b - m.b), w.c * (e.c - m.c), w.d * (e.d - m.d));
    }
    result = weighted(at, result, w, select(K - part, G, part == V), other, col);
  }
  return result;
}

// Writes the gradient with respect to q, k or v. If several heads share keys and values, the first
// of these heads sums the gradients of all of them.
fn backward(at: Place, part: u32, col: u32) {
  let heads = select(p.heads / p.key_heads, 1u, part == Q);
  if (at.head % heads != 0u) { return; }
  var result = filled(vec4<f32>());
  var one = at;
  for (var i = 0u; i < heads; i++) {
    one.head = at.head + i;
    result = add_gradient(one, result, part, col);
  }
  put_block(at, part, col, times(result, vec4<f32>(select(p.scale, 1.0, part == V))));
}

// Finds the sequence that a tile belongs to. The tiles of sequence s begin at index (first row of
// s)/TILE + s, and its last tile may be empty. The tiles cover keys instead of queries if
// `first_part` is k or v.
fn find(tile: u32) {
  let starts = select(0u, p.key_starts, is_key(p.first_part));
  var low = 0u;
  var high = p.sequences;
  while (high - low > 1u) {
    let middle = (low + high) / 2u;
    if (offsets[starts + middle] / TILE + middle <= tile) { low = middle; } else { high = middle; }
  }
  let own = (tile - low - offsets[starts + low] / TILE) * TILE;
  let key_start = offsets[p.key_starts + low];
  found = vec4<u32>(offsets[low], offsets[low + 1u] - offsets[low], own, 0u);
  found_keys = vec4<u32>(key_start, offsets[p.key_ends + low] - key_start, 0u, 0u);
}

fn run(group: u32, lid: u32) {
  let job = group / (p.heads * p.tiles);  // selects a gradient and a chunk of columns
  if (job >= select(p.parts * CHUNKS, 1u, PASS == 1u)) { return; }
  if (lid == 0u) { find(group / p.heads % p.tiles); }
  let tile = workgroupUniformLoad(&found);
  let keys = workgroupUniformLoad(&found_keys);
  let head = group % p.heads;
  let key_head = head / (p.heads / p.key_heads);
  let at = Place(tile.x, tile.y, keys.x, keys.y, tile.z, head, key_head);
  thread_x = lid % SIDE;
  thread_y = lid / SIDE;
  if (at.own >= count_of(at, p.first_part)) { return; }
  if (PASS == 0u) { forward(at, job * TILE); }
  if (PASS == 2u) { backward(at, p.first_part + job / CHUNKS, job % CHUNKS * TILE); }
  if (PASS == 1u) {
    let s = products(at, G, OUT, at.own);
    if (thread_x == thread_y) { put_per_query(at, vec4<f32>(s.a.x, s.b.y, s.c.z, s.d.w)); }
  }
}
