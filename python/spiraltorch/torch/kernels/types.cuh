// What all kernels share: teams of threads, and matrices of any floating-point type.
//
// A team of kLanes threads processes one row, and each thread holds kItems of its columns. A thread
// has kPack adjacent columns at a time, which it reads with one instruction if they are aligned.
// Columns beyond the row's end hold 0. All threads of a workgroup must take part in every sum, so a
// team without a row gets the index kIdle, for which loads give 0 and stores do nothing.
using i64 = long long;

constexpr i32 kTeams = WG / kLanes;
constexpr i32 kSpan = kLanes * kItems;  // the most columns that a team holds
constexpr i32 kIdle = -1;

DEVICE i32 lane() { return threadIdx.x % kLanes; }
DEVICE i32 team() { return threadIdx.x / kLanes; }
DEVICE i32 column_of(i32 item) { return (item / kPack * kLanes + lane()) * kPack + item % kPack; }

// Unlike `min` and `max`, these functions pass a NaN in x on.
template <class T>
DEVICE T at_least(T x, Plain<T> bound) {
  return x < bound ? bound : x;
}
template <class T>
DEVICE T at_most(T x, Plain<T> bound) {
  return x > bound ? bound : x;
}

// Half precision

struct float16 {
  unsigned short bits;
};
struct bfloat16 {
  unsigned short bits;
};

DEVICE float widened(float x) { return x; }
DEVICE double widened(double x) { return x; }
DEVICE float widened(bfloat16 x) { return bitcast<float>(u32{x.bits} << 16); }
DEVICE float widened(float16 x) {
#ifdef __CUDA_ARCH__
  float value;
  asm("cvt.f32.f16 %0, %1;" : "=f"(value) : "h"(x.bits));
  return value;
#else
  return static_cast<float>(bitcast<_Float16>(x));
#endif
}

DEVICE void round_into(float& to, float x) { to = x; }
DEVICE void round_into(double& to, double x) { to = x; }
DEVICE void round_into(bfloat16& to, float x) {
#if defined(__CUDA_ARCH__) && __CUDA_ARCH__ >= 800
  asm("cvt.rn.bf16.f32 %0, %1;" : "=h"(to.bits) : "f"(x));
#else
  const u32 bits = bitcast<u32>(x);
  to.bits = x != x ? 0x7FFFU : (bits + 0x7FFFU + (bits >> 16 & 1U)) >> 16;
#endif
}
DEVICE void round_into(float16& to, float x) {
#ifdef __CUDA_ARCH__
  asm("cvt.rn.f16.f32 %0, %1;" : "=h"(to.bits) : "f"(x));
#else
  to = bitcast<float16>(static_cast<_Float16>(x));
#endif
}

// The type in which numbers of type T are computed: double for double, and otherwise float.
template <class T>
using Real = decltype(widened(T{}));

// Returns x within the range of T. Only that of float16 is narrower than float's.
template <class T>
DEVICE float saturated(float x) {
  return x;
}
template <>
DEVICE float saturated<float16>(float x) {
  return at_least(at_most(x, 65504.0F), -65504.0F);
}

// Returns column j of a factor that is split into a high and a low part of type T. Three columns of
// a left and a right factor multiply high·high, high·low and low·high, and any further ones are 0.
template <class T>
DEVICE float split_factor(float x, bool is_left, i32 j) {
  T rounded;
  round_into(rounded, x);
  return j > 2 ? 0 : j == (is_left ? 2 : 1) ? x - widened(rounded) : widened(rounded);
}

// Matrices

template <class T>
struct Span {
  T* data;
  i32 count;

  DEVICE bool has_packs() const {
    const bool is_aligned = reinterpret_cast<unsigned long long>(data) % (kPack * sizeof(T)) == 0;
    return kPack > 1 && is_aligned && count % kPack == 0;
  }
};

// A tensor whose last axis holds the columns. None is a null matrix, which behaves like a row of an
// idle team.
template <class T>
struct Matrix {
  using Number = Real<T>;

  T* data;
  i32 stride;
  i32 cols;

  DEVICE explicit operator bool() const { return data != nullptr; }
  DEVICE bool has(i32 i) const { return data != nullptr && i != kIdle; }

  DEVICE Span<T> part(i32 i, i32 first, i32 count) const {
    return has(i) ? Span<T>{data + i64{i} * stride + first, count} : Span<T>{data, 0};
  }
  DEVICE Span<T> row(i32 i = 0) const { return part(i, 0, cols); }
  // The spatial coordinates, whether or not a time coordinate precedes them.
  DEVICE Span<T> last(i32 i, i32 count) const { return part(i, cols - count, count); }

  DEVICE Number get(i32 i, i32 j) const { return has(i) ? widened(data[i64{i} * stride + j]) : 0; }
  // Only the team's first thread writes.
  DEVICE void set(i32 i, i32 j, Number value) const {
    if (lane() == 0) put(i, j, value);
  }
  // The calling thread writes.
  DEVICE void put(i32 i, i32 j, Number value) const {
    if (has(i)) round_into(data[i64{i} * stride + j], value);
  }

  // The same for a contiguous tensor that has a number for each row.
  DEVICE Number at(i32 i) const { return has(i) ? widened(data[i]) : 0; }
  DEVICE void set_at(i32 i, Number value) const {
    if (has(i) && lane() == 0) round_into(data[i], value);
  }
};

// A fixed curvature is passed as a number, and a learnable one by its address.
DEVICE double value_of(double x) { return x; }
DEVICE double value_of(Matrix<double> x) { return x.data[0]; }
