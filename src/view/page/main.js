// The page's entry point. It draws a frame whenever something changes, and a full frame once the
// view is at rest.
(() => {
  const given = JSON.parse(byId("data").textContent);
  if (given.beside) {
    showBeside(given);
    return;
  }
  const graph = load(given);
  byId("title").textContent = graph.title;
  const [hx, hy] = graph.home;
  const view = { isometry: disk.inverse(disk.translation(hx, hy)), zoom: 1, pan: [0, 0],
    shrink: graph.shrink, selected: -1 };
  const painter = new Painter(byId("disk"), graph);
  let waiting = false, moving = false, rest = 0, last = { milliseconds: 0, edges: 0, circles: 0 };

  const ask = (inMotion) => {
    moving = inMotion;
    if (inMotion) {
      clearTimeout(rest);
      rest = setTimeout(() => ask(false), 120);
    }
    if (waiting) return;
    waiting = true;
    requestAnimationFrame(() => {
      waiting = false;
      if (settle()) ask(true);
      last = painter.draw(view, moving);
    });
  };
  // `settle` moves the disk towards the free area when panels open or close, and returns whether it
  // is still moving.
  const still = window.matchMedia("(prefers-reduced-motion: reduce)");
  const settle = () => {
    const to = roomFor(painter.width, painter.height), at = painter.room;
    const far = at ? Math.max(...to.map((v, k) => Math.abs(v - at[k]))) : 0;
    const glides = far > 0.5 && !still.matches;
    painter.room = glides ? at.map((v, k) => v + (to[k] - v) * 0.3) : to;
    return glides;
  };
  const controls = new Controls(view, painter, ask);

  const fly = (i) => {
    view.select(i);
    controls.flyToNode(i);
  };
  // Moves the view to a node only if the node is hard to see.
  const reveal = (i) => {
    const { screen: [u, v] } = placeOf(i), [scale, cx, cy] = painter.frameOf(view);
    const seen = view.zoom === 1 && Math.hypot(u - cx, v - cy) < scale * (graph.small ? 1 : 0.8);
    if (seen) view.select(i);
    else fly(i);
  };
  const go = graph.small ? reveal : fly;
  const goOn = (i) => {  // the arrow keys continue from this node
    go(i);
    painter.canvas.focus({ focusVisible: false });
  };
  const card = new Card(graph, goOn), outline = new Outline(painter.canvas, graph, go);
  let heard = false;  // set if the other frame sent the selection, so it is not echoed
  const tell = (hash) => {
    if (location.protocol !== "about:") keepAddress(hash);
    else if (graph.linked !== undefined && !heard) window.parent.postMessage({ hash }, "*");
  };
  view.select = (i) => {
    const changed = i !== view.selected;
    view.selected = i;
    card.show(i);
    if (changed) {
      outline.show(i);
      tell(hashOf(graph, i));
      const up = i < 0 ? -1 : graph.tree.up[i];
      byId("status").textContent = i < 0 ? "Nothing selected"
        : graph.names[i] + (up < 0 ? "" : `, below ${graph.names[up]}`) + ", selected";
    }
    ask(false);
  };
  new Keys(view, controls, graph, reveal);
  const search = new Search(graph, goOn);

  const scale = byId("scale");
  const setScale = (part, inMotion) => {
    view.shrink = part;
    scale.value = part;
    byId("scale-value").textContent = part < 1 ? `${Math.round(part * 100)} %` : "true";
    byId("note").textContent = graph.note + (part < 1
      ? ` Distances from the view's centre are shown at ${part} of their length.` : "");
    ask(inMotion);
  };
  setScale(view.shrink, false);
  scale.addEventListener("input", () => setScale(Number(scale.value), true));
  byId("zoom-in").addEventListener("click", () => controls.zoomCentre(1.5));
  byId("zoom-out").addEventListener("click", () => controls.zoomCentre(1 / 1.5));
  byId("reset").addEventListener("click", () => controls.reset());
  byId("close").addEventListener("click", () => {
    view.select(-1);
    painter.canvas.focus({ focusVisible: false });
  });
  for (const kind of ["svg", "png"]) {
    byId(`save-${kind}`).addEventListener("click", async () => {
      byId("save").open = false;
      await savePicture(painter, view, kind);
      ask(false);
    });
  }
  document.addEventListener("keydown", (e) => {
    if (e.key !== "/" || e.target === search.input) return;
    search.input.focus();
    e.preventDefault();
  });
  const dots = graph.legend.map((entry) => {
    const button = buttonFor(() => go(entry.node)), dot = element("i");
    const name = element("span", { textContent: entry.name ?? shortName(graph, entry.node) });
    button.append(dot, name, element("small", { textContent: entry.size }));
    byId("legend").append(button);
    byId("legend").hidden = false;
    return dot;
  });
  const recolour = () => {
    painter.readColours();
    dots.forEach((dot, k) => (dot.style.background = painter.colours.branches[k + 1]));
    ask(false);
  };
  recolour();
  window.matchMedia("(prefers-color-scheme: dark)").addEventListener("change", recolour);
  for (const [event, paper] of [["beforeprint", true], ["afterprint", false]]) {
    window.addEventListener(event, () => {
      document.documentElement.toggleAttribute("data-paper", paper);
      recolour();
      painter.resize(paper ? 3 : undefined);
      last = painter.draw(view, false);
    });
  }
  new ResizeObserver(() => {
    if (painter.canvas.clientWidth === painter.width && painter.canvas.clientHeight === painter.height) return;
    painter.resize();
    painter.room = null;
    settle();
    last = painter.draw(view, false);  // resizing has cleared the canvas, and the next frame is too late
  }).observe(painter.canvas);

  // The API for tests and for a page that embeds this one.
  const indexOf = (name) => {
    const i = nodeCalled(graph, name);
    if (i < 0) throw new RangeError(`name: got '${name}', expected a node`);
    return i;
  };
  const placeOf = (i) => {
    const [a, b, c, d] = view.isometry, [scale, cx, cy] = painter.frameOf(view);
    const [x, y] = disk.apply(view.isometry, graph.x[i], graph.y[i]);
    const s = (c * graph.x[i] + d * graph.y[i] + a) ** 2 + (c * graph.y[i] - d * graph.x[i] - b) ** 2;
    const [u, v] = view.shrink < 1 ? shrunk(view.shrink, x, y) : [x, y];
    return { disk: [x, y, graph.gap[i] / s], screen: [cx + scale * u, cy - scale * v] };
  };
  const position = (name) => placeOf(indexOf(name));
  const follow = (hash) => {
    const i = nodeOf(graph, hash);
    if (i >= 0 && i !== view.selected) go(i);
    else if (i < 0) view.select(-1);
  };
  window.addEventListener("hashchange", () => follow(location.hash));
  window.addEventListener("message", (e) => {
    if (graph.linked === undefined || e.source !== window.parent || typeof e.data?.hash !== "string") return;
    heard = true;
    follow(e.data.hash);
    heard = false;
  });
  window.spiraltorchView = {
    nodes: graph.count,
    edges: graph.child.length,
    position,
    distance: (one, other) => (graph.far ? graph.metric.between(indexOf(one), indexOf(other))
      : disk.distance(position(one).disk, position(other).disk) * graph.unit),
    select: (name) => fly(indexOf(name)),
    reset: () => controls.reset(),
    picture: async (kind) => (await pictureOf(painter, view, kind)).text(),
    setScale: (part) => setScale(part, false),
    state() {
      const inverse = disk.inverse(view.isometry);
      return {
        centre: disk.apply(inverse, 0, 0), zoom: view.zoom, pan: [...view.pan], scale: view.shrink,
        selected: view.selected < 0 ? null : graph.names[view.selected],
        flying: controls.flight !== 0, drawing: waiting || moving, ...last,
      };
    },
    // Times `frames` redraws, moving the view a little before each. Returns milliseconds per
    // redraw.
    measure(frames, inMotion = true) {
      const kept = view.isometry, times = [];
      for (let k = 0; k < frames; ++k) {
        view.isometry = disk.compose(disk.translation(0.004, 0.003), view.isometry);
        times.push(painter.draw(view, inMotion).milliseconds);
      }
      view.isometry = kept;
      ask(false);
      return times;
    },
  };
  ask(false);
  follow(graph.linked || location.hash);
})();
