// A thread's index in its workgroup, for kernels without subgroup operations.
struct Thread { @builtin(local_invocation_index) index: u32 }
fn number_of(thread: Thread) -> u32 { return thread.index; }
