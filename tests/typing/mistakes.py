"""Each line that ends with `# wrong` is a mistake that type checkers report; no other line is."""

import spiraltorch as st
from spiraltorch import dataset, embed, nn, optim

x = st.Tensor(2, 2, [1.0, 2.0, 3.0, 4.0])
animals = embed.Hierarchy.from_edges([("dog", "mammal")])

st.Tensor(2, 2, "1234")  # wrong
st.Tensor(2, 2, [[1.0, 2.0], [3.0, 4.0]])  # wrong
st.Tensor(2, 2, requires_gradient=True)  # wrong
st.Tensor.from_rows([1.0, 2.0])  # wrong
x + "1"  # wrong
x @ 2.0  # wrong
x["first"]  # wrong
x[["first"]]  # wrong
(x > 1).itme()  # wrong
st.PoincareBall().dist("x", x)  # wrong
x.sum(axis="rows")  # wrong
x.sum().itme()  # wrong
total: int = x.sum()  # wrong
x.save(3)  # wrong
st.topk(x, "2")  # wrong
st.PoincareBall("flat")  # wrong

nn.Linear(2, "2")  # wrong
nn.Linear(2, 2)("text")  # wrong
nn.Sequential([nn.Relu, nn.Tanh()])  # wrong
nn.Sequential(3)  # wrong
nn.MeanSquaredError()(x)  # wrong
nn.Embedding(4, 2)([0.5])  # wrong
optim.Adam([x])  # wrong
optim.Adam(nn.Linear(2, 2).parameters(), learning_rate=0.1)  # wrong

dataset.from_tensors(x)  # wrong
dataset.from_tensors(x, x).batched("2")  # wrong
dataset.from_tensors(x, x).map(3)  # wrong
for inputs, _ in dataset.from_tensors(x, x):
    inputs.column(1)  # wrong
st.ModuleTrainer().fit(nn.Relu(), "loss", [(x, x)], 3)  # wrong
st.ModuleTrainer().fit(nn.Relu(), nn.Huber(), [(x, x)], 3, progress="bar")  # wrong

embed.Hierarchy.from_edges([1, 2])  # wrong
embed.HierarchyEmbedding(dims=2)  # wrong
embed.HierarchyEmbedding(dim="2")  # wrong
embedding = embed.HierarchyEmbedding(dim=2)
embedding.fit(animals, progress=3)  # wrong
embedding.nearest(["dog"])  # wrong
name: str = embedding.nearest("dog")[0]  # wrong
try:
    embedding.nearest("cow")
except st.OutOfRange as error:
    print(error.kode)  # wrong
