"""Help texts of sessions, and of the tapes, barycenters, traces and plans that they create."""

from .. import _core

_core.SpiralSession.__doc__ = """Holds a device, a curvature and learning rates.

A session creates the objects that use these settings: tapes (`hypergrad`), barycenters
(`barycenter`), traces (`trace`), trainers (`trainer`), trimmed losses (`roundtable`) and top-k
plans (`plan`). Inside `with session:`, new tensors and layers are created on its device.

Parameters
----------
device : str, optional
    'cpu', 'gpu', 'cuda', 'hip', 'wgpu' or 'mps'. The default, 'auto', is the first GPU, or else
    the CPU. A missing device is replaced by the CPU, with a warning.
curvature : float, default -1.0
    The negative curvature of the Poincare ball, whose radius is 1 / sqrt(-curvature). Layers do
    not take it from the session, so give them the same one.
hyper_learning_rate : float, default 0.05
    The learning rate of tapes. The default step stays within its bound at any rate.
fallback_learning_rate : float, optional
    If given, parameters without a tape take plain SGD steps at this rate.
entropy_weight : float, default 0.1
    Smooths geometric barycenters, and more so if their weights are small. The barycenter of
    (0.9, 0.1) and itself is then (0.89, 0.11). With 0, the default of `z_space_barycenter`, it is
    (0.9, 0.1). Transport barycenters ignore it.
beta_j : float, default 0.0
    The factor of `coupling`.
topos : OpenTopos, optional
    The guard of tapes and traces. The default one refuses gradients that are not finite, and
    clips them at 1e6. The tapes of a model that takes the default step are not clipped.
coupling : Tensor, optional
    Says how much the differences between a barycenter's densities count; see
    `z_space_barycenter`. It changes the density only with `reweight=True`. Differences are then
    capped at the smallest one plus 30 / beta_j, so that a remote outlier does not decide between
    the other densities.
seed : int, optional
    Calls `manual_seed` once. All sessions share that generator, so the last seed applies. Runs
    without a seed repeat too.
strict : bool, default False
    Whether a missing device is an error.
default_step : bool, default True
    Whether its trainers take the default step, which adapts its length, or else plain SGD steps.

Attributes
----------
device, requested_device : str
    The device that computes, and the one that you asked for.
hyper_learning_rate, fallback_learning_rate, entropy_weight, beta_j, coupling
    The arguments of these names. `curvature()` and `topos()` are methods.

Notes
-----
`prepare_module` moves a module to the device, and attaches a tape to each parameter. Points get
tapes of their manifold, and ordinary weights get Euclidean ones. Each call makes new tapes, and
drops the gradients that no step has used yet. To evaluate on another device without disturbing
the training, build a second model there and call its `load_state_dict`. A copy of a model has no
tapes.

Examples
--------
>>> import spiraltorch as st
>>> session = st.SpiralSession(device="cpu", curvature=-1.0)
>>> mean = session.barycenter([st.Tensor([[0.7, 0.3]]), st.Tensor([[0.2, 0.8]])])
>>> tape, point = session.hypergrad(1, 2), st.Tensor(1, 2)
>>> for _ in range(300):
...     session.align_hypergrad(tape, mean)
...     tape.apply(point)
>>> [round(value, 2) for value in point.data()]
[0.44, 0.56]
"""

_core.SpiralSessionBuilder.__doc__ = """Collects the settings of a `SpiralSession` one by one.

Its methods have the names of the arguments of `SpiralSession`, which describes them. Each changes
the builder and returns it, and `build` checks the settings and creates the session. `topos_guard`
takes an `OpenTopos`, and `topos` takes the arguments of one.

`session.builder()` starts from the settings of a session. These include its seed, so `build`
seeds the random generator again.

Parameters
----------
device : str, optional
    The session's device. The default is the first GPU, or else the CPU.

Examples
--------
>>> import spiraltorch as st
>>> session = st.SpiralSessionBuilder("cpu").curvature(-0.5).hyper_learning_rate(0.1).build()
>>> faster = session.builder().hyper_learning_rate(0.2).build()
>>> faster.curvature(), faster.hyper_learning_rate
(-0.5, 0.2)
"""

