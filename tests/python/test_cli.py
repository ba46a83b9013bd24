"""The command `spiraltorch`, run as a user runs it."""

import fcntl
import json
import os
import pty
import re
import select
import shlex
import signal
import struct
import subprocess
import sys
import termios
import time

import pytest
from cli_runner import PROGRAM, command

import spiraltorch
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

QUICK = ["--dim", "3", "--epochs", "6", "--burn-in", "1"]
ENDLESS = 1_000_000  # epochs, for a run that is interrupted


def started(*args, **options):
    return subprocess.Popen(
        [*PROGRAM, *map(str, args)],
        stderr=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
        **options,
    )


def wait_for(path, process):
    end = time.monotonic() + 60
    while not path.exists():
        assert process.poll() is None and time.monotonic() < end
        time.sleep(0.002)


@pytest.fixture(scope="module")
def trained(root, tmp_path_factory):
    """Mammals after a few epochs, and what the command said."""
    out = tmp_path_factory.mktemp("cli") / "m.safetensors"
    done = command("embed", root / "data" / "wordnet_mammals.tsv", *QUICK, "--out", out, "--eval",
                   "--json")  # fmt: skip
    assert done.returncode == 0, done.stderr
    return out, done


def test_embed_reports(trained, mammals):
    out, done = trained
    report = json.loads(done.stdout)
    assert done.stdout.count("\n") == 1
    assert report["out"] == str(out) and report["nodes"] == 1182 and report["finished"]
    assert report["epochs"] == 7 and report["seconds"] > 0 and report["pairs_per_second"] > 0
    assert report["evaluation"]["pairs"] == 6542 and 0 < report["evaluation"]["map"] < 1
    given = {"dim": 3, "epochs": 6, "burn_in": 1, "lr": None, "seed": 0, "init": "tree"}
    assert given.items() <= report["options"].items()
    # What was read, and what came of it: so short a run shows no progress.
    read, *details, result = done.stderr.splitlines()
    assert Hierarchy.read(mammals).summary().startswith(read.partition("mammals.tsv: ")[2])
    assert "1,182 nodes" in read and "--columns" in details[-1]
    assert report["hierarchy"] == Hierarchy.read(mammals).report()
    assert result.startswith("1182 nodes in 3 dimensions, 7 epochs, ") and result.endswith(str(out))
    whole = HierarchyEmbedding(dim=3, epochs=6, burn_in=1)
    whole.fit(Hierarchy.from_csv(mammals))
    assert HierarchyEmbedding.load(out).vectors.data() == whole.vectors.data()


def test_every_option_arrives(tmp_path, mammals):
    options = {
        "dim": 4, "manifold": "poincare", "curvature": -0.5, "epochs": 1, "batch": 8, "lr": 0.02,
        "negatives": 5, "burn_in": 0, "burn_in_factor": 0.5, "sampling_power": 0.25,
        "init": "uniform", "init_radius": 0.2, "init_scale": 0.002, "seed": 2**63 + 5,
        "device": "cpu", "threads": 1, "dtype": "float32", "objective": "focused",
        "loss_power": 1.5, "local_negatives": 2, "local_from": 0.5, "mode": "pools",
        "goal": "links", "method": "train",
    }  # fmt: skip
    flags = [x for name, v in options.items() for x in (f"--{name.replace('_', '-')}", v)]
    done = command("embed", mammals, *flags, "--no-grouped", "--no-closure", "--out",
                   tmp_path / "m", "--json")  # fmt: skip
    assert done.returncode == 0, done.stderr
    given = options | {"grouped": False, "closure": False}
    assert json.loads(done.stdout)["options"] == given
    # The command knows all options that the library has.
    assert set(HierarchyEmbedding().options) == set(given)


def test_eval(trained, tmp_path, mammals):
    out, done = trained
    result = json.loads(command("eval", out, mammals, "--json").stdout)
    assert result.pop("hierarchy") == Hierarchy.read(mammals).report()
    assert result == json.loads(done.stdout)["evaluation"]
    shown = command("eval", out, mammals, "--per-depth").stdout
    assert f"MAP        {result['map']:.4f}" in shown
    assert len(shown.splitlines()) == 4 + len(result["per_depth"])


