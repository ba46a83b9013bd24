#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iosfwd>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/arrow_abi.hpp"
#include "spiraltorch/data/data_loader.hpp"
#include "spiraltorch/zspace/language_wave_encoder.hpp"
#include "spiraltorch/zspace/text_encoder.hpp"

/// Sources of samples. Files are never read whole: a pass in order streams; an order that needs
/// the length builds, once, an index of one 64-bit offset a record. Malformed content is a
/// FormatError that names path, line and column. An epoch opens a file again if it has changed.
namespace spiraltorch::dataset {

/// Samples in memory; there may be none.
[[nodiscard]] SPIRALTORCH_API DataLoader from_vec(std::vector<Sample> samples);

/// Samples that a function makes, from its number i in [0, size). Several threads may call it at
/// once. `invalid_value` for a negative size.
///
/// @code
///   const auto loader = dataset::from_fn(1000, [&](std::int64_t i) { return read(files[i]); });
/// @endcode
[[nodiscard]] SPIRALTORCH_API DataLoader from_fn(std::int64_t size,
                                                 std::function<Sample(std::int64_t)> sample);

/// Row i of each, shared: the tensors' later changes are seen. `shape_mismatch` unless they have
/// equally many rows. A batch is one gather of rows, without per-sample tensors. `weights`, a
/// column of finite numbers >= 0: how much each row counts in the loss.
[[nodiscard]] SPIRALTORCH_API DataLoader from_tensors(const Tensor& inputs, const Tensor& targets,
                                                      const std::optional<Tensor>& weights = {});

/// A column by its number, from 0, or by its name in the header.
using Column = std::variant<std::int64_t, std::string>;

/// One column, or several in braces: "label", {"age", "size"}, {0, 3}.
class SPIRALTORCH_API Columns {
 public:
  Columns(std::initializer_list<Column> all);  // NOLINT(google-explicit-constructor)
  Columns(std::span<const Column> all);        // NOLINT(google-explicit-constructor)
  Columns(const Column* first, std::size_t count) : Columns(std::span(first, count)) {}
  template <std::contiguous_iterator First>
    requires std::same_as<std::iter_value_t<First>, Column>
  Columns(First first, First last) : Columns(std::span<const Column>(first, last)) {}
  template <std::integral Number>
    requires(!std::same_as<Number, char> && !std::same_as<Number, bool>)
  Columns(Number number)  // NOLINT(google-explicit-constructor)
      : Columns({Column(static_cast<std::int64_t>(number))}) {}
  template <class Name>
    requires(std::convertible_to<const Name&, std::string_view> &&
             !std::same_as<Name, std::nullptr_t>)
  Columns(const Name& name)  // NOLINT(google-explicit-constructor)
      : Columns({Column(std::string(std::string_view(name)))}) {}
  Columns(const Column& one) : Columns({one}) {}  // NOLINT(google-explicit-constructor)
  template <class Range>
    requires std::convertible_to<const Range&, std::span<const Column>>
  Columns(const Range& all)  // NOLINT(google-explicit-constructor)
      : Columns(std::span<const Column>(all)) {}
  /// Names or numbers in a vector.
  template <class One>
    requires(std::convertible_to<const One&, Column> && !std::same_as<One, Column>)
  Columns(const std::vector<One>& all)  // NOLINT(google-explicit-constructor)
      : all_(all.begin(), all.end()) {}
  Columns(const Columns& other);
  Columns& operator=(const Columns& other);
  ~Columns();
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator std::span<const Column>() const noexcept;

