// A team of TEAM threads reduces one piece of a group; WG / TEAM pieces a workgroup.
var<workgroup> shared_acc: array<Acc, WG>;

fn run(block: u32, lid: u32) {
  if (block >= p.blocks) { return; }
  let lane = lid % TEAM;
  let task = block * (WG / TEAM) + lid / TEAM;
  let live = task < p.groups * p.splits;
  var acc = acc_empty();
  if (live) {
    let begin = (task % p.splits) * p.piece;
    acc = gather(task / p.splits, begin, min(begin + p.piece, p.count), lane);
  }
  shared_acc[lid] = acc;
  for (var s = TEAM / 2u; s > 0u; s /= 2u) {
    workgroupBarrier();
    if (lane < s) { shared_acc[lid] = acc_join(shared_acc[lid], shared_acc[lid + s]); }
  }
  if (live && lane == 0u) { put(p.result + task, shared_acc[lid]); }
}