_core.Hypergrad.__doc__ = """A tape, which collects gradients and takes Riemannian SGD steps.

It moves a tensor whose rows are points of the Poincare ball, and keeps them inside. First give it
gradients or targets, and then call `apply(weights)`. That changes the weights in place, and
empties the tape.

- `accumulate_wave` adds a Euclidean gradient, and `accumulate_pair` adds prediction - target.
- `approach_text` and `accumulate_barycenter_path` set a target. `apply` then covers a fraction of
  the remaining distance that equals the learning rate. Set the target again before each step.
- `absorb_text` adds a text's point as a gradient, which moves the weights *away* from the text.

Parameters
----------
curvature : float
    The negative curvature of the ball. `Hypergrad.euclidean` makes a tape for ordinary weights.
learning_rate : float
    The positive size of a step, which `set_learning_rate` changes.
rows, cols : int
    The shape of the tensor that the tape moves.
topos : OpenTopos, optional
    The guard of values and sizes. The default one clips the gradient at 1e6.

Attributes
----------
shape : tuple of int
    (rows, cols).
manifold : PoincareBall, Lorentz or nn.Euclidean
    The space in which the tape steps.

Notes
-----
A row of the weights that lies outside the ball is projected to its boundary. `x[0]` is a copy, so
`apply(x[0])` leaves `x` unchanged.

A barycenter can be reached only if it lies inside the ball, which a curvature above -1 ensures.
A tensor that starts on the path to a barycenter passes through its stages. Any other heads straight
for the barycenter, so a tape also follows one that changes. The stages are skipped too if the tape
holds a gradient or another target.

`apply` first takes the step of the gradient, and then moves towards the targets. These count
equally, in any order. Each of n targets proposes to cover 1 - (1 - learning_rate) ** n of its
distance, and the tensor takes the mean of these moves.

A text, or a one-row target of `accumulate_pair`, is not repeated for each row. It fills the tape
row after row, and is cut or padded with zeros.

The buffer is allocated with the first gradient and freed by the step, so the tapes of frozen
parameters cost no memory. If a batch reads at most a quarter of a table's rows, the tape holds
only these, and a step costs as much as they do. `gradient()` still returns the whole matrix.
Reading the parameter's `grad` makes that step a dense one.

Copies and pickles keep the gradient, the targets and the `step_count()`, and so do checkpoints.
Training clears a model's tapes, so call `apply` first. While one thread trains, others may read
and copy the tape. In C++, call `buffer()` and `targets()` on such a copy, because the references
that they return are not guarded.

Examples
--------
>>> import spiraltorch as st
>>> point, target = st.Tensor([[0.1, 0.2]]), st.Tensor([[0.5, -0.4]])
>>> tape = st.Hypergrad(-1.0, 0.5, 1, 2)
>>> for _ in range(200):
...     tape.accumulate_pair(point, target)
...     tape.apply(point)
>>> [round(value, 2) for value in point.data()]
[0.5, -0.4]
"""

_core.OpenTopos.__doc__ = """A numeric guard, which bounds values and sizes.

Tapes, biomes, traces and projectors check their inputs with one. It rejects tensors that are too
large or not finite, and clips large values. It does not check that rows lie inside the ball: use
`PoincareBall.project` for that. The limits cannot change, and each has a method of its name.

Parameters
----------
curvature : float
    The negative curvature of the ball that the guarded objects use.
tolerance : float, default 1e-6
    Two curvatures a and b match if |a - b| <= tolerance * max(1, |a|, |b|).
saturation : float, default 1e6
    Values are clipped to the range from -saturation to saturation.
max_depth : int, default 4096
    A text that a tape reads must have fewer characters than this.
max_volume : int, default 1048576
    The largest number of elements in a tensor.

Examples
--------
>>> import spiraltorch as st
>>> topos = st.OpenTopos(-1.0, saturation=10.0)
>>> topos.rewrite("readings", st.Tensor([[3.0, -500.0]])).tolist()
[[3.0, -10.0]]
"""

_core.TensorBiome.__doc__ = """A list of labelled, weighted tensors of one shape.

`absorb` and `absorb_weighted` add a copy of a tensor, which is called a *shoot*. `canopy` returns
the weighted mean of the shoots, and `stack` concatenates their rows. Neither has a gradient.
`labels()`, `weights()` and `shoots()` list the contents, and `view(path)` draws them.

Parameters
----------
topos : OpenTopos
    The guard that checks and clips each tensor.
points : bool, default False
    Whether the rows are points of the ball of the topos' curvature. If so,
    `ZSpaceProjector.reimport_biome` returns their hyperbolic mean, `canopy("gyro")`. Otherwise it
    maps the ordinary mean into the ball, as a tangent vector.

Examples
--------
>>> import spiraltorch as st
>>> biome = st.TensorBiome(st.OpenTopos(-1.0))
>>> biome.absorb("monday", st.Tensor([[0.0, 4.0]]))
>>> biome.absorb_weighted("tuesday", st.Tensor([[4.0, 0.0]]), weight=3.0)
>>> biome.canopy().tolist(), biome.stack().shape
([[3.0, 1.0]], (2, 2))
"""

