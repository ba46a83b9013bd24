// Any description gives one Error, or a model that can be copied, saved and opened again.
#include <array>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <random>
#include <sstream>

#include "base/safetensors.hpp"
#include "readers.hpp"
#include "spiraltorch/spiraltorch.hpp"

using namespace spiraltorch;

namespace {

void demand(bool ok, const char* what) {
  if (ok) return;
  std::cerr << "finding: " << what << '\n';
  std::abort();
}

std::string saved(const nn::Module& model) {
  std::ostringstream out;
  model.save(out);
  return out.str();
}

nn::ModulePtr opened(const std::string& bytes) {
  std::istringstream in(bytes);
  return nn::open(in);
}

// A program with each kind of operand, in a module with each kind of member.
nn::ModulePtr recorded_model() {
  using detail::Recordings;
  const auto ball = std::make_shared<nn::LearnableBall>(-0.5);
  const nn::Parameter points(Tensor::full(2, 4, 0.1), PoincareBall());
  std::string constants = Recordings::constant_json(Tensor::ones(1, 4));
  constants += ',' + Recordings::constant_json(IndexTensor({1, 0}));
  constants += ',' + Recordings::constant_json(Tensor::eye(2, 4) > 0.0);
  constants += ',' + Recordings::constant_json(SparseMatrix::from_edges({{0, 1}}));
  const std::string program = R"({"version":1,"inputs":[{"type":"tensor","rows":null,"cols":4}],
    "steps":[["call",{"member":["a"]},[{"value":0}],1,null],
    ["where",{"constant":2},{"value":1},{"constant":0}],
    ["sparse.matmul",{"constant":3},{"value":2}],["clamp",{"value":3},"-inf",0.5],
    ["index",{"value":4},{"constant":1},{"slice":[0,null,1]}],
    ["manifold.expmap0",{"member":["^","0"]},{"value":5}],
    ["manifold.dist_matrix",{"manifold":{"class":"PoincareBall","curvature":-1.0,"rim":0.9}},
     {"value":6},{"member":["points"]}],["cat_cols",[{"value":7},{"member":["shift"]}]],
    ["call",{"layer":{"class":"Gelu","settings":{"approximate":"tanh"}}},[{"value":8}],null,null],
    ["reshape",{"value":9},-1,2],["topk",{"value":10},1,true,"last"],
    ["gather",{"value":10},1,{"value":12}]],"output":{"tuple":[{"value":13}]},"constants":[)";
  const Recordings::Members members{{"a", std::make_shared<nn::Linear>(4, 4)},
                                    {"points", points},
                                    {"shift", Tensor::ones(2, 2)},
                                    {"^", Recordings::make("", {{"0", ball}}, "null")}};
  return nn::sequential({Recordings::make("Net", members, program + constants + "]}"),
                         nn::ManifoldMap(ball, "to_unit"), nn::ManifoldMap(Lorentz(), "lift")});
}

// Together they have every kind of part, setting and tensor.
std::vector<nn::ModulePtr> make_models() {
  const auto tokens = std::make_shared<nn::Embedding>(5, 4);
  const auto ball = std::make_shared<nn::LearnableBall>(-0.5);
  const std::vector<std::string> texts{"tea"};
  const nn::TransformerOptions llama{.norm = "rms", .gated = true, .kv_heads = 1, .rotary_base = 9};
  const auto decoder =
      nn::sequential({tokens, nn::SinusoidalPositions(4, 4), nn::TransformerBlock(4, 2, llama),
                      nn::LastTokenPooling(), nn::TiedLinear(tokens)});
  return {
      std::make_shared<nn::Packed>(decoder, nn::PackedOptions{.padding = 0}),
      nn::sequential({nn::Linear(4, 4), nn::Gelu(), nn::Dropout(), nn::Residual(nn::LayerNorm(4)),
                      nn::LearnedPositions(4, 4), nn::RotaryPositions(2)}),
      nn::sequential({ZSpaceProjector(OpenTopos(-1.0), NgramEncoder(4, -1.0, texts)),
                      nn::PoincareLinear(4, 2), nn::PoincareBatchNorm(2), nn::PoincareFC(2, 2),
                      nn::PoincareMLR(2, 3)}),
      nn::sequential({nn::PoincareEmbedding(5, 1), nn::LearnableLorentz(), nn::LorentzLinear(4, 2),
                      nn::LorentzMLR(2, 2)}),
      nn::sequential({nn::GraphConv(4, 2), nn::GraphAttention(2, 2),
                      nn::HyperbolicGraphConv(2, 2, ball),
                      nn::HyperbolicGraphAttention(2, 2, ball)}),
      recorded_model(),
  };
}

struct SavedModel {
  nn::ModulePtr model;
  SafetensorsFile file;
};

const std::vector<SavedModel>& samples() {
  static const std::vector<SavedModel> kSavedModels = [] {
    std::vector<SavedModel> out;
    for (const nn::ModulePtr& model : make_models()) {
      const std::string bytes = saved(*model);
      const auto view = std::as_bytes(std::span(bytes));
      out.push_back({model, parse_safetensors("fuzz", "", {view.begin(), view.end()})});
    }
    return out;
  }();
  return kSavedModels;
}

// Replaces values by extreme ones, or by others of the description. Most changes of bytes would
// only break its syntax.
std::string with_other_values(std::string text, int count, std::mt19937_64& engine) {
  constexpr std::array kExtremes{"0",      "1",     "2",    "-1",   "3",    "1099511627776",
                                 "1e300",  "-0.5",  "null", "true", "[]",   "9223372036854775807",
                                 "1e-320", "false", "\"\"", "{}",   "65536"};
  const auto some_value = [&] {
    const std::size_t start = text.find_first_of(":,", engine() % (text.size() + 1)) + 1;
    return std::pair(start, std::min(text.find_first_of(",]}", start), text.size()) - start);
  };
  for (int i = 0; i < count; ++i) {
    const auto [start, length] = some_value();
    const auto [other, other_length] = some_value();
    text.replace(start, length,
                 engine() % 3 == 0 ? text.substr(other, other_length)
                                   : kExtremes.at(engine() % kExtremes.size()));
  }
  return text;
}

template <class Work>
bool succeeds(const Work& work) {
  try {
    work();
    return true;
  } catch (const Error& e) {
    const bool has_allocated = e.code() == Errc::out_of_memory;
    demand(e.code() != Errc::internal && !has_allocated && std::string(e.what()).size() < 2000,
           e.what());
    return false;
  }
}

bool opens_with(const SavedModel& sample, const std::string& description) {
  SafetensorsMetadata metadata = sample.file.metadata;
  metadata["layers"] = description;
  std::string bytes;
  nn::ModulePtr model;
  const bool opens = succeeds([&] {
    const std::vector<std::byte> packed = pack_safetensors("fuzz", sample.file.entries, metadata);
    bytes.assign(reinterpret_cast<const char*>(packed.data()), packed.size());
    model = opened(bytes);
  });
  (void)succeeds([&] {
    std::istringstream in(bytes);
    sample.model->load(in);
  });
  if (!opens) return false;

  demand(nn::deep_copy(model)->repr() == model->repr(), "a copy that differs");
  demand(opened(saved(*model))->repr() == model->repr(), "a model that changes when it is saved");
  (void)succeeds([&] { (void)(*model)(Tensor::ones(2, 4)); });
  return true;
}

}  // namespace

bool opens_model(std::string_view input) {
  if (input.empty()) return false;
  const WarningScope quiet([](std::string_view) {});
  const SavedModel& sample = samples()[static_cast<std::uint8_t>(input[0]) % samples().size()];
  const std::string description(input.substr(1));
  const bool opens = opens_with(sample, description);

  // The input also seeds changes of the sample's intact description.
  std::mt19937_64 engine(std::hash<std::string_view>()(input));
  const std::string& intact = sample.file.metadata.at("layers");
  for (const int count : {1, 1, 2}) {
    (void)opens_with(sample, with_other_values(intact, count, engine));
  }
  return opens;
}

std::vector<std::string> model_descriptions() {
  std::vector<std::string> out;
  for (const SavedModel& sample : samples()) {
    out.push_back(static_cast<char>(out.size()) + sample.file.metadata.at("layers"));
  }
  return out;
}
