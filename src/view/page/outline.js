// The hierarchy as a nested list inside the canvas, for screen readers. A large hierarchy lists
// only its top and the neighbourhood of the selected node.
const ITEMS = 1500, SIBLINGS = 100;

class Outline {
  constructor(canvas, graph, go) {
    Object.assign(this, { canvas, graph, go, roots: [] });
    for (let i = 0; i < graph.count && this.roots.length <= SIBLINGS; ++i) {
      if (graph.tree.up[i] < 0) this.roots.push(i);
    }
    this.top = new Set();
    const queue = [...this.roots];
    for (let k = 0; k < queue.length && queue.length < ITEMS; ++k) {
      this.top.add(queue[k]);
      queue.push(...treeChildren(graph, queue[k]).slice(0, SIBLINGS));
    }
    this.show(-1);
  }

  show(selected) {
    const { graph: { tree }, canvas } = this, path = new Set();
    for (let i = selected, n = 0; i >= 0 && n < 200; i = tree.up[i], ++n) path.add(i);
    const inside = canvas.contains(document.activeElement) && document.activeElement !== canvas;
    canvas.replaceChildren(this.list(this.roots, path, selected, 0));
    if (inside) canvas.querySelector("[aria-current]")?.focus();
  }

  list(nodes, path, selected, depth) {
    const list = document.createElement("ul");
    const shown = nodes.filter((i, k) => k < SIBLINGS || path.has(i));
    list.append(...shown.map((i) => {
      const item = element("li");
      const button = buttonFor(() => this.go(i), { tabIndex: -1, textContent: this.graph.names[i] });
      if (i === selected) button.setAttribute("aria-current", "true");
      item.append(button);
      const below = depth < 200 && (this.top.has(i) || path.has(i)) ? treeChildren(this.graph, i) : [];
      if (below.length > 0) item.append(this.list(below, path, selected, depth + 1));
      return item;
    }));
    if (shown.length < nodes.length) {
      list.append(element("li", { textContent: `and ${nodes.length - shown.length} more` }));
    }
    return list;
  }
}
