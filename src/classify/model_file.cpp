#include <algorithm>
#include <utility>

#include "base/json_fields.hpp"
#include "base/stored_arrays.hpp"
#include "classify/model.hpp"
#include "hierarchy/packed_hierarchy.hpp"
#include "spiraltorch/classify/classifier.hpp"

// Saves and loads a classifier as safetensors.
namespace spiraltorch::classify {
namespace {

constexpr const char* kModelFormat = "spiraltorch.filing/1";
// The format tag of models with an encoder or several labels, which earlier releases would misread.
constexpr const char* kSecondFormat = "spiraltorch.filing/2";
// The format tag of models with an output row for texts without labels.
constexpr const char* kThirdFormat = "spiraltorch.filing/3";
// The format tag of models of long documents, which weight repeated words sublinearly.
constexpr const char* kFourthFormat = "spiraltorch.filing/4";
// The format tag of multi-label models with a sigmoid for each label.
constexpr const char* kFifthFormat = "spiraltorch.filing/5";
constexpr const char* kAModel = "what PathClassifier.save or `spiraltorch train` wrote";

template <class Options, class F>
void each_option(Options& o, F&& f) {
  f("dim", o.dim);
  f("lr", o.lr);
  f("dropout", o.dropout);
  f("soft", o.soft);
  f("head", o.head);
  f("ngrams", o.ngrams);
  f("column_weights", o.column_weights);
  f("feature_weight", o.feature_weight);
  f("separator", o.separator);
  f("seed", o.seed);
}

template <class AModel, class F>
void each_fact(AModel& m, F&& f) {
  f("names", m.tree.names);
  f("by_name", m.tree.by_name);
  f("flat", m.head.flat);
  f("column_weights", m.vocabulary.column_weights);
  f("ngrams", m.vocabulary.ngrams);
  f("words", m.vocabulary.words);
  f("temperature", m.temperature);
  f("damping", m.damping);
  f("calibrated_by", m.calibrated_by);
  f("held_share", m.held_share);
  f("texts", m.texts);
  f("text_columns", m.text_columns);
  f("feature_columns", m.feature_columns);
}

SafetensorsMetadata metadata_of(const PathClassifierOptions& options, const Model* model) {
  SafetensorsMetadata out{
      {"format", kModelFormat}, {"options", options_text(options)}, {kSafetensorsChecksum, ""}};
  if (options.encoder || options.multilabel) out["format"] = kSecondFormat;
  if (options.encoder) semantic::record_encoder(*options.encoder, out);
  if (model == nullptr) return out;
  if (model->tree.is_class[kTop] != 0) out["format"] = kThirdFormat;
  if (model->vocabulary.is_sublinear) out["format"] = kFourthFormat;
  Json facts = Json::object();
  each_fact(*model, FieldWriter<>{facts});
  if (!model->label_columns.empty()) facts.set("label_columns", Json(model->label_columns));
  if (!model->weight_column.empty()) facts.set("weight_column", model->weight_column);
  if (model->mean_weight) facts.set("mean_weight", *model->mean_weight);
  if (model->single_texts > 0) facts.set("single_texts", model->single_texts);
  if (!model->tree.labels.empty()) facts.set("labels", Json(model->tree.labels));
  const std::vector<Node> from_names(model->from_names.begin(), model->from_names.end());
  if (!from_names.empty()) facts.set("from_names", Json(from_names));
  if (model->tree.hierarchy) facts.set("hierarchy_nodes", Json(model->tree.hierarchy->nodes()));
  if (model->multilabel) {
    facts.set("odds", model->odds.weights);
    facts.set("threshold", model->threshold);
    facts.set("least_evidence", model->least_evidence);
  }
  if (model->has_sigmoids) {
    out["format"] = kFifthFormat;
    facts.set("sublinear", model->vocabulary.is_sublinear);
  }
  out["model"] = facts.dump();
  return out;
}

// The hierarchy's entries are views into `packed`.
std::vector<SafetensorsEntry> entries_of(const Model* m, std::optional<PackedHierarchy>& packed) {
  if (m == nullptr) return {};
  std::vector<SafetensorsEntry> out{entry_of("parents", m->tree.parents),
                                    entry_of("is_class", m->tree.is_class),
                                    entry_of("learnt_lots", m->learnt_lots),
                                    entry_of("keys", m->vocabulary.index.keys()),
                                    entry_of("key_weights", m->vocabulary.weights),
                                    entry_of("feature_means", m->vocabulary.feature_means),
                                    entry_of("feature_scales", m->vocabulary.feature_scales),
                                    entry_of("inputs", m->inputs.rows, m->dim),
                                    entry_of("input_squares", m->inputs.squares),
                                    entry_of("outputs", m->outputs.rows, m->dim),
                                    entry_of("output_squares", m->outputs.squares)};
  if (m->tree.hierarchy)
    packed.emplace(*m->tree.hierarchy, std::vector<std::string>(), false).put(out);
  return out;
}

bool all_within(const std::vector<float>& numbers, float least, float most) {
  return std::ranges::all_of(numbers,
                             [=](float number) { return number >= least && number <= most; });
}

void read_tree(const StoredArrays& stored, bool is_multilabel, LabelTree& tree) {
  stored.copy("parents", tree.names.size(), tree.parents);
  stored.copy("is_class", tree.size(), tree.is_class);
  stored.need(tree.size() > 1 && tree.parents[kTop] == kTop &&
                  tree.is_class[kTop] <= (is_multilabel ? 1 : 0),
              "no tree");
  std::vector<std::uint8_t> is_used = tree.is_class;
  for (Node node = 1; node < tree.size(); ++node) {
    const Node parent = tree.parents[node];
    stored.need(parent < node && tree.depths[parent] < kDeepest && tree.is_class[node] <= 1,
                "no tree");
    tree.depths.push_back(tree.depths[parent] + 1);
    is_used[parent] = 1;
  }
  stored.need(std::count(is_used.begin(), is_used.end(), 0) == 0, "a leaf that is no class");
}

void read_vocabulary(const StoredArrays& stored, Vocabulary& v) {
  for (const Key key : stored.finite_view<Key>("keys")) v.index.add(key);
  stored.copy("key_weights", v.index.size(), v.weights);
  const std::size_t features = stored.finite_view<float>("feature_means").size();
  stored.copy("feature_means", features, v.feature_means);
  stored.copy("feature_scales", features, v.feature_scales);
  stored.need(v.ngrams <= v.index.size() && v.words.size() == v.columns() &&
                  all_within(v.weights, 0.0F, 1e6F) && all_within(v.column_weights, 0.0F, 1.0F),
              "a vocabulary that contradicts itself");
}

void check_facts(const StoredArrays& stored, const Model& m) {
  stored.need(m.temperature >= 0.01F && m.temperature <= 100.0F && m.texts > 0 &&
                  m.texts < std::int64_t{1} << 60 && m.single_texts >= 0 &&
                  m.single_texts < std::int64_t{1} << 60,
              "a temperature or a number of texts that no training gives");
  stored.need(
      m.damping >= 0.0F && m.damping <= 100.0F && m.held_share >= 0.0 && m.held_share <= 0.5,
      "a damping or a held-out fraction that no training gives");
  stored.need(all_within({m.odds.weights.begin(), m.odds.weights.end()}, -1e3F, 1e3F) &&
                  all_within({m.threshold}, 0.0F, 1.0F) && m.least_evidence >= 0.0F,
              "label odds or a threshold that no training gives");
  stored.need(m.mean_weight.value_or(1.0) > 0.0 && m.mean_weight.value_or(1.0) <= 1e31,
              "a mean weight that no training gives");
}

std::shared_ptr<const Model> read_model(const StoredArrays& stored,
                                        const PathClassifierOptions& options) {
  if (stored.note("model").empty()) return nullptr;
  Model m;
  m.configure(options);
  try {
    const Json facts = Json::parse(stored.note("model"));
    each_fact(m, FieldReader<>{facts});
    m.label_columns = facts.value("label_columns", m.label_columns);  // older files lack them
    m.weight_column = facts.value("weight_column", m.weight_column);
    if (facts.contains("mean_weight")) m.mean_weight = facts.at("mean_weight").get<double>();
    m.single_texts = facts.value("single_texts", m.single_texts);
    m.tree.labels = facts.value("labels", m.tree.labels);
    for (const Node node : facts.value("from_names", std::vector<Node>()))
      m.from_names.insert(node);
    m.vocabulary.is_sublinear = facts.value("sublinear", stored.note("format") == kFourthFormat);
    m.odds.weights = facts.value("odds", m.odds.weights);
    m.threshold = facts.value("threshold", m.threshold);
    m.least_evidence = facts.value("least_evidence", m.least_evidence);
    if (const Json* nodes = facts.find("hierarchy_nodes")) {
      m.tree.hierarchy = unpack_hierarchy(stored.file, nodes->get<std::vector<std::string>>(), {});
      (void)m.tree.hierarchy->depths();  // throws on a cycle
    }
  } catch (const InvalidArgument&) {
    stored.refuse("a damaged hierarchy");
  } catch (const JsonError& e) {
    stored.refuse(e.what());
  }
  check_facts(stored, m);
  stored.copy("learnt_lots", stored.finite_view<Lot>("learnt_lots").size(), m.learnt_lots);
  read_tree(stored, m.multilabel, m.tree);
  m.head = {m.tree, m.head.flat};
  m.has_sigmoids = stored.note("format") == kFifthFormat;
  stored.need(!m.has_sigmoids || m.multilabel, "sigmoids for a single label");
  Vocabulary& v = m.vocabulary;
  v.feature_weight = static_cast<float>(options.feature_weight);
  read_vocabulary(stored, v);
  stored.need(!m.encoder || v.features() == 0, "features beside an encoder");
  const auto owner = stored.owner();
  m.inputs = {stored.finite_view<Half>("inputs"), {}, owner};
  m.outputs = {stored.finite_view<Half>("outputs"), {}, owner};
  stored.need(m.inputs.rows.size() == (v.features() + v.index.size()) * m.dim &&
                  m.outputs.rows.size() == m.head.choices.size() * m.dim,
              "vectors of another size");
  stored.copy("input_squares", v.learnt(), m.inputs.squares);
  stored.copy("output_squares", m.head.choices.size(), m.outputs.squares);
  stored.need(
      all_within(m.inputs.squares, 0.0F, 1e38F) && all_within(m.outputs.squares, 0.0F, 1e38F),
      "squares out of range");
  m.lay_panels();
  return std::make_shared<const Model>(std::move(m));
}

PathClassifier with_stored_options(const StoredArrays& stored,
                                   std::optional<SentenceEncoder> encoder = {}) {
  const std::string format = stored.note("format");
  stored.need(format.starts_with("spiraltorch.filing/"), "another kind of file");
  stored.need(format == kModelFormat || format == kSecondFormat || format == kThirdFormat ||
                  format == kFourthFormat || format == kFifthFormat,
              "a classifier that needs a later release");
  encoder = semantic::recorded_encoder(stored.path, stored.file.metadata, std::move(encoder));
  try {
    const Json all = Json::parse(stored.note("options"));
    PathClassifierOptions options;
    each_option(options, FieldReader<>{all});
    if (all.contains("epochs")) options.epochs = all.at("epochs").get<std::int64_t>();
    if (all.contains("hold")) options.hold = all.at("hold").get<double>();
    options.multilabel = all.value("multilabel", false);
    options.label_separator = all.value<std::string>("label_separator", "");
    options.reject_off_topic = all.value("reject_off_topic", true);
    options.encoder = std::move(encoder);
    return PathClassifier(options);
  } catch (const JsonError& e) {
    stored.refuse(e.what());
  } catch (const InvalidArgument&) {
    stored.refuse("options out of range");
  }
}

}  // namespace

std::string options_text(const PathClassifierOptions& options) {
  Json out = Json::object();
  each_option(options, FieldWriter<>{out});
  if (options.epochs) out.set("epochs", *options.epochs);
  if (options.hold) out.set("hold", *options.hold);
  if (options.multilabel) out.set("multilabel", true);
  if (!options.label_separator.empty()) out.set("label_separator", options.label_separator);
  if (!options.reject_off_topic) out.set("reject_off_topic", false);
  return out.dump();
}

}  // namespace spiraltorch::classify