_core.LanguageWaveEncoder.__doc__ = """Encodes a text by the Fourier transform of its characters.

It detects periodic structure, such as the width of records. It does not compare meaning, and texts
of equal length are close whatever they say. Use `NgramEncoder` to compare spelling.

For a text of n characters, `encode_wave` returns the complex (1, n) spectrum, and `encode_z_space`
a (1, 2n) point of the ball. With `dim`, the point is cut or padded with zeros to that width.
`encode_rows` returns a tensor with a row for each of several texts.

Parameters
----------
curvature : float
    The negative curvature of the ball.
temperature : float
    A positive factor of the signal. A smaller one gives points nearer to the origin.

Examples
--------
>>> import spiraltorch as st
>>> encoder = st.LanguageWaveEncoder(-1.0, 0.5)
>>> encoder.encode_wave("spiral").shape, encoder.encode_z_space("spiral").shape
((1, 6), (1, 12))
>>> encoder.encode_rows(["spiral", "torch"], dim=8).shape
(2, 8)
"""

_core.NgramEncoder.__doc__ = """Encodes a text by hashing its groups of 2 to 4 characters.

Texts that share words, or are spelt alike, get close points. Synonyms such as "sofa" and "couch"
do not. `encode_z_space` returns a point of the ball, `encode_rows` a row for each of several
texts, and `encode` a Euclidean unit vector.

Case is ignored, and white space is collapsed. Accents matter and Unicode is not normalised, so
normalise texts first. Encodings are identical across machines and releases.

Parameters
----------
dim : int
    The number of columns. Use 256 for nearest neighbours, and 4,096 for class centroids and
    linear models.
curvature : float, default -1.0
    The negative curvature of the ball.
texts : sequence of str, optional
    Groups that are rare in these texts get more weight, which suits comparing topics. To recreate
    the encoder, pass the same texts again.

Examples
--------
>>> import spiraltorch as st
>>> encoder, names = st.NgramEncoder(256), ["Tea Kettles", "Coffee Makers"]
>>> typed = encoder.encode_z_space("cofee maker")
>>> names[st.PoincareBall().dist_matrix(typed, encoder.encode_rows(names)).argmin().item()]
'Coffee Makers'
"""

_core.ZSpaceBarycenter.__doc__ = """The weighted average of densities, such as histograms or images.

`SpiralSession.barycenter` returns it, and `z_space_barycenter` describes the arguments. To move a
tensor towards it, pass it to `SpiralSession.align_hypergrad`. `view(path)` draws it.

Attributes
----------
density : Tensor
    The barycenter. It has the shape of the densities, sums to 1, and has no gradient.
objective : float
    The minimised value, kl_energy - entropy_weight * entropy + coupling_energy.
kl_energy, entropy, coupling_energy : float
    The parts of the objective.
weights : list of float
    The weights of the densities, after any reweighting.
effective_weight : float
    The sum of the weights and the entropy weight.

Notes
-----
A geometric barycenter combines the densities cell by cell, and is 0 wherever one of positive
weight is. A transport barycenter moves the mass, by a method that depends on the cells:

- One row or column is solved exactly, with cells as evenly filled intervals. `kl_energy` is
  measured before the result is binned into cells.
- An image uses entropic transport and deconvolution, or an exact plan for a few single cells.
  Details of one cell survive, and mass between cells is shared among them.
- With `positions`, entropic transport is refined until the objective is within 1% of the optimum.

For images and `positions`, `kl_energy` is within 1% of the returned density's energy, or on a grid
within 0.001 squared steps per unit of weight. It can be too low for large, noisy images whose
mass moves by less than a cell. The energies and stages of transport are computed when they are
first read, which can take longer than the density.

Examples
--------
>>> import spiraltorch as st
>>> left, right = st.Tensor([[1.0, 0.0, 0.0]]), st.Tensor([[0.0, 0.0, 1.0]])
>>> result = st.SpiralSession("cpu").barycenter([left, right], mode="transport")
>>> result.density.tolist(), round(result.kl_energy, 3)
([[0.0, 1.0, 0.0]], 2.0)
"""

