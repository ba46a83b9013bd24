// A barrier must be in provably uniform control flow, but WGSL proves nothing about private and
// writable variables. These functions return a value that all threads of a workgroup share as one
// that counts as uniform. All threads must call them.
var<workgroup> announced: u32;

fn uniform_value(value: u32, tid: u32) -> u32 {
  if (tid == 0u) { announced = value; }
  return workgroupUniformLoad(&announced);
}

fn holds(condition: bool, tid: u32) -> bool {
  return uniform_value(select(0u, 1u, condition), tid) != 0u;
}
