"""What vector databases find of an embedding's neighbours.

    python bench/taxonomy/bench_search.py EMBEDDING

Exports the points for each engine as `export_vectors` does, asks it as the guide says, ranks its
candidates again by distance, and prints recall@10 over --queries nodes. "as they are" asks with the
points themselves. Engines that are not installed are left out (pip install faiss-cpu hnswlib
qdrant-client milvus-lite psycopg[binary]). --postgres names the folder of a running server's socket
that has pgvector. --grow N FILE writes a larger taxonomy instead: new siblings of the nodes.
"""

import argparse
import collections.abc
import csv
import importlib
import json
import pathlib
import tempfile

import numpy as np

import spiraltorch as st
from spiraltorch.embed import HierarchyEmbedding

Search = collections.abc.Callable[[np.ndarray, int], np.ndarray]
Maker = collections.abc.Callable[[pathlib.Path, bool], dict[str, Search]]


def faiss_engines(vectors: np.ndarray, inner: bool) -> dict[str, Search]:
    faiss = importlib.import_module("faiss")

    width = vectors.shape[1]
    metric = faiss.METRIC_INNER_PRODUCT if inner else faiss.METRIC_L2
    flat = faiss.IndexFlat(width, metric)
    graph = faiss.IndexHNSWFlat(width, 32, metric)
    graph.hnsw.efSearch = 200
    cells = faiss.index_factory(width, "IVF256,Flat", metric)
    cells.train(vectors)
    cells.nprobe = 64
    for index in (flat, graph, cells):
        index.add(vectors)
    return {
        "faiss Flat": lambda q, k: flat.search(q, k)[1],
        "faiss IVF256, nprobe 64": lambda q, k: cells.search(q, k)[1],
        "faiss HNSW 32, efSearch 200": lambda q, k: graph.search(q, k)[1],
    }


def hnswlib_engines(vectors: np.ndarray, inner: bool) -> dict[str, Search]:
    hnswlib = importlib.import_module("hnswlib")

    index = hnswlib.Index("ip" if inner else "l2", vectors.shape[1])
    index.init_index(len(vectors), M=16, ef_construction=200)
    index.add_items(vectors)
    index.set_ef(200)
    return {"hnswlib, M 16, ef 200": lambda q, k: index.knn_query(q, k)[0]}


def qdrant_engines(path: pathlib.Path, inner: bool) -> dict[str, Search]:
    qdrant = importlib.import_module("qdrant_client")
    models = qdrant.models
    client = qdrant.QdrantClient(":memory:")
    rows = [json.loads(line) for line in path.read_text().splitlines()]
    distance = models.Distance.DOT if inner else models.Distance.EUCLID
    config = models.VectorParams(size=len(rows[0]["vector"]), distance=distance)
    client.create_collection("points", vectors_config=config)
    for i in range(0, len(rows), 10_000):
        part = [models.PointStruct(**row) for row in rows[i : i + 10_000]]
        client.upsert("points", part)

    def ask(queries: np.ndarray, k: int) -> np.ndarray:
        found = [client.query_points("points", q.tolist(), limit=k).points for q in queries]
        return np.array([[point.id for point in points] for points in found])

    return {"Qdrant, exact (client's local mode)": ask}


def milvus_engines(path: pathlib.Path, inner: bool) -> dict[str, Search]:
    milvus = importlib.import_module("pymilvus")
    rows = json.loads(path.read_text())
    client = milvus.MilvusClient(str(path.with_suffix(".db")))
    metric = "IP" if inner else "L2"
    client.create_collection("points", dimension=len(rows[0]["vector"]), metric_type=metric)
    for i in range(0, len(rows), 10_000):
        client.insert("points", rows[i : i + 10_000])

    def ask(queries: np.ndarray, k: int) -> np.ndarray:
        found = client.search("points", queries.tolist(), limit=k)
        return np.array([[hit["id"] for hit in hits] for hits in found])

    return {"Milvus Lite": ask}


def pgvector_engines(path: pathlib.Path, inner: bool, socket: str) -> dict[str, Search]:
    psycopg = importlib.import_module("psycopg")

    server = psycopg.connect(f"host={socket} dbname=postgres user=postgres", autocommit=True)
    with path.open(newline="") as file:
        width = len(json.loads(next(csv.DictReader(file))["embedding"]))
    server.execute("CREATE EXTENSION IF NOT EXISTS vector")
    server.execute("DROP TABLE IF EXISTS points")
    server.execute(f"CREATE TABLE points (id int, name text, embedding vector({width}))")
    with server.cursor().copy("COPY points FROM STDIN (FORMAT csv, HEADER)") as copy:
        copy.write(path.read_bytes())
    sign = "<#>" if inner else "<->"

    def ask(queries: np.ndarray, k: int) -> np.ndarray:
        select = f"SELECT id FROM points ORDER BY embedding {sign} %s::vector LIMIT {k}"
        found = [server.execute(select, [str(q.tolist())]).fetchall() for q in queries]
        width = max(map(len, found))
        return np.array([[row[0] for row in rows] + [-1] * (width - len(rows)) for rows in found])

    def ask_graph(queries: np.ndarray, k: int) -> np.ndarray:
        ops = "vector_ip_ops" if inner else "vector_l2_ops"
        server.execute(f"CREATE INDEX IF NOT EXISTS graph ON points USING hnsw (embedding {ops})")
        server.execute("SET hnsw.ef_search = 200")
        return ask(queries, k)

    return {"pgvector, no index": ask, "pgvector HNSW, ef_search 200": ask_graph}


