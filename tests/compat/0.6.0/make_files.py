"""Made the files beside it, once, with version 0.6.0. Needs PyTorch."""

import json
import pickle

import torch
from files import ANSWERS, FILES, answer, language_model, unclipped_head

import spiraltorch as st


def main() -> None:
    FILES.mkdir()
    st.manual_seed(0)
    torch.manual_seed(0)

    model = language_model()
    model.save(FILES / "model-tied.safetensors")
    (FILES / "model-tied.pickle").write_bytes(pickle.dumps(model))
    points = st.nn.Parameter(st.Tensor.randn(4, 3) / 10, st.PoincareBall(-2.0))
    st.save_safetensors({"points": points, "a.b": st.Tensor.randn(1, 2)}, FILES / "tensors-two.safetensors")

    train, test = st.Hierarchy.from_edges([(f"n{i}", f"n{i // 2}") for i in range(1, 64)]).split(0.2, random_state=0)
    result = train.embed(dim=3, goal="links", closure=False).evaluate_links(test)
    (FILES / "native-EmbeddingEvaluation.pickle").write_bytes(pickle.dumps(result))

    for space in "ball", "hyperboloid":
        head = unclipped_head(space)
        for parameter in head.parameters():
            parameter.detach().add_(torch.randn_like(parameter) / 10)
        (FILES / f"torch-{space}.pickle").write_bytes(pickle.dumps(head))
        (FILES / f"torch-{space}.json").write_text(json.dumps({key: value.tolist() for key, value in head.state_dict().items()}) + "\n")

    lines = [f"{json.dumps(path.name)}: {json.dumps(answer(path))}" for path in sorted(FILES.iterdir())]
    ANSWERS.write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    main()
