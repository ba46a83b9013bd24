// One step of a GRU or an LSTM. Each thread computes one hidden unit of one sequence.
struct Params { size: u32, width: u32, count: u32, shift: u32, saves: u32 }
@group(0) @binding(0) var<uniform> p: Params;
@group(0) @binding(1) var<storage, read_write> of_input: array<f32>;
@group(0) @binding(2) var<storage, read_write> of_hidden: array<f32>;
@group(0) @binding(3) var<storage, read_write> first_rows: array<u32>;
@group(0) @binding(4) var<storage, read_write> result: array<f32>;
@group(0) @binding(5) var<storage, read_write> saved: array<f32>;
@group(0) @binding(6) var<storage, read_write> earlier: array<f32>;

fn logistic(x: f32) -> f32 {
  return st_div(1.0, 1.0 + st_exp(-x));
}

// Both return the new hidden state of the unit i, whose token is the given row.
fn gru(i: u32, token: u32) -> f32 {
  let n = p.width;
  let x = token * 3u * n + i % n;
  let h = i / n * 3u * n + i % n;
  let reset = logistic(of_input[x] + of_hidden[h]);
  let update = logistic(of_input[x + n] + of_hidden[h + n]);
  let recalled = of_hidden[h + 2u * n];
  let fresh = st_tanh(reset * recalled + of_input[x + 2u * n]);
  let gap = result[i] - fresh;
  if (p.saves != 0u) {
    let s = token * 5u * n + i % n;
    saved[s] = reset;
    saved[s + n] = update;
    saved[s + 2u * n] = fresh;
    saved[s + 3u * n] = recalled;
    saved[s + 4u * n] = gap;
  }
  return update * gap + fresh;
}

fn lstm(i: u32, token: u32) -> f32 {
  let n = p.width;
  let x = token * 4u * n + i % n;
  let h = i / n * 4u * n + i % n;
  let entry = logistic(of_input[x] + of_hidden[h]);
  let forget = logistic(of_input[x + n] + of_hidden[h + n]);
  let fresh = st_tanh(of_input[x + 2u * n] + of_hidden[h + 2u * n]);
  let outlet = logistic(of_input[x + 3u * n] + of_hidden[h + 3u * n]);
  let before = result[p.count * n + i];
  let cell = forget * before + entry * fresh;
  let shown = st_tanh(cell);
  result[p.count * n + i] = cell;
  if (p.saves != 0u) {
    let s = token * 6u * n + i % n;
    saved[s] = entry;
    saved[s + n] = forget;
    saved[s + 2u * n] = fresh;
    saved[s + 3u * n] = outlet;
    saved[s + 4u * n] = before;
    saved[s + 5u * n] = shown;
  }
  return outlet * shown;
}

fn run(group: u32, lid: u32) {
  if (group > (p.size - 1u) / WG || lid >= p.size - group * WG) { return; }
  let i = group * WG + lid;
  let token = first_rows[i / p.width] + p.shift;
  let place = token * p.width + i % p.width;
  if (p.saves != 0u) { earlier[place] = result[i]; }
  var hidden = 0.0;
  if (STATES == 2u) { hidden = lstm(i, token); } else { hidden = gru(i, token); }
  result[i] = hidden;
  result[STATES * p.count * p.width + place] = hidden;
}
