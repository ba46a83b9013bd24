#include "io/arrow_stream.hpp"

#include <cstring>

#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/limits.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::io {
namespace {

using data::ArrowOwned;

[[noreturn]] void stream_failed(const char* op, ArrowArrayStream* stream, const char* expected,
                                int code) {
  const char* reason = stream->get_last_error(stream);
  fail(Errc::io, op,
       text("stream: got '", reason == nullptr ? std::strerror(code) : reason, "', expected ",
            expected));
}

}  // namespace

void check_live(const char* op, const ArrowArrayStream* stream) {
  require(stream != nullptr && stream->release != nullptr, Errc::invalid_value, op,
          "the stream is already released");
}

ArrowOwned<ArrowSchema> batch_schema(const char* op, ArrowArrayStream* stream) {
  ArrowOwned<ArrowSchema> schema;
  if (const int code = stream->get_schema(stream, schema.get()); code != 0) {
    stream_failed(op, stream, "a schema", code);
  }
  const std::string_view format = schema->format == nullptr ? "" : schema->format;
  if (format != "+s") {
    throw FormatError(op, text("the stream has the type '", format,
                               "', but must hold record batches (struct, '+s')"));
  }
  return schema;
}

bool next_batch(const char* op, ArrowArrayStream* stream, ArrowOwned<ArrowArray>& batch) {
  batch.reset();
  if (const int code = stream->get_next(stream, batch.get()); code != 0) {
    stream_failed(op, stream, "a batch", code);
  }
  if (batch.released()) return false;
  const std::int64_t rows = batch->length;
  if (rows < 0 || batch->offset < 0 || rows > kMaxElements || batch->offset > kMaxElements ||
      batch->n_buffers != 1) {
    throw FormatError(op, text("batch: got ", rows, " rows at ", batch->offset,
                               ", expected a struct of up to 2**40"));
  }
  return true;
}

const unsigned char* valid_rows(const ArrowArray& batch) {
  return batch.null_count == 0 || batch.buffers == nullptr
             ? nullptr
             : static_cast<const unsigned char*>(batch.buffers[0]);
}

}  // namespace spiraltorch::io
