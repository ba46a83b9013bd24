// Kernels that serve all operations.

// Copies κ from a tensor, which an optimiser may change before the backward pass.
template <class Call>
DEVICE void curvature(const Call& c) {
  const double source = c.source.at(0);
  c.kappa.set_at(once(), c.is_logarithm ? exp(at_most(source, 700.0)) : c.sign * source);
}

// Adds the rows of partial sums. `first` and `second` receive the two vectors of `length` columns
// that follow the scalars, and `whole` receives all columns.
template <class Call>
DEVICE void totals(const Call& c) {
  const i32 column = blockIdx.x * kLanes + lane(), place = column - kVectors;
  const bool is_first = c.first && place >= 0 && place < c.length;
  const bool is_second = c.second && place >= c.length && place < 2 * c.length;
  const bool is_kappa = c.grad_log_kappa && column == kGradLogKappa;
  const bool is_weight = c.grad_weight && column == kGradWeight;
  const bool is_in_whole = c.whole && column < c.whole.cols;

  // Columns that nobody wants may be uninitialised.
  double sum = 0;
  if (is_first || is_second || is_kappa || is_weight || is_in_whole) {
#pragma unroll 8
    for (i32 i = team(); i < c.rows; i += kTeams) sum += c.sums.get(i, column);
  }
  sum = sum_of_teams(sum);
  if (team() != 0) return;

  if (is_first) round_into(c.first.data[place], sum);
  if (is_second) round_into(c.second.data[place - c.length], sum);
  if (is_kappa) round_into(c.grad_log_kappa.data[0], sum);
  if (is_weight) round_into(c.grad_weight.data[0], sum);
  if (is_in_whole) round_into(c.whole.data[column], sum);
}
