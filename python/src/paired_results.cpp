#include "paired_results.hpp"

#include <spiraltorch/base/text.hpp>
#include <spiraltorch/base/warning.hpp>
#include <spiraltorch/nn/transformer.hpp>
#include <unordered_map>

using st::Tensor;

namespace {

// Maps each tensor passed to `mark_as_paired` to its advice, and is guarded by the GIL. The map is
// never destroyed, because tensors may outlive static objects.
std::unordered_map<const void*, const char*>& marked() {
  static auto* const advice = new std::unordered_map<const void*, const char*>();
  return *advice;
}

// Whether the Python code that called us is a statement such as `values, indices = …`.
bool is_unpacking() {
  const nb::handle frame(reinterpret_cast<PyObject*>(PyEval_GetFrame()));
  if (!frame.is_valid()) return false;
  const nb::object operation = frame.attr("f_code").attr("co_code")[frame.attr("f_lasti")];
  return operation.equal(nb::module_::import_("opcode").attr("opmap")["UNPACK_SEQUENCE"]);
}

}  // namespace

void mark_as_paired(nb::handle tensor, const char* advice) {
  auto* address = nb::inst_ptr<Tensor>(tensor);
  nb::keep_alive_cb(tensor, address, [](void* dying) noexcept { marked().erase(dying); });
  marked()[address] = advice;
}

void warn_of_pair_index(const Tensor& tensor, nb::handle key) {
  if (marked().empty() || PyLong_Check(key.ptr()) == 0) return;
  const auto found = marked().find(&tensor);
  std::int64_t index = -1;
  if (found == marked().end() || !nb::try_cast(key, index)) return;

  // With a single row, `[0]` gives the same result as in PyTorch, so it needs no warning.
  if (index == 1 || (index == 0 && tensor.rows() > 1)) {
    st::warn_usage(st::text("[", index, "] selects a row, because ", found->second));
  }
}

nb::typed<nb::iterator, Tensor> iterate_rows(nb::handle tensor) {
  nb::object rows = nb::borrow(tensor);
  const auto found =
      nb::isinstance<Tensor>(tensor) ? marked().find(nb::inst_ptr<Tensor>(tensor)) : marked().end();
  if (found != marked().end()) {
    const char* advice = found->second;
    if (is_unpacking()) st::warn_usage(st::text("unpacking gives rows, because ", advice));
    rows = nb::cast(Tensor(*nb::inst_ptr<Tensor>(tensor)));  // unmarked, so indexing does not warn
  }
  return nb::steal<nb::iterator>(owned(PySeqIter_New(rows.ptr())).release());
}

void bind_paired_attention() {
  class_of<st::nn::MultiheadAttention>().def(
      "__call__",
      [](nb::handle self, const nb::args& args, const nb::kwargs& kwargs) {
        nb::object out = nb::type<st::nn::Module>().attr("__call__")(self, *args, **kwargs);
        const bool has_values = args.size() >= 3 || kwargs.contains("value");
        if (has_values && nb::isinstance<Tensor>(out)) {
          mark_as_paired(out,
                         "MultiheadAttention returns its output alone, and not PyTorch's pair of "
                         "output and weights: use the result as it is");
        }
        return out;
      },
      nb::sig("def __call__(self, *args: typing.Any, **kwargs: typing.Any) -> Tensor"),
      "Calls `forward` with `args` and `kwargs`, as any module does.");
}
