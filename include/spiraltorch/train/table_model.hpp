// The wide-and-deep model that `fit_table` trains.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/base/api.hpp"
#include "spiraltorch/base/kept.hpp"
#include "spiraltorch/data/table_encoding.hpp"
#include "spiraltorch/nn/module.hpp"
#include "spiraltorch/tensor/tensor.hpp"
#include "spiraltorch/train/prediction.hpp"

namespace spiraltorch {

namespace train {
class RandomStream;
class SeededTableModel;
}  // namespace train

/// The layers of a `TableModel`.
struct TableModelOptions {
  /// The widths of the hidden layers. If empty, the model is linear.
  std::vector<std::int64_t> hidden{64};
  double dropout = 0.5;  ///< after each hidden layer
};

/// A wide-and-deep model for table rows (Cheng et al. 2016): the outputs of a linear part and of
/// hidden layers are added. Each column of category indices gets an `Embedding`. It returns a score
/// for each class, or a number in the target's unit. Its file has all that prediction needs:
/// columns, scales, categories and class names. Throws `InvalidArgument` if a size or the dropout
/// is invalid. For raw rows it throws as `TableEncoding` does.
///
/// @code
///   const auto [train, check] = dataset::from_table("penguins.csv", "species").holdout(0.2);
///   auto model = std::make_shared<TableModel>(*train.encoding());
///   trainer.fit(model, nn::CrossEntropy(), train.batched(32), 30, check);
///   model->save("penguins.model");
///   TableModel::open("penguins.model")->predict("new.csv").labels();
/// @endcode
class SPIRALTORCH_API TableModel final : public nn::Module {
 public:
  explicit TableModel(dataset::TableEncoding encoding, TableModelOptions options = {});
  /// Loads what `save` wrote. Throws `FormatError` if the file is anything else.
  [[nodiscard]] static std::shared_ptr<TableModel> open(const std::string& path);
  [[nodiscard]] static std::shared_ptr<TableModel> open(std::istream& in);

  /// Returns the outputs for rows that `encoding()` has encoded.
  Tensor forward(const Tensor& rows) override;

  /// Predicts for raw rows, whose columns are found by name.
  [[nodiscard]] Prediction predict(const std::string& path) const;
  [[nodiscard]] Prediction predict(const dataset::ColumnBatch& rows) const;
  /// Predicts for Arrow record batches. It takes ownership of the stream, and releases it even if
  /// it throws.
  [[nodiscard]] Prediction predict(ArrowArrayStream* rows) const;
  /// Predicts for encoded rows.
  [[nodiscard]] Prediction predict(const Tensor& rows) const;

  /// Returns the encoding of raw rows, which `fit` keeps and `load` replaces.
  [[nodiscard]] dataset::TableEncoding encoding() const;
  /// Returns the names of the classes; empty if the target is a number.
  [[nodiscard]] std::vector<std::string> classes() const { return encoding().classes(); }
  [[nodiscard]] const TableModelOptions& options() const noexcept SPIRALTORCH_BOUND {
    return options_;
  }
  [[nodiscard]] std::string repr() const override;

 protected:
  [[nodiscard]] std::string type_name() const override { return "TableModel"; }

 private:
  // A range of input columns that enters the layers unchanged, or through an embedding.
  struct Piece {
    std::int64_t first;
    std::int64_t last;
    nn::ModulePtr embedding;
  };
  friend class train::SeededTableModel;
  // If a random stream is given, initial weights and dropout use it instead of the process-wide
  // generator.
  TableModel(dataset::TableEncoding encoding, TableModelOptions options,
             const std::shared_ptr<train::RandomStream>& random);
  [[nodiscard]] std::int64_t add_pieces(train::RandomStream* random);
  void add_hidden(std::int64_t inputs, std::int64_t outputs,
                  const std::shared_ptr<train::RandomStream>& random);

  dataset::TableEncoding encoding_;
  std::uint64_t described_ = 0;  // the hash of the metadata that `encoding_` was stored as
  TableModelOptions options_;
  std::vector<Piece> pieces_;
  std::optional<Tensor> mean_;  // buffers that rescale a numeric target
  std::optional<Tensor> deviation_;
  detail::Kept<nn::Module> wide_;
  detail::Kept<nn::Module> deep_;  // null without hidden layers
  // A version of `deep_` whose dropout uses the given random stream, or null.
  detail::Kept<nn::Module> seeded_;
};

/// Stores an encoding and its class names in a module's metadata ("table" and "classes"), which is
/// saved with it. `fit` does this for a table's loader, unless the module has an encoding for that
/// table's columns and target.
SPIRALTORCH_API void describe_table(nn::Module& module, const dataset::TableEncoding& encoding);
/// Returns the encoding in a module's metadata. Throws `Unsupported` if there is none.
[[nodiscard]] SPIRALTORCH_API dataset::TableEncoding table_encoding_of(const nn::Module& module);

/// Predicts for raw rows with the encoding in the module's metadata.
[[nodiscard]] SPIRALTORCH_API Prediction predict(const nn::ModulePtr& module,
                                                 const std::string& path);
[[nodiscard]] SPIRALTORCH_API Prediction predict(const nn::ModulePtr& module,
                                                 const dataset::ColumnBatch& rows);

}  // namespace spiraltorch
