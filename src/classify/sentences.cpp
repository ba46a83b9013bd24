#include "classify/sentences.hpp"

#include <algorithm>
#include <deque>

#include "base/long_call.hpp"
#include "base/shown.hpp"
#include "base/unicode.hpp"
#include "semantic/node_texts.hpp"
#include "semantic/vectors.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/ops/matrix.hpp"

namespace spiraltorch::classify {
namespace {

// Constants tuned on the validation texts of CLINC150. Stored models depend on the first two.
constexpr float kSentenceLength = 3.5F;
constexpr float kSentenceBias = 0.5F;
constexpr float kPriorSquares = 0.3F;  // Adagrad's first steps must not undo a prototype
constexpr float kUnlabelledWeight = 4, kAssignmentSharpness = 30;
// Scales down the prototypes of inner nodes. Their general names resemble many texts, so an inner
// node must fit clearly better than a leaf.
constexpr float kInnerDiscount = 0.85F;
constexpr int kUnlabelledRounds = 3;
constexpr std::size_t kEncodedTogether = 1024;

std::string sentence_of(const Item& item) {
  std::string out;
  for (const std::string_view cell : item.cells) {
    if (!out.empty() && !cell.empty()) out += ". ";
    out += find_invalid_utf8(cell) ? printable(cell) : cell;
  }
  return out;
}

// Returns the prototypes as rows of unit length, or shorter for inner nodes without examples.
Tensor prototypes_of(const Model& model, const Corpus& corpus, const Tensor& sums) {
  Tensor out = sums.clone();
  semantic::normalize_rows(out);
  const semantic::Rows rows(out);
  for (const auto& [node, own] : corpus.classes()) {
    if (own.texts > 0 || model.head.below[node].size < 2) continue;
    for (float& x : rows[model.head.stay_rows[node]]) x *= kInnerDiscount;
  }
  return out;
}

// For each output row, the sum of the sentence vectors that it should score highest.
Tensor sums_by_row(const Model& model, const Corpus& corpus, std::int64_t width) {
  Tensor sums = Tensor::zeros(std::ssize(model.head.choices), width, kOnHost);
  const semantic::Rows rows(sums);
  Item item;
  corpus.each(Corpus::Part::learnt, [&](std::span<const Record> records) {
    for (const Record& record : records) {
      record.unpack(item);
      const auto add = [&](Head::Range, std::uint32_t row) {
        semantic::add_scaled(rows[row], item.features,
                             static_cast<float>(record.facts.weight / corpus.mean_weight()));
      };
      each_fork(model.tree, model.head, record.facts.label, add);
    }
  });
  return sums;
}

Tensor settled(const Model& model, const Corpus& corpus, const Tensor& sums,
               const TextRows& unlabelled) {
  std::vector<Tensor> blocks;
  const LongCall call("encode", static_cast<std::int64_t>(unlabelled.size()));
  for (std::size_t first = 0; first < unlabelled.size(); first += kEncodedTogether) {
    std::vector<Item> items(std::min(kEncodedTogether, unlabelled.size() - first));
    for (std::size_t i = 0; i < items.size(); ++i) unlabelled.cells(first + i, items[i].cells);
    LongCall::step(std::ssize(items));
    std::erase_if(items, [](const Item& item) { return sentence_of(item).empty(); });
    if (!items.empty()) blocks.push_back(encode_items(model, items));
  }
  Tensor prototypes = prototypes_of(model, corpus, sums);
  for (int round = 0; round < kUnlabelledRounds && !blocks.empty(); ++round) {
    Tensor pull = Tensor::zeros(sums.rows(), sums.cols(), kOnHost);
    for (const Tensor& texts : blocks) {
      const Tensor shares =
          ops::matmul(texts, prototypes, false, true).scale(kAssignmentSharpness).softmax();
      pull = pull.add(ops::matmul(shares, texts, true));
    }
    const semantic::Rows rows(pull);
    for (std::int64_t i = 0; i < pull.rows(); ++i) {  // a total weight below 1 has less effect
      if (semantic::dot(rows[i], rows[i]) > 1) semantic::normalize(rows[i]);
    }
    prototypes = prototypes_of(model, corpus, sums.add(pull.scale(kUnlabelledWeight)));
  }
  return prototypes;
}

}  // namespace

Tensor encode_items(const Model& model, std::span<const Item> items) {
  std::vector<std::string> texts(items.size());
  std::ranges::transform(items, texts.begin(), sentence_of);
  return model.encoder->encode(texts);
}

void put_sentence(std::span<const float> sentence, std::span<float> vector) {
  std::ranges::fill(vector, 0.0F);
  vector[0] = kSentenceBias;
  semantic::add_scaled(vector.subspan(1, sentence.size()), sentence, kSentenceLength);
}

Corpus::Next with_sentences(const Model& model, Corpus::Next next) {
  struct Batch {
    std::vector<std::vector<std::string>> cells;     // one row for each text
    std::deque<std::pair<Facts, std::size_t>> rest;  // the labels of one row share its text
    Tensor vectors;
  };
  return [&model, next = std::move(next), batch = Batch(), has_more = true](Item& item,
                                                                            Facts& facts) mutable {
    if (batch.rest.empty()) {
      batch.cells.clear();
      while (has_more && batch.cells.size() < kEncodedTogether &&
             (has_more = next(item, facts = {}))) {
        if (batch.rest.empty() || facts.row < 0 || facts.row != batch.rest.back().first.row) {
          batch.cells.emplace_back(item.cells.begin(), item.cells.end());
        }
        batch.rest.emplace_back(facts, batch.cells.size() - 1);
      }
      if (batch.rest.empty()) return false;
      std::vector<Item> items;
      for (const auto& cells : batch.cells) items.push_back({{cells.begin(), cells.end()}});
      batch.vectors = encode_items(model, items);
    }
    const std::size_t row = batch.rest.front().second;
    const std::span<const float> vector =
        semantic::Rows(batch.vectors)[static_cast<std::int64_t>(row)];
    item = {{batch.cells[row].begin(), batch.cells[row].end()}, {vector.begin(), vector.end()}};
    facts = batch.rest.front().first;
    batch.rest.pop_front();
    return true;
  };
}

std::vector<std::pair<Node, std::string>> class_texts(const LabelTree& tree,
                                                      const std::vector<Node>& classes,
                                                      const std::optional<Hierarchy>& hierarchy) {
  const auto name = [&](Node node) {
    return semantic::readable_name(labelled_path(tree.labels, {tree.names[node]})[0]);
  };
  std::vector<std::pair<Node, std::string>> out;
  for (const Node node : classes) {
    const Node parent = tree.parents[node];
    out.emplace_back(node, name(node));
    out.emplace_back(node, parent == kTop ? name(node) : text(name(node), " (", name(parent), ')'));
    if (!hierarchy || !hierarchy->contains(tree.names[node])) continue;
    if (std::string definition = hierarchy->definition(tree.names[node]); !definition.empty()) {
      out.emplace_back(node, std::move(definition));
    }
  }
  return out;
}

void start_at_prototypes(const Model& model, const Corpus& corpus, const TextRows& unlabelled,
                         Layer& outputs) {
  const Tensor prototypes =
      settled(model, corpus, sums_by_row(model, corpus, model.sentence_dim), unlabelled);
  const semantic::Rows rows(prototypes);
  for (std::size_t row = 0; row < outputs.squares.size(); ++row) {
    if (outputs.squares[row] > 0) continue;
    const std::span vector(&outputs.rows[row * model.dim], model.dim);
    put_sentence(rows[static_cast<std::int64_t>(row)], vector);
    vector[0] = 0;
    outputs.squares[row] = kPriorSquares;
  }
}

}  // namespace spiraltorch::classify