def test_eval_scores_the_held_out_edges_that_are_not_implied(tmp_path):
    """On a line, c's new parent x is farther than y, and than the top, which does not compete."""
    places = {"top": 0.0, "a": 0.1, "c": 0.2, "y": 0.5, "x": 0.6}
    points = spiraltorch.Tensor([[place, 0.0] for place in places.values()])
    HierarchyEmbedding.from_points(list(places), points).save(tmp_path / "line.safetensors")
    (tmp_path / "train.tsv").write_text("child\tparent\nc\ta\na\ttop\ny\ttop\n")
    (tmp_path / "test.tsv").write_text("child\tparent\nc\ttop\nc\tx\n")
    files = [tmp_path / name for name in ("line.safetensors", "train.tsv", "test.tsv")]
    words = ["eval", *files[:2], "--links", files[2]]
    found = json.loads(command(*words, "--json").stdout)
    assert found["implied_fraction"] == 0.5
    assert found["not_implied"] == {"map": 0.5, "mean_rank": 2, "nodes": 1, "pairs": 1}
    assert command(*words).stdout.splitlines()[-2:] == [
        "implied    50.0% of the pairs follow from the training edges by transitivity",
        "the others MAP 0.5000   mean rank 2.0000   pairs 1",
    ]


def test_eval_of_held_out_edges_and_of_a_sample(trained, tmp_path, mammals):
    out, _ = trained
    whole = Hierarchy.from_csv(mammals)
    pairs = [(whole.nodes[c], whole.nodes[p]) for c, p, _ in whole.edges]
    train, test = Hierarchy.from_edges(pairs[:1100]), Hierarchy.from_edges(pairs[1100:])
    train.write_tsv(tmp_path / "train.tsv")
    test.write_tsv(tmp_path / "test.tsv")
    links = tmp_path / "train.tsv", "--links", tmp_path / "test.tsv", "--json"
    done = command("eval", out, *links)
    assert done.returncode != 0 and "fitted to 82 of the 82 edges" in done.stderr
    seen = HierarchyEmbedding.load(out)
    points = HierarchyEmbedding.from_points(seen.names, seen.to_poincare())  # these have no edges
    points.save(tmp_path / "points.safetensors")
    done = command("eval", tmp_path / "points.safetensors", *links)
    assert done.returncode == 0, done.stderr
    want = points.evaluate_links(train, test)
    found = json.loads(done.stdout)
    assert (found["map"], found["pairs"]) == (want.map, want.pairs) and found["pairs"] == 82
    some = json.loads(command("eval", out, mammals, "--sample", "50", "--json").stdout)
    assert some["sampled"] and some["nodes"] == 50
    assert "(a sample)" in command("eval", out, mammals, "--sample", "50").stdout
    parents = json.loads(command("eval", out, mammals, "--only-parents", "--json").stdout)
    assert parents["pairs"] == len(whole.edges)
    refused = command("eval", out, mammals, "--only-parents", "--links", mammals)
    assert (
        refused.returncode == 2 and "--only-parents cannot be used with --links" in refused.stderr
    )


def test_nearest(trained):
    out, _ = trained
    near = command("nearest", out, "dog.n.01", "-k", 4)
    assert len(near.stdout.splitlines()) == 4
    found = json.loads(command("nearest", out, "dog.n.01", "--json").stdout)
    want = HierarchyEmbedding.load(out).nearest("dog.n.01")
    assert [(f["name"], f["distance"]) for f in found] == want
    absent = command("nearest", out, "unicorn.n.01")
    assert absent.returncode == 1 and "unicorn.n.01" in absent.stderr


def test_view(trained, tmp_path, mammals):
    out, _ = trained
    page = tmp_path / "disk.html"
    done = command("view", out, "--out", page, "--edges", mammals, "--title", "Beasts", "--json")
    assert done.returncode == 0, done.stderr
    facts = json.loads(done.stdout)
    read = Hierarchy.read(mammals).report()
    assert facts == {"out": str(page), "nodes": 1182, "dim": 3, "edges": 1182, "hierarchy": read}
    assert "<title>Beasts</title>" in page.read_text(encoding="utf-8")
    assert command("view", out, "--out", page).stdout.startswith("1182 nodes, 1182 edges")


def test_wordnet_and_devices(tmp_path, mammals):
    wordnet = command("wordnet", "--subtree", "mammal.n.01", "--out", tmp_path / "m.tsv")
    assert wordnet.returncode == 0
    assert (tmp_path / "m.tsv").read_bytes() == mammals.read_bytes()
    devices = json.loads(command("devices", "--json").stdout)
    assert devices["backends"][0] == "cpu" and devices["devices"][0]["lane_width"] >= 1
    assert "cpu" in command("devices").stdout


