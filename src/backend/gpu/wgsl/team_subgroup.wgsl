// Maximum and sum over teams of TEAM consecutive threads: first within subgroups, then over the
// subgroups' results. Every thread gets its team's result, added in a fixed order. Each of the two
// functions may be called once per shader invocation, and by all threads. The subgroup size is read
// at run time, because a driver may choose another for each pipeline.
struct Thread {
  @builtin(subgroup_id) subgroup: u32,
  @builtin(subgroup_size) size: u32,
  @builtin(subgroup_invocation_id) lane: u32,
}
var<private> near: u32;  // threads of a team that share a subgroup

// Numbers the threads by subgroup and lane, so that lane order equals thread order.
fn number_of(thread: Thread) -> u32 {
  near = min(TEAM, thread.size);
  return thread.subgroup * thread.size + thread.lane;
}

var<workgroup> exchange_keys: array<u32, (WG + 3u) / 4u>;  // a subgroup has at least 4 lanes
var<workgroup> exchange_sums: array<vec2<f32>, (WG + 3u) / 4u>;

fn team_max(key: u32, lid: u32) -> u32 {
  workgroupBarrier();  // reconverges a subgroup's lanes, which drivers may leave diverged
  var k = key;
  for (var s = near / 2u; s > 0u; s /= 2u) { k = max(k, subgroupShuffleXor(k, s)); }
  if (TEAM <= 4u) { return k; }
  if (near < TEAM && lid % near == 0u) { exchange_keys[lid / near] = k; }
  workgroupBarrier();  // may not depend on `near`, which is not provably uniform
  if (near == TEAM) { return k; }
  let far = TEAM / near;
  let first = lid / TEAM * far;
  for (var i = 0u; i < far; i++) { k = max(k, exchange_keys[first + i]); }
  return k;
}

fn team_sum(sum: vec2<f32>, lid: u32) -> vec2<f32> {
  workgroupBarrier();
  var v = sum;
  for (var s = near / 2u; s > 0u; s /= 2u) { v = sum_join(v, subgroupShuffleXor(v, s)); }
  if (TEAM <= 4u) { return v; }
  if (near < TEAM && lid % near == 0u) { exchange_sums[lid / near] = v; }
  workgroupBarrier();
  if (near == TEAM) { return v; }
  let far = TEAM / near;
  let first = lid / TEAM * far;
  v = exchange_sums[first];
  for (var i = 1u; i < far; i++) { v = sum_join(v, exchange_sums[first + i]); }
  return v;
}
