"""Time and accuracy on large hierarchies: bench_semantic_scale.py PART [--nodes N] [--encoder]

Parts: match, equivalent, audit, suggest, serve, find. A run has one part, so that the peak memory
is that part's. The hierarchy is WordNet's nouns and verbs (Debian's wordnet-base) under their first
hypernym. Beyond its 96,000 nodes it is repeated, each copy with a word before its names.
"""

import argparse
import json
import random
import resource
import tempfile
import time
import urllib.request
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

import spiraltorch as st
from spiraltorch.semantic import SemanticIndex, SentenceEncoder
from spiraltorch.serve import Server


class Node(NamedTuple):
    id: str
    parent: str
    name: str
    synonym: str


IndexOf = Callable[[list[Node]], SemanticIndex]


def wordnet(folder: Path) -> list[Node]:
    """In depth-first order, so that the first nodes are a hierarchy too."""
    children = defaultdict(list)
    for part in ("noun", "verb"):
        for line in (folder / f"data.{part}").read_text().splitlines():
            if line.startswith(" "):
                continue
            fields = line.partition(" | ")[0].split()
            names = [word.replace("_", " ") for word in fields[4 : 4 + 2 * int(fields[3], 16) : 2]]
            above = [fields[i + 1] for i, field in enumerate(fields) if field in ("@", "@i")]
            parent = part + above[0] if above else ""
            children[parent].append(Node(part + fields[0], parent, names[0], names[-1]))
    out, pending = [], children[""][::-1]
    while pending:
        out.append(pending.pop())
        pending += children[out[-1].id][::-1]
    return out


def repeated(nodes: list[Node], count: int) -> list[Node]:
    out = list(nodes)
    for word in random.Random(0).sample(nodes, count // len(nodes)):
        out += [
            Node(
                word.id + node.id,
                node.parent and word.id + node.parent,
                f"{word.name} {node.name}",
                f"{word.name} {node.synonym}",
            )
            for node in nodes
        ]
    return out[:count]


def variant(nodes: list[Node]) -> list[Node]:
    """Shuffled, with the last synonyms as names, and without a tenth of the inner nodes."""
    generator = random.Random(0)
    inner = {node.parent for node in nodes}
    heirs: dict[str, str] = {}
    out = []
    for node in nodes:
        parent = heirs.get(node.parent, node.parent)
        if parent and node.id in inner and generator.random() < 0.1:
            heirs[node.id] = parent
        else:
            out.append(node._replace(parent=parent, name=node.synonym))
    generator.shuffle(out)
    return out


def hierarchy(nodes: list[Node]) -> st.Hierarchy:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "nodes.json"
        rows = [{"id": node.id, "parent": node.parent, "name": node.name} for node in nodes]
        path.write_text(json.dumps(rows))
        return st.Hierarchy.read(path)


@contextmanager
def timed(title: str) -> Iterator[None]:
    start = time.process_time()
    yield
    seconds = time.process_time() - start
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 2**20
    print(f"{title}: {seconds:.3f} CPU s, peak memory so far {peak:.2f} GiB", flush=True)


def match(nodes: list[Node], index_of: IndexOf, equivalent: bool = False) -> None:
    source, target = index_of(variant(nodes)), index_of(nodes)
    with timed("match"):
        mapping = source.match(target, equivalent=equivalent)
    right = sum(pairs[0][0] == node for node, pairs in mapping.items() if pairs)
    print(f"matched correctly: {right / len(mapping):.4f}")


def equivalent(nodes: list[Node], index_of: IndexOf) -> None:
    match(nodes, index_of, equivalent=True)


def audit(nodes: list[Node], index_of: IndexOf) -> None:
    """As many leaves as 1% of the nodes move to any inner node."""
    generator = random.Random(0)
    inner = {node.parent for node in nodes} - {""}
    moved = generator.sample([node.id for node in nodes if node.id not in inner], len(nodes) // 100)
    parents = dict(zip(moved, generator.choices(sorted(inner), k=len(moved)), strict=True))
    index = index_of([node._replace(parent=parents.get(node.id, node.parent)) for node in nodes])
    with timed("audit"):
        suspects = index.audit(2 * len(moved)).suspects
    print(f"recall in the top 2%: {sum(s.node in parents for s in suspects) / len(moved):.4f}")


def suggest(nodes: list[Node], index_of: IndexOf) -> None:
    inner = {node.parent for node in nodes}
    leaves = [node for node in nodes if node.parent and node.id not in inner]
    held = random.Random(0).sample(leaves, min(5000, len(leaves) // 5))
    hidden = set(held)
    index = index_of([node for node in nodes if node not in hidden])
    with timed("first suggestion"):
        index.suggest_parents("a")
    with timed(f"{len(held)} suggestions"):
        found = index.suggest_parents([node.name for node in held])
    for k in (1, 5):
        right = sum(n.parent in dict(pairs[:k]) for n, pairs in zip(held, found, strict=True))
        print(f"top-{k} accuracy: {right / len(held):.4f}")


def serve(nodes: list[Node], index_of: IndexOf) -> None:
    with tempfile.TemporaryDirectory() as folder:
        index, path = index_of(nodes), Path(folder) / "index.safetensors"
        with timed("save"):
            index.save(path)
        del index
        with timed("start of the server"):
            server = Server(path, port=0)
        with server, timed("first /suggest"):
            urllib.request.urlopen(f"http://127.0.0.1:{server.port}/suggest?text=husky").read()


def find(nodes: list[Node], _: IndexOf) -> None:
    tree, generator = hierarchy(nodes), random.Random(0)
    with timed("first find"):
        tree.find("a")
    names = [node.name for node in generator.sample(nodes, 200)]
    queries = {
        "names": names,
        "prefixes": [name[: generator.randint(1, 5)] for name in names],
        "typos": [name[: len(name) // 2] + "x" + name[len(name) // 2 + 1 :] for name in names],
    }
    for kind, texts in queries.items():
        times = []
        for text in texts:
            start = time.process_time()
            tree.find(text)
            times.append(1000 * (time.process_time() - start))
        print(f"find, {kind}: mean {sum(times) / len(times):.2f} ms, at most {max(times):.2f} ms")


def main() -> None:
    parts = {part.__name__: part for part in (match, equivalent, audit, suggest, serve, find)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("part", choices=parts)
    parser.add_argument("--nodes", type=int, default=100_000)
    parser.add_argument("--encoder", action="store_true")
    parser.add_argument("--wordnet", type=Path, default=Path("/usr/share/wordnet"))
    options = parser.parse_args()
    st.set_num_threads(1)
    encoder = SentenceEncoder() if options.encoder else None
    nodes = repeated(wordnet(options.wordnet), options.nodes)
    parts[options.part](nodes, lambda some: SemanticIndex(hierarchy(some), encoder))


if __name__ == "__main__":
    main()
