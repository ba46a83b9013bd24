#include "barycenter.hpp"
#include "bind.hpp"
#include "cells.hpp"
#include "classify.hpp"
#include "comparisons.hpp"
#include "data_attribute.hpp"
#include "dist.hpp"
#include "dlpack.hpp"
#include "nn_recorded.hpp"
#include "observer.hpp"
#include "sampled.hpp"

namespace {

// nanobind's metaclass names a module that does not exist, and `dir` of a class would list the
// names that only give advice. It is immutable, so its dictionary is written directly. With
// NB_DOMAIN, no other library shares it.
void complete_metaclass(const nb::module_& m) {
  const nb::handle metaclass = nb::object(m.attr("Module")).type();
  const nb::object members = owned(PyObject_GenericGetDict(metaclass.ptr(), nullptr));
  members["__module__"] = "spiraltorch._metaclass";
  members["__dir__"] = nb::cpp_function(
      [](nb::handle kind) {
        return nb::module_::import_("spiraltorch._advice").attr("existing_names")(kind);
      },
      nb::is_method());
  PyType_Modified(reinterpret_cast<PyTypeObject*>(metaclass.ptr()));
}

}  // namespace

NB_MODULE(_core, m) {
  m.doc() = "SpiralTorch's native core. Import spiraltorch instead.";
  m.attr("__version__") = SPIRALTORCH_VERSION;
  bind_errors(m);
  bind_runtime(m);
  bind_progress(m);
  bind_device(m);
  bind_tensor(m);
  bind_autograd(m);
  bind_bridge_call(m);
  bind_torch_kernels(m);
  bind_complex_tensor(m);
  bind_geometry(m);
  bind_lorentz(m);
  bind_zspace(m);
  bind_trace(m);
  bind_rank(m);
  bind_comparisons();
  bind_data_aliases(m);
  bind_sampling(m);
  bind_creation(m);
  bind_tensor_files(m);
  bind_sparse(m);
  bind_nn(m);
  bind_nn_copies(m);
  bind_nn_layers(m);
  bind_nn_ball(m);
  bind_nn_sequences(m);
  bind_nn_losses(m);
  bind_nn_lorentz(m);
  bind_nn_graph(m);
  bind_nn_recorded(m);
  bind_sampled(m);
  bind_optim(m);
  bind_sot(m);
  bind_dataset(m);
  bind_dataset_files(m);
  bind_dataset_table(m);
  bind_cells(m);
  bind_metrics(m);
  bind_train(m);
  bind_train_predictions(m);
  bind_train_table(m);
  bind_session(m);
  bind_hierarchy(m);
  bind_hierarchy_write(m);
  bind_embed(m);
  bind_search(m);
  bind_dist(m);
  bind_dist_cost(m);
  bind_dist_shards(m);
  bind_semantic(m);
  bind_classify(m);
  bind_hierarchy_view(m);
  bind_serve(m);
  bind_command(m);
  bind_result_copies();
  install_columnar_codec();
  bind_observer(m);
  install_data_attributes();
  complete_metaclass(m);
}
