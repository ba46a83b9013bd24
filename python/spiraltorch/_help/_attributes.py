"""Descriptions of the native attributes whose bindings have none."""

from .. import _core


def _describe(owner: type, /, **texts: str) -> None:
    members = vars(owner)
    for name, text in texts.items():
        members[name].__doc__ = text


_WEIGHT = "The trainable (input_dim, output_dim) matrix."
_BIAS = "The trainable (1, output_dim) bias, or None with `bias=False`."
_MEAN_RANK = "The mean rank of the ancestors, which is 1 at best."
_MAP = "The mean average precision, which is 1 at best."
_OFFSET = "Half the signed distance of each hyperplane from the origin, as a trainable row."
_KIND = "The type of the column, such as 'number', 'category' or 'date'."

# Barycenters, spiral plans and roundtables
_describe(
    _core.ZSpaceBarycenter,
    density="The barycenter, which has the shape of the densities and sums to 1.",
    kl_energy="The weighted sum of the divergences from the densities. "
    "For transport, it is that of the squared Wasserstein distances.",
    entropy="The entropy of the barycenter, in nats.",
    coupling_energy="The sum of the coupled differences between densities, times beta_j / 2.",
    objective="The value kl_energy - entropy_weight * entropy + coupling_energy.",
    effective_weight="The sum of the weights and the entropy weight.",
)
_describe(
    _core.BarycenterIntermediate,
    interpolation="The position on the path, from 0 at its start to 1 at the barycenter.",
    density="The density of this stage.",
    kl_energy="The energy of this density, as in `ZSpaceBarycenter.kl_energy`.",
    entropy="The entropy of this density, in nats.",
    objective="The barycenter's objective at this density.",
)
_describe(
    _core.SoT3DPlan,
    total_steps="The number of steps.",
    base_radius="The radius of the first step, or with hyperbolic spacing that of the disk.",
    radial_growth="With log spacing, the growth of the radius' logarithm in each step.",
    base_height="The rise of the first macro block. Each next one rises 0.618 times as much.",
    meso_gain="The swing of the height within a meso block.",
    micro_gain="The swing of the height within a micro block.",
    spacing="The rule for the radii: 'log', 'vogel' or 'hyperbolic'.",
)
_describe(
    _core.SoT3DStep,
    index="The number of the step, from 0.",
    angle="The index times the golden angle, in radians.",
    radius="The distance from the spiral's axis.",
    x="The coordinate radius * cos(angle).",
    y="The coordinate radius * sin(angle).",
    height="The `z_track`, plus the swings within the meso and the micro block.",
    curvature="The curvature of the planar spiral at this step.",
    macro_index="The number of the step's macro block in the plan, from 0.",
    macro_length="The number of steps in the step's macro block.",
    macro_position="The step's position in its macro block, from 0.",
    macro_phase="The step's position in its macro block, scaled to the range from 0 to 1.",
    macro_reflection="Whether this is the last step of its macro block.",
    meso_index="The number of the step's meso block in the plan, from 0.",
    meso_length="The number of steps in the step's meso block.",
    meso_position="The step's position in its meso block, from 0.",
    meso_phase="The step's position in its meso block, scaled to the range from 0 to 1.",
    meso_reflection="Whether this is the last step of its meso block.",
    micro_index="The number of the step's micro block in the plan, from 0.",
    micro_length="The number of steps in the step's micro block.",
    micro_position="The step's position in its micro block, from 0.",
    micro_phase="The step's position in its micro block, scaled to the range from 0 to 1.",
    micro_reflection="Whether this is the last step of its micro block.",
)
_describe(
    _core.MacroSummary,
    index="The number of the block, from 0.",
    start="The index of the block's first step.",
    length="The number of steps in the block.",
    ideal_length="The block's Fibonacci number, which the last block may not reach.",
    reflection_step="The index of the block's last step.",
    height_gain="The rise of `z_track` over the block.",
    mean_curvature="The mean `curvature` of the block's steps.",
)
_describe(
    _core.RoundtableSchedule,
    top_k="The largest number of entries or rows in the band Above.",
    bottom_k="The largest number of entries or rows in the band Beneath.",
    here_tolerance="Entries of at most this size are always in the band Here.",
)

