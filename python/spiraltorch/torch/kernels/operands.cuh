// Copies points and weights into the half-precision operands of a matrix product, and their
// gradients back. `PointInRow` describes an operand's columns. The bias is the weight of its 1.

// A row of `points` points, each with a time and `width` spatial coordinates.
struct Columns {
  i32 points, width;

  DEVICE i32 count() const { return points * (width + 1); }
  DEVICE i32 of_operand(i32 j) const {
    if (j >= points * width) return (j - points * width) * (width + 1);
    return points == 1 ? j + 1 : j + j / width + 1;
  }
  DEVICE i32 in_operand(i32 j) const {
    const i32 point = points == 1 ? 0 : j / (width + 1);
    return j == point * (width + 1) ? points * width + point : j - point - 1;
  }
};

// Writes the rows from `first_row` on. `last_of(i)` is the number that follows row i.
template <class From, class To, class Last>
DEVICE void pad_rows(Columns columns, Matrix<From> from, i32 rows, Matrix<To> to, i32 first_row,
                     Last last_of) {
  each_row(rows, [&](i32 i) {
    if (i == kIdle) return;
    const float last = last_of(i);
    for (i32 first = 0; first < to.cols; first += kSpan) {
      const Row<float> row = row_of<float>([&](i32 k) {
        const i32 j = first + column_of(k);
        return j < columns.count()    ? from.get(i, columns.of_operand(j))
               : j == columns.count() ? last
                                      : 0;
      });
      store(to.part(first_row + i, first, at_most(to.cols - first, kSpan)), row);
    }
  });
}

template <class Call>
DEVICE void pad(const Call& c) {
  const Columns columns{c.points, c.dim};
  pad_rows(columns, c.x, c.inputs, c.operand, 0, [](i32) { return 1.0F; });
  pad_rows(columns, c.weight0, c.outputs0, c.matrix, 0, [&](i32 i) { return c.bias0.at(i); });
  pad_rows(columns, c.weight1, c.outputs1, c.matrix, c.outputs0,
           [&](i32 i) { return c.bias1.at(i); });
  pad_rows(columns, c.weight2, c.outputs2, c.matrix, c.outputs0 + c.outputs1,
           [&](i32 i) { return c.bias2.at(i); });
}

template <class From, class To, class Last>
DEVICE void unpad_rows(Columns columns, Matrix<From> from, i32 first_row, i32 rows, Matrix<To> to,
                       Matrix<Last> lasts) {
  each_row(rows, [&](i32 i) {
    if (i == kIdle) return;
    lasts.set_at(i, from.get(first_row + i, columns.count()));
    for (i32 first = 0; first < to.cols; first += kSpan) {
      const Row<float> row = row_of<float>([&](i32 k) {
        const i32 j = first + column_of(k);
        return j < to.cols ? from.get(first_row + i, columns.in_operand(j)) : 0;
      });
      store(to.part(i, first, at_most(to.cols - first, kSpan)), row);
    }
  });
}

// The transpose of `pad`. Its arguments are the gradients with respect to those of `pad`.
template <class Call>
DEVICE void unpad(const Call& c) {
  const Columns columns{c.points, c.dim};
  unpad_rows(columns, c.operand, 0, c.inputs, c.x, Matrix<float>{});
  unpad_rows(columns, c.matrix, 0, c.outputs0, c.weight0, c.bias0);
  unpad_rows(columns, c.matrix, c.outputs0, c.outputs1, c.weight1, c.bias1);
  unpad_rows(columns, c.matrix, c.outputs0 + c.outputs1, c.outputs2, c.weight2, c.bias2);
}
