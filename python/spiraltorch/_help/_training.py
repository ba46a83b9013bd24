"""Help texts of tensors, layers, optimisers, loaders and trainers."""

from .. import _core

_core.Tensor.__doc__ = """A float32 number, vector or matrix with automatic differentiation.

`Tensor(data)` converts a number, a list or an array. `Tensor(rows, cols)` is a matrix of zeros, and
`Tensor(rows, cols, data)` copies a flat sequence. Each row of a matrix is a point or a sample.
Shapes follow NumPy, except that a vector (n,) beside a column (n, 1) is refused.

Parameters
----------
rows, cols : int
    The shape. Both must be positive, although a selection may be empty.
data : sequence or array, optional
    With a shape, rows * cols numbers in row-major order. Without one, a number, a list, or an
    array that supports DLPack, the buffer protocol or NumPy's array interface. The masked elements
    of a masked array become NaN.
copy : bool, optional
    By default a writable, aligned, C-contiguous float32 array is shared, and any other is copied.
    True always copies, and False raises an error instead of copying.
requires_grad : bool, default False
    Whether operations on the tensor are recorded, so that `backward()` fills its `grad`.
device : str, optional
    By default the device of the innermost `with session:` block, or else the CPU.

Attributes
----------
shape : tuple of int
    (), (n,) or (rows, cols). `shape()` returns the same.
grad : Tensor or None
    The sum of the gradients of all backward passes since `zero_grad()`.
T : Tensor
    A transposed copy.

Notes
-----
Slices, `T` and `reshape` behave as copies, so write `x[0, 0] = 7`; `x[0][0] = 7` is refused.
`clone()` copies a tensor, whereas `copy.copy` shares its memory.

With `dim`, `max` and `min` return values and indices, and with NumPy's `axis` only values. They
give the gradient to the first of equal elements, whereas `amax` and `amin` share it. The sum and
the norm of an empty tensor are 0, and its mean is NaN.

An element `x[i, j]` is a float, unless it is tracked. Use `x[i, j].item()` for logging.

Examples
--------
>>> import spiraltorch as st
>>> x = st.Tensor(2, 2, [1.0, 2.0, 3.0, 4.0], requires_grad=True)
>>> (x * x).sum().backward()
>>> x.grad.tolist()
[[2.0, 4.0], [6.0, 8.0]]
"""

_core.ComplexTensor.__doc__ = """A complex64 matrix, such as the spectrum of a text.

It has arithmetic, `matmul`, `sum`, `conj`, `real`, `imag`, `abs` and `angle`, but no gradients.
`transpose()` and `T` transpose it without conjugation. `to_tensor` and `from_tensor` convert to and
from a `Tensor` in which real and imaginary parts alternate.

Parameters
----------
rows, cols : int
    The shape.
data : sequence, optional
    rows * cols complex numbers or (real, imaginary) pairs, in row-major order. The default is
    zeros.
device : str, optional
    By default the device of the innermost `with session:` block, or else the CPU.

Attributes
----------
shape : tuple of int
    (), (n,) or (rows, cols). `shape()` returns the same.

Examples
--------
>>> import spiraltorch as st
>>> z = st.ComplexTensor(1, 2, [3 + 4j, 1j])
>>> z.abs().tolist(), z.to_tensor().tolist()
([[5.0, 1.0]], [[3.0, 4.0, 0.0, 1.0]])
"""

