// Queries about a node in the hierarchy: its short label, its path, and the nodes most similar to
// it.
const AFTER_PARENT = /^\s*(>(?![=>])|›|»|::|\||\\|\/(?! ))\s*(?=\S)/, CLIMB = 64, COMPARED = 8;

// "Audio" for "Electronics > Audio", if its siblings are named in this way too: "Audio/Video" beside "Radio" stays whole.
function shortName({ names, parents, children }, i) {
  const rest = (p, j) => (names[j].startsWith(names[p]) ? names[j].slice(names[p].length) : "");
  const p = parents.of(i).find((p) => [i, ...children.of(p).subarray(0, COMPARED)].every((j) => AFTER_PARENT.test(rest(p, j))));
  return p === undefined ? names[i] : rest(p, i).replace(AFTER_PARENT, "");
}

function pathOf({ tree }, i) {
  const path = [];
  for (; i >= 0; i = tree.up[i]) path.push(i);
  return path.reverse();
}

// The node with this id, label or path, or -1.
function nodeCalled(graph, text) {
  const ofId = graph.ids?.indexOf(text) ?? -1, i = ofId >= 0 ? ofId : graph.names.indexOf(text);
  const parts = text.split(">").map((part) => part.trim()).reverse();
  if (i >= 0 || parts.length < 2) return i;
  const follows = (j) => parts.every((part, k) => (j = k ? graph.tree.up[j] : j) >= 0 && shortName(graph, j) === part);
  return graph.names.findIndex((name, j) => name.endsWith(parts[0]) && follows(j));
}

// Returns up to `most` nodes that are reachable from i along the links, nearest first, with their
// distances in edges.
function reached(links, i, most) {
  const steps = new Map([[i, 0]]);
  for (const [j, far] of steps) {
    for (const next of links.of(j).subarray(0, 2 * most)) if (steps.size < most && !steps.has(next)) steps.set(next, far + 1);
  }
  return steps;
}

// Returns the number of nodes on the longest path from a root to each node.
function levelsOf({ count, parents, children }) {
  const level = new Int32Array(count).fill(1), waiting = level.map((_, i) => parents.of(i).length);
  const ready = [...level.keys()].filter((i) => waiting[i] === 0);
  for (const i of ready) {
    for (const c of children.of(i)) {
      level[c] = Math.max(level[c], level[i] + 1);
      if (--waiting[c] === 0) ready.push(c);
    }
  }
  return level;
}

// Returns the most similar nodes by Wu-Palmer similarity, as `Hierarchy.most_similar` does. They
// are among the nearest descendants of some ancestor.
function mostSimilar(graph, i, most) {
  const level = (graph.level ??= levelsOf(graph)), best = new Map();
  for (const [top, up] of reached(graph.parents, i, CLIMB)) {
    for (const [j, down] of reached(graph.children, top, most + 1)) {
      if (j !== i) best.set(j, Math.max(best.get(j) ?? 0, 2 * level[top] / (2 * level[top] + up + down)));
    }
  }
  return [...best].sort((a, b) => b[1] - a[1] || a[0] - b[0]).slice(0, most);
}
