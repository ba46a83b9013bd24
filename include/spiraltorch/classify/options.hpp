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
  std::int64_t dim = 64;                 ///< the dimension of a text's vector: 32, 64, … 1024
  std::optional<std::int64_t> epochs{};  ///< by default 5 (tree head: 15), more for few texts
  double lr = 0.2;                       ///< Adagrad's learning rate, which decays to 0
  /// The fraction of a text's n-grams dropped in each pass. The default rises for long texts.
  double dropout = 0.5;
  double soft = 0.1;  ///< label smoothing towards siblings, with the flat head
  /// "flat": one softmax; "tree": one for each parent; "auto": flat up to 5,000 classes.
  std::string head = "auto";
  /// Fraction of the texts held out for confidences and report. By default 5 %, but 1,000 texts if
  /// that is at most 15 %, at most 10,000, and none of fewer than 200.
  std::optional<double> hold{};
  std::int64_t ngrams = 1000000;         ///< the vocabulary's size; the most frequent are used
  std::vector<double> column_weights{};  ///< one for each column of text; by default equal
  double feature_weight = 1.0;           ///< of all features together, relative to the text
  std::string separator = " > ";         ///< between the levels of a label that is one string
  std::uint64_t seed = 0;
  /// Represents texts by this model instead of n-grams, and uses the classes' names and definitions
  /// as examples, so that few texts or none suffice.
  std::optional<SentenceEncoder> encoder{};
  /// A text may have several labels: one for each cell, or a list in a cell. A text without any is
  /// a negative example. Columns of 0 and 1 are an indicator matrix, named by `column_names`.
  bool multilabel = false;
  std::string label_separator{};  ///< between the labels of a cell; by default ';' or '|'
  /// With `multilabel`: a text gets no label if the classifier recognises much less of it than of a
  /// typical training text.
  bool reject_off_topic = true;
};

/// The names of the columns that a classifier was trained on, in its order. Empty: it had none.
struct PathColumnNames {
  std::vector<std::string> text{}, label{}, features{};
};

/// Further inputs of a training, besides texts and labels.
struct PathFitOptions {
  std::optional<std::vector<double>> weights{};  ///< one for each text
  std::optional<Tensor> features{};              ///< a row of numbers for each text
  /// The taxonomy whose nodes the labels name. A leaf without texts is trained on its name. Of
  /// several parents the deepest is used.
  std::optional<Hierarchy> hierarchy{};
  bool update = false;  ///< continues the training, with new words and classes
  /// A checkpoint file that is written during the training. If it exists, the training resumes from
  /// it.
  std::optional<std::string> checkpoint{};
  double checkpoint_seconds = 30.0;  ///< between two checkpoints
  std::int64_t suspects = 20;        ///< the maximum number of suspected label errors to report
  /// For `fit`: stored with the classifier, so that tables are later read by name.
  PathColumnNames column_names{};
  TextRows unlabelled{};  ///< texts without labels, to which a classifier with an encoder adapts
  /// Whether the inner nodes of `hierarchy` are classes too, described by their names, so that a
  /// text can stop above the leaves. By default they are if there is an encoder and no example.
  std::optional<bool> inner_nodes{};
  /// With `multilabel`: labels that are the first classes, in this order, even without a text.
  std::vector<std::string> classes{};
};

/// Further inputs of a prediction, besides texts.
struct PathQuestion {
  double sure = 0.0;                 ///< the former name of `threshold`
  std::optional<Tensor> features{};  ///< a row for each text, if features were trained on
  /// A predicted path stops before the first level whose confidence is below this.
  std::optional<double> threshold{};
};

/// Which columns of a table are read, and how.
struct PathColumns {
  std::vector<std::string> text{};
  std::vector<std::string> label{};  ///< one for each level, or one with whole paths
  /// Columns of numbers or of lists "[0.1, 0.2]"; "e*" stands for all that begin with "e",
  /// except those of text, label and weight.
  std::vector<std::string> features{};
  std::optional<std::string> weight{};
  std::optional<char> delimiter{};        ///< of CSV; by default detected
  std::optional<std::string> encoding{};  ///< by default UTF-8
  std::optional<std::string> part{};      ///< a workbook's sheet, an archive's file
  bool lines = false;                     ///< the file is no table, but has one text on each line
};

/// What `label_file` reads and adds.
struct PathLabelOptions {
  double sure = 0.0;                  ///< the former name of `threshold`
  std::int64_t top = 0;               ///< adds this many best classes
  std::int64_t why = 0;               ///< adds this many influential words
  bool guard_formulas = false;        ///< puts ' before cells that spreadsheets would run
  PathColumns columns{};              ///< text and features: by default those of `fit_file`
  std::optional<double> threshold{};  ///< as in `PathQuestion`
};

}  // namespace spiraltorch