_core.Module.__doc__ = """The base class of layers and models.

A subclass calls `super().__init__()` first, and defines `forward`. Parameters and modules are
registered when you assign them to attributes. Those in a plain list, tuple or dict are neither
trained nor saved, so use a `ModuleList`. Built-in layers cannot be subclassed.

Calling a module passes its `args` and `kwargs` to `forward`, and activates a `cache=`, if given.

Attributes
----------
training : bool
    The mode, which `train()` and `eval()` set recursively. A subclass may override `train(mode)`,
    which trainers call too.

Notes
-----
A layer named L has the parameters `L::weight` and `L::bias`. A parent module adds the prefix
`attribute.`, and the entries of a `ModuleList` are named 0, 1 and so on.

A layer may occur several times, and its parameters count once. `copy.deepcopy` preserves such
sharing within a model.

Initial weights are drawn from the generator of `manual_seed` in the order of construction, so a
seed gives the same model in Python and C++. Hyperbolic layers between points of equal dimension
start near the identity, so that deep stacks pass their input on.

`load` and `load_state_dict` need matching names, but a state without any buffers leaves the buffers
unchanged. A name may have or lack its position in a `Sequential`, if that is unambiguous. With
`strict=False` they load what matches, so several files can each fill a part. With `prefix`, they
load only the names with that prefix, and strip it. `load` rounds other float types to float32 if
`cast` is true.

`fit` keeps a part in evaluation mode if you called `eval()` on that part. If you called it on the
whole model, or the model comes from `nn.open`, `fit` puts all of it into training mode.

A `PoincareBatchNorm` whose parameters are both frozen uses its running statistics, and leaves them
unchanged. If it has none yet, it follows its batches until you load some. One optimiser can serve
before and after unfreezing, because Adam counts the steps of each parameter.

Examples
--------
>>> import spiraltorch as st
>>> class Block(st.nn.Module):
...     def __init__(self):
...         super().__init__()
...         self.inner = st.nn.Linear(4, 4)
...
...     def forward(self, x):
...         return x + self.inner(x).tanh()
>>> list(Block().state_dict())
['inner.linear::weight', 'inner.linear::bias']
"""

_core.Parameter.__doc__ = """A trainable tensor that belongs to a manifold.

Optimisers and tapes keep its rows on that manifold.

Parameters
----------
tensor : Tensor or array
    The initial values, which are copied. Rows on a ball are projected into it, now and on loading.
manifold : nn.Euclidean, PoincareBall or Lorentz, optional
    The space of each row. The default is Euclidean.
requires_grad : bool, default True
    False freezes the parameter.

Attributes
----------
tape : Hypergrad or None
    If a tape is attached, each backward pass adds the gradient to it, and `grad` reads its buffer.

Examples
--------
>>> import spiraltorch as st
>>> points = st.nn.Parameter(st.Tensor([[3.0, 4.0]]), st.PoincareBall())
>>> points.norm().item() < 1
True
"""

_core.Linear.__doc__ = """A fully connected layer, which computes input @ weight + bias.

Parameters
----------
input_dim, output_dim : int
    The columns of the input and of the result.
name : str, default 'linear'
    The prefix of the parameters' names in `state_dict`.
bias : bool, default True
    Whether a bias is added.
init : {'kaiming', 'xavier', 'zeros'}, default 'kaiming'
    'kaiming' draws weights uniformly within gain / sqrt(input_dim), as PyTorch does. 'xavier' draws
    them within gain * sqrt(6 / (input_dim + output_dim)), with a bias of zeros.
gain : float, default 1.0
    Scales the initial weights. A deep stack with ReLU trains better with 6 ** 0.5.

Attributes
----------
weight : Parameter of shape (input_dim, output_dim)
    It is the transpose of PyTorch's weight.
bias : Parameter of shape (1, output_dim), or None

Examples
--------
>>> import spiraltorch as st
>>> layer = st.nn.Linear(4, 2, name="head")
>>> layer(st.Tensor(8, 4)).shape, list(layer.state_dict())
((8, 2), ['head::weight', 'head::bias'])
"""

