// Sums of pairs over the threads of a workgroup, in a fixed order. All threads must call these
// functions. Constant: WG, a multiple of 16. Needs pair.wgsl.
const ZERO = Pair(0.0, 0.0);
const ONE = Pair(1.0, 0.0);
var<workgroup> exchanged: array<Pair, WG>;

// Returns the sum over this thread's team, whose `count` members are `stride` threads apart.
fn team_total(value: Pair, tid: u32, count: u32, stride: u32) -> Pair {
  exchanged[tid] = value;
  workgroupBarrier();
  let first = tid - tid / stride % count * stride;
  var sum = ZERO;
  for (var k = 0u; k < count; k += 1u) {
    sum = p_add(sum, exchanged[min(first + k * stride, WG - 1u)]);
  }
  workgroupBarrier();
  return sum;
}

fn workgroup_total(value: Pair, tid: u32) -> Pair {
  return team_total(team_total(value, tid, 16u, 1u), tid, WG / 16u, 16u);
}
