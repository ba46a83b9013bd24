#include <cstdint>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/data/sources.hpp>
#include <spiraltorch/data/tokens.hpp>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "arrow_stream.hpp"
#include "dataset.hpp"
#include "dimensions.hpp"
#include "frames.hpp"
#include "objects.hpp"
#include "rank.hpp"
#include "sequences.hpp"
#include "train_rows.hpp"

using st::Tensor;
using st::dataset::BadRows;
using st::dataset::Column;

namespace {

constexpr const char* kArrowSources = "spiraltorch._arrow_sources";

Column column_of(const char* op, const char* what, nb::handle object) {
  if (PyUnicode_Check(object.ptr())) return nb::cast<std::string>(object);
  return integer(op, what, object);
}

BadRows bad_rows_of(const char* op, const std::string& given) {
  return parse_option<BadRows>(op, "bad_rows", given,
                               {{"raise", BadRows::raise}, {"skip", BadRows::skip}});
}

PyDataLoader from_csv(GivenPath path, GivenColumns inputs, GivenColumns targets,
                      const std::optional<std::string>& delimiter, bool header,
                      const std::optional<std::string>& decimal,
                      const std::optional<std::string>& encoding, GivenColumn weights,
                      const std::string& bad_rows) {
  st::dataset::TableOptions options{.delimiter = character("from_csv", "delimiter", delimiter),
                                    .header = header,
                                    .decimal = character("from_csv", "decimal", decimal),
                                    .encoding = encoding,
                                    .bad_rows = bad_rows_of("from_csv", bad_rows)};
  if (!weights.is_none()) options.weights = column_of("from_csv", "weights", weights);
  const auto x = columns_of("from_csv", "inputs", inputs);
  const auto y = columns_of("from_csv", "targets", targets);
  const std::string file = path_of(path);
  const Unlock unlock;
  return {st::dataset::from_csv(file, x, y, options)};
}

// Whether it is a NumPy array or a pandas Series whose items are Python objects.
bool is_column_of_objects(nb::handle object) {
  const nb::object kind = nb::getattr(nb::getattr(object, "dtype", nb::none()), "kind", nb::none());
  return kind.equal(nb::str("O")) && nb::getattr(object, "ndim", nb::none()).equal(nb::int_(1));
}

bool is_list_of_tensors_or_numbers(nb::handle object) {
  const bool is_plain = PySequence_Check(object.ptr()) != 0 && !nb::hasattr(object, "shape");
  if (!is_plain && !is_column_of_objects(object)) return false;
  if (nb::len(object) == 0) return true;
  const nb::object first = nb::borrow(*nb::iter(object));  // a Series takes [0] as a label
  return nb::isinstance<Tensor>(first) || !is_array_like(first);
}

// A row for each text, as `from_tensors` takes them, or else a tensor or a number for each.
std::optional<std::vector<Tensor>> targets_of(nb::handle given) {
  if (given.is_none()) return {};
  const nb::object targets = without_arrow(given);
  std::vector<Tensor> out;
  if (is_array_like(targets) && !is_list_of_tensors_or_numbers(targets)) {
    const Tensor rows = samples_in("from_text", targets);
    for (std::int64_t i = 0; i < rows.rows(); ++i) {
      out.push_back(rows.slice({i, i + 1}, {}));
    }
    return out;
  }
  for (nb::handle item : nb::cast<nb::iterable>(targets)) {
    const Tensor* tensor = tensor_in(item);
    out.push_back(tensor != nullptr && ndim_of(*tensor) > 0
                      ? as_rows(*tensor)
                      : flat_column(Tensor::full(1, 1, number("from_text", item))));
  }
  return out;
}

std::string text_of(nb::handle text) {
  if (!PyUnicode_Check(text.ptr())) throw nb::type_error("[from_text] texts: expected a str each");
  return utf8_bytes("from_text", "text", text);
}

using GivenTextsOrFile = Given<"spiraltorch.typing.AnyPath | collections.abc.Iterable[str]">;
using GivenTargets =
    Given<"spiraltorch.typing.TensorLike | collections.abc.Iterable[Tensor | float]">;

PyDataLoader from_text(GivenTextsOrFile texts, const st::TextEncoder& encoder, GivenTargets targets,
                       GivenInteger width, std::optional<std::int64_t> window,
                       std::optional<std::int64_t> hop) {
  st::require(window || !hop, st::Errc::invalid_value, "from_text", "hop needs a window");
  std::optional<st::dataset::TextFrames> frames;
  if (window) frames = {*window, hop.value_or(*window / 2)};
  auto given = targets_of(targets);
  std::optional<std::int64_t> size;
  if (!width.is_none()) size = integer("from_text", "width", width);
  if (PyUnicode_Check(texts.ptr()) || nb::hasattr(texts, "__fspath__")) {
    const std::string path = path_of(texts);
    return {st::dataset::from_text_file(path, encoder, size, std::move(given), frames)};
  }
  std::vector<std::string> list;
  for (nb::handle text : nb::cast<nb::iterable>(column_items("from_text", "texts", texts)))
    list.push_back(text_of(text));
  const Unlock unlock;
  return {st::dataset::from_text(std::move(list), encoder, std::move(given), size, frames)};
}

constexpr const char* kFromTextDoc = R"(A loader of texts, or of the lines of a file.

Each text is encoded once, when it is first drawn, and up to 1 GiB of rows is kept. A file without
targets keeps none. A model that trains on the loader remembers the encoder, and predicts texts.

Parameters
----------
texts : iterable of str, or a path
    The texts, or a UTF-8 file with one on each line.
encoder : TextEncoder
    Gives each text its row, as `encode_rows` does.
targets : array or iterable, optional
    Rows like those of `from_tensors`, or a tensor for each text. By default they are the inputs.
width : int, optional
    The columns of a row. The default is the encoder's own, or else twice the window or the longest
    text.
window : int, optional
    If given, each text is a sequence, with a row for each frame of this many characters, as
    `LanguageWaveEncoder.encode_stream` gives it.
hop : int, optional
    The distance between two frames; half the window by default.)";