_core.Sequential.__doc__ = """Runs layers in order, each on the result of the one before.

It can be indexed and iterated like a list.

Parameters
----------
layers, *more : Module or callable
    The layers, as one list or as separate arguments. A layer may be a plain function of a tensor,
    but the parameters that such a function uses are not trained.

Notes
-----
If the layers have distinct names, their parameters keep these names, so adding a uniquely named
layer renames nothing. Otherwise each name is prefixed with the layer's position.

Examples
--------
>>> import spiraltorch as st
>>> model = st.nn.Sequential(st.nn.Linear(4, 8), st.nn.ReLU(), st.nn.Linear(8, 2), abs)
>>> model(st.Tensor(5, 4)).shape, model[0].weight.shape
((5, 2), (4, 8))
"""

_core.MeanSquaredError.__doc__ = """The mean of (prediction - target) ** 2 over all elements.

This is the usual loss for regression, and `nn.MSELoss` is another name for it. Call it with a
prediction and a target of one shape, or pass it to a trainer. The result has no axes. If
some targets are outliers, use `nn.Huber`.

Parameters
----------
reduction : {'mean', 'sum', 'none'}, default 'mean'
    'sum' adds the elements' losses, and 'none' returns them all. A trainer needs the mean.

Examples
--------
>>> import spiraltorch as st
>>> st.nn.MeanSquaredError()(st.Tensor([[1.0, 5.0]]), st.Tensor([[1.0, 2.0]])).item()
4.5
"""

_core.PoincareMLR.__doc__ = """Multinomial logistic regression in the ball (Shimizu et al. 2021).

It maps (r, dim) points to (r, classes) logits, which grow with the signed distances to
hyperplanes. They are finite for every finite offset. Train it with `CrossEntropy`.

Parameters
----------
dim, classes : int
    The columns of a point, and the number of classes.
curvature : float, default -1.0
    The negative curvature.
name : str
    The prefix of the parameters' names in `state_dict`.
gain : float, default 1.0
    Scales the initial weights. For points farther than about 6 from the origin, Adam needs 0.25.
rim : float, default 0.99999
    Where points are clipped, as in `PoincareBall`.
logit_scale : float, default 1.0
    Multiplies the logits and divides the initial weights, so that Adam moves the logits that much
    faster. Stored weights need the value that they were trained with.

Examples
--------
>>> import spiraltorch as st
>>> st.nn.PoincareMLR(4, 3)(st.PoincareBall().expmap0(st.Tensor.ones(5, 4))).shape
(5, 3)
"""

_core.SGD.__doc__ = """Stochastic gradient descent, on the manifold of each parameter.

Points move along geodesics (Bonnabel 2013). `RiemannianSGD` is the same optimiser. Without
momentum and decay, a step touches only the rows of an embedding table that have a gradient.

Parameters
----------
params : iterable of Parameter or of dict
    The parameters, or groups such as {"params": ..., "lr": 0.1} with options of their own. A
    parameter may be in only one group.
lr : float, default 0.01
    The learning rate.
momentum : float, default 0.0
    The factor of the previous direction.
weight_decay : float, default 0.0
    Draws the parameters towards the origin.
nesterov : bool, default False
    Whether to use Nesterov's form of momentum.

Examples
--------
>>> import spiraltorch as st
>>> w = st.nn.Parameter(st.Tensor([[1.0]]))
>>> optimizer = st.optim.SGD([w], lr=0.25)
>>> (w * w).backward()
>>> optimizer.step()
>>> w.item()
0.5
"""

_core.Adam.__doc__ = """Adam (Kingma and Ba 2015), on the manifold of each parameter.

Points move along geodesics, with one second moment for each row (Becigneul and Ganea 2019).
`RiemannianAdam` is the same optimiser. `AdamW` has the same arguments, but applies the decay
directly to the parameters, with a default of 0.01.

Parameters
----------
params : iterable of Parameter or of dict
    The parameters, or groups such as {"params": ..., "lr": 0.1} with options of their own. A
    parameter may be in only one group.
lr : float, default 0.001
    The learning rate.
betas : (float, float), default (0.9, 0.999)
    The decay rates of the running means of the gradient and of its square.
eps : float, default 1e-8
    Added to the denominator. GPUs raise it to at least 1e-19.
weight_decay : float, default 0.0
    Draws the parameters towards the origin.
amsgrad : bool, default False
    Whether to divide by the largest second moment so far (Reddi et al. 2018).
lazy : bool, default False
    Whether to update only the rows that have a gradient, as suits an embedding table. The moments
    of the other rows then do not decay, and the count of steps is that of the whole parameter.

Examples
--------
>>> import spiraltorch as st
>>> w = st.nn.Parameter(st.Tensor([[1.0]]))
>>> optimizer = st.optim.Adam([w], lr=0.1)
>>> (w * w).backward()
>>> optimizer.step()
>>> round(w.item(), 3)
0.9
"""

