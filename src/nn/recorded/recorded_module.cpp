#include "spiraltorch/nn/recorded_module.hpp"

#include <set>
#include <utility>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/description.hpp"
#include "nn/layer_types.hpp"
#include "nn/recorded/program.hpp"
#include "ops/launch.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/embedding.hpp"
#include "spiraltorch/nn/graph.hpp"
#include "spiraltorch/nn/transformer.hpp"
#include "spiraltorch/nn/vectors.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

constexpr std::size_t kMostMembers = 20'000;
constexpr std::size_t kLongestName = 255;

const Program& program_to_run(const nn::RecordedModule& module) {
  if (const Program* program = Recordings::program(module)) return *program;
  fail(Errc::unsupported, shown(module.class_name()),
       "its forward was recorded only as a part of the enclosing module's. Call that module, or "
       "save this one with an example of its own");
}

Tensor looked_up(nn::Module& layer, const IndexTensor& rows) {
  if (auto* table = find_type<nn::Embedding>(&layer)) return table->forward(rows);
  if (auto* table = find_type<nn::PoincareEmbedding>(&layer)) return table->forward(rows);
  return forward_of(layer, like(ops::to_tensor(rows), rows));
}

std::size_t count_operations(const nn::Module& module, std::size_t most,
                             std::map<const nn::Module*, std::size_t>& known) {
  if (const auto found = known.find(&module); found != known.end()) return found->second;
  std::size_t count = 1;
  std::vector<const nn::Module*> called;
  if (const Program* program = Recordings::program(module)) {
    count += program->step_count();
    called = program->called_layers(module);
  } else {
    for (const auto& [name, part] : ModuleParts::modules(module)) called.push_back(part.get());
  }
  for (const nn::Module* layer : called) {
    if (count <= most) count += count_operations(*layer, most, known);
  }
  return known[&module] = count;
}

}  // namespace

std::size_t count_operations(const nn::Module& model, std::size_t most) {
  std::map<const nn::Module*, std::size_t> known;
  return count_operations(model, most, known);
}

std::vector<AnyTensor> call_layer(nn::Module& layer, std::vector<AnyTensor> inputs,
                                  const std::optional<Sequences>& key_lengths) {
  if (const auto* recorded = find_type<const nn::RecordedModule>(&layer)) {
    // As in a call with one input, the first one may hold rows of a table.
    std::optional<ModuleInput> checked;
    const Tensor* first = inputs.empty() ? nullptr : std::get_if<Tensor>(inputs.data());
    if (first != nullptr) checked.emplace(layer, *first);
    return program_to_run(*recorded).run(recorded->class_name(), layer, std::move(inputs));
  }

  // `Module::forward` takes one tensor, so layers with other inputs are called by their own types.
  const auto has = [&inputs]<class... Types>(std::type_identity<Types>... /*types*/) {
    std::size_t i = 0;
    return inputs.size() == sizeof...(Types) && (std::holds_alternative<Types>(inputs[i++]) && ...);
  };
  constexpr std::type_identity<Tensor> kDense;
  constexpr std::type_identity<SparseMatrix> kSparse;
  const auto dense = [&inputs](std::size_t i) { return std::get<Tensor>(inputs[i]); };
  const auto sparse = [&inputs](std::size_t i) { return std::get<SparseMatrix>(inputs[i]); };

  if (has(kDense)) return {ndim_of(dense(0)) == 2 ? layer(dense(0)) : forward_of(layer, dense(0))};
  if (has(std::type_identity<IndexTensor>())) {
    return {looked_up(layer, std::get<IndexTensor>(inputs[0]))};
  }
  auto* graph = find_type<nn::GraphLayer>(&layer);
  if (graph != nullptr && has(kDense, kSparse)) return {graph->forward(dense(0), sparse(1))};
  if (graph != nullptr && has(kSparse, kSparse)) {
    return {graph->forward_sparse(sparse(0), sparse(1))};
  }
  const auto* attention = find_type<const nn::MultiheadAttention>(&layer);
  if (attention != nullptr && has(kDense, kDense, kDense)) {
    return {attention->cross_attention(dense(0), dense(1), dense(2), key_lengths)};
  }
  fail(Errc::invalid_value, "call",
       text("inputs: got ", inputs.size(), " of types that the model does not take, expected ",
            graph != nullptr ? "features and a SparseMatrix" : "one Tensor"));
}

Recordings::Members Recordings::members(const nn::Module& module) {
  Members out;
  for (const std::string& name : ModuleParts::names(module)) {
    const auto [part, tensor] = ModuleParts::member(module, name);
    part != nullptr ? out.emplace_back(name, *part) : out.emplace_back(name, *tensor);
  }
  if (const auto* outer = RecordedLayers::outer(module)) out.emplace_back(kOuterMember, *outer);
  return out;
}

std::shared_ptr<nn::RecordedModule> Recordings::make(std::string name, const Members& members,
                                                     const std::string& program) try {
  return RecordedLayers::make(std::move(name), members, Json::parse(program));
} catch (const JsonError& error) {
  fail(Errc::invalid_value, "RecordedModule",
       text("program: got ", error.what(), ", expected a recorded forward"));
}

const Program* Recordings::program(const nn::Module& module) noexcept {
  const auto* recorded = find_type<const nn::RecordedModule>(&module);
  return recorded != nullptr ? recorded->program_.get() : nullptr;
}