def test_wordnet_of_another_folder(tmp_path):
    """Files as wndb(5WN) describes them: a word's senses have index.noun's order."""
    (tmp_path / "index.noun").write_text(
        "animal n 1 1 @ 1 0 00000002\ndog n 2 1 @ 2 0 00000003 00000004\nthing n 1 0 1 0 00000001\n"
    )
    (tmp_path / "data.noun").write_text(
        "00000001 03 n 01 thing 0 000 | all\n"
        "00000002 05 n 02 animal 0 beast 0 001 @ 00000001 n 0000 | it moves\n"
        "00000003 05 n 01 dog 0 001 @ 00000002 n 0000 | it barks\n"
        "00000004 06 n 01 dog 1 001 @ 00000001 n 0000 | it holds logs in a fireplace\n"
    )
    out = tmp_path / "out.tsv"
    for database in (tmp_path, tmp_path / "data.noun"):
        done = command("wordnet", "--database", database, "--out", out, "--json")
        assert json.loads(done.stdout) == {"nodes": 4, "edges": 3, "out": str(out)}
        assert out.read_text().splitlines() == [
            "animal.n.01\tthing.n.01", "dog.n.01\tanimal.n.01", "dog.n.02\tthing.n.01"
        ]  # fmt: skip
    absent = command("wordnet", "--database", tmp_path / "absent", "--out", out)
    assert absent.returncode == 1 and "absent" in absent.stderr


def test_tune_takes_a_device(tmp_path):
    env = os.environ | {"SPIRALTORCH_CACHE_DIR": str(tmp_path)}
    done = command("tune", "--device", "cpu", "--budget", "0.1", "--json", env=env)
    assert done.returncode == 0, done.stderr
    fingerprint = spiraltorch.plan("topk", 1, 1, 1, "cpu").fingerprint
    assert json.loads(done.stdout)["fingerprint"] == fingerprint
    assert [path.name for path in tmp_path.iterdir()] == [f"rank-{fingerprint}.json"]
    absent = command("tune", "--device", "cuda:7", env=env)
    assert absent.returncode == 1 and "cuda:7" in absent.stderr


@pytest.mark.parametrize(
    "args, code, message",
    [
        (["eval", "absent", "{mammals}"], 1, "[load]"),
        (["embed", "absent.tsv", "--out", "x"], 1, "absent.tsv"),
        (["embed", "{mammals}", "--out", "absent/x"], 1, "can be written"),
        (["embed", "{mammals}", "--out", "."], 1, "can be written"),
        (["wordnet", "--out", "absent/x"], 1, "can be written"),
        (["eval", "{trained}", "{trained}"], 1, "got"),
        (["embed"], 2, "edges"),
        (["fly"], 2, "fly"),
        ([], 2, "command"),
        (["embed", "{mammals}", "--out", "x", "--dim", "two"], 2, "two"),
        (["embed", "{mammals}", "--out", "x", "--dim", "0"], 2, "dim"),
        (["embed", "{mammals}", "--out", "x", "--manifold", "torus"], 2, "torus"),
        (["embed", "{mammals}", "--out", "x", "--seed", "-1"], 2, "-1"),
        (["embed", "{mammals}", "--out", "x", "--epochs", "9" * 20], 2, "64 bits"),
        (["embed", "{mammals}", "--out", "x", "--checkpoint-every", "0s"], 2, "0s"),
        (["embed", "{mammals}", "--out", "x", "--checkpoint-every", "often"], 2, "often"),
        (["eval", "x", "x", "--links", "x", "--sample", "5"], 2, "--links"),
        (["embed", "{mammals}", "--resume", "{trained}", "--lr", "1"], 2, "--lr"),
    ],
)
def test_errors_are_one_line(args, code, message, trained, mammals, tmp_path):
    args = [a.format(mammals=mammals, trained=trained[0]) for a in args]
    done = command(*args, cwd=tmp_path)
    assert done.returncode == code, done.stderr
    assert done.stderr.startswith("spiraltorch: ") and done.stderr.count("\n") == 1
    assert message in done.stderr and done.stdout == ""
    assert not list(tmp_path.iterdir())


