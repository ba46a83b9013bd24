// Formats `EmbeddingReport` and `SettingsComparison` as text and as JSON, and derives the sentence
// of advice from a comparison.
#include <algorithm>
#include <optional>
#include <span>
#include <vector>

#include "base/json.hpp"
#include "base/number_text.hpp"
#include "base/shown.hpp"
#include "embed/evaluate/evaluation.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/embed/report.hpp"

namespace spiraltorch {
namespace {

constexpr std::size_t kMaxDepths = 20;  // depths that the text shows
constexpr double kNotableMap = 0.005;   // the smallest MAP gain that is mentioned
constexpr double kNotableRank = 0.9;    // a mean rank is mentioned if it is at least 10% lower

std::string align_right(const std::string& cell, std::size_t width) {
  return std::string(width - std::min(width, cell.size()), ' ') + cell;
}

// Formats the columns that all tables share: "   1,181  0.9123       1.84".
std::string metrics_line(std::int64_t first, double map, double mean_rank) {
  return align_right(grouped(static_cast<double>(first)), 10) + align_right(fixed(map, 4), 8) +
         align_right(fixed(mean_rank, 2), 12);
}

std::string display_name(const std::string& name, const std::string& label) {
  return name == label ? shown(name) : text(shown(label), " (", shown(name), ")");
}

std::string depths_text(const EmbeddingEvaluation& evaluation) {
  std::string out = "\n     depth   nodes     MAP   mean rank\n";
  std::size_t lines = 0;
  for (const auto& [depth, level] : evaluation.per_depth) {
    if (lines++ == kMaxDepths) {
      out += text("  and ", evaluation.per_depth.size() - kMaxDepths, " greater depths\n");
      break;
    }
    out += align_right(text(depth), 10) +
           align_right(grouped(static_cast<double>(level.nodes)), 8) +
           align_right(fixed(level.map, 4), 8) + align_right(fixed(level.mean_rank, 2), 12) + '\n';
  }
  return out;
}

// Describes a setting's gain over the first one.
std::string describe_gain(const ComparedSetting& first, const ComparedSetting& other) {
  const auto change = [](double from, double to, int digits) {
    return text("from ", fixed(from, digits), " to ", fixed(to, digits));
  };
  const std::string map = change(first.map, other.map, 3);
  if (other.map > first.map + kNotableMap) return "would raise MAP " + map;
  if (other.mean_rank > kNotableRank * first.mean_rank) return "";
  const std::string rank =
      "would lower the mean rank " + change(first.mean_rank, other.mean_rank, 2);
  return other.map < first.map - kNotableMap ? rank + ", but MAP as well, " + map : rank;
}

// Describes the gain from more dimensions. Returns nullopt if none were tried, and an empty string
// if they do not help.
std::optional<std::string> describe_dim_gain(std::span<const ComparedSetting> settings) {
  const ComparedSetting& first = settings.front();
  std::vector<ComparedSetting> more;
  for (const ComparedSetting& s : settings) {
    if (s.objective == first.objective && s.dim > first.dim) more.push_back(s);
  }
  if (more.empty()) return {};
  double best = first.map;
  for (const ComparedSetting& s : more) best = std::max(best, s.map);
  if (first.map >= best - kNotableMap) return "";
  std::erase_if(more, [&](const ComparedSetting& s) { return s.map < best - kNotableMap; });
  const auto fewest = std::ranges::min_element(more, {}, &ComparedSetting::dim);
  return text(fewest->dim, " dimensions ", describe_gain(first, *fewest));
}

// Returns the first setting that differs from the baseline only in its objective.
const ComparedSetting* other_objective(std::span<const ComparedSetting> settings) {
  const ComparedSetting& first = settings.front();
  for (const ComparedSetting& s : settings) {
    if (s.objective != first.objective && s.dim == first.dim) return &s;
  }
  return nullptr;
}

Json json_of(const SettingsComparison& comparison) {
  Json settings = Json::array();
  for (const ComparedSetting& s : comparison.settings) {
    settings.push_back({{"dim", s.dim},
                        {"objective", s.objective},
                        {"map", s.map},
                        {"mean_rank", s.mean_rank},
                        {"method", s.method}});
  }
  return {{"settings", settings},
          {"nodes", comparison.nodes},
          {"sampled", comparison.sampled},
          {"finished", comparison.finished},
          {"advice", comparison.advice()}};
}

std::string dump_json(const Json& value) { return value.dump({.spaced = true, .repair = true}); }

}  // namespace

Json evaluation_json(const EmbeddingEvaluation& e) {
  Json per_depth = Json::object();
  for (const auto& [depth, level] : e.per_depth) {
    per_depth.set(text(depth),
                  {{"map", level.map}, {"mean_rank", level.mean_rank}, {"nodes", level.nodes}});
  }
  Json out = {{"map", e.map},     {"mean_rank", e.mean_rank}, {"nodes", e.nodes},
              {"pairs", e.pairs}, {"sampled", e.sampled},     {"per_depth", per_depth}};
  if (e.implied_fraction) out.set("implied_fraction", *e.implied_fraction);
  if (const auto& rest = e.not_implied) {
    out.set("not_implied", {{"map", rest->map},
                            {"mean_rank", rest->mean_rank},
                            {"nodes", rest->nodes},
                            {"pairs", rest->pairs}});
  }
  return out;
}

std::string SettingsComparison::advice() const {
  if (settings.empty()) return "";
  const std::optional<std::string> dims = describe_dim_gain(settings);
  const bool is_saturated = dims && dims->empty();
  std::string out = is_saturated ? "more dimensions do not help" : dims.value_or("");
  if (const ComparedSetting* other = other_objective(settings)) {
    const std::string name = spiraltorch::text("the objective '", other->objective, "'");
    const std::string gain = describe_gain(settings.front(), *other);
    if (gain.empty() && is_saturated) {
      out += ", nor does " + name;
    } else {
      out += (out.empty() ? "" : "; ") + name + ' ' + (gain.empty() ? "does not help" : gain);
    }
  }
  if (out.empty()) return out;
  if (sampled) {
    return "On the sample " + out +
           (is_saturated ? ". All nodes may need more dimensions than a part of them." : ".");
  }
  if (out[0] >= 'a') out[0] = static_cast<char>(out[0] - 'a' + 'A');
  return out + '.';
}

std::string SettingsComparison::text() const {
  const bool is_trained = settings.empty() || settings.front().method == "train";
  std::string out =
      spiraltorch::text(is_trained ? "trained on " : "embedded ", sampled ? "a sample of " : "",
                        grouped(static_cast<double>(nodes)), " nodes", finished ? "" : ", stopped",
                        "\ndimensions     MAP   mean rank  objective\n");
  for (const ComparedSetting& s : settings) {
    out += metrics_line(s.dim, s.map, s.mean_rank) + "  " +
           (s.method == "train" ? s.objective : "(method 'auto')") + '\n';
  }
  const std::string sentence = advice();
  return sentence.empty() ? out : out + sentence + '\n';
}

std::string SettingsComparison::json() const { return dump_json(json_of(*this)); }

std::string EmbeddingReport::text() const {
  const EmbeddingEvaluation& e = evaluation;
  std::string out = spiraltorch::text(
      "MAP ", fixed(e.map, 4), ", mean rank ", fixed(e.mean_rank, 2),
      ancestors_f1 ? ", F1 of ancestors " + fixed(*ancestors_f1, 4) : "", "; nodes ",
      grouped(static_cast<double>(e.nodes)), ", pairs ", grouped(static_cast<double>(e.pairs)),
      e.sampled ? " (a sample)\n" : "\n", depths_text(e));
  if (!branches.empty()) {
    out += "\nbranches, the weakest first\n     nodes     MAP   mean rank\n";
    for (const ReportedBranch& b : branches) {
      out +=
          metrics_line(b.nodes, b.map, b.mean_rank) + "  " + display_name(b.name, b.label) + '\n';
    }
  }
  if (!worst_nodes.empty()) {
    out += "\nnodes whose ancestors rank worst\n     depth      AP   mean rank\n";
    for (const ReportedNode& n : worst_nodes) {
      out += metrics_line(n.depth, n.average_precision, n.mean_rank) + "  " +
             display_name(n.name, n.label) + '\n';
    }
  }
  return comparison ? out + '\n' + comparison->text() : out;
}

std::string EmbeddingReport::json() const {
  Json nodes = Json::array(), tops = Json::array();
  for (const ReportedNode& n : worst_nodes) {
    nodes.push_back({{"name", n.name},
                     {"label", n.label},
                     {"depth", n.depth},
                     {"ancestors", n.ancestors},
                     {"mean_rank", n.mean_rank},
                     {"average_precision", n.average_precision}});
  }
  for (const ReportedBranch& b : branches) {
    tops.push_back({{"name", b.name},
                    {"label", b.label},
                    {"size", b.size},
                    {"nodes", b.nodes},
                    {"pairs", b.pairs},
                    {"mean_rank", b.mean_rank},
                    {"map", b.map}});
  }
  return dump_json({{"evaluation", evaluation_json(evaluation)},
                    {"ancestors_f1", ancestors_f1 ? Json(*ancestors_f1) : Json()},
                    {"worst_nodes", nodes},
                    {"branches", tops},
                    {"comparison", comparison ? json_of(*comparison) : Json()}});
}

}  // namespace spiraltorch
