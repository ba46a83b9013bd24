// The sum and the maximum over a workgroup, for shaders that take several. Every thread gets the
// result. Comes after team_plain.wgsl, and TEAM is WG.
fn group_sum(sum: vec2<f32>, lid: u32) -> f32 {
  workgroupBarrier();
  return sum_value(team_sum(sum, lid));
}

// A NaN is the greatest.
fn group_max(x: f32, lid: u32) -> f32 {
  workgroupBarrier();
  return bitcast<f32>(bits_of_key(team_max(order_key(bitcast<u32>(x)), lid)));
}
