// WGSL's built-in types and functions in C++, for NVRTC, hipRTC and the host. A kernel's source
// follows.
using u32 = unsigned int;
using i32 = int;
using f32 = float;

#ifndef DEVICE
#define DEVICE __device__ __forceinline__
#endif
// From Clang 18 on, the initialiser of a constant outside any function is host code.
#ifdef __HIPCC_RTC__
#define CONSTEXPR __host__ DEVICE constexpr
#else
#define CONSTEXPR DEVICE constexpr
#endif
#ifndef LARGE
#define LARGE __device__ __noinline__
#endif
#if defined(__CUDACC_RTC__) && __CUDA_ARCH__ >= 700
#define GRID_CONSTANT __grid_constant__
#else
#define GRID_CONSTANT
#endif

// A kernel's arguments: the buffers of bindings 1, 2, … and the 32-bit words of binding 0.
struct Arguments {
  void* bindings[8];
  alignas(16) u32 words[60];
};

// The arguments of several dispatches of one kernel, within the limit of 4 KiB. Each has the
// workgroups from its `first` to that of the next. Unused entries have the largest `first`.
struct ListedArguments {
  void* bindings[8];
  u32 words[22];
  u32 first;
};
struct ArgumentList {
  ListedArguments all[25];
};

template <class T>
struct Same {
  using type = T;
};
template <class T>
using Plain = typename Same<T>::type;  // a non-deduced context

template <class T, u32 N>
struct array {
  T values[N];
  CONSTEXPR T& operator[](u32 i) { return values[i]; }
  CONSTEXPR const T& operator[](u32 i) const { return values[i]; }
};
template <class T, class... More>
CONSTEXPR array<T, 1 + sizeof...(More)> array_of(T first, More... more) {
  return {{first, more...}};
}

template <class T>
struct alignas(2 * sizeof(T)) vec2 {
  T x, y;
  vec2() = default;
  CONSTEXPR explicit vec2(T s) : x(s), y(s) {}
  CONSTEXPR vec2(T a, T b) : x(a), y(b) {}
  template <class U>
  CONSTEXPR explicit vec2(const vec2<U>& o) : x(T(o.x)), y(T(o.y)) {}
  DEVICE T& operator[](u32 i) { return (&x)[i]; }
  DEVICE const T& operator[](u32 i) const { return (&x)[i]; }
  DEVICE vec2 xx_() const { return {x, x}; }
  DEVICE vec2 yy_() const { return {y, y}; }
  DEVICE vec2 yx_() const { return {y, x}; }
};

template <class T>
struct vec3 {
  T x, y, z;
  vec3() = default;
  CONSTEXPR explicit vec3(T s) : x(s), y(s), z(s) {}
  CONSTEXPR vec3(T a, T b, T c) : x(a), y(b), z(c) {}
  CONSTEXPR vec3(vec2<T> a, T b) : x(a.x), y(a.y), z(b) {}
  CONSTEXPR vec3(T a, vec2<T> b) : x(a), y(b.x), z(b.y) {}
  DEVICE T& operator[](u32 i) { return (&x)[i]; }
  DEVICE const T& operator[](u32 i) const { return (&x)[i]; }
  DEVICE vec2<T> xy_() const { return {x, y}; }
  DEVICE vec2<T> yz_() const { return {y, z}; }
};

template <class T>
struct alignas(4 * sizeof(T)) vec4 {
  T x, y, z, w;
  vec4() = default;
  CONSTEXPR explicit vec4(T s) : x(s), y(s), z(s), w(s) {}
  CONSTEXPR vec4(T a, T b, T c, T d) : x(a), y(b), z(c), w(d) {}
  CONSTEXPR vec4(vec2<T> a, vec2<T> b) : x(a.x), y(a.y), z(b.x), w(b.y) {}
  CONSTEXPR vec4(vec2<T> a, T b, T c) : x(a.x), y(a.y), z(b), w(c) {}
  CONSTEXPR vec4(vec3<T> a, T b) : x(a.x), y(a.y), z(a.z), w(b) {}
  template <class U>
  CONSTEXPR explicit vec4(const vec4<U>& o) : x(T(o.x)), y(T(o.y)), z(T(o.z)), w(T(o.w)) {}
  DEVICE T& operator[](u32 i) { return (&x)[i]; }
  DEVICE const T& operator[](u32 i) const { return (&x)[i]; }
  DEVICE vec4 xxxx_() const { return vec4(x); }
  DEVICE vec4 yyyy_() const { return vec4(y); }
  DEVICE vec4 zzzz_() const { return vec4(z); }
  DEVICE vec4 wwww_() const { return vec4(w); }
  DEVICE vec3<T> xyz_() const { return {x, y, z}; }
  DEVICE vec3<T> yzw_() const { return {y, z, w}; }
  DEVICE vec2<T> xy_() const { return {x, y}; }
  DEVICE vec2<T> zw_() const { return {z, w}; }
  DEVICE vec2<T> xx_() const { return {x, x}; }
  DEVICE vec2<T> yy_() const { return {y, y}; }
  DEVICE vec2<T> zz_() const { return {z, z}; }
  DEVICE vec2<T> ww_() const { return {w, w}; }
};
using vec2f = vec2<f32>;
using vec2u = vec2<u32>;
using vec4f = vec4<f32>;
using vec4u = vec4<u32>;

