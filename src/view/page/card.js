// The details panel of the selected node, with links to its relatives.
const ROWS = 20, NEAR = 6, CRUMBS = 8;

const byId = (id) => document.getElementById(id);
const element = (tag, properties) => Object.assign(document.createElement(tag), properties);
const buttonFor = (onclick, properties) => element("button", { type: "button", onclick, ...properties });

class Card {
  constructor(graph, go) {
    this.graph = graph;
    this.go = go;
    this.box = byId("card");
  }

  show(i) {
    const { graph, box } = this, { names, tree, metric, parents, children } = graph;
    box.hidden = i < 0;
    if (i < 0) return;
    const below = tree.size[i] - 1, facts = [];
    if (graph.ids && graph.ids[i] !== names[i]) facts.push(`id ${graph.ids[i]}`);
    if (metric.known) facts.push(`${(metric.far[i] * graph.unit).toFixed(2)} from ${graph.from ?? "the origin"}`);
    if (below > 0) facts.push(below === 1 ? "1 node below" : `${below} nodes below`);
    byId("card-name").textContent = shortName(graph, i);
    const path = pathOf(graph, i).slice(0, -1), similar = new Map(mostSimilar(graph, i, NEAR));
    byId("card-path").replaceChildren(path.length > CRUMBS ? "… › " : "",
      ...path.slice(-CRUMBS).map((j) => this.button(j, "crumb")));
    byId("card-facts").textContent = facts.join(", ");
    const near = metric.known ? metric.nearest(i, NEAR).map(([j]) => j) : [];
    byId("card-links").replaceChildren(...this.about(i), ...this.section("Above", parents.of(i), i),
      ...this.section("Below", children.of(i), i), ...this.section("Similar", [...similar.keys()], i, similar),
      ...this.section("Nearest", near, i));
    box.scrollTop = 0;
  }

  // Shows the node's attributes from the table: text, an image and a link.
  about(i) {
    const { cells: { text, image, link }, names } = this.graph, parts = [];
    const put = (tag, facts) => parts.push(element(tag, facts));
    const picture = allowed(image?.[i], ["http:", "https:"]), target = allowed(link?.[i]);
    if (picture) put("img", { src: picture, alt: names[i], referrerPolicy: "no-referrer" });
    if (text?.[i]) put("p", { textContent: text[i] });
    if (target) put("a", { href: target, textContent: link[i], target: "_blank", rel: "noopener noreferrer" });
    else if (link?.[i]) put("p", { textContent: link[i] });
    return parts;
  }

  section(title, nodes, from, scores) {
    if (nodes.length === 0) return [];
    const heading = element("h3", { textContent: nodes.length > ROWS ? `${title}: ${ROWS} of ${nodes.length}` : title });
    return [heading, ...Array.from(nodes.slice(0, ROWS), (j) => this.link(j, from, scores?.get(j)))];
  }

  button(j, className) {
    const button = buttonFor(() => this.go(j), { className });
    button.append(element("span", { textContent: shortName(this.graph, j) }));
    return button;
  }

  link(j, from, score) {
    const { metric } = this.graph, button = this.button(j, "link");
    if (score || metric.known) {
      const title = score ? "Wu-Palmer similarity" : "Distance in the embedding";
      button.append(" ", element("small", { textContent: (score ?? metric.between(from, j)).toFixed(2), title }));
    }
    return button;
  }
}