// An iterator's batches are gone once drawn, though it may export further, empty streams.
PyDataLoader from_iterator(nb::handle source, const std::vector<st::dataset::Column>& inputs,
                           const std::vector<st::dataset::Column>& targets) {
  ArrowArrayStream stream = export_arrow_stream("from_arrow", source);
  const Unlock unlock;
  try {
    return {st::dataset::from_arrow(&stream, inputs, targets)};
  } catch (...) {
    if (stream.release != nullptr) stream.release(&stream);
    throw;
  }
}

// The stream of a RecordBatchReader of pyarrow. Its own export turns every exception of the Python
// code behind it into a text, even KeyboardInterrupt. Here they propagate.
ArrowArrayStream stream_of_reader(nb::object reader) {
  static constexpr auto kReader = [](ArrowArrayStream* self) {
    return nb::handle(static_cast<PyObject*>(self->private_data));
  };
  const auto get_schema = [](ArrowArrayStream* self, ArrowSchema* out) {
    const Lock lock;
    kReader(self).attr("schema").attr("_export_to_c")(reinterpret_cast<std::uintptr_t>(out));
    return 0;
  };
  const auto get_next = [](ArrowArrayStream* self, ArrowArray* out) {
    const Lock lock;
    const nb::object batch = nb::builtins()["next"](kReader(self), nb::none());
    out->release = nullptr;
    if (!batch.is_none()) batch.attr("_export_to_c")(reinterpret_cast<std::uintptr_t>(out));
    return 0;
  };
  const auto get_last_error = [](ArrowArrayStream*) -> const char* { return nullptr; };
  const auto release = [](ArrowArrayStream* self) {
    const Lock lock;
    kReader(self).dec_ref();
    self->release = nullptr;
  };
  return {get_schema, get_next, get_last_error, release, reader.release().ptr()};
}

using GivenArrowSource = Given<
    "spiraltorch.typing.SupportsArrowStream | spiraltorch.typing.AnyPath | "
    "collections.abc.Callable[[], typing.Any] | typing.Any">;

PyDataLoader from_arrow(GivenArrowSource source, GivenColumns inputs, GivenColumns targets) {
  const auto x = columns_of("from_arrow", "inputs", inputs);
  const auto y = columns_of("from_arrow", "targets", targets);
  warn_of_integer_names("from_arrow", "inputs", source, x);
  warn_of_integer_names("from_arrow", "targets", source, y);
  if (nb::hasattr(source, "__arrow_c_stream__") && nb::hasattr(source, "__next__")) {
    return from_iterator(source, x, y);
  }
  std::vector<Column> wanted = x;
  wanted.insert(wanted.end(), y.begin(), y.end());
  const CalledObject called(nb::module_::import_(kArrowSources).attr("anchored")(source));
  auto open = [slot = called.slot(), wanted](ArrowArrayStream* out) {
    const Lock lock;
    nb::object object = nb::borrow(slot->object);
    if (!object.is_valid()) {
      throw std::runtime_error("[from_arrow] the loaders of this source no longer exist");
    }
    const nb::module_ sources = nb::module_::import_(kArrowSources);
    if (!nb::hasattr(object, "__arrow_c_stream__")) {
      object = sources.attr("open_stream")(object, wanted);
    }
    const bool is_reader = nb::cast<bool>(sources.attr("is_pyarrow_reader")(object));
    *out = is_reader ? stream_of_reader(object) : export_arrow_stream("from_arrow", object);
  };
  return {unlocked([&] { return st::dataset::from_arrow(std::move(open), x, y); }), {called}};
}

constexpr const char* kFromTokensDoc =
    R"(Windows over a long sequence of tokens, for language models.

Each sample is a row of tokens, and its target has the tokens one position later. An
incomplete last window is left out.