// Defines the vector overloads of a function, which apply it to each element.
#define EACH(name, result, head, a2, a3, a4)                         \
  template <class T>                                                 \
  CONSTEXPR vec2<result> name head(vec2) { return {a2}; }            \
  template <class T>                                                 \
  CONSTEXPR vec3<result> name head(vec3) { return {a3}; }            \
  template <class T>                                                 \
  CONSTEXPR vec4<result> name head(vec4) { return {a4}; }
#define TWO_VECTORS(v) (v<T> a, v<T> b)
#define NUMBER_RIGHT(v) (v<T> a, Plain<T> b)
#define NUMBER_LEFT(v) (Plain<T> a, v<T> b)
#define COMMA ,
#define ARITHMETIC(op)                                                                        \
  EACH(operator op, T, TWO_VECTORS, T(a.x op b.x) COMMA T(a.y op b.y),                        \
       T(a.x op b.x) COMMA T(a.y op b.y) COMMA T(a.z op b.z),                                 \
       T(a.x op b.x) COMMA T(a.y op b.y) COMMA T(a.z op b.z) COMMA T(a.w op b.w))             \
  EACH(operator op, T, NUMBER_RIGHT, T(a.x op b) COMMA T(a.y op b),                           \
       T(a.x op b) COMMA T(a.y op b) COMMA T(a.z op b),                                       \
       T(a.x op b) COMMA T(a.y op b) COMMA T(a.z op b) COMMA T(a.w op b))                     \
  EACH(operator op, T, NUMBER_LEFT, T(a op b.x) COMMA T(a op b.y),                            \
       T(a op b.x) COMMA T(a op b.y) COMMA T(a op b.z),                                       \
       T(a op b.x) COMMA T(a op b.y) COMMA T(a op b.z) COMMA T(a op b.w))                     \
  template <class V, class W>                                                                 \
  CONSTEXPR auto operator op##=(V& a, W b)->decltype(a = a op b) {                            \
    return a = a op b;                                                                        \
  }
ARITHMETIC(+)
ARITHMETIC(-)
ARITHMETIC(*)
ARITHMETIC(/)
ARITHMETIC(&)
ARITHMETIC(|)
ARITHMETIC(^)
#define COMPARISON(op)                                                   \
  EACH(operator op, bool, TWO_VECTORS, a.x op b.x COMMA a.y op b.y,      \
       a.x op b.x COMMA a.y op b.y COMMA a.z op b.z,                     \
       a.x op b.x COMMA a.y op b.y COMMA a.z op b.z COMMA a.w op b.w)
COMPARISON(<)
COMPARISON(>)
COMPARISON(<=)
COMPARISON(>=)
COMPARISON(==)
COMPARISON(!=)
#define SHIFT(op)                                                                          \
  template <class T>                                                                       \
  DEVICE vec2<T> operator op(vec2<T> a, vec2<u32> b) { return {a.x op b.x, a.y op b.y}; }  \
  template <class T>                                                                       \
  DEVICE vec4<T> operator op(vec4<T> a, vec4<u32> b) {                                     \
    return {a.x op b.x, a.y op b.y, a.z op b.z, a.w op b.w};                               \
  }
SHIFT(<<)
SHIFT(>>)
#define ONE_VECTOR(v) (v<T> a)
#define SIGN(op)                                                        \
  EACH(operator op, T, ONE_VECTOR, T(op a.x) COMMA T(op a.y),           \
       T(op a.x) COMMA T(op a.y) COMMA T(op a.z),                       \
       T(op a.x) COMMA T(op a.y) COMMA T(op a.z) COMMA T(op a.w))
SIGN(-)
SIGN(~)
SIGN(!)

CONSTEXPR bool any(vec2<bool> v) { return v.x || v.y; }
CONSTEXPR bool any(vec3<bool> v) { return v.x || v.y || v.z; }
CONSTEXPR bool any(vec4<bool> v) { return v.x || v.y || v.z || v.w; }
CONSTEXPR bool all(vec2<bool> v) { return v.x && v.y; }
CONSTEXPR bool all(vec3<bool> v) { return v.x && v.y && v.z; }
CONSTEXPR bool all(vec4<bool> v) { return v.x && v.y && v.z && v.w; }

template <class T>
CONSTEXPR T select(T f, Plain<T> t, bool c) {
  return c ? t : f;
}
#define CHOICE(v) (v<T> f, Plain<v<T>> t, v<bool> c)
EACH(select, T, CHOICE, (c.x ? t.x : f.x) COMMA (c.y ? t.y : f.y),
     (c.x ? t.x : f.x) COMMA (c.y ? t.y : f.y) COMMA (c.z ? t.z : f.z),
     (c.x ? t.x : f.x) COMMA (c.y ? t.y : f.y) COMMA (c.z ? t.z : f.z) COMMA (c.w ? t.w : f.w))

