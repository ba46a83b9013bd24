// The number of a thread, for kernels without subgroup operations.
struct Thread { @builtin(local_invocation_index) index: u32 }
fn number_of(thread: Thread) -> u32 { return thread.index; }
