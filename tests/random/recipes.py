"""How an object of each class is made. A class that is missing here is made by its constructor, or
by a function that returns one."""

# An expression, then statements about it ({v}).
RECIPES: dict[str, list[list[str]]] = {
    "Tensor": [
        *([["st.Tensor(2, 2, [0.1, -0.2, 0.3, 0.4])"]] * 12),
        ["st.Tensor(2, 2, [0.3, 0.1, -0.2, 0.2], requires_grad=True)"],
        ["st.Tensor(1, 2, [0.25, 0.5])"],
        ["st.Tensor(3, 2, [0, 1, 1, 0, 1, 1])"],
        ["st.Tensor(2, 1, [0, 1])"],
        ["st.Tensor(1, 1, [0.5])"],
        ["{T} * 2"],
        ["{T}[0]"],
        ["st.Tensor.from_array(np.asarray({T}))"],
        ["pickle.loads(pickle.dumps({T}))"],
        ["st.topk({T}, 0).values"],
        ["st.Tensor.randn(300, 40, seed=3)"],
        ["st.Tensor(2, 2, [nan, inf, -inf, 0.0])"],
    ],
    "P": [["st.Tensor(1, 2, [0.7, 0.3])"], ["st.Tensor(1, 2, [0.2, 0.8])"]],
    "ComplexTensor": [
        ["st.ComplexTensor(2, 2, [1, 2j, 0.5, -1])"],
        ["st.ComplexTensor(2, 1, [1j, 2])"],
    ],
    "IndexTensor": [
        ["st.topk({T}, 1).indices"],
        ["st.topk(st.Tensor(2, 2, [1, 2, 4, 3]), 2).indices"],
    ],
    "PathClassifier": [
        ["st.classify.PathClassifier(epochs=2)", "{v}.fit(['a b', 'c', 'd'], ['x > y', 'x', 'z'])"],
        ["st.classify.PathClassifier(head='tree')", "{v}.fit(['a b', 'c'], ['x > y', 'x'])"],
    ],
    "PathAnswer": [["{PathClassifier}.predict('a')"]],
    "PathAnswers": [["{PathClassifier}.predict_many(['a', ''])"]],
    "PathReport": [["{PathClassifier}.evaluate(['a', 'c'], ['x', 'w'])"]],
    "RankResult": [["st.topk({T}, 1)"], ["st.bottomk({T}, 1)"]],
    "RankPlan": [["st.plan('topk', 2, 2, 1, 'cpu')"], ["st.plan('midk', 8, 70000, 100, 'cpu')"]],
    "Launch": [["{RankPlan}.lower()[0]"]],
    "TensorBiome": [
        [
            "st.TensorBiome(st.OpenTopos(-1.0))",
            "{v}.absorb('a', st.Tensor(2, 2, [0.1, 0.2, 0.3, 0.4]))",
        ]
    ],
    "Hypergrad": [["st.Hypergrad(-1.0, 0.1, 2, 2)"], ["st.Hypergrad.euclidean(0.1, 2, 2)"]],
    "ZSpaceBarycenter": [["st.SpiralSession(device='cpu').barycenter([{P}, {P}])"]],
    "BarycenterIntermediate": [["{ZSpaceBarycenter}.intermediates()[1]"]],
    "SpiralDifferentialTrace": [
        ["{SpiralSession}.trace({T})"],
        [
            "{SpiralSession}.trace({P})",
            "{v}.deform({P}, {P})",
            "{v}.via({T})",
            "{v}.with_infinity([{P}])",
        ],
    ],
    "DifferentialResonance": [
        [
            "st.SpiralSession(device='cpu').trace({P}).deform({P}, {P}).deform({P}, {P}).via({T})"
            ".with_barycenter_from([1.0], [{P}]).with_infinity([{P}]).resonate()"
        ]
    ],
    "SpiralSession": [
        ["st.SpiralSession(device='cpu')"],
        ["st.SpiralSession(device='cpu', seed=1)"],
    ],
    "Parameter": [
        ["st.nn.Parameter(st.Tensor(2, 2, [0.1, 0.2, 0.3, 0.4]))"],
        ["st.nn.Parameter(st.Tensor(2, 2, [0.1, 0.2, 0.3, 0.4]), st.PoincareBall())"],
        ["{Linear}.weight"],
    ],
    "Module": [
        ["st.nn.Sequential([{Linear}, st.nn.Tanh()])"],
        ["st.nn.Linear(2, 2)"],
        ["Layer(lambda x: x * 2)"],
        ["Layer(lambda x: {any})"],
        ["st.SpiralSession(device='cpu').prepare_module({Linear})"],
    ],
    "Linear": [["st.nn.Linear(2, 2)"]],
    "Sequential": [["st.nn.Sequential([{Linear}, st.nn.Tanh(), {Linear}])"]],
    "Loss": [["st.nn.MeanSquaredError()"]],
    "Optimizer": [
        ["st.optim.SGD({Linear}.parameters(), momentum=0.5)"],
        ["st.optim.Adam([{Parameter}])"],
    ],
    "ParamGroup": [["{Optimizer}.param_groups[0]"]],
    "Scheduler": [["st.optim.StepLR(2)"], ["st.optim.CosineLR(4, optimizer={Optimizer})"]],
    "SoT3DPlan": [["st.sot.generate_plan(8)"]],
    "SoT3DStep": [["{SoT3DPlan}.steps()[0]"]],
    "MacroSummary": [["{SoT3DPlan}.macro_summaries()[0]"]],
    "DataLoader": [
        ["st.dataset.from_tensors({T}, {T}).batched(2)"],
        ["st.dataset.from_vec([({T}, {T}), ({T}, {T})])"],
        ["st.dataset.from_csv('points.csv', [0, 1], [2])"],
        ["st.dataset.from_npy('points.npy', 'points.npy').shuffle(1).prefetch(1)"],
    ],
    "DataIterator": [["iter({DataLoader})"]],
    "ModuleTrainer": [["st.ModuleTrainer()"], ["st.ModuleTrainer(optimizer={Optimizer})"]],
    "EpochStats": [
        ["{ModuleTrainer}.train_epoch(st.nn.Linear(2, 2), {MeanSquaredError}, [({T}, {T})])"]
    ],
    "EvalStats": [
        ["{ModuleTrainer}.evaluate(st.nn.Linear(2, 2), {MeanSquaredError}, [({T}, {T})])"]
    ],
    "History": [
        ["{ModuleTrainer}.fit({Linear}, {MeanSquaredError}, {DataLoader}, 1, progress=False)"]
    ],
    "Hierarchy": [
        ["st.embed.Hierarchy.from_edges([('b', 'a'), ('c', 'a'), ('d', 'b')])"],
        ["st.embed.Hierarchy.from_parents([-1, 0, 0, 1, 1, 2])"],
        ["st.embed.Hierarchy.from_edges([('a', 'b'), ('b', 'a')])"],
    ],
    "HierarchyEmbedding": [
        ["st.embed.HierarchyEmbedding(dim=2, epochs=1, burn_in=0)"],
        *(
            [
                [
                    "st.embed.HierarchyEmbedding(dim=2, epochs=2)",
                    "{v}.fit(st.embed.Hierarchy.from_edges([('b', 'a'), ('c', 'a'), ('d', 'b')]))",
                ]
            ]
            * 3
        ),
        [
            "st.embed.HierarchyEmbedding(dim=3, epochs=1, manifold='lorentz')",
            "{v}.fit({Hierarchy})",
        ],
    ],
    "EmbeddingEvaluation": [["{HierarchyEmbedding}.evaluate({Hierarchy})"]],
    "EmbeddingGrowth": [["{HierarchyEmbedding}.extend({Hierarchy})"]],
    "EmbeddingLevel": [["{EmbeddingEvaluation}.per_depth[1]"]],
    "EmbeddingNeighbours": [["{HierarchyEmbedding}.nearest_many(['a'], 1)"]],
    "EmbeddingGuess": [["{HierarchyEmbedding}.ancestors('b', {Hierarchy})"]],
    "EmbeddingReport": [["{HierarchyEmbedding}.report({Hierarchy}, compare=False)"]],
    "ReportedNode": [["{EmbeddingReport}.worst_nodes[0]"]],
    "ReportedBranch": [["{EmbeddingReport}.branches[0]"]],
    "SettingsComparison": [["st.embed.compare_settings({Hierarchy}, [2], ['papers'])"]],
    "ComparedSetting": [["{SettingsComparison}.settings[0]"]],
}
SHORT = {"T": "Tensor", "C": "ComplexTensor"}