namespace spiraltorch {

void PathClassifier::save(const std::string& path) const {
  const classify::Model* learnt = &model("save");
  std::optional<PackedHierarchy> packed;
  write_safetensors("save", path, classify::entries_of(learnt, packed),
                    classify::metadata_of(options_, learnt));
}

std::vector<std::byte> PathClassifier::to_bytes() const {
  std::optional<PackedHierarchy> packed;
  return pack_safetensors("to_bytes", classify::entries_of(model_.get(), packed),
                          classify::metadata_of(options_, model_.get()));
}

PathClassifier PathClassifier::load(const std::string& path, bool mmap,
                                    std::optional<SentenceEncoder> encoder) {
  const StoredArrays stored{"load", path, classify::kAModel,
                            mmap ? map_safetensors("load", path) : read_safetensors("load", path)};
  PathClassifier out = classify::with_stored_options(stored, std::move(encoder));
  out.model_ = classify::read_model(stored, out.options_);
  return out;
}

PathClassifier PathClassifier::from_bytes(std::span<const std::byte> bytes) {
  const StoredArrays stored{
      "from_bytes", "(bytes)", classify::kAModel,
      parse_safetensors("from_bytes", "(bytes)", {bytes.begin(), bytes.end()})};
  PathClassifier out = classify::with_stored_options(stored);
  out.model_ = classify::read_model(stored, out.options_);
  return out;
}

}  // namespace spiraltorch
