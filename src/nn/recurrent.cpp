#include "spiraltorch/nn/recurrent.hpp"

#include <cmath>
#include <utility>
#include <vector>

#include "base/type.hpp"
#include "nn/coordinates.hpp"
#include "nn/init.hpp"
#include "ops/attention_parts.hpp"
#include "ops/recurrence.hpp"
#include "spiraltorch/base/error.hpp"
#include "spiraltorch/base/text.hpp"
#include "spiraltorch/nn/linear.hpp"
#include "spiraltorch/nn/regularise.hpp"
#include "spiraltorch/ops/axes.hpp"
#include "spiraltorch/ops/creation.hpp"
#include "spiraltorch/ops/kv_cache.hpp"

namespace spiraltorch::nn {
namespace {

constexpr std::int64_t kMostRecurrentLayers = 1024;

std::string part_name(std::string_view map, std::int64_t layer, std::int64_t direction) {
  return text(map, "_l", layer, direction == 0 ? "" : "_reverse");
}

// All first values lie within 1/√hidden_size.
Linear map_to_gates(std::int64_t inputs, std::int64_t gates, std::int64_t width, bool has_bias) {
  const double bound = 1 / std::sqrt(static_cast<double>(width));
  Linear out(inputs, gates,
             {.bias = has_bias, .gain = bound * std::sqrt(static_cast<double>(inputs))});
  if (!has_bias) return out;
  const Parameter bias(symmetric(1, gates, bound));
  out.share_parameter("linear::bias", bias);
  mark_as_initial(bias);
  return out;
}

}  // namespace

RecurrentLayer::RecurrentLayer(bool is_lstm, std::int64_t input_size, std::int64_t hidden_size,
                               RecurrentOptions options)
    : is_lstm_(is_lstm), input_size_(input_size), hidden_size_(hidden_size), options_(options) {
  check_size(kind(), "input_size", input_size);
  check_size(kind(), "hidden_size", hidden_size);
  check_shape(kind(), hidden_size, hidden_size);
  if (options.num_layers < 1 || options.num_layers > kMostRecurrentLayers) {
    fail(Errc::invalid_value, kind(),
         text("num_layers: got ", options.num_layers, ", expected from 1 to ",
              kMostRecurrentLayers));
  }
  check_dropout(kind(), "dropout", options.dropout);

  for (std::int64_t layer = 0; layer < options.num_layers; ++layer) {
    const std::int64_t inputs = layer == 0 ? input_size : directions() * hidden_size;
    for (std::int64_t direction = 0; direction < directions(); ++direction) {
      register_module(part_name("ih", layer, direction),
                      map_to_gates(inputs, gates(), hidden_size, options.bias));
      register_module(part_name("hh", layer, direction),
                      map_to_gates(hidden_size, gates(), hidden_size, options.bias));
    }
  }
  if (options.dropout > 0) register_module("between", Dropout(options.dropout));
  need_modules();
}

Sequences RecurrentLayer::sequences_of(const Tensor& input) const {
  check_not_moved_from();
  require(KVCache::active() == nullptr, Errc::invalid_value, kind(),
          "a KVCache does not hold its state: pass the state of the last call instead");
  if (input.ndim() > 2 && !options_.batch_first) {
    fail(Errc::shape_mismatch, kind(),
         text("input: got ", to_text(input.sizes()), ", whose first axis may be the batch or the ",
              "time. Create the layer with batch_first=True, and give it (B, T, D)"));
  }
  check_tokens(kind(), input, input_size_);
  const bool is_step = input.ndim() == 3 && input.sizes()[1] == 1;
  return is_step && detail::surrounding_sequences() == nullptr ? Sequences::uniform(input.rows(), 1)
                                                               : Sequences::of(kind(), input);
}

// Returns the rows of the hidden states and then of the cell states, for each layer and direction.
Tensor RecurrentLayer::joined_states(const RecurrentState& given, const Tensor& input,
                                     std::int64_t count) const {
  require(is_lstm_ || !given.cell, Errc::invalid_value, kind(), "it has no cell state");
  const Sizes sizes{options_.num_layers * directions(), count, hidden_size_};
  const auto checked = [&](const std::optional<Tensor>& state) {
    if (!state) return ops::zeros(sizes, {.requires_grad = false, .device = input.device()});
    if (state->sizes() == sizes) return *state;
    fail(Errc::shape_mismatch, kind(),
         text("state: got ", to_text(state->sizes()), ", expected ", to_text(sizes),
              ", which is (num_layers × directions, sequences, hidden_size)"));
  };
  return is_lstm_ ? ops::cat({checked(given.hidden), checked(given.cell)}, 1)
                  : checked(given.hidden);
}

RecurrentResult RecurrentLayer::run(const Tensor& input, const RecurrentState& initial) const {
  const Sequences sequences = sequences_of(input);
  std::vector<Tensor> states = ops::unbind(joined_states(initial, input, sequences.count()));

  // Runs one direction of a layer, and replaces its state.
  const auto pass = [&](const Tensor& rows, std::int64_t layer, std::int64_t direction) {
    const ModulePtr part = get_submodule(part_name("hh", layer, direction));
    const auto* of_hidden = exact_type<Linear>(*part);
    const Tensor of_input = (*get_submodule(part_name("ih", layer, direction)))(rows);
    require(of_hidden != nullptr && of_hidden->weight().shape() == Shape{hidden_size_, gates()} &&
                of_input.shape() == Shape{rows.rows(), gates()},
            Errc::shape_mismatch, kind(), "a part was replaced by another kind or size of layer");

    Tensor& state = states[static_cast<std::size_t>(layer * directions() + direction)];
    const Tensor bias = of_hidden->bias() ? Tensor(*of_hidden->bias()) : Tensor();
    ops::RecurrenceResult found = ops::recurrence(
        {is_lstm_, direction == 1, of_input, of_hidden->weight(), bias, state}, sequences);
    state = std::move(found.state);
    return found.output;
  };

  Tensor rows = detail::folded(input);
  for (std::int64_t layer = 0; layer < options_.num_layers; ++layer) {
    if (layer > 0 && options_.dropout > 0) rows = (*get_submodule("between"))(rows);
    Tensor ahead = pass(rows, layer, 0);
    rows = options_.bidirectional ? ops::cat({ahead, pass(rows, layer, 1)}, 1) : std::move(ahead);
  }

  const std::vector<Tensor> last = ops::split(ops::stack(states), sequences.count(), 1);
  return {detail::unfolded(std::move(rows), input.sizes()),
          {last.front(), is_lstm_ ? std::optional(last.back()) : std::nullopt}};
}

std::string RecurrentLayer::repr() const {
  const RecurrentOptions& o = options_;
  return text(kind(), "(", input_size_, ", ", hidden_size_,
              o.num_layers == 1 ? "" : text(", num_layers=", o.num_layers),
              o.bias ? "" : ", bias=False", o.batch_first ? ", batch_first=True" : "",
              o.dropout == 0 ? "" : text(", dropout=", o.dropout),
              o.bidirectional ? ", bidirectional=True" : "", ")");
}

}  // namespace spiraltorch::nn
