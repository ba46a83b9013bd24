// The texts, labels and features of a classifier's calls.
#pragma once

#include <optional>
#include <spiraltorch/classify/classifier.hpp>
#include <string>
#include <vector>

#include "bind.hpp"

/// Reads one argument of a classifier's call. Frames and rows with names go through
/// spiraltorch._columns, which puts their columns in the order of the training.
class InputReader {
 public:
  InputReader(const char* op, const char* what, const st::PathClassifier& classifier,
              std::vector<std::string> st::PathColumnNames::* trained)
      : op_(op), what_(what), classifier_(classifier), trained_(trained) {}

  [[nodiscard]] std::vector<std::string> row(nb::handle given);
  [[nodiscard]] st::TextRows rows(nb::handle given);
  [[nodiscard]] st::TextRows rows_or_none(nb::handle given);
  [[nodiscard]] std::optional<st::Tensor> numbers(nb::handle given);
  /// Reads only these columns, in this order, from frames and named rows that have all of them.
  void prefer(const std::vector<std::string>& columns);
  /// The names of the columns that were read, in order; empty if they had none.
  [[nodiscard]] std::vector<std::string> names() const;

 private:
  [[nodiscard]] nb::object arranged(const char* method, nb::handle given);

  const char *op_, *what_;
  st::PathClassifier classifier_;
  std::vector<std::string> st::PathColumnNames::* trained_;
  nb::object matcher_;  // created on first use
};

/// The input readers of one call. Before the first training, `classifier` is untrained.
class Inputs {
 public:
  Inputs(const char* op, const st::PathClassifier& classifier)
      : texts(op, "texts", classifier, &st::PathColumnNames::text),
        labels(op, "labels", classifier, &st::PathColumnNames::label),
        features(op, "features", classifier, &st::PathColumnNames::features),
        op_(op),
        classifier_(classifier) {}

  /// Reads the labels. The rows of a sparse matrix become lists, and its columns become `classes`.
  [[nodiscard]] st::TextRows label_rows(nb::handle given, bool has_hierarchy = false);

  InputReader texts, labels, features;
  std::vector<std::string> classes{};

 private:
  const char* op_;
  st::PathClassifier classifier_;
};

/// Reads one column name or several. None gives an empty list.
[[nodiscard]] std::vector<std::string> column_names(const char* op, const char* what,
                                                    nb::handle names);