template <class To, class From>
DEVICE To bitcast(From from) {
  static_assert(sizeof(To) == sizeof(From), "a bitcast keeps the size");
  To to;
  memcpy(&to, &from, sizeof to);
  return to;
}

// WGSL's built-in functions of scalars. Their vector overloads work elementwise.
DEVICE f32 fma_(f32 a, f32 b, f32 c) { return fmaf(a, b, c); }
DEVICE f32 round_(f32 x) { return rintf(x); }
#define THREE_VECTORS(v) (v<T> a, v<T> b, v<T> c)
EACH(fma_, T, THREE_VECTORS, fma_(a.x, b.x, c.x) COMMA fma_(a.y, b.y, c.y),
     fma_(a.x, b.x, c.x) COMMA fma_(a.y, b.y, c.y) COMMA fma_(a.z, b.z, c.z),
     fma_(a.x, b.x, c.x) COMMA fma_(a.y, b.y, c.y) COMMA fma_(a.z, b.z, c.z) COMMA fma_(a.w, b.w, c.w))
EACH(max, T, TWO_VECTORS, max(a.x, b.x) COMMA max(a.y, b.y),
     max(a.x, b.x) COMMA max(a.y, b.y) COMMA max(a.z, b.z),
     max(a.x, b.x) COMMA max(a.y, b.y) COMMA max(a.z, b.z) COMMA max(a.w, b.w))
EACH(min, T, TWO_VECTORS, min(a.x, b.x) COMMA min(a.y, b.y),
     min(a.x, b.x) COMMA min(a.y, b.y) COMMA min(a.z, b.z),
     min(a.x, b.x) COMMA min(a.y, b.y) COMMA min(a.z, b.z) COMMA min(a.w, b.w))
EACH(abs, T, ONE_VECTOR, abs(a.x) COMMA abs(a.y), abs(a.x) COMMA abs(a.y) COMMA abs(a.z),
     abs(a.x) COMMA abs(a.y) COMMA abs(a.z) COMMA abs(a.w))
template <class T>
DEVICE T clamp(T x, Plain<T> low, Plain<T> high) {
  return x < low ? low : x > high ? high : x;
}
DEVICE u32 firstTrailingBit(u32 v) { return static_cast<u32>(__ffs(static_cast<int>(v)) - 1); }
DEVICE u32 firstLeadingBit(u32 v) { return static_cast<u32>(31 - __clz(static_cast<int>(v))); }
DEVICE u32 countLeadingZeros(u32 v) { return static_cast<u32>(__clz(static_cast<int>(v))); }
DEVICE u32 countOneBits(u32 v) { return static_cast<u32>(__popc(v)); }

// Shorter versions of functions in pair.wgsl. This compiler does not reorder sums, and a fused
// multiply-add yields the exact rounding error of a product.
DEVICE f32 hide(f32 a) { return a; }
template <class = void>  // a template, so that native/pair_double.cuh can override it
DEVICE vec2<f32> two_prod(f32 a, f32 b) {
  const f32 p = a * b;
  return {p, fmaf(a, b, -p)};
}

// Replaces the function of philox_words.wgsl, which builds the product from 16-bit parts.
DEVICE vec2<u32> wide_product(u32 a, u32 b) {
  const unsigned long long product = static_cast<unsigned long long>(a) * b;
  return {static_cast<u32>(product), static_cast<u32>(product >> 32)};
}

DEVICE vec3<u32> workgroup_id() { return {blockIdx.x, blockIdx.y, blockIdx.z}; }
DEVICE vec3<u32> num_workgroups() { return {gridDim.x, gridDim.y, gridDim.z}; }
// Workgroups are numbered through x, then y, then z.
DEVICE u32 workgroup() { return blockIdx.x + gridDim.x * (blockIdx.y + gridDim.y * blockIdx.z); }

// Returns the number of the dispatch that this workgroup belongs to.
DEVICE u32 listed_dispatch(const ArgumentList& list) {
  u32 found = 0;
#pragma unroll
  for (u32 step = 16; step > 0; step /= 2) {
    if (found + step < 25 && list.all[found + step].first <= workgroup()) found += step;
  }
  return found;
}

DEVICE void workgroupBarrier() { __syncthreads(); }
DEVICE void storageBarrier() {
  __threadfence_block();
  __syncthreads();
}
template <class T>
DEVICE T workgroupUniformLoad(T* from) {
  __syncthreads();
  const T value = *from;
  __syncthreads();
  return value;
}
// Replaces the function of uniform_value.wgsl, because these compilers ask for no proof.
DEVICE u32 uniform_value(u32 value, u32) { return value; }
DEVICE u32 atomicLoad(u32* at) { return *static_cast<volatile u32*>(at); }
DEVICE void atomicStore(u32* at, u32 value) { *static_cast<volatile u32*>(at) = value; }
DEVICE u32 atomicExchange(u32* at, u32 value) { return atomicExch(at, value); }
