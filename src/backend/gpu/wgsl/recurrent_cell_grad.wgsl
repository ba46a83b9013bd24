// The gradients of one step of a GRU or an LSTM. Each thread has one hidden unit of one sequence.
struct Params { size: u32, width: u32, count: u32, shift: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> saved: array<f32>;
@group(0) @binding(2) var<storage, read_write> by_result: array<f32>;
@group(0) @binding(3) var<storage, read_write> first_rows: array<u32>;
@group(0) @binding(4) var<storage, read_write> by_state: array<f32>;
@group(0) @binding(5) var<storage, read_write> of_step: array<f32>;
@group(0) @binding(6) var<storage, read_write> of_input: array<f32>;
@group(0) @binding(7) var<storage, read_write> of_hidden: array<f32>;

// Stores the gradients of a gate's two terms.
fn put(i: u32, token: u32, gate: u32, by_input: f32, by_hidden: f32) {
  let cols = (STATES + 2u) * p.width;
  let col = gate * p.width + i % p.width;
  of_input[token * cols + col] = by_input;
  of_hidden[token * cols + col] = by_hidden;
  of_step[i / p.width * cols + col] = by_hidden;
}

fn put_both(i: u32, token: u32, gate: u32, gradient: f32) {
  put(i, token, gate, gradient, gradient);
}

fn gru(i: u32, token: u32, by_hidden: f32) {
  let n = p.width;
  let s = token * 5u * n + i % n;
  let reset = saved[s];
  let update = saved[s + n];
  let fresh = saved[s + 2u * n];
  let by_fresh = by_hidden * (1.0 - update) * (1.0 - fresh * fresh);
  by_state[i] = by_hidden * update;
  put_both(i, token, 0u, by_fresh * saved[s + 3u * n] * reset * (1.0 - reset));
  put_both(i, token, 1u, by_hidden * saved[s + 4u * n] * update * (1.0 - update));
  put(i, token, 2u, by_fresh, by_fresh * reset);
}

fn lstm(i: u32, token: u32, by_hidden: f32) {
  let n = p.width;
  let s = token * 6u * n + i % n;
  let entry = saved[s];
  let forget = saved[s + n];
  let fresh = saved[s + 2u * n];
  let outlet = saved[s + 3u * n];
  let shown = saved[s + 5u * n];
  let by_cell = by_hidden * outlet * (1.0 - shown * shown) + by_state[p.count * n + i];
  by_state[i] = 0.0;
  by_state[p.count * n + i] = by_cell * forget;
  put_both(i, token, 0u, by_cell * fresh * entry * (1.0 - entry));
  put_both(i, token, 1u, by_cell * saved[s + 4u * n] * forget * (1.0 - forget));
  put_both(i, token, 2u, by_cell * entry * (1.0 - fresh * fresh));
  put_both(i, token, 3u, by_hidden * shown * outlet * (1.0 - outlet));
}

fn run(group: u32, lid: u32) {
  if (group > (p.size - 1u) / WG || lid >= p.size - group * WG) { return; }
  let i = group * WG + lid;
  let token = first_rows[i / p.width] + p.shift;
  let by_hidden = by_state[i] + by_result[(STATES * p.count + token) * p.width + i % p.width];
  if (STATES == 2u) { lstm(i, token, by_hidden); } else { gru(i, token, by_hidden); }
}
