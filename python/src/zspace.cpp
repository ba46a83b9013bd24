#include <limits>
#include <spiraltorch/base/error.hpp>
#include <spiraltorch/base/text.hpp>
#include <spiraltorch/zspace/hypergrad.hpp>
#include <spiraltorch/zspace/ngram_encoder.hpp>
#include <spiraltorch/zspace/tensor_biome.hpp>

#include "arrays.hpp"
#include "barycenter.hpp"
#include "drawing.hpp"
#include "objects.hpp"
#include "sequences.hpp"
#include "stored.hpp"

using st::Tensor;

namespace {

// UTF-8 of a str; lone surrogates are invalid Unicode, not a codec's error.
std::string utf8(const char* op, nb::handle text) {
  if (!PyUnicode_Check(text.ptr())) {
    raise_type_error("[", op, "] text: expected a str");
  }
  return utf8_bytes(op, "text", text);
}

void bind_topos(nb::module_& m) {
  nb::class_<st::OpenTopos>(m, "OpenTopos", "A numeric guard: bounds on values, sizes and depth.")
      .def(nb::init<double, double, double, std::int64_t, std::int64_t>(), "curvature"_a,
           "tolerance"_a = 1e-6, "saturation"_a = 1e6, "max_depth"_a = 4096,
           "max_volume"_a = 1048576)
      .def("curvature", &st::OpenTopos::curvature, "The curvature.")
      .def("tolerance", &st::OpenTopos::tolerance, "Tolerance of matching curvatures.")
      .def("saturation", &st::OpenTopos::saturation, "Bound on absolute values.")
      .def("max_depth", &st::OpenTopos::max_depth, "Bound on depth.")
      .def("max_volume", &st::OpenTopos::max_volume, "Bound on entries.")
      .def("guard_tensor", &st::OpenTopos::guard_tensor, "label"_a, "tensor"_a, Unlocked(),
           "Raises for a tensor that is too large or not finite.")
      .def("guard_depth", &st::OpenTopos::guard_depth, "depth"_a, "Raises from max_depth on.")
      .def("saturate_scalar", &st::OpenTopos::saturate_scalar, "value"_a,
           "The value cut to the bound.")
      .def("saturate_tensor", &st::OpenTopos::saturate_tensor, "tensor"_a, Unlocked(),
           "Cuts the elements to the bound, in place.")
      .def("rewrite", &st::OpenTopos::rewrite, "label"_a, "tensor"_a, Unlocked(),
           "Returns a copy with the elements clipped to the saturation. Raises as guard_tensor "
           "does.")
      .def("__repr__", &st::OpenTopos::repr);
}

st::CanopyMode canopy_mode(const std::string& mode) {
  return parse_option<st::CanopyMode>(
      "canopy", "mode", mode, {{"mean", st::CanopyMode::mean}, {"gyro", st::CanopyMode::gyro}});
}

// Biomes and tapes change, so their methods keep the interpreter's lock: threads take turns.
void bind_biome(nb::module_& m) {
  nb::class_<st::TensorBiome> c(m, "TensorBiome", "A weighted list of equally shaped tensors.");
  def_drawing(c, "An SVG image of the first two columns of each tensor and of the canopy.");
  c.def(nb::init<st::OpenTopos, bool>(), "topos"_a, "points"_a = false)
      .def("absorb", &st::TensorBiome::absorb, "label"_a, "tensor"_a, "Absorbs with weight 1.")
      .def("absorb_weighted", &st::TensorBiome::absorb_weighted, "label"_a, "tensor"_a, "weight"_a,
           "Stores a copy of the tensor under a label, with its entries clipped to the guard's "
           "saturation.")
      .def(
          "canopy",
          [](const st::TensorBiome& b, const std::string& mode) {
            return b.canopy(canopy_mode(mode));
          },
          "mode"_a = "mean", "Weighted mean, or with 'gyro' row by row the gyromidpoint.")
      .def("stack", &st::TensorBiome::stack, "All tensors below each other.")
      .def("topos", &st::TensorBiome::topos, "The guard.")
      .def("points", &st::TensorBiome::points, "Whether it was made for points of the ball.")
      .def("labels", by_ref(&st::TensorBiome::labels), "Labels in order.")
      .def("weights", by_ref(&st::TensorBiome::weights), "Weights in order.")
      .def("shoots", &st::TensorBiome::shoots, "Copies of the tensors.")
      .def("total_weight", &st::TensorBiome::total_weight, "Sum of the weights.")
      .def("len", &st::TensorBiome::len, "Number of tensors.")
      .def("__len__", &st::TensorBiome::len)
      .def("is_empty", &st::TensorBiome::is_empty, "Whether there is none.")
      .def("clear", &st::TensorBiome::clear, "Forgets all, and the shape.")
      .def("__repr__", &st::TensorBiome::repr);
}

// The pieces of a Python iterable, fetched under the interpreter lock.
Tensor encode_stream(const st::LanguageWaveEncoder& encoder,
                     Given<"collections.abc.Iterable[str]"> chunks, std::int64_t window,
                     std::int64_t hop, std::optional<std::int64_t> dim) {
  const bool is_whole = PyUnicode_Check(chunks.ptr()) != 0;
  const nb::iterator end = nb::iterator::sentinel();
  nb::iterator next = is_whole ? nb::iter(nb::make_tuple(chunks))
                               : nb::iter(column_items("encode_stream", "chunks", chunks));
  return encoder.encode_stream(
      [&]() -> std::optional<std::string> {
        if (next == end) return {};
        std::string piece = utf8("encode_stream", *next);
        ++next;
        return piece;
      },
      window, hop, dim);
}

std::vector<std::string> texts_of(const char* op, nb::handle texts) {
  if (PySequence_Check(texts.ptr()) == 0 || PyUnicode_Check(texts.ptr())) {
    raise_type_error("[", op, "] texts: expected a sequence of str");
  }
  std::vector<std::string> out;
  for (nb::handle text : column_items(op, "texts", texts)) out.push_back(utf8(op, text));
  return out;
}

// What all encoders do, with the class's own word on its points.
template <class Encoder, class... Bases>
void def_encoding(nb::class_<Encoder, Bases...>& c, const char* points) {
  c.def("curvature", [](const Encoder& e) { return e.curvature(); }, "The curvature.");
  c.def(
      "encode_z_space",
      [](const Encoder& e, GivenText text, std::optional<std::int64_t> dim) {
        const std::string bytes = utf8("encode_z_space", text);
        const Unlock unlock;
        return e.encode_z_space(bytes, dim);
      },
      "text"_a, "dim"_a = nb::none(), points);
  c.def(
      "encode_many",
      [](const Encoder& e, GivenTexts texts, std::optional<std::int64_t> dim) {
        const std::vector<std::string> all = texts_of("encode_many", texts);
        const Unlock unlock;
        return e.encode_many(all, dim);
      },
      "texts"_a, "dim"_a = nb::none(), "The individual results, computed in parallel.");
}

void bind_encoders(nb::module_& m) {
  using st::TextEncoder;
  nb::class_<TextEncoder> c(m, "TextEncoder",
                            "What turns a text into a point of Z-space: NgramEncoder by its words, "
                            "LanguageWaveEncoder by its rhythm.");
  def_encoding(c, "(1, dim) point of the ball.");
  c.def("dim", &TextEncoder::dim,
        "Numbers of a point where a call names none; None where they depend on the text.");
  c.def(
      "encode_rows",
      [](const TextEncoder& e, GivenTexts texts, std::optional<std::int64_t> dim) {
        const std::vector<std::string> all = texts_of("encode_rows", texts);
        const Unlock unlock;
        return e.encode_rows(all, dim);
      },
      "texts"_a, "dim"_a = nb::none(), "The points of many texts as the rows of one tensor.");
  c.def(
      "view",
      [](const TextEncoder& e, GivenPath path, GivenTexts texts) {
        const std::string file = path_of(path);
        const std::vector<std::string> all = texts_of("view", texts);
        const Unlock unlock;
        e.view(file, all);
      },
      "path"_a, "texts"_a,
      "Draws how close each two of up to 100 texts are, as squares from white (nothing in common) "
      "to blue (the same direction from the origin), into an SVG file.");
  c.def("__repr__", [](const TextEncoder& e) { return e.repr(); });
}

void bind_wave_encoder(nb::module_& m) {
  using Encoder = st::LanguageWaveEncoder;
  nb::class_<Encoder, st::TextEncoder> c(
      m, "LanguageWaveEncoder",
      "Text to a point of Z-space by the Fourier transform of its code points: a spectrum, good at "
      "a text's record width and rhythm. NgramEncoder goes by the words.");
  c.def(nb::init<double, double>(), "curvature"_a, "temperature"_a);
  def_encoding(c, "(1, 2n) point of the ball, or its first dim coordinates.");
  c.def("temperature", &Encoder::temperature, "Scale of the samples.");
  c.def(
      "encode_wave",
      [](const Encoder& e, GivenText text) {
        const std::string bytes = utf8("encode_wave", text);
        const Unlock unlock;
        return e.encode_wave(bytes);
      },
      "text"_a, "(1, n) discrete Fourier transform of the text's samples.");
  c.def("encode_stream", encode_stream, "chunks"_a, "window"_a, "hop"_a, "dim"_a = nb::none(),
        "(frames, 2·window) short-time spectra of a text that arrives in pieces.");
}

void bind_ngram_encoder(nb::module_& m) {
  using Encoder = st::NgramEncoder;
  using Counts = std::vector<std::pair<std::uint64_t, std::int64_t>>;
  using State = std::tuple<std::int64_t, double, std::int64_t, Counts>;
  nb::class_<Encoder, st::TextEncoder>(
      m, "NgramEncoder",
      "Text to a point of Z-space by its groups of 2 to 4 letters: texts that share words, or are "
      "spelt alike, are close together. With texts, rare groups count more.\n\n"
      ">>> NgramEncoder(256).encode_rows(['Coffee Makers', 'cofee maker']).shape()\n"
      "(2, 256)")
      .def(
          "__init__",
          [](Encoder* self, std::int64_t dim, double curvature, GivenTexts texts) {
            std::vector<std::string> all;
            if (!texts.is_none()) all = texts_of("NgramEncoder", texts);
            const Unlock unlock;
            new (self) Encoder(dim, curvature, all);
          },
          "dim"_a, "curvature"_a = -1.0, "texts"_a = nb::none())
      .def(
          "encode",
          [](const Encoder& e, GivenText text) {
            const std::string bytes = utf8("encode", text);
            const Unlock unlock;
            return e.encode(bytes);
          },
          "text"_a, "The text as a Euclidean row of norm 1: (1, dim).")
      .def("__getstate__",
           [](const Encoder& e) {
             const st::NgramFrequencies found = e.frequencies();
             return State(*e.dim(), e.curvature(), found.texts,
                          Counts(found.counts.begin(), found.counts.end()));
           })
      .def("__setstate__", [](Encoder& self, const State& state) {
        const auto& [dim, curvature, texts, counts] = state;
        new (&self) Encoder(
            Encoder::from_frequencies(dim, curvature, {texts, {counts.begin(), counts.end()}}));
      });
}

// Curvature, rim (1 on the hyperboloid), base rate, rate, guard, gradient, three flags that are
// unused, the stages of each target, the count of steps, which pickles of 0.7.0 lack, and the three
// members of `TapeUse`. Pickles up to 0.9.0 lack all three, and those of 0.10.0 the last.
using UnusedFlags = std::tuple<bool, bool, bool>;
template <class... Later>
using TapeState = std::tuple<double, double, double, double, st::OpenTopos, st::Tensor, UnusedFlags,
                             std::vector<std::vector<st::Tensor>>, Later...>;
using WholeTapeState = TapeState<std::int64_t, bool, std::int64_t, double>;
constexpr double kNotStored = std::numeric_limits<double>::infinity();

WholeTapeState tape_state(const st::Hypergrad& given) {
  const st::Hypergrad tape = given;  // whose gradient of few rows stays one
  const st::detail::TapeUse use = st::detail::use_of(tape);
  return {tape.curvature(),  st::rim_of(tape.manifold()),
          tape.base_rate(),  tape.learning_rate(),
          tape.topos(),      tape.buffer().to(st::DeviceId{}),
          UnusedFlags{},     tape.targets(),
          tape.step_count(), use.is_unsaturated,
          use.recent_steps,  use.largest_gradient};
}

void set_tape_state(st::Hypergrad& self, const WholeTapeState& state) {
  const auto& [curvature, rim, base_rate, rate, topos, gradient, unused, targets, count,
               is_unsaturated, recent_steps, largest_gradient] = state;
  const auto [rows, cols] = gradient.shape();
  st::Hypergrad tape = curvature == 0.0 ? st::Hypergrad::euclidean(1.0, rows, cols, topos)
                                        : st::Hypergrad(curvature, 1.0, rows, cols, topos);
  if (curvature != 0.0) {
    rim == 1.0 ? tape.set_hyperboloid(st::Lorentz(curvature))
               : tape.set_ball(st::PoincareBall(curvature, rim));
  }
  tape.schedule_rate(base_rate, rate);
  tape.set_step_count(count);
  const double usual = st::detail::use_of(tape).largest_gradient;  // for this count
  st::detail::set_use(tape, {is_unsaturated, recent_steps,
                             largest_gradient == kNotStored ? usual : largest_gradient});

  // A pickle has no device, so the tape follows the first tensor that it gets.
  if (gradient.abs().max().item() != 0) {
    tape.accumulate_wave(gradient);
    st::detail::release_device(tape);
  }
  for (const std::vector<st::Tensor>& densities : targets) {
    std::vector<st::BarycenterIntermediate> stages(densities.size());
    for (std::size_t i = 0; i < stages.size(); ++i) {
      stages[i].density = densities[i];
    }
    tape.accumulate_barycenter_path(stages);
  }
  new (&self) st::Hypergrad(std::move(tape));
}

using GivenStages = Given<
    "collections.abc.Sequence[BarycenterIntermediate] | ZSpaceBarycenter | dict[str, typing.Any]">;

void bind_tape(nb::module_& m) {
  using st::Hypergrad;
  nb::class_<Hypergrad>(m, "Hypergrad",
                        "Accumulates Euclidean differentials and steps inside the Poincaré ball.")
      .def(nb::init<double, double, std::int64_t, std::int64_t, std::optional<st::OpenTopos>>(),
           "curvature"_a, "learning_rate"_a, "rows"_a, "cols"_a, "topos"_a = nb::none())
      .def_static("euclidean", &Hypergrad::euclidean, "learning_rate"_a, "rows"_a, "cols"_a,
                  "topos"_a = nb::none(), "A Euclidean tape, whose apply is a plain gradient step.")
      .def("curvature", &Hypergrad::curvature, "The curvature; 0 in Euclidean space.")
      .def_prop_ro("manifold", &Hypergrad::manifold, "Euclidean(), a PoincareBall or a Lorentz.")
      .def("learning_rate", &Hypergrad::learning_rate, "Step size.")
      .def(
          "shape", [](const Hypergrad& h) { return std::pair(h.shape().rows, h.shape().cols); },
          "(rows, cols).")
      .def("gradient", &Hypergrad::gradient, "Flat row-major copy of the buffer.")
      .def("topos", &Hypergrad::topos, "The guard.")
      .def("reset", &Hypergrad::reset, "Empties the buffer.")
      .def("scale_learning_rate", &Hypergrad::scale_learning_rate, "factor"_a,
           "Multiplies the step size.")
      .def("set_learning_rate", &Hypergrad::set_learning_rate, "rate"_a,
           "Sets the step size, which may be 0.")
      .def("step_count", &Hypergrad::step_count,
           "The number of steps that this tape has taken. The bound of the default step falls with "
           "it.")
      .def("set_step_count", &Hypergrad::set_step_count, "count"_a,
           "Sets the number of steps taken to count.")
      .def("accumulate_wave", &Hypergrad::accumulate_wave, "tensor"_a,
           "Adds a Euclidean differential.")
      .def("accumulate_complex_wave", &Hypergrad::accumulate_complex_wave, "wave"_a,
           "The same with a complex wave (r, c) on a tape (r, 2c).")
      .def("accumulate_pair", &Hypergrad::accumulate_pair, "prediction"_a, "target"_a,
           "Adds prediction - target, the gradient of half their squared distance.")
      .def(
          "accumulate_barycenter_path",
          [](Hypergrad& h, GivenStages list) {
            const auto stages = stages_of(list);
            h.accumulate_barycenter_path(stages);
          },
          "intermediates"_a,
          "Makes apply move the weights towards a barycenter, by way of its stages. "
          "`intermediates` are these stages, or the barycenter itself.")
      .def(
          "absorb_text",
          [](Hypergrad& h, const st::TextEncoder& e, GivenText text) {
            h.absorb_text(e, utf8("absorb_text", text));
          },
          "encoder"_a, "text"_a, "Adds the text's point: apply then moves away from it.")
      .def(
          "approach_text",
          [](Hypergrad& h, const st::TextEncoder& e, GivenText text) {
            h.approach_text(e, utf8("approach_text", text));
          },
          "encoder"_a, "text"_a, "Makes apply move the weights towards the text's point.")
      .def("apply", &Hypergrad::apply, "weights"_a,
           "Takes a Riemannian gradient step of the weights in place, then one step towards all "
           "targets, whose order does not matter: n targets together cover 1 - (1 - rate)**n of "
           "the way to their mean. Empties the buffer and drops the targets. This is the plain "
           "step: to train a model in your own loop, call `ModuleTrainer.apply_step`.")
      .def("__getstate__", tape_state)
      .def("__setstate__", set_tape_state)
      .def("__setstate__",
           [](Hypergrad& self, const TapeState<std::int64_t, bool, std::int64_t>& state) {
             set_tape_state(self, std::tuple_cat(state, std::tuple(kNotStored)));
           })
      .def("__setstate__",
           [](Hypergrad& self, const TapeState<std::int64_t>& state) {
             set_tape_state(self, std::tuple_cat(state, std::tuple(false, 0, kNotStored)));
           })
      .def("__setstate__",
           [](Hypergrad& self, const TapeState<>& state) {
             set_tape_state(self, std::tuple_cat(state, std::tuple(0, false, 0, kNotStored)));
           })
      .def("__copy__", [](const Hypergrad& tape) { return tape; })
      .def(
          "__deepcopy__", [](const Hypergrad& tape, GivenMemo) { return tape; }, "memo"_a)
      .def("__repr__", &Hypergrad::repr);
}

}  // namespace

void bind_zspace(nb::module_& m) {
  bind_topos(m);
  bind_biome(m);
  bind_encoders(m);
  bind_wave_encoder(m);
  bind_ngram_encoder(m);
  bind_barycenter(m);
  bind_tape(m);
}
