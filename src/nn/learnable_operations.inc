// The operations that LearnableBall and LearnableLorentz share, for the class named by LEARNABLE.
// Moving them to a base class would change the types of their member function pointers.

Tensor LEARNABLE::curvature() const { return -log_curvature_.exp(); }
Tensor LEARNABLE::radius() const { return 1.0 / unit_factor(log_curvature_); }
Tensor LEARNABLE::to_unit(const Tensor& x) const { return x * unit_factor(log_curvature_); }
Tensor LEARNABLE::from_unit(const Tensor& x) const {
  const detail::KnownSpace space = detail::space_of(x);
  const detail::Mark learnable{detail::Content::coordinates, {space && space->is_lorentz, 0.0}};
  return detail::marked(x / unit_factor(log_curvature_), space ? learnable : detail::Mark{});
}

Tensor LEARNABLE::project(const Tensor& x) const { return from_unit(unit_.project(to_unit(x))); }
Tensor LEARNABLE::expmap0(const Tensor& v) const { return from_unit(unit_.expmap0(to_unit(v))); }
Tensor LEARNABLE::logmap0(const Tensor& y) const { return from_unit(unit_.logmap0(to_unit(y))); }
Tensor LEARNABLE::expmap(const Tensor& x, const Tensor& v) const {
  return from_unit(unit_.expmap(to_unit(x), to_unit(v)));
}
Tensor LEARNABLE::logmap(const Tensor& x, const Tensor& y) const {
  return from_unit(unit_.logmap(to_unit(x), to_unit(y)));
}
Tensor LEARNABLE::mobius_add(const Tensor& x, const Tensor& y) const {
  return from_unit(unit_.mobius_add(to_unit(x), to_unit(y)));
}
Tensor LEARNABLE::geodesic(const Tensor& x, const Tensor& y, const Scalars& t) const {
  return from_unit(unit_.geodesic(to_unit(x), to_unit(y), t));
}
Tensor LEARNABLE::dist_matrix(const Tensor& x, const std::optional<Tensor>& y) const {
  return from_unit(unit_.dist_matrix(to_unit(x), y ? std::optional(to_unit(*y)) : std::nullopt));
}
Tensor LEARNABLE::mobius_scalar(const Scalars& t, const Tensor& x) const {
  return from_unit(unit_.mobius_scalar(t, to_unit(x)));
}
Tensor LEARNABLE::mobius_matvec(const Tensor& m, const Tensor& x) const {
  return from_unit(unit_.mobius_matvec(m, to_unit(x)));
}
Tensor LEARNABLE::gyromidpoint(const Tensor& x, const Weights& weights) const {
  return from_unit(unit_.gyromidpoint(to_unit(x), weights));
}
Tensor LEARNABLE::frechet_mean(const Tensor& x, const Weights& weights, double tol,
                               std::int64_t max_iter) const {
  return from_unit(unit_.frechet_mean(to_unit(x), weights, tol, max_iter));
}
Tensor LEARNABLE::conformal_factor(const Tensor& x) const {
  return unit_.conformal_factor(to_unit(x));
}

// These maps are linear in their last operand, which therefore needs no rescaling.
Tensor LEARNABLE::parallel_transport(const Tensor& x, const Tensor& y, const Tensor& v) const {
  return unit_.parallel_transport(to_unit(x), to_unit(y), v);
}
Tensor LEARNABLE::egrad2rgrad(const Tensor& x, const Tensor& g) const {
  return unit_.egrad2rgrad(to_unit(x), g);
}
