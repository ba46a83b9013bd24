#include "rank.hpp"

#include <algorithm>
#include <memory>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/ops/rank.hpp>
#include <spiraltorch/tensor/complex_tensor.hpp>
#include <string>
#include <utility>
#include <vector>

#include "axes.hpp"
#include "objects.hpp"

using st::Tensor;

namespace {

// A tensor of float32, or an array; other tensors are `dtype`, other objects a TypeError.
Tensor tensor_of(const char* op, nb::handle object) {
  if (const Tensor* tensor = tensor_in(object)) return *tensor;
  if (nb::isinstance<st::IndexTensor>(object) || nb::isinstance<st::ComplexTensor>(object)) {
    st::fail(st::Errc::dtype, op,
             st::text("tensor: got ", class_name(object), ", expected a float32 Tensor"));
  }
  if (is_array_like(object)) return import_placed(object, true);
  fail_type(op, object, "a Tensor or an array", "tensor");
}

st::RankKind kind_of(const char* op, nb::handle kind) {
  if (!PyUnicode_Check(kind.ptr())) fail_type(op, kind, "a string", "kind");
  return st::parse_rank_kind(op, nb::cast<std::string>(kind));
}

struct Options {
  nb::handle device, plan;
  bool sorted;
  std::string nan;
};

st::RankOptions options_of(const char* op, const Options& o) {
  st::RankOptions out;
  out.sorted = o.sorted;
  out.nan = st::parse_nan_policy(op, o.nan);
  if (!o.device.is_none()) {
    if (!PyUnicode_Check(o.device.ptr())) fail_type(op, o.device, "a string", "device");
    out.device = nb::cast<std::string>(o.device);
  }
  if (!o.plan.is_none()) {
    if (!nb::isinstance<PyRankPlan>(o.plan)) fail_type(op, o.plan, "a RankPlan", "plan");
    out.plan = nb::cast<const PyRankPlan&>(o.plan).plan;
  }
  return out;
}

using Select = st::RankResult (*)(const Tensor&, std::int64_t, const st::RankOptions&);

template <Select select>
void def_select(nb::module_& m, const char* name, const char* doc) {
  m.def(
      name,
      [name](GivenTensor tensor, GivenInteger k, GivenText device, bool sorted,
             const std::string& nan, Given<"RankPlan"> plan, std::int64_t dim,
             std::optional<std::int64_t> axis) {
        if (axis && dim != -1) {
          raise_type_error("[", name, "] axis: got dim as well, expected one of them");
        }
        const Tensor x = tensor_of(name, tensor);
        const std::int64_t count = integer(name, "k", k);
        st::RankOptions options = options_of(name, {device, plan, sorted, nan});
        options.axis = axis.value_or(dim);
        const Unlock unlock;
        return select(x, count, options);
      },
      "tensor"_a, "k"_a, nb::kw_only(), "device"_a = nb::none(), "sorted"_a = true,
      "nan"_a = "last", "plan"_a = nb::none(), "dim"_a = -1, "axis"_a = nb::none(), doc);
}

nb::object part_of(const st::RankResult& r, Py_ssize_t i) {
  if (i == 0 || i == -2) return nb::cast(r.values);
  if (i == 1 || i == -1) return nb::cast(r.indices);
  st::fail(st::Errc::out_of_range, "RankResult",
           st::text("index: got ", i, ", expected 0 (values) or 1 (indices)"));
}

void bind_results(nb::module_& m) {
  nb::class_<st::RankResult> r(
      m, "RankResult",
      "Unpacks as (values, indices), whose selected axis has the length k. Slots that "
      "no element fills hold NaN and index -1.",
      nb::sig("class RankResult(tuple[Tensor, IndexTensor])"));
  r.def_ro("values", &st::RankResult::values, "The input's elements.");
  r.def_ro("indices", &st::RankResult::indices, "Their columns.");
  r.def_prop_ro("plan", [](const st::RankResult& x) { return PyRankPlan{x.plan}; }, "What ran.");
  r.def_prop_ro(
      "trace", [](const st::RankResult& x) { return launches_of(x.trace); },
      "The launches as they were issued; equals plan.lower(sorted, nan).");
  r.def("__len__", [](const st::RankResult&) { return 2; });
  r.def("__getitem__", part_of,
        nb::sig("def __getitem__(self, index: int, /) -> Tensor | IndexTensor"));
  r.def("__iter__", [](const st::RankResult& x) -> nb::typed<nb::iterator, nb::any> {
    return nb::iter(nb::make_tuple(x.values, x.indices));
  });
  r.def("__repr__", &st::RankResult::repr);
}

}  // namespace

