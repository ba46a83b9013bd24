// Keyboard navigation. The arrow keys go from the selected node to its parent, children and
// siblings. Without a selection, or with Shift, they move the disk.
class Keys {
  constructor(view, controls, graph, reveal) {
    Object.assign(this, { view, controls, graph, reveal, last: new Map() });
    controls.painter.canvas.addEventListener("keydown", (e) => this.key(e));
  }

  key(e) {
    if (e.ctrlKey || e.metaKey || e.altKey) return;
    const { controls, view } = this;
    if (e.key.startsWith("Arrow")) {
      if (view.selected >= 0 && !e.shiftKey && this.graph.child.length > 0) this.walk(e.key);
      else this.push(e.key);
    } else if (e.key === "Enter" && e.target === controls.painter.canvas && view.selected < 0) {
      this.reveal(controls.middle());
    } else if (e.key === "+" || e.key === "=") controls.zoomCentre(1.25);
    else if (e.key === "-") controls.zoomCentre(0.8);
    else if (e.key === "0" || e.key === "Home") controls.reset();
    else if (e.key === "Escape") view.select(-1);
    else return;
    e.preventDefault();
  }

  push(key) {
    const step = { ArrowLeft: [1, 0], ArrowRight: [-1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[key];
    const { controls, view } = this, [, u, v] = controls.painter.frameOf({ ...view, pan: [0, 0] });
    controls.flight = 0;
    controls.translate(controls.under(u, v), controls.under(u + step[0] * 40, v - step[1] * 40));
  }

  walk(key) {
    const { tree, count } = this.graph, from = this.view.selected, up = tree.up[from];
    const below = (i) => treeChildren(this.graph, i);
    let to = -1;
    if (key === "ArrowUp") to = up;
    else if (key === "ArrowDown") to = this.last.get(from) ?? below(from)[0] ?? -1;
    else {
      const row = up >= 0 ? below(up) : Array.from({ length: count }, (_, i) => i).filter((i) => tree.up[i] < 0);
      to = row[(row.indexOf(from) + (key === "ArrowRight" ? 1 : row.length - 1)) % row.length];
    }
    if (to < 0 || to === from) return;
    if (tree.up[to] >= 0) this.last.set(tree.up[to], to);  // to return to this child
    if (key === "ArrowUp") this.last.set(to, from);
    this.reveal(to);
  }
}