_core.BarycenterIntermediate.__doc__ = """One of five stages on the path to a barycenter.

`ZSpaceBarycenter.intermediates()` returns them, and `Hypergrad.accumulate_barycenter_path` takes
them. Their objectives do not increase, and the last stage is the barycenter.

At the interpolation a, a geometric stage is (1 - a) * mean + a * barycenter. The mean is the
weighted mean of the densities, on the cells where the barycenter is positive. A stage of transport
is the barycenter for weights that move linearly from (1, 0, ...) to the given ones.

Attributes
----------
interpolation : float
    The position on the path: 0, 0.25, 0.5, 0.75 or 1.
density : Tensor
    The density of this stage.
kl_energy, entropy, objective : float
    As in `ZSpaceBarycenter`, for this density.

Examples
--------
>>> import spiraltorch as st
>>> densities = [st.Tensor([[0.9, 0.1]]), st.Tensor([[0.3, 0.7]])]
>>> stages = st.SpiralSession("cpu").barycenter(densities).intermediates()
>>> [stage.interpolation for stage in stages]
[0.0, 0.25, 0.5, 0.75, 1.0]
>>> stages[-1].objective < stages[0].objective
True
"""

_core.SpiralDifferentialTrace.__doc__ = """Explains a model's output by integrated gradients.

`SpiralSession.trace(seed)` creates a trace for the input `seed`. The trace evaluates a model along
a path from a baseline to each row of the seed, and attributes the change in the output to the
columns (Sundararajan, Taly and Yan 2017). `resonate()` returns the `DifferentialResonance`.

The following methods change the trace and return it. To branch it, call `copy.copy` first.

- `via(model)` appends a module, a function or a matrix. To explain probabilities, append
  `via(nn.Softmax())` too. `output` is the column to explain, by default the largest in each row.
- `compared_with(reference)` sets the baseline, such as the mean of the training data. The default
  is zero. A trace through matrices alone computes contributions only after this call.
- `deform(generator, direction)` extends the path beyond the seed, along a geodesic of the ball.
  The seed, the baseline and the tower must then lie inside the ball.
- `with_barycenter` and `with_infinity` set a barycenter and reference tensors (the *tower*), from
  which the path's distances are measured. `with_barycenter_from` computes that barycenter with the
  session's settings, and `with_barycenter_with` does so with another coupling.

Attributes
----------
sot_plan : SoT3DPlan or None
    The spiral whose radii space the path's steps, as from `trace(seed, sot={"steps": 64})`. That
    dict may also have a `spacing`. Without a spiral, the path has 32 equal steps.

Notes
-----
A trace does not change a module's gradients, mode or buffers. Dropout is off, as in `predict`.
If the model has a `PoincareBatchNorm`, call `model.eval()` first.

`resonate_with_hypergrad(tape)` resonates, and makes the barycenter the tape's target. The other
parts do not affect the tape. `objective_gradient` returns the gradient, with respect to the seed,
of a weighted sum at the end of the path. Its terms are the explained `output`, the distance from
the `barycenter` and the distances from the `tower`, and each weight is 1 by default.

Examples
--------
>>> import spiraltorch as st
>>> def price(x):
...     return 3 * x[:, :1] + x[:, 1:] ** 2
>>> trace = st.SpiralSession("cpu").trace(st.Tensor([[1.0, 2.0]])).via(price)
>>> [round(value, 2) for value in trace.resonate().contributions().data()]
[3.0, 4.0]
"""

_core.DifferentialResonance.__doc__ = """The result of a `SpiralDifferentialTrace`.

`contributions()` attributes the change in the model's output to the input's columns, and
`view(path)` draws them. The other methods describe the four parts of the trace:

- The *flow* is the path: `path_points`, `path_positions`, `homotopy_flow` and `commutator`.
- The *functor* is the model: `path_answers`, `functor_value` and `functor_linearisation`.
- The *barycenter* is a reference density: `path_barycenter_distances` and `recursive_objective`.
- The *tower* has the reference tensors of `with_infinity`: `path_tower_distances`,
  `infinity_projection` and `infinity_energy`.

Distances are hyperbolic if the path has deformations, and otherwise Euclidean.

Notes
-----
Contributions are relative to the baseline. They do not predict the effect of changing one column
alone.

Each row of contributions sums to the change in the output within 0.001, and `unexplained()` is the
largest residual. It is larger for discontinuous models, and for outputs in the thousands.

If a model mixes rows, as attention does, the contributions explain the sum of all rows' outputs.
To explain one row, make the model return only that row.

Examples
--------
>>> import spiraltorch as st
>>> trace = st.SpiralSession("cpu").trace(st.Tensor([[3.0, 2.0]]))
>>> result = trace.compared_with([[1.0, 1.0]]).via(st.Tensor([[10.0], [-1.0]])).resonate()
>>> result.functor_value().item(), [round(value) for value in result.contributions().data()]
(28.0, [20, -1])
"""