 private:
  std::vector<Column> all_;
};

/// What becomes of a row that holds no sample: a FormatError when it is drawn, or it is left out
/// and a warning counts such rows at the end of the first whole pass.
enum class BadRows : std::uint8_t { raise, skip };

/// How `from_csv` and its kin read a table's file.
struct TableOptions {
  std::optional<char> delimiter{};  ///< by default found from the first lines
  bool header = true;
  std::optional<char> decimal{};          ///< '.' or ','; by default what the first numbers have
  std::optional<std::string> encoding{};  ///< "utf-16", "windows-1252", …; UTF-8 by default
  std::optional<Column> weights{};        ///< how much each row counts in the loss: numbers >= 0
  BadRows bad_rows = BadRows::raise;
};

/// Finite decimal numbers in chosen columns of a file, packed by gzip, zstd or xz or not; also
/// amounts such as "$1,250.50" and "45%", which is 0.45. Quotes as in RFC 4180; a byte-order mark,
/// rows without a value and lines that begin with # and have other cells than the table are
/// skipped, below the first line with a warning; `out_of_range` for a column that does not exist,
/// `invalid_value` for a name that two have. A first line of numbers that `header` takes for names
/// gives a warning.
[[nodiscard]] SPIRALTORCH_API DataLoader from_csv(const std::string& path, const Columns& inputs,
                                                  const Columns& targets,
                                                  const TableOptions& options = {});
/// The same of a stream, of which a copy is kept in a file without a name.
[[nodiscard]] SPIRALTORCH_API DataLoader from_csv(std::istream& in, const Columns& inputs,
                                                  const Columns& targets,
                                                  const TableOptions& options = {});

/// An object a line, each of the two keys with a number, a list (one row) or a list of equal rows.
/// "size.w" is the key w of the object under size. Blank lines and other keys are ignored.
[[nodiscard]] SPIRALTORCH_API DataLoader from_jsonl(const std::string& path,
                                                    const std::string& input = "input",
                                                    const std::string& target = "target",
                                                    BadRows bad_rows = BadRows::raise);
[[nodiscard]] SPIRALTORCH_API DataLoader from_jsonl(std::istream& in,
                                                    const std::string& input = "input",
                                                    const std::string& target = "target",
                                                    BadRows bad_rows = BadRows::raise);

/// Two .npy files (1.0 to 3.0), read on demand: either order, any real or bool type and byte order;
/// axes after the first are flattened. `shape_mismatch` unless they have equally many rows.
[[nodiscard]] SPIRALTORCH_API DataLoader from_npy(const std::string& inputs,
                                                  const std::string& targets);

/// Columns of record batches by the Arrow C stream interface: integers, floating-point numbers,
/// bool and equally long lists of those, laid side by side and rounded to float32. The source has
/// no length: `shuffle` needs a window. FormatError for other types, dictionaries, and nulls and
/// lists of another length (when their row is drawn), `out_of_range` for a column that does not
/// exist, `io` for what the stream reports.
///
/// The stream is moved from and released here; after an error it is still the caller's. It gives
/// one epoch: a second one throws `invalid_value`.
[[nodiscard]] SPIRALTORCH_API DataLoader from_arrow(ArrowArrayStream* stream, const Columns& inputs,
                                                    const Columns& targets);

/// Exports a new stream into the struct; called from the thread that makes batches.
using ArrowOpen = std::function<void(ArrowArrayStream*)>;

/// The same with a new stream each epoch; the first is opened here and read by the first epoch.
[[nodiscard]] SPIRALTORCH_API DataLoader from_arrow(ArrowOpen open, const Columns& inputs,
                                                    const Columns& targets);

/// How `LanguageWaveEncoder::encode_stream` cuts a text into frames.
struct TextFrames {
  std::int64_t window;
  std::int64_t hop;
  bool operator==(const TextFrames&) const = default;
};

/// Texts, encoded by `encode_rows` with a width: the encoder's own, else 2·longest. The target is
/// the input, unless given for each. Texts are encoded when they are first drawn, and up to 1 GiB
/// of their rows is kept. With `frames`, which needs a `LanguageWaveEncoder`, each text is a
/// sequence with a row for each frame, and the width is 2·window by default.
[[nodiscard]] SPIRALTORCH_API DataLoader from_text(std::vector<std::string> texts,
                                                   const TextEncoder& encoder,
                                                   std::optional<std::vector<Tensor>> targets = {},
                                                   std::optional<std::int64_t> width = {},
                                                   std::optional<TextFrames> frames = {});
/// The lines of a UTF-8 file, packed or not. Empty ones are skipped; with targets, which belong to
/// lines, an empty one is a FormatError. Only an encoder with a width of its own can go without.
/// Without targets, no rows are kept, so the file may have any size.
[[nodiscard]] SPIRALTORCH_API DataLoader from_text_file(
    const std::string& path, const TextEncoder& encoder, std::optional<std::int64_t> width = {},
    std::optional<std::vector<Tensor>> targets = {}, std::optional<TextFrames> frames = {});

}  // namespace spiraltorch::dataset
