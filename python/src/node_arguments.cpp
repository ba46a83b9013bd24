#include "node_arguments.hpp"

#include "sequences.hpp"

using st::Hierarchy;

// Arrays are converted by `tolist` or its equivalent, which is far faster than iterating.
nb::list elements_of(nb::handle nodes) {
  if (PyList_CheckExact(nodes.ptr())) return nb::borrow<nb::list>(nodes);
  if (is_one_node(nodes)) return nb::list(nb::make_tuple(nodes));
  for (const char* method : {"tolist", "to_list", "to_pylist"}) {
    if (nb::hasattr(nodes, method)) return nb::list(nodes.attr(method)());
  }
  return nb::list(column_items("nodes", "argument", nodes));
}

std::shared_ptr<const Hierarchy> hierarchy_in(nb::handle given) {
  if (nb::isinstance<Hierarchy>(given)) {  // no ownership: the argument outlives the pointer
    return {std::shared_ptr<void>(), &nb::cast<const Hierarchy&>(given)};
  }
  const bool is_edge_list =
      nb::isinstance<nb::list>(given) && nb::len(given) > 0 && !is_one_node(given[0]);
  const char* reader = is_edge_list ? "from_edges" : "read";
  return std::make_shared<Hierarchy>(
      nb::cast<Hierarchy>(nb::type<Hierarchy>().attr(reader)(given)));
}

bool is_one_node(nb::handle nodes) {
  return nb::isinstance<nb::str>(nodes) || nb::isinstance<nb::bytes>(nodes) ||
         !nb::hasattr(nodes, "__iter__");
}

std::vector<std::string> names_in(const char* op, nb::handle nodes) {
  std::vector<std::string> out;
  for (const nb::handle node : elements_of(nodes)) out.push_back(node_name(op, node));
  return out;
}

nb::object labelled_name(const std::string& name, const std::string& label) {
  if (label == name) return nb::cast(name);
  return nb::module_::import_("spiraltorch.hierarchy").attr("NodeName")(name, label);
}

nb::object array_like(nb::handle a, nb::handle b, const nb::bytes& values, const char* format) {
  const auto is_array = [](nb::handle x) { return nb::hasattr(x, "__array__"); };
  if (is_array(a) || is_array(b)) {
    return nb::module_::import_("numpy").attr("frombuffer")(values, format).attr("copy")();
  }
  return owned(PyMemoryView_FromObject(values.ptr())).attr("cast")(format).attr("tolist")();
}