Parameters
----------
tokens : Tensor, array, list, or the path of a file
    One row or column. Of a file, only the windows are read. An array is copied, a
    `numpy.memmap` too, so give the path of a large file.
seq_len : int
    The tokens of a window.
stride : int, optional
    The distance between the starts of windows; `seq_len` by default. Windows that overlap
    share targets, so validate on other tokens, and not on a `holdout` of the windows.
dtype : str or NumPy type, optional
    The type of the little-endian integers in a file without a header, such as "uint16".
    Without it, the file must be a .npy file.)";

// The name of a type that is given by name, as a NumPy type or as a `numpy.dtype`.
std::string dtype_name(nb::handle dtype) {
  const bool is_class = PyType_Check(dtype.ptr()) != 0;
  return nb::str(is_class ? nb::object(dtype.attr("__name__")) : nb::borrow(dtype)).c_str();
}

PyDataLoader from_tokens(Given<"spiraltorch.typing.TensorLike | spiraltorch.typing.AnyPath"> tokens,
                         std::int64_t seq_len, std::optional<std::int64_t> stride,
                         Given<"typing.Any"> dtype) {
  const bool is_path = nb::isinstance<nb::str>(tokens) || nb::isinstance<nb::bytes>(tokens) ||
                       nb::hasattr(tokens, "__fspath__");
  if (!dtype.is_none()) {
    if (!is_path) raise_type_error("[from_tokens] dtype: applies only to the path of a file");
    return {st::dataset::from_raw_tokens(path_of(tokens), dtype_name(dtype), seq_len, stride)};
  }
  if (is_path) {
    return {st::dataset::from_tokens(path_of(tokens), seq_len, stride)};
  }
  const auto tensor = try_tensor_like(tokens);
  if (!tensor) {
    raise_type_error("[from_tokens] tokens: expected a Tensor, an array, a list or a path");
  }
  return {st::dataset::from_tokens(*tensor, seq_len, stride)};
}

}  // namespace

std::vector<Column> columns_of(const char* op, const char* what, nb::handle object) {
  if (is_frame(object) && nb::hasattr(object, "iloc")) {
    return columns_of(op, what, object.attr("columns"));
  }
  std::vector<Column> out;
  if (PyUnicode_Check(object.ptr()) || PySequence_Check(object.ptr()) == 0) {
    out.push_back(column_of(op, what, object));
    return out;
  }
  for (nb::handle item : column_items(op, what, object)) out.push_back(column_of(op, what, item));
  return out;
}

void bind_dataset_files(nb::module_& m) {
  m.def("from_csv", from_csv, "path"_a, "inputs"_a, "targets"_a, "delimiter"_a = nb::none(),
        "header"_a = true, "decimal"_a = nb::none(), "encoding"_a = nb::none(), nb::kw_only(),
        "weights"_a = nb::none(), "bad_rows"_a = "raise",
        "Numbers in the columns of a table, by name or index. Options that are None are detected. "
        "weights names a column of sample weights; bad_rows=\"skip\" leaves out rows that are not "
        "numbers, and a warning counts them.");
  m.def(
      "from_jsonl",
      [](GivenPath path, const std::string& input, const std::string& target,
         const std::string& bad_rows) {
        const std::string file = path_of(path);
        const BadRows bad = bad_rows_of("from_jsonl", bad_rows);
        const Unlock unlock;
        return PyDataLoader{st::dataset::from_jsonl(file, input, target, bad)};
      },
      "path"_a, "input"_a = "input", "target"_a = "target", nb::kw_only(), "bad_rows"_a = "raise",
      "An object a line: a number, a list (one row) or a list of equal rows by either key; "
      "\"size.w\" is the key w under size.");
  m.def(
      "from_npy",
      [](GivenPath inputs, GivenPath targets) {
        const std::string x = path_of(inputs);
        const std::string y = path_of(targets);
        const Unlock unlock;
        return PyDataLoader{st::dataset::from_npy(x, y)};
      },
      "inputs"_a, "targets"_a,
      "Two .npy files, read on demand; axes after the first are flattened.");
  m.def("from_tokens", from_tokens, "tokens"_a, "seq_len"_a, "stride"_a = nb::none(), nb::kw_only(),
        "dtype"_a = nb::none(), kFromTokensDoc);
  m.def("from_text", from_text, "texts"_a, "encoder"_a, "targets"_a = nb::none(),
        "width"_a = nb::none(), nb::kw_only(), "window"_a = nb::none(), "hop"_a = nb::none(),
        kFromTextDoc);
  m.def("from_arrow", from_arrow, "source"_a, "inputs"_a, "targets"_a,
        "`inputs` and `targets` are columns, by name or index, of numbers, bool, or lists of equal "
        "length. The source is any "
        "object with __arrow_c_stream__, the path of a Parquet file or folder, a ParquetFile, "
        "Dataset or Scanner of pyarrow, a LazyFrame, or a function that returns one of these or "
        "record batches. Each epoch opens a new stream, of unknown length.");
}