_core.SoT3DPlan.__doc__ = """A sequence of points on a spiral, each turned by the golden angle.

`sot.generate_plan` creates it. With `spacing="hyperbolic"` the points cover a hyperbolic disk
evenly, which suits initial points, anchors, or a search from near to far. `as_points` returns them
as points of the Poincare disk, `as_tensor` as rows of (x, y, height), and `steps` with all details.
`view(path)` draws them.

Attributes
----------
total_steps : int
    The number n of steps.
spacing : {'log', 'vogel', 'hyperbolic'}
    The rule for the radius of step i, with a = base_radius. 'log' gives a * exp(radial_growth * i).
    'vogel' gives a * sqrt(i + 1), so that steps cover equal areas of the plane. 'hyperbolic' gives
    2 * asinh(sqrt((i + 0.5) / n) * sinh(a / 2)), so that they cover equal areas of the disk.
base_radius, radial_growth : float
    The numbers of that rule.
base_height, meso_gain, micro_gain : float
    The rise of the height, and its swings within the blocks that `SoT3DStep` describes.

Notes
-----
`as_points` measures distances in units of the ball's `radius()`, so the coverage is even for any
curvature. Steps farther than 12.2 from the origin are clipped. To avoid that, pass `radius`, the
distance of the outermost step.

To move a point a of the disk to the centre, apply (z - a) / (1 - z * a.conjugate()) to the points
as a `ComplexTensor`.

`grow_biome` returns a biome of points for a hyperbolic plan, or with `only_points=True`. Otherwise
the biome also has angles, phases and gains, which are meant for `stack` rather than for averaging.

Examples
--------
>>> import spiraltorch as st
>>> plan = st.sot.generate_plan(100, base_radius=3.0, spacing="hyperbolic")
>>> radii = st.PoincareBall().dist(plan.as_points(), st.Tensor(1, 2))
>>> radii.shape, round(radii.max().item(), 1)
((100,), 3.0)
"""

_core.SoT3DStep.__doc__ = """One step of a spiral plan, as `SoT3DPlan.steps()` returns it.

The steps are grouped into *macro* blocks of Fibonacci lengths. These are divided into *meso*
blocks of tribonacci lengths, and those into *micro* blocks of tetranacci lengths. The blocks shape
the height, and do not affect x and y.

Attributes
----------
index : int
    The number of the step, from 0.
angle, radius, x, y, height : float
    Its polar and Cartesian coordinates.
macro_index, macro_length, macro_position, macro_phase, macro_reflection
    Its macro block, and its place in that block. Meso and micro blocks have the same attributes.

Examples
--------
>>> import spiraltorch as st
>>> steps = st.sot.generate_plan(7, spacing="vogel").steps()
>>> steps[3].radius, [step.macro_index for step in steps]
(2.0, [0, 1, 2, 2, 3, 3, 3])
"""

_core.MacroSummary.__doc__ = """One macro block of a spiral plan, which `SoT3DStep` explains.

`SoT3DPlan.macro_summaries()` returns them.

Attributes
----------
index, start, length, reflection_step : int
    The block's number, its first step, its number of steps, and its last step.
ideal_length : int
    Its Fibonacci number. Only the last block may be shorter.
height_gain, mean_curvature : float
    The rise over the block, and the mean curvature of the spiral in it.

Examples
--------
>>> import spiraltorch as st
>>> [(block.length, block.ideal_length) for block in st.sot.generate_plan(6).macro_summaries()]
[(1, 1), (1, 1), (2, 2), (2, 3)]
"""

