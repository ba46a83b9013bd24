// Runs a program.
#include <algorithm>
#include <bit>
#include <cstdlib>
#include <iterator>
#include <utility>

#include "base/shown.hpp"
#include "base/type.hpp"
#include "nn/recorded/program.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/vectors.hpp"
#include "spiraltorch/ops/compare.hpp"
#include "spiraltorch/ops/indices.hpp"
#include "spiraltorch/ops/kv_cache.hpp"
#include "spiraltorch/tensor/dimensions.hpp"

namespace spiraltorch::detail {
namespace {

std::string with_article(std::size_t type) {
  return text(type == 1 ? "an " : "a ", kTensorClasses.at(type));
}

// Loaders and arrays give row numbers and truth values as tensors, and samplers give row numbers as
// index tensors. Other inputs stay as they are.
void convert(AnyTensor& input, std::size_t type) {
  const auto* tensor = std::get_if<Tensor>(&input);
  if (tensor != nullptr && type == 1) {
    input = ops::to_indices(*tensor);
  } else if (tensor != nullptr && type == 2) {
    const Mask mask = ops::not_equal(*tensor, Tensor(1, 1, {.device = tensor->device()}));
    if (ops::equal(*tensor, mask.to_tensor(tensor->device())).all()) input = mask;
  } else if (input.index() == 1 && type == 0) {
    input = ops::to_tensor(std::get<IndexTensor>(input));
  }
}

// Calls a function that changes a tensor, an index tensor or a mask.
template <class Change>
void change_dense(AnyTensor& value, const Change& change) {
  std::visit(
      [&]<class T>(T& x) {
        if constexpr (!std::is_same_v<T, SparseMatrix>) change(x);
      },
      value);
}

// Returns the sizes with which a program takes an input. C++ gives a row or a column for a vector,
// and a vector is one row of a matrix. Programs on matrices read each sample as a row.
Sizes sizes_for_program(std::string_view name, std::size_t place, const Sizes& given, int ndim,
                        bool has_axes) {
  if (given.ndim() == ndim) return given;
  const std::int64_t count = given.numel();
  const bool is_line = given.ndim() < 2 || (given.ndim() == 2 && std::ranges::contains(given, 1));
  if (ndim < 2 && is_line && (ndim == 1 || count == 1)) return ndim == 1 ? Sizes{count} : Sizes();
  if (ndim == 2 && given.ndim() < 2) return {1, count};
  if (ndim == 2 && !has_axes) return {given[0], given.product(1, given.ndim())};
  fail(Errc::shape_mismatch, name,
       text("input ", place, ": got shape ", to_text(given), ", expected ",
            ndim == 0   ? "a number"
            : ndim == 1 ? "a vector"
                        : text(ndim, " axes"),
            ", as in the example that the model was saved with"));
}

// Returns the device for constants: that of the model's weights, or else of its input.
DeviceId device_of_run(const nn::Module& owner, const std::vector<AnyTensor>& inputs) {
  if (const Tensor* weight = ModuleParts::first_parameter(owner)) return weight->device();
  for (const AnyTensor& input : inputs) {
    if (const auto* tensor = std::get_if<Tensor>(&input)) return tensor->device();
    if (const auto* sparse = std::get_if<SparseMatrix>(&input)) return sparse->device();
  }
  return default_device();
}

[[noreturn]] void refuse_member(const Operand& operand) {
  fail(Errc::invalid_value, "RecordedModule",
       text("the recorded forward uses '", shown(operand.path.back()),
            "', which was removed or replaced by another kind of object"));
}

}  // namespace

Sizes sizes_of_any(const AnyTensor& x) {
  const auto sizes = []<class T>(const T& own) {
    if constexpr (std::is_same_v<T, SparseMatrix>) {
      return Sizes(own.shape());
    } else {
      return sizes_of(own);
    }
  };
  return std::visit(sizes, x);
}

Member member_at(const nn::Module& owner, std::span<const std::string> path) {
  Member found;
  const nn::Module* holder = &owner;
  for (const std::string& name : path) {
    if (holder == nullptr) return {};
    found = ModuleParts::member(*holder, name);
    holder = found.module != nullptr ? found.module->get() : nullptr;
  }
  return found;
}

StepCall::StepCall(const Program& program, const nn::Module& owner,
                   const std::vector<AnyTensor>& values)
    : owner_(owner),
      values_(values),
      device_(device_of_run(owner, values)),
      constants_(program.constants_on(device_)) {}

AnyTensor StepCall::any(const Operand& operand) const {
  return operand.source == Operand::Source::member ? tensor(operand) : held(operand);
}

const Tensor& StepCall::tensor(const Operand& operand) const {
  if (operand.source != Operand::Source::member) return std::get<Tensor>(held(operand));
  const Tensor* member = member_at(owner_, operand.path).tensor;
  if (member == nullptr) refuse_member(operand);
  return *member;
}

IndexTensor StepCall::indices(std::size_t i) const {
  return is(i, "tensor") ? ops::to_indices(tensor(i)) : std::get<IndexTensor>(held(arguments[i]));
}

nn::Module& StepCall::layer(std::size_t i) const {
  if (arguments[i].layer != nullptr) return *arguments[i].layer;
  const nn::ModulePtr* module = member_at(owner_, arguments[i].path).module;
  if (module == nullptr) refuse_member(arguments[i]);
  return **module;
}

nn::AnyManifold StepCall::manifold(std::size_t i) const {
  if (arguments[i].source == Operand::Source::literal) {
    return std::visit([](const auto& fixed) { return nn::AnyManifold(fixed); },
                      arguments[i].manifold);
  }
  // The program's owner keeps the module alive, so a non-owning pointer suffices.
  nn::Module* module = &layer(i);
  if (auto* ball = find_type<nn::LearnableBall>(module)) {
    return std::shared_ptr<nn::LearnableBall>(nn::ModulePtr(), ball);
  }
  auto* hyperboloid = find_type<nn::LearnableLorentz>(module);
  if (hyperboloid == nullptr) refuse_member(arguments[i]);
  return std::shared_ptr<nn::LearnableLorentz>(nn::ModulePtr(), hyperboloid);
}

std::optional<double> StepCall::number(const Operand& operand) const {
  if (operand.source != Operand::Source::literal) {
    const std::int64_t bits = integer(operand).value_or(0);
    return operand.types.front() == "int" ? static_cast<double>(bits) : std::bit_cast<double>(bits);
  }
  const Json& value = operand.literal;
  if (value.is_string()) return std::strtod(value.string().c_str(), nullptr);
  return value.is_null() ? std::nullopt : std::optional(value.get<double>());
}

std::optional<std::int64_t> StepCall::integer(const Operand& operand) const {
  if (operand.source != Operand::Source::literal) {
    return std::get<IndexTensor>(held(operand)).item();
  }
  const Json& value = operand.literal;
  return value.is_null() ? std::nullopt : std::optional(value.get<std::int64_t>());
}

const std::vector<AnyTensor>& Program::constants_on(DeviceId device) const {
  if (device.is_cpu() || constants_.empty()) return constants_;
  const auto find = [&]() -> const std::vector<AnyTensor>* {
    const std::lock_guard lock(uploading_);
    const auto found = std::ranges::find(uploaded_, device, [](auto& pair) { return pair.first; });
    return found != uploaded_.end() ? &found->second : nullptr;
  };
  if (const auto* known = find()) return *known;

  // An upload may run Python's signal handlers, so no lock is held during it.
  std::vector<AnyTensor> copies = constants_;
  for (AnyTensor& copy : copies) {
    std::visit(
        [device](auto& x) {
          if constexpr (requires { x.to(device); }) x = x.to(device);
        },
        copy);
  }
  const std::lock_guard lock(uploading_);
  return uploaded_.emplace_back(device, std::move(copies)).second;
}

bool Program::check_inputs(std::string_view name, std::vector<AnyTensor>& inputs) const {
  if (inputs.size() != inputs_.size()) {
    fail(Errc::invalid_value, name,
         text("inputs: got ", inputs.size(), ", expected ", inputs_.size()));
  }
  require(!refuses_cache_ || KVCache::active() == nullptr, Errc::unsupported, name,
          "its forward has a parameter `cache`, and was recorded without a cache. Remove that "
          "parameter and save the model again: layers and nn.positions find the cache themselves");

  bool is_one_row = false;
  for (std::size_t i = 0; i < inputs.size(); ++i) {
    const auto& [type, fixed] = inputs_[i];
    AnyTensor& input = inputs[i];
    const int ndim = static_cast<int>(fixed.size());
    const bool has_axes = version_ >= kFirstVersionWithAxes;
    const Sizes given = sizes_of_any(input);
    const Sizes sizes = sizes_for_program(name, i, given, ndim, has_axes);
    is_one_row = is_one_row || (ndim == 2 && given.ndim() == 1);
    change_dense(input, [&](auto& x) {
      x = relabelled(std::move(x), has_axes ? sizes : Sizes(sizes.matrix()));
    });
    convert(input, type);
    if (input.index() != type) {
      fail(Errc::invalid_value, name,
           text("input ", i, ": got ", with_article(input.index()), ", expected ",
                with_article(type)));
    }

    Sizes expected = sizes;
    for (int axis = 0; axis < ndim; ++axis) {
      expected[axis] = fixed[static_cast<std::size_t>(axis)].value_or(sizes[axis]);
    }
    if (sizes == expected) continue;
    fail(Errc::shape_mismatch, name,
         text("input ", i, ": got shape ", to_text(sizes), ", expected ", to_text(expected),
              ", because forward reads the shape of a tensor and was recorded with this size"));
  }
  return is_one_row;
}

// A model that read a vector as one row returns its one row as a vector, as any layer does.
void Program::prepare_output(AnyTensor& output, bool is_one_row) const {
  change_dense(output, [&](auto& x) {
    if (version_ < kFirstVersionWithAxes && x.ndim() == 1) x = with_ndim(std::move(x), 2);
    const bool is_row = ndim_of(x) == 2 && x.rows() == 1;
    if (x.ndim() == 1 || (is_one_row && is_row)) x = flat_column(std::move(x));
  });
}

void Program::run_steps(StepCall& call, std::vector<AnyTensor>& values) const {
  std::optional<MatrixProgramScope> on_matrices;
  if (version_ < kFirstVersionWithAxes) on_matrices.emplace();
  for (const Step& step : steps_) {
    call.arguments = step.arguments;
    values.push_back(step.operation->run(call));
    if (!on_matrices) change_dense(values.back(), [](auto& x) { x = as_vector(std::move(x)); });
    std::ranges::move(call.further, std::back_inserter(values));
    call.further.clear();
    for (const std::size_t value : step.released) values[value].emplace<Tensor>();
  }
}

std::vector<AnyTensor> Program::run(std::string_view name, const nn::Module& owner,
                                    std::vector<AnyTensor> values) const {
  const bool is_one_row = check_inputs(name, values);
  values.reserve(value_count_);
  StepCall call(*this, owner, values);
  run_steps(call, values);

  std::vector<AnyTensor> out;
  out.reserve(outputs_.size());
  for (const Operand& output : outputs_) out.push_back(values[output.index]);
  for (AnyTensor& output : out) prepare_output(output, is_one_row);
  return out;
}

Tensor Program::forward(std::string_view name, const nn::Module& owner, const Tensor& input) const {
  if (inputs_.size() != 1 || outputs_.size() != 1 || outputs_[0].types.front() != "tensor") {
    fail(Errc::unsupported, name,
         text("a model of ", inputs_.size(), " inputs and ", outputs_.size(),
              " outputs was used where one Tensor must give one Tensor. Call it directly, in C++ "
              "with nn::call"));
  }
  std::vector<AnyTensor> values;
  values.reserve(value_count_);
  values.emplace_back(input);
  const bool is_one_row = check_inputs(name, values);
  StepCall call(*this, owner, values);
  run_steps(call, values);
  AnyTensor& output = values[outputs_[0].index];
  prepare_output(output, is_one_row);
  return std::get<Tensor>(std::move(output));
}

}  // namespace spiraltorch::detail
