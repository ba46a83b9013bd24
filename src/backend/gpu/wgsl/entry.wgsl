// The entry point of kernels that define run(workgroup, thread). Workgroups are spread over three
// axes, so a workgroup's index may exceed the requested count. Constants: WG.
@compute @workgroup_size(WG)
fn main(@builtin(workgroup_id) wid: vec3<u32>, @builtin(num_workgroups) num: vec3<u32>,
        thread: Thread) {
  run(wid.x + wid.y * num.x + wid.z * num.x * num.y, number_of(thread));
}
