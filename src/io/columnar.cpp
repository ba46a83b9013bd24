#include "io/columnar.hpp"

#include <atomic>
#include <stdexcept>

#include "io/arrow.hpp"
#include "io/unpack.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace {

constinit std::atomic<const ColumnarCodec*> columnar_codec{nullptr};

constexpr std::string_view kNeedsPython =
    "Parquet and Feather need the Python package: install spiraltorch-cpp[parquet] and run "
    "`python -m spiraltorch`, or use CSV";

}  // namespace

void set_columnar_codec(const ColumnarCodec* codec) noexcept { columnar_codec = codec; }

std::unique_ptr<io::Table> io::open_columnar(Opening o) {
  const auto error = [&o](std::string_view reason) {
    return FormatError(
        o.op, text(o.path, o.path.empty() ? "" : ": ", "cannot read ", o.title, ": ", reason),
        o.options.code);
  };
  const ColumnarCodec* codec = columnar_codec;
  if (codec == nullptr) throw error(kNeedsPython);
  const bool is_file = is_regular(o.path) && without_packing(o.path) == o.path;
  const std::string bytes = is_file ? "" : all_bytes(*o.bytes);
  ArrowArrayStream stream{};
  std::vector<std::size_t> nested;
  try {
    nested = codec->read(is_file ? o.path : "", bytes, &stream);
  } catch (const std::runtime_error& reason) {
    throw error(reason.what());
  }
  auto table = std::make_unique<ArrowTable>(o.op, &stream, o.options);
  for (const std::size_t column : nested) table->mark_as_json(column);
  return table;
}

void io::require_columnar_codec(const char* op) {
  if (columnar_codec == nullptr) fail(Errc::invalid_value, op, std::string(kNeedsPython));
}

std::string io::encode_columnar(const char* op, const ColumnarTable& table) {
  require_columnar_codec(op);
  try {
    return columnar_codec.load()->encode(table);
  } catch (const std::runtime_error& reason) {
    fail(Errc::io, op, text("cannot write ", table.format, ": ", reason.what()));
  }
}

}  // namespace spiraltorch
