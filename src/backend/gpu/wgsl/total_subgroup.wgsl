// A sum over a workgroup, valid in thread 0: first within subgroups by shuffles, then over the
// subgroups' sums. The subgroup size is read at run time, because a driver may choose another for
// each pipeline.
struct Thread {
  @builtin(subgroup_id) subgroup: u32,
  @builtin(subgroup_size) size: u32,
  @builtin(subgroup_invocation_id) lane: u32,
}
var<private> lanes: u32;

// Numbers the threads by subgroup and lane, so that lane order equals thread order.
fn number_of(thread: Thread) -> u32 {
  lanes = min(WG, thread.size);
  return thread.subgroup * thread.size + thread.lane;
}

var<workgroup> parts: array<f32, (WG + 3u) / 4u>;  // a subgroup has at least 4 lanes

fn total(x: f32, number: u32) -> f32 {
  workgroupBarrier();  // reconverges a subgroup's lanes, which drivers may leave diverged
  var sum = x;
  for (var step = lanes / 2u; step > 0u; step /= 2u) {
    sum += subgroupShuffleXor(sum, step);
  }
  if (number % lanes == 0u) {
    parts[number / lanes] = sum;
  }
  workgroupBarrier();
  sum = parts[0];
  for (var i = 1u; i < WG / lanes; i++) {
    sum += parts[i];
  }
  return sum;
}