_core.ZSpaceProjector.__doc__ = """A layer that maps features into the Poincare ball, or back.

It checks its input with the guard, scales it down until no entry exceeds the guard's saturation,
and applies the exponential map at the origin. `encode_text`, `project_spiral` and `reimport_biome`
map texts, spiral plans and biomes into the ball.

Parameters
----------
topos : OpenTopos
    The guard, which also gives the curvature. In a layer, its `max_volume` limits each row and not
    the batch.
encoder : TextEncoder
    The encoder of `encode_text`. It must have the same curvature.
scale : float, optional
    Multiplies the rows before the map. The default is 1/sqrt(columns), which suits normalised rows.
    Scaled rows with a norm far above 1 end up near the boundary, where neighbourhoods are lost.
inverse : bool, default False
    Whether the layer maps points back to features. It undoes a projector of the same scale.

Notes
-----
For a hyperbolic plan, or with `radius`, `project_spiral` returns the plan's `as_points` with a
third column of zeros. Otherwise it maps (x, y, height) as tangent vectors. Without a `scale`, a
spiral or a biome shrinks as a whole until no point is further than 4 from the origin, at curvature
-1.

Examples
--------
>>> import spiraltorch as st
>>> topos, encoder = st.OpenTopos(-1.0), st.LanguageWaveEncoder(-1.0, 0.5)
>>> points = st.nn.ZSpaceProjector(topos, encoder, scale=0.1)(st.Tensor([[3.0, 4.0]]))
>>> back = st.nn.ZSpaceProjector(topos, encoder, scale=0.1, inverse=True)
>>> round(points.norm().item(), 2), [round(value, 2) for value in back(points).data()]
(0.46, [3.0, 4.0])
"""

_core.RankPlan.__doc__ = """Describes how a top-k, mid-k or bottom-k selection will run.

`plan`, `plan_topk` and `SpiralSession.plan` create it, and `rank(plan, x)` runs it. The planner
measures nothing: it applies the first rule that fits the problem and the device. `explain()` gives
its reasons, `replace` changes its choice, and `to_dict` and `from_dict` store the plan.

A plan is valid for one kind, shape and k. It needs a device with the capabilities that it was made
for, which include the number of threads. A selection without `plan=` uses a cache of the last
1,024 plans.

Attributes
----------
kind, rows, cols, k
    The problem. With `choice`, they are also the keys of the plan as a read-only mapping.
choice : mapping
    The settings of the kernel, such as 'workgroup' and 'tile'.
algorithm : str
    The chosen algorithm. `rejected` lists the earlier candidates, each with its reason.
workspace_bytes : int
    The size of the one buffer of scratch memory.
simulated : bool
    Whether the device is absent, so that the plan was made from a template and cannot run.
provenance : {'rule', 'tuned', 'override'}
    Whether a rule, `spiraltorch tune` or `replace` chose the algorithm.

Examples
--------
>>> import spiraltorch as st
>>> plan = st.plan_topk(rows=1, cols=4, k=2, device="cpu")
>>> plan["kind"], plan.k, plan.simulated
('topk', 2, False)
>>> st.rank(plan, st.Tensor([[1.0, 9.0, 4.0, 7.0]])).values.tolist()
[[9.0, 7.0]]
"""

_core.RankResult.__doc__ = """The elements that `topk`, `midk`, `bottomk` or `rank` has selected.

It unpacks as (values, indices). If NaN leaves a row fewer than k candidates, the remaining slots
hold NaN (with the bits 0x7FC00000) and the index -1.

Attributes
----------
values : Tensor of shape (rows, k)
    The selected elements, which are differentiable.
indices : IndexTensor of shape (rows, k)
    Their columns, as int32, or as int64 from 2**31 columns on.
plan : RankPlan
    The plan that ran.
trace : tuple of Launch
    The kernel launches, which equal `plan.lower(sorted, nan)`.

Examples
--------
>>> import spiraltorch as st
>>> values, indices = st.bottomk(st.Tensor([[5.0, float("nan"), 2.0]]), 3)
>>> values.tolist(), indices.tolist()
([[2.0, 5.0, nan]], [[2, 0, -1]])
"""

_core.Launch.__doc__ = """One kernel launch of a `RankPlan`, as `RankPlan.lower()` lists them.

Attributes
----------
kernel : str
    The name of the kernel.
grid, block, shared_bytes
    On a GPU, the numbers of workgroups, and the threads and the shared memory of each.
tasks, threads : int
    On the CPU, the number of tasks, and of the threads that run them.

Examples
--------
>>> import spiraltorch as st
>>> plan = st.plan_topk(rows=1, cols=100, k=2, device="cpu")
>>> [(launch.tasks, launch.threads) for launch in plan.lower()]
[(1, 1)]
"""