# Whole lists of arguments, where those by name seldom fit together.
TOGETHER = {
    "st.set_rng_state": ["(7, 3)", "st.rng_state()"],
    "st.rank": ["{RankPlan}, st.Tensor(2, 2, [1, 2, 3, 4])"],
    "st.dataset.from_csv": ["'points.csv', ['x', 'y'], ['z']", "'points.csv', [0], [1, 2]"],
    "st.dataset.from_npy": ["'points.npy', 'points.npy'"],
    "st.embed.Hierarchy.from_jsonl": ["'lines.jsonl'"],
    "st.embed.Hierarchy.from_csv": ["'edges.tsv'"],
    "st.embed.Hierarchy.read": ["'edges.tsv'", "'edges.tsv', reverse=True", "['edges.tsv']"],
    "st.embed.HierarchyEmbedding.load": ["'embedding.safetensors'"],
    "st.embed.HierarchyEmbedding.evaluate_links": ["*{Hierarchy}.split(0.5)"],
    "st.nn.Module.load": ["'state.safetensors'"],
    "st.ModuleTrainer.resume": ["'checkpoint.safetensors', {Linear}"],
    "st.ModuleTrainer.train_epoch": ["{Linear}, {MeanSquaredError}, [({T}, {T})]"],
    "st.ModuleTrainer.evaluate": ["{Linear}, {MeanSquaredError}, [({T}, {T})]"],
    "st.ModuleTrainer.fit": ["{Linear}, {MeanSquaredError}, {DataLoader}, 2, progress=False"],
    "st.run_command": ["['--help']"],
    "st.no_grad.__exit__": ["None, None, None"],
    "st.SpiralDifferentialTrace.with_barycenter_from": ["None, [{P}, {P}]"],
}
