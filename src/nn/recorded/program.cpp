// Reads a program, and checks all of it before any step runs.
#include "nn/recorded/program.hpp"

#include <algorithm>
#include <utility>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/init.hpp"
#include "nn/layer_types.hpp"
#include "spiraltorch/base/interrupt.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::detail {
namespace {

constexpr std::size_t kMostInputs = 20'000;
constexpr std::size_t kKeptValue = SIZE_MAX;  // the "last reader" of a value that is returned

void check_members(const Json& object, std::initializer_list<std::string_view> known) {
  for (const auto& [name, value] : object.items()) {
    if (std::ranges::count(known, name) == 0) {
      throw JsonError(text("an unexpected '", shown(name), "'"));
    }
  }
}

std::optional<std::int64_t> integer_or_null(const Json& stored) {
  return stored.is_null() ? std::nullopt : std::optional(stored.get<std::int64_t>());
}

std::vector<std::optional<std::int64_t>> stored_input_sizes(const Json& stored, int version) {
  std::vector<std::optional<std::int64_t>> out;
  if (version >= kFirstVersionWithAxes) {
    check_members(stored, {"type", "sizes"});
    for (const Json& size : stored.at("sizes")) out.push_back(integer_or_null(size));
    if (out.size() > kMostAxes) throw JsonError("an input of too many axes");
    return out;
  }

  check_members(stored, {"type", "rows", "cols", "ndim"});
  const int ndim = stored.value("ndim", 2);
  if (ndim < 0 || ndim > 2) throw JsonError("an input of other dimensions");
  out = {integer_or_null(stored.at("rows")), integer_or_null(stored.at("cols"))};
  return {out.end() - ndim, out.end()};
}

Operand literal_operand(const Json& stored) {
  Operand out{.literal = stored};
  if (stored.is_number_integer()) {
    (void)stored.get<std::int64_t>();
    out.types = {"int", "number"};
  } else if (stored.is_string()) {
    // JSON cannot represent non-finite numbers, so they are stored as strings.
    const bool is_number = stored == "inf" || stored == "-inf" || stored == "nan";
    out.types = {is_number ? "number" : "word"};
  } else {
    out.types = {stored.is_null() ? "null" : stored.is_boolean() ? "flag" : "number"};
  }
  return out;
}

// A layer that `forward` creates, as in `nn.Gelu()(x)`.
nn::ModulePtr layer_without_weights(const Json& stored) {
  check_members(stored, {"class", "settings"});
  const nn::LayerType* type = nn::layer_type_named(stored.at("class").string());
  if (type == nullptr || type->name == "RecordedModule") throw JsonError("an unknown layer");

  const nn::SkipInitOfBuffers skip;
  nn::ModulePtr layer = type->make({.settings = &stored.at("settings")});
  const bool has_weights = !layer->parameters().empty() || !layer->named_buffers().empty();
  if (has_weights || !(type->settings(*layer).all() == stored.at("settings"))) {
    throw JsonError("a layer with weights or unknown settings");
  }
  layer->eval();
  return layer;
}

std::vector<std::string_view> types_of_member(const Member& member) {
  if (member.tensor != nullptr) return {"tensor"};
  if (member.module == nullptr) throw JsonError("a member that the module does not have");
  const nn::Module* layer = member.module->get();
  if (find_type<const nn::LearnableBall>(layer) != nullptr) return {"layer", "learnable", "ball"};
  if (find_type<const nn::LearnableLorentz>(layer) != nullptr) {
    return {"layer", "learnable", "lorentz"};
  }
  return {"layer"};
}

bool fits(const Operand& operand, const OperationParameter& parameter) {
  const auto takes = [&](const Operand& given, bool is_item) {
    return std::ranges::any_of(given.types, [&](std::string_view type) {
      return std::ranges::count(parameter.types, is_item ? text('[', type, ']') : text(type)) > 0;
    });
  };
  if (operand.source != Operand::Source::list) return takes(operand, false);
  const bool takes_lists = std::ranges::any_of(
      parameter.types, [](std::string_view type) { return type.starts_with('['); });
  return takes_lists &&
         std::ranges::all_of(operand.items, [&](const Operand& item) { return takes(item, true); });
}

const JsonMember& only_member(const Json& stored) {
  if (stored.items().size() != 1) throw JsonError("a malformed operand");
  return stored.items().front();
}

// Calls visit(path, operand) for each value in nested tuples, lists and dictionaries.
template <class Visit>
void each_value(const Json& stored, const std::string& path, const Visit& visit) {
  const auto& [key, content] = only_member(stored);
  const std::string prefix = path.empty() ? "" : path + '.';
  if (key == "tuple" || key == "list") {
    for (std::size_t i = 0; const Json& item : content) each_value(item, text(prefix, i++), visit);
  } else if (key == "dict") {
    for (const auto& [name, item] : content.items()) each_value(item, prefix + name, visit);
  } else if (key == "value") {
    visit(path, stored);
  } else {
    throw JsonError("an input or an output that is no value");
  }
}

}  // namespace