const nn::ModulePtr* RecordedLayers::outer(const nn::Module& module) noexcept {
  const auto* recorded = find_type<const nn::RecordedModule>(&module);
  return recorded != nullptr && recorded->outer_ != nullptr ? &recorded->outer_ : nullptr;
}

std::string Recordings::output_json(const nn::RecordedModule& module) {
  return program_to_run(module).json().at("output").dump();
}

std::string Recordings::arguments_json(const nn::RecordedModule& module) {
  return program_to_run(module).arguments().dump();
}

std::string Recordings::operations_json() {
  Json out = Json::object();
  for (const auto& [name, operation] : operations()) {
    Json parameters = Json::object();
    for (const auto& [parameter, types] : operation.parameters) parameters.set(parameter, types);
    out.set(name, std::move(parameters));
  }
  return out.dump();
}

std::string Recordings::constant_json(const AnyTensor& constant) {
  return constant_as_json(constant).dump();
}

std::shared_ptr<nn::RecordedModule> RecordedLayers::make(std::string name,
                                                         const Recordings::Members& members,
                                                         Json program) {
  std::shared_ptr<nn::RecordedModule> out(new nn::RecordedModule());
  out->name_ = std::move(name);
  std::set<std::string_view> names;
  for (const auto& [own, member] : members) {
    if (!names.insert(own).second) throw JsonError(text("two members '", shown(own), "'"));
    if (const auto* tensor = std::get_if<Tensor>(&member)) {
      const auto parameter = nn::Parameter::of(*tensor);
      parameter ? out->register_parameter(own, *parameter) : out->register_buffer(own, *tensor);
    } else if (own == kOuterMember) {
      out->outer_ = std::get<nn::ModulePtr>(member);
    } else {
      out->register_module(own, std::get<nn::ModulePtr>(member));
    }
  }
  if (!program.is_null()) out->program_ = std::make_shared<Program>(std::move(program), *out);
  return out;
}

// Stores the members in order, since the order determines the names of shared tensors. For a
// submodule, only the name is stored.
nn::LayerSettings RecordedLayers::settings(const nn::Module& module) {
  Json members = Json::array();
  for (const auto& [name, member] : Recordings::members(module)) {
    const auto* tensor = std::get_if<Tensor>(&member);
    if (tensor == nullptr) {
      members.push_back(name);
      continue;
    }
    const Sizes sizes = tensor->ndim() < 2 ? Sizes(tensor->shape()) : tensor->sizes();
    Json stored{{"name", name}, {"shape", std::vector<std::int64_t>(sizes.begin(), sizes.end())}};
    if (tensor->ndim() < 2) stored.set("ndim", tensor->ndim());
    if (const auto parameter = nn::Parameter::of(*tensor)) {
      stored.set("manifold", manifold_as_json(parameter->manifold()));
    }
    members.push_back(std::move(stored));
  }
  const Program* program = Recordings::program(module);
  return {.uncompared = {{"name", dynamic_cast<const nn::RecordedModule&>(module).class_name()},
                         {"members", std::move(members)},
                         {"program", program != nullptr ? program->json() : Json()}}};
}

nn::ModulePtr RecordedLayers::from_settings(const nn::LayerArguments& a) {
  const Json& listed = a.settings->at("members");
  if (listed.size() > kMostMembers) throw JsonError(text("over ", kMostMembers, " members"));
  if (a.word("name").size() > kLongestName) throw JsonError("a name that is too long");

  Recordings::Members members;
  auto part = a.parts.begin();
  for (const Json& stored : listed) {
    if (stored.is_string()) {
      if (part == a.parts.end() || part->first != stored.string()) throw JsonError("other parts");
      members.emplace_back(part->first, part->second);
      ++part;
      continue;
    }
    const Sizes sizes = stored.at("shape").get<std::vector<std::int64_t>>();
    check_sizes("open", sizes);
    const auto [rows, cols] = sizes.matrix();
    check_shape("open", rows, cols);
    const int ndim = stored.value("ndim", sizes.ndim());
    const bool is_row = sizes.ndim() == 2 && rows == 1 && (ndim == 1 || (ndim == 0 && cols == 1));
    if (sizes.ndim() < 2 || (ndim != sizes.ndim() && !is_row)) {
      throw JsonError("a member of other dimensions");
    }
    Tensor tensor = relabelled(ops::placeholder({rows, cols}, default_device()),
                               sizes.part(sizes.ndim() - ndim, sizes.ndim()));
    if (const Json* manifold = stored.find("manifold")) {
      tensor = nn::Parameter(tensor, manifold_from_json(*manifold));
    }
    members.emplace_back(stored.at("name").string(), tensor);
  }
  return make(a.word("name"), members, a.settings->at("program"));
}

}  // namespace spiraltorch::detail

namespace spiraltorch::nn {

Tensor RecordedModule::forward(const Tensor& input) {
  return (program_ != nullptr ? *program_ : detail::program_to_run(*this))
      .forward(name_, *this, input);
}

Signature RecordedModule::signature() const { return detail::program_to_run(*this).signature(); }

std::string RecordedModule::type_name() const { return text("RecordedModule[", name_, "]"); }

std::vector<AnyTensor> call(const ModulePtr& model, std::vector<AnyTensor> inputs) {
  require(model != nullptr, Errc::invalid_value, "call", "model is required");
  return detail::call_layer(*model, std::move(inputs));
}

}  // namespace spiraltorch::nn
