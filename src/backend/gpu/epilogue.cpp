// The bias, activation, dropout and residual sum that follow a product, in one pass over memory.
#include <algorithm>
#include <array>
#include <optional>
#include <string>

#include "backend/gpu/kernels.hpp"
#include "backend/gpu/parts.hpp"
#include "backend/gpu/temporary.hpp"
#include "backend/gpu/wgsl.hpp"
#include "runtime/epilogue_kernels.hpp"
#include "spiraltorch/base/text.hpp"

namespace spiraltorch::gpu {
namespace {

// A workgroup of epilogue.wgsl, and the elements that it covers.
constexpr std::int64_t kEpilogueThreads = 256, kBandRows = 128, kTileCols = 32;

// The shader for one activation. Its address must not change.
class EpilogueShader : NonCopyable {
 public:
  EpilogueShader(std::string_view value, std::string_view gradient)
      : functions_(text("fn activate(a: f32) -> f32 { return ", value, "; }\n",
                        "fn slope(a: f32, b: f32) -> f32 { return ", gradient, "; }\n")),
        shader_{"epilogue",
                {wgsl::bits, wgsl::math, wgsl::philox_words, functions_, wgsl::epilogue}} {}
  EpilogueShader(OpId value, OpId gradient)
      : EpilogueShader(expression_of(value), expression_of(gradient)) {}
  [[nodiscard]] const Shader& get() const { return shader_; }

 private:
  std::string functions_;
  Shader shader_;
};

const Shader& epilogue_shader(std::optional<OpId> activation) {
  static const EpilogueShader identity("a", "b");
  static const EpilogueShader relu(OpId::relu, OpId::relu_grad);
  static const EpilogueShader gelu(OpId::gelu, OpId::gelu_grad);
  static const EpilogueShader gelu_tanh(OpId::gelu_tanh, OpId::gelu_tanh_grad);
  static const EpilogueShader silu(OpId::silu, OpId::silu_grad);
  if (!activation) {
    return identity.get();
  }
  if (activation == OpId::relu || activation == OpId::silu) {
    return (activation == OpId::relu ? relu : silu).get();
  }
  return (activation == OpId::gelu ? gelu : gelu_tanh).get();
}

bool epilogue_takes(const KernelOperand& x) {
  return x.size() > 0 && x.cols % 4 == 0 &&
         fits_whole(Device::get(x.buffer->device(), "linear"), x);
}

template <bool kIsGradient>
void run_epilogue(const EpilogueKernels::Operands& with, const EpilogueCall& call) {
  const KernelOperand& out = *with.out;
  const std::int64_t bands = ceil_div(out.rows, kBandRows), tiles = ceil_div(out.cols, kTileCols);
  std::optional<Temporary> of_bands;
  if (with.sums != nullptr && bands > 1) {
    of_bands.emplace(out, Shape{bands, out.cols});
  }

  Task task(Device::get(out.buffer->device(), "linear"), epilogue_shader(call.activation),
            {{"WG", kEpilogueThreads},
             {"GRAD", kIsGradient},
             {"BIAS", with.bias != nullptr},
             {"ACTIVATION", call.activation.has_value()},
             {"DROPOUT", call.dropout.has_value()},
             {"OTHER", with.other != nullptr},
             {"SUMS", with.sums != nullptr}});
  for (const KernelOperand* given :
       {with.x, with.bias, with.other, with.out, of_bands ? &of_bands->operand : with.sums}) {
    task.bind(given != nullptr ? *given : out);
  }
  const DropoutCall dropout = call.dropout.value_or(DropoutCall{});
  task.u(out.rows).u(out.cols / 4).u(tiles).u(bands * tiles);
  task.u(dropout.seed).u(dropout.seed >> 32U).u(dropout.block).u(dropout.block >> 32U);
  task.u(dropout.threshold).f(dropout.scale).f(0.0).run(static_cast<std::uint64_t>(bands * tiles));
  if (of_bands) {
    run_op(OpId::sum, {of_bands->operand}, {*with.sums}, {0});
  }
}

}  // namespace

void offer_epilogue(DeviceType type) {
  offer_of<EpilogueKernels>(type) = {epilogue_takes, run_epilogue<false>, run_epilogue<true>};
}

}  // namespace spiraltorch::gpu
