// `TableModel`: category embeddings, a linear part and hidden layers for an encoded table.
#include "spiraltorch/train/table_model.hpp"

#include <cmath>
#include <span>
#include <utility>

#include "base/json.hpp"
#include "base/stream_path.hpp"
#include "nn/description.hpp"
#include "nn/modes.hpp"
#include "nn/preprocessing.hpp"
#include "nn/state_file.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/format_error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/activation.hpp"
#include "spiraltorch/nn/detail.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/nn/sequential.hpp"
#include "spiraltorch/nn/skip_init.hpp"
#include "spiraltorch/ops/matrix.hpp"
#include "spiraltorch/tensor/dimensions.hpp"
#include "train/random_stream.hpp"
#include "train/trainer_state.hpp"

namespace spiraltorch {
namespace {

using dataset::EncodedColumn;
using dataset::TableEncoding;

constexpr const char* kModel = "table_model";

void check(const TableModelOptions& options) {
  for (const std::int64_t size : options.hidden) {
    if (size >= 1) continue;
    fail(Errc::invalid_value, "TableModel", text("hidden: got ", size, ", expected sizes >= 1"));
  }
  if (options.dropout >= 0.0 && options.dropout < 1.0) return;
  fail(Errc::invalid_value, "TableModel",
       text("dropout: got ", options.dropout, ", expected a value in [0, 1)"));
}

// Returns an embedding width that is large enough to separate the categories, but small enough to
// be learned from few rows per category.
std::int64_t embedding_width(std::size_t categories) {
  constexpr double kMost = 32.0;
  return static_cast<std::int64_t>(
      std::min(kMost, std::ceil(std::sqrt(static_cast<double>(categories + 1)))));
}

// He's initialisation for ReLU.
nn::ModulePtr hidden_layer(std::int64_t inputs, std::int64_t outputs, const std::string& name,
                           train::RandomStream* random) {
  const double gain = std::sqrt(6.0);
  const nn::Init init = random == nullptr ? nn::Init::kaiming : nn::Init::zeros;
  auto out = std::make_shared<nn::Linear>(inputs, outputs, name,
                                          nn::LinearOptions{.init = init, .gain = gain});
  if (random == nullptr) return out;
  const std::vector<nn::Parameter> parameters = out->parameters();  // weight and bias
  random->fill_uniform(parameters[0], gain / std::sqrt(static_cast<double>(inputs)));
  random->fill_uniform(parameters[1], 1.0 / std::sqrt(static_cast<double>(inputs)));
  return out;
}

nn::ModulePtr embedding_layer(std::int64_t count, std::int64_t width, train::RandomStream* random) {
  if (random == nullptr) return std::make_shared<nn::Embedding>(count, width);
  const nn::SkipInit skip;
  auto out = std::make_shared<nn::Embedding>(count, width);
  random->fill_normal(out->weight());
  return out;
}

Tensor number(double value) { return {1, 1, std::span<const double>(&value, 1)}; }

}  // namespace

TableModel::TableModel(TableEncoding encoding, TableModelOptions options)
    : TableModel(std::move(encoding), std::move(options), nullptr) {}

TableModel::TableModel(TableEncoding encoding, TableModelOptions options,
                       const std::shared_ptr<train::RandomStream>& random)
    : encoding_(std::move(encoding)), options_(std::move(options)) {
  check(options_);
  const std::int64_t inputs = add_pieces(random.get());
  const std::int64_t outputs = encoding_.classes().empty() ? 1 : std::ssize(encoding_.classes());
  wide_ = std::make_shared<nn::Linear>(inputs, outputs, "linear",
                                       nn::LinearOptions{.init = nn::Init::zeros});
  register_module("wide", wide_);
  if (!options_.hidden.empty()) add_hidden(inputs, outputs, random);
  fix_modules();
  if (encoding_.classes().empty()) {
    mean_ = number(encoding_.target().mean);
    deviation_ = number(encoding_.target().deviation);
    register_buffer("mean", *mean_);
    register_buffer("deviation", *deviation_);
  }
  describe_table(*this, encoding_);
  described_ = nn::PreprocessingAccess::of(*this).table->hash;
  set_metadata(kModel, Json({{"hidden", options_.hidden}, {"dropout", options_.dropout}}).dump());
}

void TableModel::add_hidden(std::int64_t inputs, std::int64_t outputs,
                            const std::shared_ptr<train::RandomStream>& random) {
  const auto deep = std::make_shared<nn::Sequential>();
  const auto seeded = std::make_shared<nn::Sequential>();
  const auto append = [&](const nn::ModulePtr& layer) {
    deep->append(layer);
    seeded->append(layer);
  };
  for (std::size_t i = 0; i < options_.hidden.size(); ++i) {
    append(hidden_layer(inputs, options_.hidden[i], text("hidden", i + 1), random.get()));
    append(std::make_shared<nn::Relu>());
    inputs = options_.hidden[i];
    if (options_.dropout == 0.0) continue;
    deep->append(std::make_shared<nn::Dropout>(options_.dropout));
    if (random != nullptr) seeded->append(train::stream_dropout(options_.dropout, random));
  }
  append(std::make_shared<nn::Linear>(inputs, outputs, "output",
                                      nn::LinearOptions{.init = nn::Init::zeros}));
  deep_ = deep;
  register_module("deep", deep_);
  if (random != nullptr) seeded_ = seeded;
}

// Adds the input layers, and returns their total width.
std::int64_t TableModel::add_pieces(train::RandomStream* random) {
  std::int64_t inputs = 0;
  for (const EncodedColumn& column : encoding_.columns()) {
    const std::int64_t last = column.first + column.width;
    if (!column.indices) {
      inputs += column.width;
      if (!pieces_.empty() && pieces_.back().embedding == nullptr) {
        pieces_.back().last = last;
      } else {
        pieces_.push_back({column.first, last, nullptr});
      }
      continue;
    }
    const std::int64_t width = embedding_width(column.categories.size());
    const auto embedding = embedding_layer(std::ssize(column.categories) + 1, width, random);
    register_module(text("column", column.first), embedding);
    pieces_.push_back({column.first, last, embedding});
    inputs += width;
  }
  return inputs;
}

Tensor TableModel::forward(const Tensor& input) {
  const detail::ModuleInput checked(*this, input);
  detail::check_matrices("TableModel", input);
  if (input.ndim() < 2) return detail::unfolded(forward(detail::folded(input)), input.sizes());
  if (input.cols() != encoding_.width()) {
    fail(Errc::shape_mismatch, "TableModel",
         text("input: got ", to_text(input.shape()), ", expected ", encoding_.width(),
              " columns, as encoding.encode(rows) gives them"));
  }
  Tensor x = input;
  if (pieces_.size() > 1 || pieces_[0].embedding != nullptr) {
    std::vector<Tensor> parts;
    for (const Piece& piece : pieces_) {
      Tensor part = input.slice({}, {piece.first, piece.last});
      parts.push_back(
          piece.embedding == nullptr ? part : piece.embedding->forward(detail::flat_column(part)));
    }
    x = ops::cat(parts, Axis::cols);
  }
  Tensor out = wide_->forward(x);
  if (deep_ != nullptr)
    out = out + (seeded_ != nullptr && training() ? seeded_ : deep_)->forward(x);
  return mean_ ? out * *deviation_ + *mean_ : out;
}

TableEncoding TableModel::encoding() const {
  const auto& stored = nn::PreprocessingAccess::of(*this).table;
  return stored == nullptr || stored->hash == described_ ? encoding_ : table_encoding_of(*this);
}

std::shared_ptr<TableModel> TableModel::open(std::istream& in) { return open(StreamPath(in)); }

std::shared_ptr<TableModel> TableModel::open(const std::string& path) {
  const nn::StateFile file = nn::read_state_file("open", path, "state_dict");
  const auto own = file.modules.find("");
  const auto entry = [&](const char* key) -> const std::string& {
    if (own != file.modules.end()) {
      const auto found = own->second.find(key);
      if (found != own->second.end()) return found->second;
    }
    throw FormatError(
        "open", text("file '", path, "' lacks '", key, "': it was not saved by a TableModel"));
  };
  TableModelOptions options;
  try {
    const Json stored = Json::parse(entry(kModel));
    stored.at("hidden").get_to(options.hidden);
    stored.at("dropout").get_to(options.dropout);
  } catch (const JsonError& error) {
    throw FormatError("open", text("file '", path, "', metadata '", kModel, "': got ", error.what(),
                                   ", expected hidden and dropout"));
  }
  // The initial weights are replaced at once, so they are not drawn from the process-wide
  // generator.
  auto model =
      train::SeededTableModel(TableEncoding::from_json(entry(detail::kTableKey)), options, 0)
          .model();
  model->load_state_dict(file.tensors);
  nn::set_metadata_of(*model, file.modules);  // including metadata that others have added
  nn::restore_frozen(path, file.metadata, *model);
  nn::evaluate_by_default(*model);
  return model;
}

Prediction TableModel::predict(const Tensor& rows) const {
  // A non-owning pointer, since `this` outlives the call. Evaluation restores every flag that it
  // changes.
  auto* self = const_cast<TableModel*>(this);  // NOLINT(cppcoreguidelines-pro-type-const-cast)
  return spiraltorch::predict(nn::ModulePtr(std::shared_ptr<void>(), self), rows);
}

// The lock makes the rows' encoding that of the weights which predict.
Prediction TableModel::predict(const std::string& path) const {
  const detail::ModelLock lock(*this, detail::ModelLock::Purpose::read);
  return predict(encoding().encode(path));
}
Prediction TableModel::predict(const dataset::ColumnBatch& rows) const {
  const detail::ModelLock lock(*this, detail::ModelLock::Purpose::read);
  return predict(encoding().encode(rows));
}
Prediction TableModel::predict(ArrowArrayStream* rows) const {
  const detail::ModelLock lock(*this, detail::ModelLock::Purpose::read);
  return predict(encoding().encode(rows));
}

std::string TableModel::repr() const {
  std::string sizes;
  for (const std::int64_t size : options_.hidden) sizes += text(sizes.empty() ? "" : ", ", size);
  return text("TableModel(", encoding_.repr(), ", hidden=[", sizes, "], dropout=", options_.dropout,
              ")");
}

void describe_table(nn::Module& module, const TableEncoding& encoding) {
  module.set_metadata(detail::kTableKey, encoding.to_json());
  module.set_metadata(detail::kClassesKey,
                      encoding.classes().empty() ? "" : Json(encoding.classes()).dump());
}

TableEncoding table_encoding_of(const nn::Module& module) {
  const auto& stored = nn::input_preprocessing(module).table;
  require(stored != nullptr, Errc::unsupported, "predict",
          "the module was not trained with a loader of from_table, so it takes a Tensor, not a "
          "table");
  return stored->parsed<TableEncoding>();
}

Prediction predict(const nn::ModulePtr& module, const std::string& path) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::read);
  return predict(module, table_encoding_of(*module).encode(path));
}
Prediction predict(const nn::ModulePtr& module, const dataset::ColumnBatch& rows) {
  require(module != nullptr, Errc::invalid_value, "predict", "module is required");
  const detail::ModelLock lock(*module, detail::ModelLock::Purpose::read);
  return predict(module, table_encoding_of(*module).encode(rows));
}

}  // namespace spiraltorch