std::uint64_t word(const char* op, const char* what, nb::handle object) {
  const nb::object number = owned(PyNumber_Index(object.ptr()));
  const std::uint64_t value = PyLong_AsUnsignedLongLong(number.ptr());
  if (PyErr_Occurred() == nullptr) return value;
  PyErr_Clear();
  st::fail(st::Errc::invalid_value, op,
           st::text(what, ": got ", nb::str(number).c_str(), ", expected 0 <= ", what, " < 2**64"));
}

std::optional<char> character(const char* op, const char* what,
                              const std::optional<std::string>& given) {
  if (!given) return {};
  if (given->size() == 1) return (*given)[0];
  st::fail(st::Errc::invalid_value, op, st::text(what, " must be one ASCII character"));
}

std::int64_t row_number(const char* op, nb::handle object, std::int64_t position,
                        std::int64_t rows) {
  constexpr std::int64_t kBetweenSignals = 65536;
  if (position % kBetweenSignals == 0 && PyErr_CheckSignals() != 0) nb::raise_python_error();
  if (PyBool_Check(object.ptr())) fail_type(op, object, "integers; for a mask use x[mask]", "rows");
  const std::int64_t value = integer(op, "rows", object);
  if (value >= 0 && value < rows) return value;
  st::fail(st::Errc::out_of_range, op,
           st::text("rows, position ", position, ": got ", value, ", expected a value in [0, ",
                    rows, ")"));
}

PyRankPlan make_plan(nb::handle kind, nb::handle rows, nb::handle cols, nb::handle k,
                     const std::string& device) {
  const st::RankProblem problem{kind_of("plan", kind), integer("plan", "rows", rows),
                                integer("plan", "cols", cols), integer("plan", "k", k)};
  const Unlock unlock;
  return {st::plan_for(problem, device)};
}

void bind_rank(nb::module_& m) {
  bind_rank_plan(m);
  bind_index_tensor(m);
  bind_results(m);
  def_select<st::topk>(m, "topk",
                       "The k largest elements of each row, largest first, equal ones lowest "
                       "column first.\n\n"
                       ">>> values, indices = topk(Tensor(1, 3, [1.0, 3.0, 2.0]), 2)\n"
                       ">>> indices.tolist()\n[[1, 2]]");
  def_select<st::midk>(m, "midk",
                       "The k central elements of each row in ascending order: of m elements, "
                       "ranks (m - k)//2 and on. k = 1 is the (lower) median.");
  def_select<st::bottomk>(m, "bottomk", "The k smallest elements of each row, smallest first.");
  m.def(
      "rank",
      [](const PyRankPlan& plan, GivenTensor tensor, bool sorted, const std::string& nan) {
        const Tensor x = tensor_of("rank", tensor);
        const st::NanPolicy policy = st::parse_nan_policy("rank", nan);
        const Unlock unlock;
        return st::rank(plan.plan, x, sorted, policy);
      },
      "plan"_a, "tensor"_a, nb::kw_only(), "sorted"_a = true, "nan"_a = "last",
      "Executes a plan; kind and k are the plan's.");
  m.def(
      "compact_range",
      [](GivenTensor tensor, GivenNumber low,
         GivenNumber high) -> nb::typed<nb::tuple, Tensor, st::IndexTensor, st::IndexTensor> {
        const Tensor x = tensor_of("compact_range", tensor);
        const double lo = number("compact_range", low);
        const double hi = number("compact_range", high);
        st::CompactResult out = unlocked([&] { return st::compact_range(x, lo, hi); });
        return nb::make_tuple(std::move(out.values), std::move(out.indices), std::move(out.counts));
      },
      "tensor"_a, "low"_a, "high"_a,
      "(values, indices, counts) of the elements with low <= x <= high: row 0's, then row 1's, in "
      "ascending column order; counts is (rows, 1). NaN is never selected.");
  m.def(
      "band_split",
      [](GivenTensor gradient, GivenInteger above, GivenInteger beneath, double tolerance)
          ->Result<"tuple[str, tuple[float, float, float]]"> {
            const Tensor g = tensor_of("band_split", gradient);
            const std::int64_t a = integer("band_split", "above", above);
            const std::int64_t b = integer("band_split", "beneath", beneath);
            const st::BandSplit split =
                unlocked([&] { return st::band_split(g, a, b, tolerance); });
            std::string bands;
            for (const st::Band band : split.bands) bands += "AHB"[static_cast<std::size_t>(band)];
            return nb::make_tuple(bands,
                                  nb::make_tuple(split.sums[0], split.sums[1], split.sums[2]));
          },
      "gradient"_a, "above"_a, "beneath"_a, "tolerance"_a = 0.0,
      "Splits a gradient by |g|: a string of A (the first `above`), B (the last `beneath`) and H "
      "(the rest, and every |g| <= tolerance), one letter an element, and the sums of |g| of A, H "
      "and B.");
}