_core.DataLoader.__doc__ = """Yields batches of (input, target) tensors, one epoch for each loop.

The functions of `spiraltorch.dataset` create it, such as `from_vec`, `from_tensors` and
`from_table`. A loader with sample weights yields (input, target, weight).

Methods such as `shuffle`, `batched` and `prefetch` return a new loader that shares the samples.
`shuffle`, `take`, `skip`, `split` and `shard` apply in the order of your calls. A shuffled order
depends only on the seed and the epoch, so each epoch gets another one, and runs repeat.

Attributes
----------
batch_size : int
    The samples in a batch, as `batched` has set it.
epoch : int
    The epoch that the next loop yields. `set_epoch` changes it.
encoding : TableEncoding or None
    How a table's rows became these samples.

Notes
-----
`take` and `skip` select the same samples of a shuffled loader in every epoch.

The function of `map` runs when a sample is read, and may change it in place without changing the
data.

`prefetch` keeps the order. An exception is raised once, at its position, and ends the epoch. The
thread stops when you drop the iterator or call its `close()`.

`holdout` stratifies integer targets, unless more than half of the values or a tenth of the rows
are unique, as in regression. It always stratifies the classes of a table. `stratify` overrides
this choice.

Examples
--------
>>> import spiraltorch as st
>>> samples = [(st.Tensor([[i, i]]), st.Tensor([[2 * i]])) for i in range(5)]
>>> loader = st.dataset.from_vec(samples).shuffle(0).batched(2).prefetch(2)
>>> [inputs.shape for inputs, targets in loader]
[(2, 2), (2, 2), (1, 2)]
"""

_core.ModuleTrainer.__doc__ = """Trains and evaluates modules, and saves checkpoints.

`SpiralSession.trainer()` creates one with the session's settings. `fit` runs several epochs with
validation, and `train_epoch` runs one. In a loop of your own, call `apply_step` after `backward`.
A trainer serves one thread at a time.

Parameters
----------
device : str, optional
    Where batches go if the module has no parameter. Otherwise they go to its parameters.
curvature, hyper_learning_rate : float, default -1.0 and 0.05
    Those of the session. The rate applies to parameters without a tape, since a tape has its own.
fallback_learning_rate : float, optional
    If given, parameters without a tape take plain SGD steps at this rate. Where they take plain
    steps for another reason, it is 0.01.
optimizer : Optimizer, optional
    Updates the parameters. Without one, their tapes do.
scheduler : Scheduler, optional
    Changes the learning rates of the optimiser, or else of the tapes.
clip_norm : float, optional
    The largest norm of all gradients together, with those of the optimiser's other parameters.
default_step : bool, default True
    Whether parameters take the default step, or else plain SGD steps. The default step adapts its
    length, and treats the inputs and targets of `Linear` layers as if they were standardised.
    Steps are also plain with a `clip_norm`.

Attributes
----------
epoch, step : int
    The numbers of finished epochs and batches.
last_stats : EpochStats or None
    The statistics of the last epoch.
last_history : History
    The epochs of the running or the last `fit`, also after an exception.

Notes
-----
A callback of `fit` may have `on_fit_start`, `on_epoch_start`, `on_batch_end`, `on_epoch_end` and
`on_fit_end`. Each receives a state with `trainer`, `module`, `epoch`, `batch`, `stats` and
`validation`. The losses in `stats` are running means. Set the state's `stop` to end the fit.

With two classes, the metrics 'f1', 'precision' and 'recall' refer to class 1. With more, they are
macro averages. The metrics of classes read the output as the loss does, so with `FermiDiracLoss` a
short distance means class 1. A function gets the raw prediction and target of all rows. To
accumulate a score batch by batch, derive from `Metric`.

`predict` leaves the module's mode unchanged. A logit of minus infinity masks its class.

Examples
--------
>>> import spiraltorch as st
>>> x = st.Tensor.randn(64, 1, seed=0)
>>> loader = st.dataset.from_tensors(x, 3 * x).batched(16)
>>> model = st.nn.Linear(1, 1)
>>> trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), lr=0.1))
>>> history = trainer.fit(model, st.nn.MeanSquaredError(), loader, 20, progress=False)
>>> trainer.step, round(model.weight.item(), 2)
(80, 3.0)
"""

