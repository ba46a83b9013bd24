// The options of the text classifier, its training and its predictions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "spiraltorch/classify/texts.hpp"
#include "spiraltorch/hierarchy/hierarchy.hpp"
#include "spiraltorch/semantic/sentence_encoder.hpp"
#include "spiraltorch/tensor/tensor.hpp"

namespace spiraltorch {

/// Hyperparameters of a PathClassifier.
struct PathClassifierOptions {
  std::int64_t dim = 64;  ///< the dimension of a text's vector: 32, 64, … 1024
  /// The number of epochs: by default 5 (15 with the tree head), and more for few texts.
  std::optional<std::int64_t> epochs{};
  double lr = 0.2;  ///< Adagrad's learning rate, which decays to 0
  /// The fraction of a text's n-grams dropped in each pass. The default rises for long texts.
  double dropout = 0.5;
  double soft = 0.1;  ///< label smoothing towards siblings, with the flat head
  /// The output layer: "flat" is one softmax, "tree" is a softmax for each parent, and "auto" is
  /// flat for up to 5,000 classes. With `multilabel` and no encoder, "flat" has sigmoids instead.
  std::string head = "auto";
  /// The fraction of the texts that is held out for calibration and for the report. The default is
  /// 5 %, raised to 1,000 texts if that is at most 15 %, and capped at 10,000 texts. With fewer
  /// than 200 texts, the default holds out none.
  std::optional<double> hold{};
  std::int64_t ngrams = 1000000;  ///< the vocabulary size; the most frequent n-grams are kept
  std::vector<double> column_weights{};  ///< one for each column of text; by default equal
  double feature_weight = 1.0;    ///< the weight of all features together, relative to the text
  std::string separator = " > ";  ///< separates the levels of a label that is one string
  std::uint64_t seed = 0;
  /// A sentence encoder that represents texts instead of n-grams. The classes' names and
  /// definitions then serve as examples, so that few training texts, or none, suffice.
  std::optional<SentenceEncoder> encoder{};
  /// Whether a text may have several labels, given one per cell or as a list in a cell. A text
  /// without labels is a negative example. Label columns that hold 0 and 1 are read as an indicator
  /// matrix, whose classes are named by `column_names`.
  bool multilabel = false;
  std::string label_separator{};  ///< separates the labels in a cell; by default ';' or '|'
  /// With `multilabel`, whether an off-topic text gets no label. A text is off-topic if the
  /// classifier recognises a much smaller part of it than of a typical training text.
  bool reject_off_topic = true;
};

/// The names of the columns that a classifier was trained on, in order. They are empty if the
/// columns had no names.
struct PathColumnNames {
  std::vector<std::string> text{}, label{}, features{};
};

/// Further inputs of a training, besides texts and labels.
struct PathFitOptions {
  std::optional<std::vector<double>> weights{};  ///< a sample weight for each text
  std::optional<Tensor> features{};              ///< a row of numbers for each text
  /// The taxonomy whose nodes the labels name. A leaf without texts is trained on its name. If a
  /// node has several parents, the deepest is used. An update removes the classes that it lacks.
  std::optional<Hierarchy> hierarchy{};
  bool update = false;  ///< continues the training, with new words and classes
  /// A checkpoint file that is written during the training. If it exists, the training resumes from
  /// it.
  std::optional<std::string> checkpoint{};
  double checkpoint_seconds = 30.0;  ///< the time between two checkpoints
  std::int64_t suspects = 20;        ///< the maximum number of suspected label errors to report
  /// The column names that `fit` stores with the classifier, so that tables are later read by name.
  PathColumnNames column_names{};
  TextRows unlabelled{};  ///< texts without labels, to which a classifier with an encoder adapts
  /// Whether the inner nodes of `hierarchy` are classes too, described by their names, so that a
  /// prediction can end above the leaves. The default is true if there is an encoder and no
  /// training example.
  std::optional<bool> inner_nodes{};
  /// With `multilabel`: labels that become the first classes, in this order, even if no text has
  /// them.
  std::vector<std::string> classes{};
};

/// Further inputs of a prediction, besides texts.
struct PathQuestion {
  std::optional<Tensor> features{};  ///< a row for each text, if features were trained on
  /// A predicted path stops before the first level whose confidence is below this.
  std::optional<double> threshold{};
};

/// Which columns of a table are read, and how.
struct PathColumns {
  std::vector<std::string> text{};
  /// The label columns: one for each level, or one with whole paths.
  std::vector<std::string> label{};
  /// The feature columns, which hold numbers or lists such as "[0.1, 0.2]". The pattern "e*"
  /// matches all columns that begin with "e", except the text, label and weight columns.
  std::vector<std::string> features{};
  std::optional<std::string> weight{};
  std::optional<char> delimiter{};        ///< the CSV delimiter; by default detected
  std::optional<std::string> encoding{};  ///< by default UTF-8
  std::optional<std::string> part{};      ///< the sheet of a workbook, or the file in an archive
  bool lines = false;  ///< the file has one text on each line, instead of a table
  /// Whether the table has a header. If not, columns are given by position, as "0", "1" and so on,
  /// and get the names "column_0", "column_1" and so on.
  bool header = true;
  bool guard_formulas = true;  ///< as for `Hierarchy::read`
};

/// What `label_file` reads and adds.
struct PathLabelOptions {
  std::int64_t top = 0;  ///< adds this many best classes
  std::int64_t why = 0;  ///< adds this many influential words
  /// As for `Hierarchy::write`. If it is false, the input keeps its apostrophes too.
  bool guard_formulas = true;
  PathColumns columns{};  ///< The text and feature columns; by default those that `fit_file` used.
  std::optional<double> threshold{};  ///< as in `PathQuestion`
};

}  // namespace spiraltorch