// Values are numbered in the order of their creation: the inputs, and then the results of steps.
class Program::Reader {
 public:
  Reader(Program& program, const nn::Module& owner) : program_(program), owner_(owner) {}

  void add_input(const Json& stored) {
    const auto* const type = std::ranges::find(kTensorTypes, stored.at("type").string());
    if (type == kTensorTypes.end()) throw JsonError("an input of an unknown type");
    program_.inputs_.push_back({static_cast<std::size_t>(type - kTensorTypes.begin()),
                                stored_input_sizes(stored, program_.version_)});
    add_value(*type);
  }

  // Version 1 has no names, and each input is an argument.
  void add_arguments(const Json* stored) {
    if (types_.size() > kMostInputs) throw JsonError(text("over ", kMostInputs, " inputs"));
    if (stored != nullptr) program_.arguments_ = *stored;
    for (std::size_t i = 0; stored == nullptr && i < types_.size(); ++i) {
      program_.arguments_.set(text(i), {{"value", i}});
    }

    std::vector<nn::Signature::Entry>& named = program_.signature_.inputs;
    for (const auto& [name, layout] : program_.arguments_.items()) {
      each_value(layout, name, [&](const std::string& path, const Json& value) {
        const std::size_t index = operand(value).index;
        if (index != named.size()) throw JsonError("arguments in another order than the inputs");
        named.push_back({path, class_of(index)});
      });
    }
    if (named.size() != types_.size()) throw JsonError("an input that is in no argument");
  }

  void add_step(const Json& stored) {
    const std::string& name = stored.at(0).string();
    const OperationTable& table = operations(program_.version_);
    const auto found = table.find(name);
    if (found == table.end()) {
      throw JsonError(text("the operation '", shown(name), "', which this release does not have"));
    }
    const Operation& operation = found->second;
    if (stored.size() != operation.parameters.size() + 1) {
      throw JsonError(text("'", name, "' with ", stored.size() - 1, " arguments"));
    }

    Step step{&operation};
    for (const OperationParameter& parameter : operation.parameters) {
      step.arguments.push_back(operand(stored.at(step.arguments.size() + 1)));
      if (!fits(step.arguments.back(), parameter)) {
        throw JsonError(text("'", name, "' with another type of '", parameter.name, "'"));
      }
    }
    for (const std::string_view type : operation.results) add_value(type);
    program_.steps_.push_back(std::move(step));
  }

  void add_outputs(const Json& stored) {
    each_value(stored, "", [&](const std::string& path, const Json& value) {
      const std::size_t index = program_.outputs_.emplace_back(operand(value)).index;
      last_readers_[index] = kKeptValue;
      program_.signature_.outputs.push_back({path.empty() ? "output" : path, class_of(index)});
    });
  }

  void finish() const {
    program_.value_count_ = types_.size();
    for (std::size_t value = 0; value < types_.size(); ++value) {
      if (last_readers_[value] >= program_.steps_.size()) continue;
      program_.steps_[last_readers_[value]].released.push_back(value);
    }
  }

