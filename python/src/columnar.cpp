

#include <spiraltorch/base/columnar.hpp>
#include <stdexcept>

#include "arrow_stream.hpp"
#include "bind.hpp"

// The library's codec of Parquet and Feather: spiraltorch/_columnar.py.
namespace {

template <class F>
auto with_columnar_module(F&& f) {
  const Lock lock;
  try {
    return f(nb::module_::import_("spiraltorch._columnar"));
  } catch (nb::python_error& error) {
    if (!error.matches(PyExc_Exception)) throw;
    throw std::runtime_error(nb::str(error.value()).c_str());
  }
}

nb::bytes bytes_object(std::string_view bytes) { return nb::bytes(bytes.data(), bytes.size()); }

std::vector<std::size_t> read_columnar(const std::string& path, std::string_view bytes,
                                       ArrowArrayStream* out) {
  return with_columnar_module([&](const nb::module_& columnar) {
    const nb::object opened = columnar.attr("read")(bytes_object(path), bytes_object(bytes));
    auto nested = nb::cast<std::vector<std::size_t>>(nb::object(opened[1]));
    *out = export_arrow_stream("read", nb::object(opened[0]));
    return nested;
  });
}

std::string encode_columnar(const st::ColumnarTable& table) {
  return with_columnar_module([&](const nb::module_& columnar) {
    const auto file = nb::cast<nb::bytes>(columnar.attr("encode")(
        table.format, bytes_object(table.csv), table.numbers, bytes_object(table.source)));
    return std::string(file.c_str(), file.size());
  });
}

}  // namespace

void install_columnar_codec() {
  static constexpr st::ColumnarCodec kCodec{read_columnar, encode_columnar};
  st::set_columnar_codec(&kCodec);
}