def test_checkpoints_and_resume_give_the_bits_of_one_run(trained, tmp_path, mammals):
    """Saved inside the training's callback; the training is killed, so that nothing else saves."""
    out = tmp_path / "part.safetensors"
    args = ["embed", mammals, "--dim", "3", "--epochs", "4000", "--burn-in", "1", "--out", out]
    process = started(*args, "--checkpoint-every", "20")
    wait_for(out, process)
    process.kill()
    process.communicate(timeout=60)
    part = HierarchyEmbedding.load(out)
    reached = part.epochs_done
    assert reached >= 20 and reached % 20 == 0
    part.resume(Hierarchy.from_csv(mammals), lambda p: p.epoch < reached + 2)
    whole = HierarchyEmbedding(dim=3, epochs=4000, burn_in=1)
    whole.fit(Hierarchy.from_csv(mammals), lambda p: p.epoch < reached + 2)
    assert whole.vectors.data() == part.vectors.data()
    # A killed process may leave what it was writing beside the file.
    assert {p.name for p in tmp_path.iterdir() if p.suffix != ".partial"} == {"part.safetensors"}


def test_checkpoints_by_time(tmp_path, mammals):
    out = tmp_path / "m"
    process = started("embed", mammals, "--dim", "3", "--epochs", "4000", "--out", out,
                      "--checkpoint-every", "0.01s")  # fmt: skip
    wait_for(out, process)
    process.kill()
    process.communicate(timeout=60)
    assert HierarchyEmbedding.load(out).epochs_done >= 1


def test_ctrl_c_leaves_a_checkpoint_to_resume(trained, tmp_path, mammals):
    out = tmp_path / "part.safetensors"
    process = started("embed", mammals, *QUICK[:2], "--epochs", ENDLESS, "--out", out, "--json")
    while "epoch " not in process.stderr.readline():
        assert process.poll() is None
    process.send_signal(signal.SIGINT)
    stdout, stderr = process.communicate(timeout=60)
    assert process.returncode == 130 and f"--resume {out}" in stderr
    report = json.loads(stdout)
    part = HierarchyEmbedding.load(out)
    assert 0 < part.epochs_done < ENDLESS
    assert not report["finished"] and report["epochs"] == part.epochs_done
    # The same interrupted in a library call, then finished by the command.
    stopped = HierarchyEmbedding(dim=3, epochs=6, burn_in=1)
    stopped.fit(Hierarchy.from_csv(mammals), lambda p: p.epoch < 3)
    stopped.save(out)
    done = command("embed", mammals, "--resume", out, "--threads", 1)
    assert done.returncode == 0 and "7 epochs" in done.stderr.splitlines()[-1]
    whole = HierarchyEmbedding.load(trained[0])
    assert HierarchyEmbedding.load(out).vectors.data() == whole.vectors.data()
    moved = command("embed", mammals, "--resume", out, "--out", tmp_path / "copy", "--json")
    assert moved.returncode == 0 and json.loads(moved.stdout)["pairs_per_second"] is None
    assert (tmp_path / "copy").read_bytes() == out.read_bytes()


