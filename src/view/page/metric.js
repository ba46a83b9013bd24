// The embedding's distances, in all its dimensions. Each node is stored as a direction and a
// distance from one point, which keeps the precision that coordinates near the boundary would lose.
// If points lie too far out for rounded directions, the page has the embedding's own coordinates in
// the unit ball.
class Metric {
  constructor({ unit, points, space, far, float32, float64 }, count) {
    this.unit = unit;
    this.count = count;
    this.known = Boolean(far ?? points);
    if (far) {
      this.far = decode(far, Float32Array);
      this.space = decodeParts(space ?? "");
    } else {
      this.space = Float64Array.from(decode(points, Float32Array));
      this.far = Float64Array.from({ length: this.known ? count : 0 }, (_, i) =>
        Math.hypot(this.space[2 * i], this.space[2 * i + 1]));
      this.far.forEach((r, i) => {
        this.space[2 * i] /= r || 1;
        this.space[2 * i + 1] /= r || 1;
      });
    }
    const exact = float64 ?? float32;
    if (exact) this.space = decode(exact, float64 ? Float64Array : Float32Array);
    const dim = (this.dim = this.known ? this.space.length / count : 0);
    this.gap = exact && Float64Array.from({ length: count }, (_, i) =>
      1 - this.space.subarray(i * dim, (i + 1) * dim).reduce((sum, x) => sum + x * x, 0));
  }

  // sinh²(d/2) = sinh²((r − s)/2) + sinh r sinh s sin²(angle/2) = |u − v|² / (gap u · gap v)
  between(i, j) {
    const { space, far, gap, dim } = this, r = far[i], s = far[j];
    let square = 0;
    for (let k = 0; k < dim; ++k) square += (space[i * dim + k] - space[j * dim + k]) ** 2;
    const apart = gap ? square / (gap[i] * gap[j])
      : Math.sinh((r - s) / 2) ** 2 + Math.sinh(r) * Math.sinh(s) * square / 4;
    return 2 * Math.asinh(Math.sqrt(apart)) * this.unit;
  }

  // The nodes nearest to i with their distances, nearest first.
  nearest(i, most) {
    const found = [];
    for (let j = 0; j < this.count; ++j) {
      if (j === i) continue;
      const d = this.between(i, j);
      if (found.length === most && d >= found[most - 1][1]) continue;
      let at = found.length;
      while (at > 0 && found[at - 1][1] > d) --at;
      found.splice(at, 0, [j, d]);
      if (found.length > most) found.pop();
    }
    return found;
  }
}
