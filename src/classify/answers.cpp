#include "classify/answers.hpp"

#include "base/json.hpp"
#include "io/number.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch {
namespace classify {

Answers Answers::of(const Model& model, const PathClassifierOptions& options) {
  const bool calibrated = model.calibrated_by > 0;
  const char* between = io::trimmed(options.separator) == ";" ? " | " : "; ";
  return {std::ranges::max(model.tree.depths), !model.tree.labels.empty(), model.multilabel,
          calibrated, options.label_separator.empty() ? between : options.label_separator};
}

void Answers::add_path(const LabelTree& tree, Node node, std::string_view separator) {
  if (paths.contains(node)) return;
  paths[node] = {tree.path(node), labelled_path(tree.labels, tree.path(node)),
                 tree.path_text(node, separator, false),
                 has_labels ? tree.path_text(node, separator, true) : ""};
}

std::vector<ResultTable::Column> Answers::columns(List<ResultTable::Column> further) const {
  using enum ResultTable::Type;
  std::vector<ResultTable::Column> out{{"path"}, {"confidence", number}};
  for (std::size_t i = 1; i <= depth; ++i) {
    const std::string name = "level_" + std::to_string(i);
    out.insert(out.end(), {{name}, {name + "_confidence", number}});
  }
  out.insert(out.end(), further.begin(), further.end());
  if (has_labels) out.push_back({"path_labels"});
  if (multilabel) out.push_back({"labels"});
  if (!calibrated) out.push_back({"calibrated", boolean});
  return out;
}

void Answers::visit_row(const NodeScore& best, List<Node> chosen, List<ResultTable::Cell> further,
                        const ResultTable::Visitor& visit) const {
  const Path& path = paths.at(best.node);
  ResultTable::Row row(2 + 2 * depth);
  const auto set = [&row](std::size_t pair, std::string_view name, double confidence) {
    row[2 * pair] = name;
    if (!name.empty()) row[2 * pair + 1] = confidence;
  };
  set(0, path.id_text, best.confidence);
  for (std::size_t i = 0; i < path.ids.size(); ++i) set(i + 1, path.ids[i], best.levels[i]);
  row.insert(row.end(), further.begin(), further.end());
  if (has_labels) row.emplace_back(path.label_text);
  std::string list;
  for (const Node node : chosen)
    list.append(list.empty() ? "" : label_separator) += paths.at(node).id_text;
  if (multilabel) row.emplace_back(list);
  if (!calibrated) row.emplace_back(false);
  visit(row);
}

std::vector<Node> label_set(const Model& model, Scorer& scorer, std::size_t item,
                            std::optional<double> threshold) {
  std::vector<Node> out;
  if (!model.multilabel) return out;
  const double least = threshold.value_or(model.threshold);
  for (const NodeScore& label : chosen_labels(model, scorer.top(item, kMostLabels), least))
    out.push_back(label.node);
  return out;
}

}  // namespace classify

ResultTable PathAnswers::table() const {
  return {all_->columns({}), [all = all_](const ResultTable::Visitor& visit) {
            for (std::size_t i = 0; i < all->predictions.size(); ++i) {
              check_interrupt();
              all->visit_row(all->predictions[i],
                             all->multilabel ? all->label_sets[i] : List<classify::Node>(), {},
                             visit);
            }
          }};
}

std::string PathAnswers::json() const {
  const classify::Answers& a = *all_;
  Json paths = Json::array(), rows = Json::array();
  for (const auto& [node, path] : a.paths)
    paths.push_back(Json::array({node, path.ids, path.labels, path.id_text, path.label_text}));
  for (const classify::NodeScore& p : a.predictions)
    rows.push_back(Json::array({p.node, p.confidence, p.levels, p.complete}));
  return Json::array({a.depth, a.has_labels, a.multilabel, a.calibrated, !a.calibrated,
                      a.label_separator, paths, rows, a.label_sets})
      .dump();
}

PathAnswers PathAnswers::from_json(std::string_view json) try {
  using Names = std::vector<std::string>;
  const Json j = Json::parse(json);
  classify::Answers a{j[0].get<std::uint8_t>(), j[1].get<bool>(), j[2].get<bool>(),
                      j[3].get<bool>(), j[5].string()};
  for (const Json& p : j[6])
    a.paths[p[0].get<classify::Node>()] = {p[1].get<Names>(), p[2].get<Names>(), p[3].string(),
                                           p[4].string()};
  for (const Json& p : j[7]) {
    const auto& last = a.predictions.emplace_back(
        classify::NodeScore{p[0].get<classify::Node>(), p[1].get<float>(),
                            p[2].get<std::vector<float>>(), p[3].get<bool>()});
    if (a.paths[last.node].ids.size() != last.levels.size() || last.levels.size() > a.depth)
      throw JsonError("a prediction that does not fit its path");
  }
  j[8].get_to(a.label_sets);
  a.label_sets.resize(a.multilabel ? a.predictions.size() : 0);
  PathAnswers out;
  out.all_ = std::make_shared<const classify::Answers>(std::move(a));
  return out;
} catch (const JsonError& error) {
  fail(Errc::invalid_value, "PathAnswers",
       text("got ", error.what(), ", expected stored predictions"));
}

}  // namespace spiraltorch