def on_terminal(columns, *args):
    """What a command shows on a terminal of so many columns."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
    env = {name: value for name, value in os.environ.items() if name != "COLUMNS"}
    process = subprocess.Popen(
        [*PROGRAM, *map(str, args)], stderr=theirs, stdout=subprocess.DEVNULL, env=env
    )
    os.close(theirs)
    shown = b""
    try:
        while part := os.read(ours, 4096):
            shown += part
    except OSError:  # the terminal's other end is closed
        pass
    os.close(ours)
    assert process.wait(60) == 0
    return shown


@pytest.fixture(scope="module")
def long_run(root):
    """Arguments for some seconds of training, since the first shows no progress; its epochs."""
    edges = root / "data" / "wordnet_mammals.tsv"
    tree, seconds = Hierarchy.from_csv(edges), []
    for _ in range(3):
        began = time.monotonic()
        HierarchyEmbedding(dim=2, epochs=300, burn_in=0, threads=1).fit(tree)
        seconds.append(time.monotonic() - began)
    epochs = int(300 * 4 / min(seconds))
    return ["embed", edges, "--dim", 2, "--epochs", epochs, "--burn-in", 0, "--threads", 1], epochs


def test_a_terminal_gets_a_bar(tmp_path, long_run):
    args, last = [*long_run[0], "--out", tmp_path / "m"], long_run[1]
    shown = on_terminal(100, *args)
    assert b"\r[###" in shown and f"epoch {last}/{last}".encode() in shown and b"s left" in shown
    assert 1 < shown.count(b"\r[") < last
    # Lines that a narrow one would wrap are cut.
    epochs = [line for line in on_terminal(40, *args).split(b"\r") if line.startswith(b"epoch")]
    assert len(epochs) > 1 and max(len(line.split(b"\033")[0]) for line in epochs) == 39


def test_a_reader_that_goes_away_is_no_traceback(trained):
    out, _ = trained
    program = " ".join([*PROGRAM, "nearest", str(out), "dog.n.01", "-k", "1181"])
    done = subprocess.run(
        f"{program} | true", shell=True, capture_output=True, text=True, timeout=60, check=False
    )
    assert "Traceback" not in done.stderr and "Exception" not in done.stderr


def test_a_file_gets_some_ten_lines_of_progress(tmp_path, long_run):
    args, last = long_run
    done = command(*args, "--out", tmp_path / "m", "--json")
    epochs = [line for line in done.stderr.splitlines() if line.startswith("epoch ")]
    assert all(f"/{last}  loss " in line and "pairs/s" in line for line in epochs)
    assert epochs[-1].startswith(f"epoch {last}/{last} ")
    assert 8 <= len(epochs) <= 12


def test_version_and_help():
    done = command("--version")
    assert (done.returncode, done.stdout) == (0, f"spiraltorch {spiraltorch.__version__}\n")
    everything = command("--help")
    assert everything.returncode == 0 and "\n    embed " in everything.stdout
    names = re.findall(r"^    ([a-z]+) ", everything.stdout, re.MULTILINE)
    assert {"embed", "eval", "nearest", "view", "convert", "wordnet", "completion"} <= set(names)
    for name in names:
        text = command(name, "--help").stdout
        assert text.startswith(f"usage: spiraltorch {name} ") and "\nexamples:\n" in text


def test_standard_input(trained, tmp_path, mammals):
    out, done = trained
    edges = mammals.read_text(encoding="utf-8")
    piped = command("embed", "-", *QUICK, "--out", tmp_path / "m", "--json", input=edges)
    assert piped.returncode == 0, piped.stderr
    assert (tmp_path / "m").read_bytes() == out.read_bytes()
    scores = json.loads(command("eval", out, "-", "--json", input=edges).stdout)
    assert json.loads(done.stdout)["evaluation"].items() <= scores.items()


def test_a_table_becomes_a_picture_by_one_command(tmp_path):
    (tmp_path / "staff.csv").write_text("id,name,parent_id\n1,Ann,\n2,Bob,1\n3,Eve,1\n")
    done = command("view", "staff.csv", cwd=tmp_path)
    assert (done.returncode, done.stdout) == (0, "3 nodes, 2 edges: staff.html\n"), done.stderr
    assert done.stderr.startswith("staff.csv: 3 nodes, 2 edges, 1 root (Ann), depth 1; read as ")
    assert "Bob" in (tmp_path / "staff.html").read_text(encoding="utf-8")
    # Again, but never over a file that is something else.
    assert command("view", "staff.csv", cwd=tmp_path).returncode == 0
    (tmp_path / "staff.html").write_text("<p>my own page</p>")
    refused = command("view", "staff.csv", cwd=tmp_path)
    assert refused.returncode == 1 and "--out" in refused.stderr
    assert (tmp_path / "staff.html").read_text() == "<p>my own page</p>"
    # Nor over one that cannot be looked at: root reads all, so a folder stands for it.
    (tmp_path / "tree.csv").write_text("a,b\n")
    (tmp_path / "tree.html").mkdir()
    refused = command("view", "tree.csv", cwd=tmp_path)
    assert refused.returncode == 1 and "exists and was not written" in refused.stderr


def test_columns_and_a_second_embedding_in_a_picture(trained, tmp_path, root):
    company = root / "examples" / "company.csv"
    page = tmp_path / "c.html"
    shown = ["--color", "city", "--size", "people", "--link", "page", "--text", "task"]
    done = command("view", company, "--out", page, *shown, "--ti", "Firm")
    assert done.returncode == 0, done.stderr
    text = page.read_text(encoding="utf-8")
    assert "<title>Firm</title>" in text and '"colour":["Oslo","Oslo","Turin"' in text
    assert '"Bicycles since 1924"' in text and '"image"' not in text
    edges = company.read_text(encoding="utf-8")
    for options, said in [
        (["--color", "town"], "expected one of 'name', 'parent', 'city'"),
        (["--table", company], "add --link, --image"),
        (["--beside", trained[0]], "needs two embeddings"),
    ]:
        refused = command("view", company, "--out", page, *options)
        assert refused.returncode in (1, 2) and said in refused.stderr
    refused = command("view", "-", "--out", page, "--size", "people", input=edges)
    assert refused.returncode == 2 and "--table" in refused.stderr
    assert page.read_text(encoding="utf-8") == text
    both = command("view", trained[0], "--beside", trained[0], "--out", page)
    assert both.returncode == 0 and '"beside":[{' in page.read_text(encoding="utf-8")


@pytest.mark.parametrize(
    "text, options, edges",
    [
        ("a;b;c\nd;e;f\n", ["--columns", "2,0", "--no-header"], {"c": "a", "f": "d"}),
        ("x,y,z\na,b,c\n", ["--columns", "z,x", "--header"], {"c": "a"}),
        ("a b|top\n", ["--delimiter", "|"], {"a b": "top"}),
        ("Käse,Essen\n", ["--encoding", "latin-1"], {"Käse": "Essen"}),
        ("top,a\ntop,b\n", ["--reverse"], {"a": "top", "b": "top"}),
    ],
)
def test_options_say_how_a_hierarchy_is_read(text, options, edges, tmp_path):
    table, out = tmp_path / "table.txt", tmp_path / "e"
    table.write_text(text, encoding="latin-1")
    done = command("embed", table, *options, "--dim", "2", "--epochs", "1", "--out", out, "--json")
    assert done.returncode == 0, done.stderr
    assert set(HierarchyEmbedding.load(out).names) == {*edges, *edges.values()}
    page = command("view", table, *options, "--out", tmp_path / "p", "--json")
    roots = json.loads(page.stdout)["hierarchy"]["first_roots"]
    assert set(roots) == set(edges.values()) - set(edges)
    assert command("eval", out, table, *options).returncode == 0


def test_cycles_are_refused_merged_or_opened(tmp_path):
    table, out = tmp_path / "table.csv", tmp_path / "e"
    table.write_text("a,b\nb,c\nc,a\nd,a\n")
    args = ["embed", table, "--dim", "2", "--epochs", "1", "--out", out, "--json"]
    refused = command(*args)
    assert refused.returncode == 1 and "cycle" in refused.stderr and not out.exists()
    merged = json.loads(command(*args, "--cycles", "collapse").stdout)
    assert merged["nodes"] == 2
    assert command("nearest", out, "c", "-k", "1").stdout.endswith("  d\n")
    opened = json.loads(command(*args, "--cycles", "drop").stdout)
    assert opened["nodes"] == 4 and opened["hierarchy"]["edges"] == 3


def test_what_was_read_stays_said_of_merged_cycles(tmp_path):
    table = tmp_path / "t.csv"
    table.write_text("# made up\nid,parent_id\na,b\nb,a\nc,a\nc,a\nd,d\n")
    args = ["view", table, "--out", tmp_path / "p", "--json", "--cycles"]
    merged, opened = (json.loads(command(*args, how).stdout)["hierarchy"]
                      for how in ("collapse", "drop"))  # fmt: skip
    for same in ("read_as", "skipped", "duplicate_edges", "self_edges"):
        assert merged[same] == opened[same] and merged[same]
    assert merged["warnings"] == ["2 nodes in cycles merged into 1: 'a', 'b'"]


def test_labels_stand_beside_names(tmp_path):
    (tmp_path / "t.csv").write_text("id,name,parent_id\n1,Ann,\n2,Bob,1\n3,Eve,1\n")
    out = tmp_path / "e"
    command("embed", tmp_path / "t.csv", "--dim", "2", "--epochs", "1", "--out", out)
    near = command("nearest", out, "Bob", "-k", "2").stdout
    assert "  Ann (1)\n" in near and "  Eve (3)\n" in near
    found = json.loads(command("nearest", out, "2", "-k", "2", "--json").stdout)
    assert {f["name"]: f["label"] for f in found} == {"1": "Ann", "3": "Eve"}


def test_a_table_is_no_embedding(mammals, tmp_path):
    done = command("parents", mammals, "dog.n.01", "--infer")
    assert done.returncode == 1 and "is not an embedding" in done.stderr
    assert done.stderr.count("\n") == 1


def test_unknown_words_are_answered_with_near_ones(trained):
    out, _ = trained
    assert "did you mean 'dog.n.01'" in command("nearest", out, "dog").stderr
    assert "did you mean 'nearest'?" in command("nearst", out, "dog.n.01").stderr
    assert "did you mean '--per-depth'?" in command("eval", out, "x", "--perdepth").stderr


def test_names_cannot_steer_the_terminal(tmp_path):
    red = "\x1b[31m\x9b32mred"
    hierarchy = Hierarchy.from_edges([(red, "top"), ("blue", "top"), ("green", "top")])
    embedding = HierarchyEmbedding(dim=2, epochs=2)
    embedding.fit(hierarchy)
    embedding.save(tmp_path / "e")
    shown = command("nearest", tmp_path / "e", "blue", "-k", "3")
    assert "  \\x1B[31m\\xC2\\x9B32mred\n" in shown.stdout
    exact = command("nearest", tmp_path / "e", "blue", "-k", "3", "--json").stdout
    assert red in [near["name"] for near in json.loads(exact)]
    assert not {"\x1b", "\x9b"} & set(shown.stdout + exact)


def test_devices_are_those_of_the_library():
    done = command("devices", "--json")
    found = json.loads(done.stdout)
    assert done.stderr == "" and found["backends"] == spiraltorch.backends()
    assert found["devices"] == spiraltorch.devices()


def test_tab_completes_in_bash(tmp_path, trained):
    """Keys typed into a shell, which shows what it makes of them."""
    program = tmp_path / "spiraltorch"
    program.write_text(f'#!/bin/sh\nexec {shlex.join(PROGRAM)} "$@"\n')
    program.chmod(0o755)
    ours, theirs = pty.openpty()
    shell = subprocess.Popen(
        ["bash", "--norc", "--noprofile", "-i"], stdin=theirs, stdout=theirs, stderr=theirs,
        env=os.environ | {"TERM": "dumb", "PS1": "$ "}, cwd=tmp_path, start_new_session=True,
    )  # fmt: skip
    os.close(theirs)

    def typed(keys, wanted):
        os.write(ours, keys.encode())
        shown, end = "", time.monotonic() + 30
        while wanted not in shown and time.monotonic() < end:
            if select.select([ours], [], [], 1)[0]:
                shown += os.read(ours, 4096).decode()
        assert wanted in shown

    hierarchy = Hierarchy.from_edges([("GO:7", "GO:0"), ("hot dog", "GO:0"), ("a$b", "GO:0")])
    embedding = HierarchyEmbedding(dim=2, epochs=1)
    embedding.fit(hierarchy)
    embedding.save(tmp_path / "e")
    typed("source <(./spiraltorch completion bash); echo rea''dy\n", "ready")
    clear = "\x15./spiraltorch "
    typed(clear + "em\t", "embed ")
    typed(clear + "embed --obj\tf\t", "--objective focused ")
    typed(clear + "embed t --init=u\t", "--init=uniform ")
    typed(clear + "nearest e hot\\ \t", "hot\\ dog ")
    typed(clear + "nearest e GO:7\t", "GO:7 ")
    typed(clear + 'nearest e "hot d\t', '"hot dog" ')
    typed(clear + 'nearest e "a\t', '"a\\$b" ')
    typed(clear + "nearest 'e' 'hot d\t", "'hot dog' ")
    shell.kill()
    shell.wait()
    os.close(ours)


def test_python_runs_the_same_command(trained, capfd):
    from spiraltorch._cli import main

    out, _ = trained
    assert main(["nearest", out, "dog.n.01", "-k", "2"]) == 0
    assert len(capfd.readouterr().out.splitlines()) == 2
    assert main(["fly"]) == 2
    assert "fly" in capfd.readouterr().err


def test_interrupts_in_a_process_of_others(tmp_path, mammals):
    """Python's own Ctrl-C and warnings come back when the last of several commands ends."""
    code = """if True:
        import os, signal, sys, threading, time, warnings
        from spiraltorch import _core
        from spiraltorch.embed import Hierarchy
        signal.signal(signal.SIGINT, signal.default_int_handler)  # ignored in a job behind a shell
        mammals, large, out = sys.argv[1:]
        first = ["embed", mammals, "--dim", "2", "--epochs", "1", "--out", out + "1"]
        last = ["embed", large, "--dim", "2", "--epochs", "3", "--burn-in", "0", "--out", out]
        threads = [threading.Thread(target=_core.run_command, args=(a,)) for a in (first, last)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        try:
            os.kill(os.getpid(), signal.SIGINT)
            time.sleep(5)
        except KeyboardInterrupt:
            print("interrupted", flush=True)
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            Hierarchy.from_edges([("top", str(i)) for i in range(9)])
        print(len(caught), "warning", flush=True)
        # Ctrl-C while a command reads a pipe, which then ends: it counts, though nothing was read.
        read, write = os.pipe()
        threading.Timer(0.3, os.kill, (os.getpid(), signal.SIGINT)).start()
        threading.Timer(0.6, os.close, (write,)).start()
        print(_core.run_command(["eval", out, f"/dev/fd/{read}"]), flush=True)
        # And while it computes, once it has said what it read; the next one is not interrupted.
        read, write = os.pipe()
        os.dup2(write, 2)
        def interrupt():
            os.read(read, 1)
            os.kill(os.getpid(), signal.SIGINT)
        threading.Thread(target=interrupt).start()
        print(_core.run_command(["eval", out, large]), flush=True)
        print(_core.run_command(["nearest", out, "3", "-k", "1", "--json"]), flush=True)
    """
    large = tmp_path / "large.tsv"
    large.write_text("".join(f"{i}\t{i // 2}\n" for i in range(1, 20000)))
    done = subprocess.run([sys.executable, "-c", code, mammals, large, tmp_path / "e"],
                          capture_output=True, text=True, timeout=120, check=False)  # fmt: skip
    *lines, nearest, code = done.stdout.splitlines()
    assert lines == ["interrupted", "1 warning", "130", "130"], done.stderr
    assert "distance" in nearest and code == "0"


