// Definitions shared by the kernels of embed_ranks. For a query u, the sort key (`order`) of a node
// v is |u−v|²/(1−|v|²) in double, summed coordinate by coordinate as on the CPU. A float32 test
// rejects most nodes first: v's key is below f only if |u|² − f + (1+f)|v|² − 2⟨u,v⟩ < 0.
#if WIDE
using Real = double;  // the table's element type
#else
using Real = float;
#endif
using u64 = unsigned long long;
constexpr i32 kRow = (DIM + 4) / 4 * 4;  // a node's coordinates and |v|²

DEVICE double square_of(const Real* row) {
  double sum = 0.0;
  for (i32 j = 0; j < DIM; ++j) {
    const double v = row[j];
    sum += v * v;
  }
  return sum;
}

DEVICE double order_of(const Real* u, const Real* v, double gap) {
  double sum = 0.0;
  for (i32 j = 0; j < DIM; ++j) {
    const double apart = static_cast<double>(u[j]) - static_cast<double>(v[j]);
    sum += apart * apart;
  }
  return sum / gap;
}

// Returns how many of the sorted keys in `hits` are at most the key `order`.
DEVICE i32 place_of(const double* hits, i32 count, double order) {
  i32 low = 0, high = count;
  while (low < high) {
    const i32 middle = (low + high) / 2;
    if (hits[middle] <= order) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}