_core.EarlyStopping.__doc__ = """Ends a fit when a loss or a metric no longer improves.

Pass it to `ModuleTrainer.fit` as `early_stopping`.

Parameters
----------
patience : int, default 5
    The number of epochs without an improvement after which the fit ends.
min_delta : float, default 0.0
    The change that an improvement must exceed.
restore_best : bool, default True
    Whether the best epoch's parameters and buffers are restored at the end.
monitor : str, optional
    The name of one of the fit's metrics. The default is the mean validation loss, or the training
    loss if there is no validation.
mode : {'auto', 'min', 'max'}, default 'auto'
    'min' if small values are better, and 'max' if large ones are. With 'auto', a built-in metric
    decides, and so does the attribute `higher_is_better` of your own. Any other metric is called
    once on a perfect prediction. If that gives 0, the value nearest to 0 is the best, and otherwise
    the largest.
"""

_core.TableReport.__doc__ = """How a table's model was trained, and its scores on held-out rows.

Attributes
----------
metrics : dict of str to float
    'accuracy', 'balanced_accuracy', 'f1' and 'log_loss', or for regression 'r2' and errors in the
    target's unit. With two classes, 'f1' refers to the second.
baseline : float or None
    For classes, the accuracy of always predicting the most frequent one.
confusion, history
    The confusion matrix of the held-out rows, and the `History` of the training.
"""

_core.RoundtableSchedule.__doc__ = """A trimmed loss, which limits the effect of corrupted targets.

It splits the gradient of the loss into three bands by absolute value, and multiplies each band by
its weight. *Above* has the largest entries, *Beneath* the smallest, and *Here* the rest. Corrupted
targets give the largest gradients, so the weights (0, 1, 1) drop them.

`SpiralSession.roundtable` creates one for the session's device. Pass it to `train_epoch` or `fit`,
and again after resuming, because checkpoints do not store it. The reported loss is not trimmed.

Parameters
----------
rows, cols : int
    The shape of a batch's output. It only sizes `plans`, and does not change the bands.
top_k : int, default 8
    The size of Above. Ties go to the lowest index. It must cover the corrupted rows of every batch.
    With 10% corrupted rows, dropping 20% is better than 5% or 40%.
mid_k : int, default 8
    It only sizes the mid-k plan in `plans`.
bottom_k : int, default 8
    The size of Beneath, which takes the smallest entries that are not Above.
here_tolerance : float, default 1e-5
    Entries of at most this size are always Here.
weights : (float, float, float) or callable, default (1, 1, 1)
    The factors of Above, Here and Beneath, or a function that computes them from each batch's
    `BandEnergy`. The default changes nothing.
device : str, optional
    The device of `plans`.
by : {'entry', 'row'}, default 'entry'
    With 'row', the bands hold whole rows of the output, ordered by their sums of absolute values.
    These are samples, or the tokens of a sequence model. Use 'row' for classification, because the
    true class has the largest entry.

Attributes
----------
plans : tuple of RankPlan
    The top-k, mid-k and bottom-k plans for the shape (rows, cols).

Examples
--------
>>> import spiraltorch as st
>>> schedule = st.SpiralSession("cpu").roundtable(1, 4, top_k=1, bottom_k=1)
>>> [band.data() for band in schedule.split(st.Tensor([[2.0, -50.0, 1.0, 3.0]]))]
[[0.0, -50.0, 0.0, 0.0], [2.0, 0.0, 0.0, 3.0], [0.0, 0.0, 1.0, 0.0]]
"""