# Layers
_describe(_core.Dropout, p="The probability that an element is dropped in training.")
_describe(_core.Embedding, weight="The trainable (count, dim) table.")
_describe(_core.GraphAttention, weight=_WEIGHT, bias=_BIAS)
_describe(_core.GraphConv, weight=_WEIGHT, bias=_BIAS)
_describe(_core.HyperbolicGraphAttention, weight=_WEIGHT, bias=_BIAS)
_describe(_core.HyperbolicGraphConv, weight=_WEIGHT, bias=_BIAS)
_describe(
    _core.LayerNorm,
    weight="The trainable (1, dim) factor, or None if the layer has none.",
    bias="The trainable (1, dim) bias, or None if the layer has none.",
)
_describe(_core.LearnedPositions, weight="The trainable (max_len, dim) table of positions.")
_describe(_core.Linear, weight=_WEIGHT, bias=_BIAS)
_describe(
    _core.LorentzLinear,
    weight="The trainable (input_dim + 1, output_dim) matrix. Row 0 is for the time coordinate.",
    bias=_BIAS,
)
_describe(
    _core.LorentzMLR,
    weight="The trainable (dim, classes) matrix, whose columns are the hyperplanes' normals.",
    offset="The signed distance of each hyperplane from the origin, as a trainable row.",
)
_describe(
    _core.Packed,
    module="The module that runs on the tokens.",
    token_dim="The columns of a token.",
    seq_len="The rows of a sequence, or None if each input row is a whole sequence.",
    padding="The value of the tokens that are left out, or None.",
)
_describe(
    _core.PoincareBatchNorm,
    weight="The trainable (1, 1) standard deviation of the result.",
    bias="The trainable (1, dim) point to which the batch's mean is moved.",
    running_mean="The (1, dim) point that replaces the batch's mean in evaluation.",
    running_variance="The (1, 1) value that replaces the batch's variance in evaluation.",
)
_describe(_core.PoincareEmbedding, weight="The trainable (count, dim) table of points.")
_describe(
    _core.PoincareFC,
    weight="The trainable (input_dim, output_dim) matrix, whose columns are hyperplanes' normals.",
    offset=_OFFSET,
)
_describe(
    _core.PoincareLinear,
    weight=_WEIGHT,
    bias="The trainable (1, output_dim) point, or None with `bias=False`.",
)
_describe(
    _core.PoincareMLR,
    weight="The trainable (dim, classes) matrix, whose columns are the hyperplanes' normals.",
    offset=_OFFSET,
)
_describe(_core.RMSNorm, weight="The trainable (1, dim) factor, or None with `affine=False`.")
_describe(_core.Residual, module="The module whose result is added to the input.")
_describe(_core.TiedLinear, embedding="The embedding whose table is this layer's weight.")
_describe(
    _core.ZSpaceProjector,
    scale="The factor of the rows before they enter the ball, or None for 1/sqrt(columns).",
    inverse="Whether the layer maps points back to features.",
)

# Tables
_describe(_core.Table, target="The name of the target column.")
_describe(
    _core.TableColumn,
    name="The name of the column.",
    kind=_KIND,
    why="The reason for `kind`, such as '3 different texts'.",
)
_describe(
    _core.TableEncoding,
    columns="How each column of the table becomes input columns.",
    target="How the target column is encoded.",
)
_describe(
    _core.EncodedColumn,
    name="The name of the column in the table.",
    kind=_KIND,
    width="The number of input columns that it becomes.",
)
_describe(_core.EncodedTarget, name="The name of the target column.")
_describe(
    _core.TableFit,
    model="The trained model, which predicts from raw rows.",
    report="The model's scores, and the history of its training.",
)

# Embeddings and search
_describe(
    _core.ComparedSetting,
    dim="The number of dimensions.",
    objective="The name of the training objective.",
    map=_MAP,
    mean_rank=_MEAN_RANK,
)
_describe(
    _core.EmbeddingEvaluation,
    nodes="The number of nodes that were evaluated.",
    pairs="The number of pairs that were ranked.",
)
_describe(
    _core.EmbeddingGrowth,
    added="The names of the new nodes.",
    removed="The names of the nodes that were removed.",
)
_describe(
    _core.EmbeddingLevel,
    mean_rank=_MEAN_RANK,
    map=_MAP,
    nodes="The number of nodes in this part.",
    pairs="The number of pairs in this part.",
)
_describe(
    _core.EmbeddingProgress,
    epoch="The epoch that has ended, counted from 1 and with the burn-in.",
    epochs="The number of epochs in the whole run.",
    loss="The mean loss of the epoch's pairs.",
    pairs_per_second="The speed of the training.",
    seconds_left="An estimate of the remaining time.",
)
_describe(_core.Index, curvature="The curvature of the indexed points' space.")
_describe(
    _core.ReportedBranch,
    name="The name of the branch's top node.",
    label="The label of that node.",
    pairs="The number of pairs that were ranked for the branch's nodes.",
    mean_rank=_MEAN_RANK,
    map=_MAP,
)
_describe(
    _core.ReportedNode,
    name="The name of the node.",
    label="The label of the node, or else its name.",
    depth="The depth of the node in the hierarchy.",
    ancestors="The number of the node's ancestors.",
    mean_rank=_MEAN_RANK,
    average_precision="The average precision of the ancestors, which is 1 at best.",
)
_describe(
    _core.VectorGuide,
    engine="The name of the vector database.",
    vectors="The number of exported vectors.",
)
