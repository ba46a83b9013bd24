"""Edits the trainer's record in a checkpoint."""

import json
import struct


def change_facts(path, change):
    """Rewrites the file after `change` has modified the record, which is a dict."""
    data = path.read_bytes()
    end = 8 + struct.unpack("<Q", data[:8])[0]
    header = json.loads(data[8:end])
    facts = json.loads(header["__metadata__"]["trainer"])
    change(facts)
    header["__metadata__"]["trainer"] = json.dumps(facts)
    text = json.dumps(header).encode()
    path.write_bytes(struct.pack("<Q", len(text)) + text + data[end:])
