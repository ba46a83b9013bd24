// One step between tiles. Constants: WG.
fn run(group: u32, lid: u32) {
  let i = group * WG + lid;
  if (group >= p.groups || i >= p.count / 2u) { return; }
  let low = lower_of(i, p.stride);
  let a = pairs[low];
  let b = pairs[low + p.stride];
  let rises = (low & p.mask & p.first) == 0u;
  if (is_after(a, b) == rises && any(a != b)) {
    pairs[low] = b;
    pairs[low + p.stride] = a;
  }
}