def recall(
    index: st.search.Index, asked: np.ndarray, found: np.ndarray, points: np.ndarray
) -> float:
    """Of the ten nearest other nodes, among the candidates ranked again by distance."""
    truth = np.asarray(index.nearest(points[asked], 11)[0])
    right = 0
    for i, row in enumerate(asked):
        candidates = [int(c) for c in found[i] if c >= 0 and c != row]
        again = np.asarray(index.nearest(points[row], 10, rows=candidates)[0])[0]
        right += len(set(again) & set(truth[i][truth[i] != row][:10]))
    return right / 10 / len(asked)


def compare(args: argparse.Namespace) -> None:
    embedding = HierarchyEmbedding.load(args.embedding)
    index = st.search.Index(embedding)
    points = np.asarray(embedding.vectors)
    asked = np.random.default_rng(0).choice(len(points), args.queries, replace=False)
    with tempfile.TemporaryDirectory() as folder:
        makers: dict[str, Maker] = {
            "faiss": lambda path, inner: faiss_engines(np.load(path), inner),
            "numpy": lambda path, inner: hnswlib_engines(np.load(path), inner),
            "qdrant": qdrant_engines,
            "milvus": milvus_engines,
            "pgvector": lambda path, inner: pgvector_engines(path, inner, args.postgres),
        }
        for engine, make in makers.items():
            if engine == "pgvector" and args.postgres is None:
                continue
            path = pathlib.Path(folder) / f"{engine}.npy"
            guide = embedding.export_vectors(path, for_=engine)
            if engine == "faiss":
                print(guide)
            try:
                engines = make(path, guide.metric == "ip")
            except ImportError as error:
                print(f"{engine}: {error}")
                continue
            queries = np.asarray(guide.queries(points[asked]))
            for name, ask in engines.items():
                shares = [recall(index, asked, ask(queries, k + 1), points) for k in (10, 50, 100)]
                plain = (
                    recall(index, asked, ask(points[asked], 51), points)
                    if guide.metric == "l2"
                    else 0
                )
                text = " ".join(f"{share:.3f}" for share in shares)
                print(f"{name:40} 10/50/100: {text}   as they are, 50: {plain:.3f}", flush=True)


def moved(x: np.ndarray, y: np.ndarray) -> np.ndarray:
    """Möbius addition, row by row."""
    xy, xx, yy = ((a * b).sum(1, keepdims=True) for a, b in ((x, y), (x, x), (y, y)))
    out: np.ndarray = ((1 + 2 * xy + yy) * x + (1 - xx) * y) / (1 + 2 * xy + xx * yy)
    return out


def turned(v: np.ndarray, a: np.ndarray, b: np.ndarray) -> np.ndarray:
    """v turned as the directions a are turned into b: two reflections."""
    for mirror in (a, a + b):
        mirror = mirror / np.linalg.norm(mirror, axis=1, keepdims=True)
        v = v - 2 * (v * mirror).sum(1, keepdims=True) * mirror
    return v


def grow(args: argparse.Namespace) -> None:
    """A node gets a new child as far off, and as much outwards, as another node of about its depth
    has one; in a direction of its own around the way out."""
    count, out = int(args.grow[0]), args.grow[1]
    embedding = HierarchyEmbedding.load(args.embedding)
    points = np.asarray(embedding.vectors, np.float64)
    nouns = st.embed.Hierarchy.wordnet_nouns()
    rows = np.array([embedding.index(name) for name in nouns.nodes])
    edges = rows[np.array([edge[:2] for edge in nouns.edges])]
    depth = (points[edges[:, 1]] ** 2).sum(1)
    edges = edges[np.argsort(depth)]
    rng = np.random.default_rng(0)
    parts, have = [points.astype(np.float32)], len(points)
    while have < count:
        at = rng.integers(0, len(edges), 100_000)
        like = np.clip(at + rng.integers(-200, 201, len(at)), 0, len(edges) - 1)
        parent, other, child = points[edges[at, 1]], points[edges[like, 1]], points[edges[like, 0]]
        ways = [
            v / np.maximum(np.linalg.norm(v, axis=1, keepdims=True), 1e-12) for v in (other, parent)
        ]
        step = turned(moved(-other, child), ways[0], ways[1])
        side = step - (step * ways[1]).sum(1, keepdims=True) * ways[1]
        spin = rng.normal(size=step.shape)
        spin -= (spin * ways[1]).sum(1, keepdims=True) * ways[1]
        spin *= np.linalg.norm(side, axis=1, keepdims=True) / np.linalg.norm(
            spin, axis=1, keepdims=True
        )
        step += np.sqrt(0.5) * (side + spin) - side
        good = np.linalg.norm(step, axis=1) < 1
        new = moved(parent[good], step[good])
        new = new.astype(np.float32)  # as far out as trainings end
        good = 1 - (new.astype(np.float64) ** 2).sum(1) > 2.2e-6
        parts.append(new[good][: count - have])
        have += len(parts[-1])
    grown = np.concatenate(parts)[rng.permutation(count)]
    HierarchyEmbedding.from_points(list(map(str, range(count))), grown).save(out)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("embedding")
    parser.add_argument("--queries", type=int, default=300)
    parser.add_argument("--postgres", metavar="FOLDER")
    parser.add_argument("--grow", nargs=2, metavar=("N", "FILE"))
    args = parser.parse_args()
    grow(args) if args.grow else compare(args)


if __name__ == "__main__":
    main()