_core.BandEnergy.__doc__ = """The sums of a gradient's absolute values in the bands of a roundtable.

`RoundtableSchedule.band_energy` computes them, and `EpochStats.band_energy` has their means over an
epoch. The object unpacks as (above, here, beneath).

Parameters
----------
above, here, beneath : float, default 0.0
    The sums of the largest entries, of the rest, and of the smallest entries. They are also its
    attributes.

Examples
--------
>>> import spiraltorch as st
>>> schedule = st.RoundtableSchedule(1, 4, top_k=1, bottom_k=1, device="cpu")
>>> list(schedule.band_energy(st.Tensor([[2.0, -50.0, 1.0, 3.0]])))
[50.0, 5.0, 1.0]
"""

_core.EpochStats.__doc__ = """The statistics of one training epoch, as `train_epoch` returns them.

The losses are measured while the weights change. For those of the final weights, call
`ModuleTrainer.evaluate`.

Attributes
----------
batches, samples : int
    The numbers of batches and of input rows.
average_loss, mean_loss : float
    The mean of the loss over batches, and over samples. They differ if the last batch is short.
grad_norm : float
    The mean norm of the gradient, before clipping.
band_energy : BandEnergy or None
    The mean energies of the bands, if the epoch had a roundtable schedule.
metrics : dict of str to float
    The metrics that `fit` was asked for.

Notes
-----
`average_loss` leaves out batches in which no row counts. `mean_loss` uses the sample and class
weights. So it does not depend on the batch size, unless label smoothing is combined with a class
of weight 0.

Examples
--------
>>> import spiraltorch as st
>>> session = st.SpiralSession("cpu", default_step=False)
>>> model = session.prepare_module(st.nn.Linear(2, 1, init="zeros"))
>>> batches = [(st.Tensor(4, 2), st.Tensor.full(4, 1, 3.0))]
>>> stats = session.train_epoch(session.trainer(), model, st.nn.MeanSquaredError(), batches)
>>> stats.batches, stats.samples, stats.average_loss
(1, 4, 9.0)
"""

_core.EvalStats.__doc__ = """The statistics of an evaluation, as `ModuleTrainer.evaluate` returns.

Attributes
----------
batches, samples : int
    The numbers of batches and of input rows.
average_loss, mean_loss : float
    The mean of the loss over batches, and over samples. They differ if the last batch is short.
metrics : dict of str to float
    The requested metrics, by name.

Examples
--------
>>> import spiraltorch as st
>>> model = st.nn.Linear(2, 1, init="zeros")
>>> loader = st.dataset.from_tensors(st.Tensor(3, 2), [0.0, 0.0, 3.0]).batched(2)
>>> stats = st.ModuleTrainer().evaluate(model, st.nn.MeanSquaredError(), loader)
>>> stats.average_loss, stats.mean_loss
(4.5, 3.0)
"""

_core.DeviceError.__doc__ = """A device is absent or lost, or operands are on different GPUs.

In strict mode, an operand on the CPU beside one on a GPU also raises it.

If a driver's function failed, the attributes describe that call. Unknown values are None.

Attributes
----------
call : str or None
    The function, such as 'wgpuCommandEncoderFinish'.
status : int or None
    The code that it returned.
status_name : str or None
    The name of that code, such as 'WGPUErrorType_Validation'.
device : str or None
    The device, such as 'wgpu:1'.
"""