 private:
  [[nodiscard]] std::string class_of(std::size_t value) const {
    const auto type = std::ranges::find(kTensorTypes, types_[value]) - kTensorTypes.begin();
    return std::string(kTensorClasses.at(static_cast<std::size_t>(type)));
  }

  void add_value(std::string_view type) {
    types_.push_back(type);
    last_readers_.push_back(program_.steps_.size());
  }

  Operand operand(const Json& stored) {
    if (stored.is_object()) return tagged_operand(only_member(stored));
    if (!stored.is_array()) return literal_operand(stored);
    Operand out{.source = Operand::Source::list, .types = {"list"}};
    for (const Json& item : stored) out.items.push_back(operand(item));
    return out;
  }

  Operand tagged_operand(const JsonMember& stored) {
    const auto& [tag, content] = stored;
    if (tag == "value") {
      const auto index = content.get<std::size_t>();
      if (index >= types_.size()) throw JsonError("a value that no earlier step computes");
      last_readers_[index] = program_.steps_.size();
      return {.source = Operand::Source::value, .types = {types_[index]}, .index = index};
    }
    if (tag == "size" || tag == "real") {
      Operand size = operand(content);
      if (size.source != Operand::Source::value || size.types.front() != "indices") {
        throw JsonError("a size that no step computes");
      }
      size.types = {tag == "size" ? "int" : "number", "number"};
      return size;
    }
    if (tag == "constant") {
      const auto index = content.get<std::size_t>();
      if (index >= program_.constants_.size()) throw JsonError("a constant that is not stored");
      const std::string_view type = kTensorTypes.at(program_.constants_[index].index());
      return {.source = Operand::Source::constant, .types = {type}, .index = index};
    }
    if (tag == "member") {
      const auto path = content.get<std::vector<std::string>>();
      return {.source = Operand::Source::member,
              .types = types_of_member(member_at(owner_, path)),
              .path = path};
    }
    if (tag == "slice" && content.size() == 3) {
      Operand slice{.types = {"slice"}};
      for (const Json& bound : content) {
        slice.items.push_back(operand(bound));
        if (!fits(slice.items.back(), {"", {"int", "null"}})) throw JsonError("a malformed slice");
      }
      return slice;
    }
    if (tag == "manifold") {
      constexpr std::array<std::string_view, 3> kManifoldTypes{"euclidean", "ball", "lorentz"};
      const Manifold manifold = manifold_from_json(content);
      return {.types = {kManifoldTypes.at(manifold.index()), "fixed"}, .manifold = manifold};
    }
    if (tag == "layer") return {.types = {"layer"}, .layer = layer_without_weights(content)};
    throw JsonError(text("an unexpected '", shown(tag), "'"));
  }

  Program& program_;
  const nn::Module& owner_;
  std::vector<std::string_view> types_;
  std::vector<std::size_t> last_readers_;
};

Program::Program(Json stored, const nn::Module& owner) : stored_(std::move(stored)) {
  version_ = stored_.at("version").get<int>();
  if (version_ < 1 || version_ > kProgramVersion) {
    throw JsonError(text("a program of version ", version_, ", which needs a later release"));
  }
  check_members(
      stored_, {"version", "inputs", "arguments", "constants", "steps", "output", "refuses_cache"});
  refuses_cache_ = stored_.value("refuses_cache", false);

  Reader reader(*this, owner);
  for (const Json& input : stored_.at("inputs")) reader.add_input(input);
  reader.add_arguments(stored_.find("arguments"));
  for (const Json& constant : stored_.at("constants")) {
    constants_.push_back(constant_from_json(constant));
  }
  for (const Json& step : stored_.at("steps")) {
    check_interrupt();
    reader.add_step(step);
  }
  reader.add_outputs(stored_.at("output"));
  reader.finish();
}

std::vector<const nn::Module*> Program::called_layers(const nn::Module& owner) const {
  std::vector<const nn::Module*> out;
  for (const Step& step : steps_) {
    const Operand& first = step.arguments.front();
    if (first.source != Operand::Source::member) continue;
    if (const auto* layer = member_at(owner, first.path).module) out.push_back(layer->get());
  }
  return out;
}

}  // namespace spiraltorch::detail
