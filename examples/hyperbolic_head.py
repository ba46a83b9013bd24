"""Fine-tunes all-MiniLM-L6-v2 with a hyperbolic head and with `Linear`, by transformers' Trainer.

Both classify product names into 55 classes. Each model is saved, loaded in a new process and tested
there on a held-out fifth of the names. Then the hyperbolic one is exported to ONNX, and ONNX
Runtime classifies the same names.

    pip install torch transformers accelerate onnx onnxscript onnxruntime
    python examples/hyperbolic_head.py [--epochs 3] [--seed 0] [--out FOLDER]
    python examples/hyperbolic_head.py --test FOLDER/hyperbolic
"""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import argparse
import csv
import pathlib
import random
import subprocess
import sys
import tempfile
from typing import Any

import torch
import transformers
from torch import Tensor

from spiraltorch.torch import nn

ENCODER = "sentence-transformers/all-MiniLM-L6-v2"
PRODUCTS = pathlib.Path(__file__).resolve().parent / "products.csv"


class Classifier(transformers.BertPreTrainedModel):
    """A head on the mean of BERT's token vectors."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.bert = transformers.BertModel(config, add_pooling_layer=False)
        head = nn.HyperbolicHead if config.head == "hyperbolic" else torch.nn.Linear
        self.head = head(config.hidden_size, config.num_labels)
        self.post_init()

    def forward(
        self, input_ids: Tensor, attention_mask: Tensor, labels: Tensor | None = None
    ) -> dict[str, Tensor]:
        tokens, mask = self.bert(input_ids, attention_mask)[0], attention_mask[..., None]
        logits = self.head((tokens * mask).sum(1) / mask.sum(1))
        if labels is None:
            return {"logits": logits}
        return {"loss": torch.nn.functional.cross_entropy(logits, labels), "logits": logits}


def examples(tokenizer: Any) -> tuple[list[dict[str, Any]], list[dict[str, Any]], list[str]]:
    """Training examples, held-out ones and the names of the classes."""
    with PRODUCTS.open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    random.Random(0).shuffle(rows)
    classes = sorted({row["class"] for row in rows})
    found = [{**tokenizer(row["name"]), "labels": classes.index(row["class"])} for row in rows]
    return found[len(found) // 5 :], found[: len(found) // 5], classes


def train(head: str, folder: pathlib.Path, options: argparse.Namespace) -> None:
    transformers.set_seed(options.seed)
    tokenizer = transformers.AutoTokenizer.from_pretrained(options.encoder)
    training, _, classes = examples(tokenizer)
    config = transformers.AutoConfig.from_pretrained(options.encoder)
    config.head, config.id2label = head, dict(enumerate(classes))
    model = Classifier.from_pretrained(options.encoder, config=config)
    settings = transformers.TrainingArguments(
        str(folder),
        num_train_epochs=options.epochs,
        learning_rate=2e-4,
        per_device_train_batch_size=32,
        seed=options.seed,
        save_strategy="no",
        report_to="none",
    )
    trainer = transformers.Trainer(
        model, settings, train_dataset=training, processing_class=tokenizer
    )
    trainer.train()
    trainer.save_model()


def test(folder: pathlib.Path) -> None:
    tokenizer = transformers.AutoTokenizer.from_pretrained(folder)
    model = Classifier.from_pretrained(folder)
    batch = tokenizer.pad(examples(tokenizer)[1], return_tensors="pt")
    with torch.no_grad():
        result = model(batch["input_ids"], batch["attention_mask"], batch["labels"])
    accuracy = (result["logits"].argmax(1) == batch["labels"]).float().mean()
    print(f"{model.config.head}: accuracy {accuracy:.3f}, loss {result['loss']:.3f}")


def deploy(folder: pathlib.Path) -> None:
    """Writes model.onnx into the folder. Serving it needs neither PyTorch nor SpiralTorch."""
    import onnxruntime

    tokenizer = transformers.AutoTokenizer.from_pretrained(folder)
    model = Classifier.from_pretrained(folder)
    batch = tokenizer.pad(examples(tokenizer)[1], return_tensors="pt")
    inputs = {name: batch[name] for name in ("input_ids", "attention_mask")}

    # Export with an open batch size and length, from two other names.
    example = tokenizer(["oak dining table", "lamp"], padding=True, return_tensors="pt")
    open_sizes = {0: torch.export.Dim.DYNAMIC, 1: torch.export.Dim.DYNAMIC}
    torch.onnx.export(
        model,
        tuple(example[name] for name in inputs),
        folder / "model.onnx",
        dynamic_shapes=(open_sizes, open_sizes),
        output_names=["logits"],
        verbose=False,
    )

    # Serve the held-out names, and compare.
    session = onnxruntime.InferenceSession(folder / "model.onnx")
    (logits,) = session.run(["logits"], {name: x.numpy() for name, x in inputs.items()})
    accuracy = (logits.argmax(1) == batch["labels"].numpy()).mean()
    with torch.no_grad():
        difference = abs(logits - model(**inputs)["logits"].numpy()).max()
    print(f"ONNX Runtime: accuracy {accuracy:.3f}, logits within {difference:.0e} of PyTorch's")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--encoder", default=ENCODER, help="a BERT model's name or folder")
    parser.add_argument("--epochs", type=float, default=3)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--out", type=pathlib.Path, help="where the two models are kept")
    parser.add_argument("--test", type=pathlib.Path, help="only test this saved model")
    options = parser.parse_args()
    transformers.logging.set_verbosity_error()
    if options.test:
        test(options.test)
        return

    with tempfile.TemporaryDirectory() as temporary:
        folders = {
            head: pathlib.Path(options.out or temporary, head) for head in ("hyperbolic", "linear")
        }
        for head, folder in folders.items():
            train(head, folder, options)
        for folder in folders.values():
            subprocess.run([sys.executable, __file__, "--test", folder], check=True)
        try:
            deploy(folders["hyperbolic"])
        except ModuleNotFoundError as error:
            print(f"No export to ONNX ({error}): pip install onnx onnxscript onnxruntime")


if __name__ == "__main__":
    main()