def test_a_closed_output_is_wanted_by_nobody(trained, tmp_path):
    program = shlex.join([*PROGRAM, "view", str(trained[0]), "--out", str(tmp_path / "p.html")])
    done = subprocess.run(f"{program} >&-", shell=True, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    assert (tmp_path / "p.html").exists()


def test_options_without_an_effect_are_refused(trained, tmp_path):
    out, _ = trained
    page = tmp_path / "p.html"
    done = command("view", out, "--out", page, "--columns", "foo,bar", "--reverse")
    assert done.returncode == 2 and "--columns foo,bar --reverse" in done.stderr
    assert "--edges" in done.stderr and not page.exists()
    assert command("view", out, "--out", page, "--title", "").returncode == 0
    assert "<title></title>" in page.read_text(encoding="utf-8")


def test_cycles_of_links(tmp_path):
    (tmp_path / "t.tsv").write_text("a\tb\nb\tc\nd\tc\ne\tb\n")
    (tmp_path / "l.tsv").write_text("a\te\ne\ta\nd\ta\n")
    command("embed", "t.tsv", "--dim", "2", "--epochs", "1", "--out", "e", cwd=tmp_path)
    args = ["eval", "e", "t.tsv", "--links", "l.tsv"]
    assert command(*args, cwd=tmp_path).returncode == 1
    assert command(*args, "--cycles", "drop", cwd=tmp_path).returncode == 0


@pytest.mark.parametrize(("flag", "edges"), [("--hierarchy", ""), ("--no-hierarchy", " ./-t.tsv")])
def test_go_on_with_a_file_named_like_an_option(tmp_path, mammals, flag, edges):
    (tmp_path / "-t.tsv").write_bytes(mammals.read_bytes())
    process = started(
        "embed", "./-t.tsv", "--dim", "2", "--epochs", ENDLESS, "--out=-e", flag, cwd=tmp_path
    )
    while "epoch " not in process.stderr.readline():
        assert process.poll() is None
    process.send_signal(signal.SIGINT)
    stderr = process.communicate(timeout=60)[1]
    assert stderr.endswith(f"resume with: spiraltorch embed{edges} --resume ./-e\n")


def test_a_full_disk_is_an_error(trained):
    with open("/dev/full", "w") as full:
        done = subprocess.run([*PROGRAM, "nearest", str(trained[0]), "dog.n.01"], stdout=full,
                              stderr=subprocess.PIPE, text=True, check=False)  # fmt: skip
    assert done.returncode == 1 and done.stderr.startswith("spiraltorch: standard output")
