#include <memory>
#include <vector>

#include "arrays.hpp"
#include "buffer.hpp"
#include "embed.hpp"

using st::HierarchyEmbedding;

namespace {

using Values = std::shared_ptr<std::vector<double>>;

// Implements the buffer protocol. Each consumer gets its own copy of the points.
int get_buffer(const HierarchyEmbedding& embedding, PyObject* self, Py_buffer* view, int flags) {
  // A snapshot, which a training does not change. NOLINTNEXTLINE(performance-unnecessary-copy-*)
  const HierarchyEmbedding e(embedding);
  if (!e.is_fitted()) return refuse_buffer(view, "the embedding has no vectors: fit it first");
  try {
    const auto values = std::make_shared<std::vector<double>>(e.coordinates());
    const auto rows = std::ssize(e.names());
    static char format[] = "d";
    return export_buffer<Values>(
        self, view, flags, values,
        {values->data(), {rows, std::ssize(*values) / rows}, sizeof(double), format, false});
  } catch (const std::exception& error) {
    return refuse_buffer(view, error.what());
  }
}

// Implements `__array__`. Without it, NumPy would read an object whose buffer export fails as an
// empty sequence.
nb::object array_of(nb::handle self, const nb::args&, const nb::kwargs& options) {
  const nb::object view = owned(PyMemoryView_FromObject(self.ptr()));
  return nb::module_::import_("numpy").attr("array")(view, **options);
}

// Returns the Python attributes that an instance of a subclass adds to the embedding.
nb::dict attributes_of(nb::handle self) {
  return nb::hasattr(self, "__dict__") ? nb::cast<nb::dict>(self.attr("__dict__")) : nb::dict();
}

const HierarchyEmbedding& embedding_of(nb::handle self) {
  if (!nb::inst_ready(self)) throw nb::type_error("the embedding was never initialised");
  return *nb::inst_ptr<HierarchyEmbedding>(self);
}

nb::object twin_of(nb::handle self, const nb::object& attributes) {
  const HierarchyEmbedding& own = embedding_of(self);
  nb::object twin = nb::inst_alloc(self.type());
  new (nb::inst_ptr<HierarchyEmbedding>(twin)) HierarchyEmbedding(own);
  nb::inst_mark_ready(twin);
  if (nb::len(attributes) > 0) twin.attr("__dict__").attr("update")(attributes);
  return twin;
}

}  // namespace

nb::type_slots embedding_slots() {
  return nb::type_slots(buffer_slots<HierarchyEmbedding, Values, get_buffer>);
}

void bind_embed_exchange(nb::class_<HierarchyEmbedding>& c) {
  c.def("__array__", array_of,
        nb::sig("def __array__(self, *args: typing.Any, **kwargs: typing.Any) -> "
                "spiraltorch.typing.FloatArray"));
  refuse_numbers(c);
  c.def(
      "numpy", [](nb::handle self)->Result<"spiraltorch.typing.FloatArray"> {
        return array_of(self, nb::args(), nb::kwargs());
      },
      "A copy of the coordinates that queries use, as a NumPy array of float64.");
  c.def(
      "to_torch",
      [](nb::handle self, bool freeze)->Result<"spiraltorch.torch.HyperbolicEmbedding"> {
        return nb::module_::import_("spiraltorch.torch")
            .attr("embedding_module")(self, "freeze"_a = freeze);
      },
      nb::kw_only(), "freeze"_a = false,
      "A torch.nn.Embedding with a row for each node, its names, and its manifold; with `freeze` "
      "it "
      "is not trained.");
  c.def("__getstate__", [](nb::handle self) -> AnyTuple {
    const HierarchyEmbedding& e = embedding_of(self);
    const auto bytes = unlocked([&] { return e.to_bytes(); });
    return nb::make_tuple(nb::bytes(bytes.data(), bytes.size()), attributes_of(self));
  });
  c.def("__setstate__", [](nb::handle self, const std::tuple<nb::bytes, AnyDict>& state) {
    const auto& [packed, attributes] = state;
    const auto* bytes = static_cast<const std::byte*>(packed.data());
    new (nb::inst_ptr<HierarchyEmbedding>(self))
        HierarchyEmbedding(HierarchyEmbedding::from_bytes({bytes, packed.size()}));
    nb::inst_mark_ready(self);
    if (attributes.size() > 0) self.attr("__dict__").attr("update")(attributes);
  });
  // Copies can share the point tables, which are replaced and never modified in place.
  c.def("__copy__",
        [](nb::handle self) -> SelfResult { return twin_of(self, attributes_of(self)); });
  c.def(
      "__deepcopy__",
      [](nb::handle self, GivenMemo memo) -> SelfResult {
        return twin_of(self,
                       nb::module_::import_("copy").attr("deepcopy")(attributes_of(self), memo));
      },
      "memo"_a);
}
