// The search box: the node with this id or path, names that begin with what is typed, then names that contain it.
const MATCHES = 12;

// Equal for what looks equal: "é" has two forms, apostrophes have several, and a box of one line has no line ends.
const folded = (text) => text.normalize().toLowerCase().replace(/[\u2018\u2019\u02bc]/g, "'").replace(/\s+/g, " ");

class Search {
  constructor(graph, choose) {
    this.graph = graph;
    this.names = graph.names;
    this.lower = graph.names.map(folded);
    this.choose = choose;
    this.found = [];
    this.at = -1;
    this.input = byId("search");
    this.list = byId("matches");
    this.input.addEventListener("input", () => this.look());
    this.input.addEventListener("focus", () => this.look());
    this.input.addEventListener("blur", () => setTimeout(() => this.close(), 150));
    this.input.addEventListener("keydown", (e) => this.key(e));
  }

  find(text) {
    const wanted = folded(text.trim()), first = [], second = [];
    if (wanted === "") return { first, total: 0 };
    let total = 0;
    for (let i = 0; i < this.lower.length; ++i) {
      const place = this.lower[i].indexOf(wanted);
      if (place < 0) continue;
      ++total;
      (place === 0 ? first : second).push(i);
    }
    const short = (a, b) => this.lower[a].length - this.lower[b].length || a - b;
    first.sort(short);
    if (first.length < MATCHES) first.push(...second.sort(short).slice(0, MATCHES - first.length));
    const exact = nodeCalled(this.graph, text.trim());
    if (exact < 0) return { first: first.slice(0, MATCHES), total };
    total += this.lower[exact].includes(wanted) ? 0 : 1;
    return { first: [exact, ...first.filter((i) => i !== exact)].slice(0, MATCHES), total };
  }

  look() {
    const { first, total } = this.find(this.input.value);
    this.found = first;
    this.at = first.length > 0 ? 0 : -1;
    this.list.replaceChildren(...first.map((i, k) => this.item(i, k)));
    const rest = total - first.length, empty = this.input.value.trim() === "";
    if (rest > 0 || (total === 0 && !empty)) {
      const textContent = total === 0 ? "No node of this name" : `and ${rest} more`;
      this.list.append(element("li", { className: "more", textContent }));
    }
    this.open(!empty);
    this.mark();
  }

  item(i, k) {
    const li = element("li", { id: "match-" + k, textContent: this.names[i] });
    li.setAttribute("role", "option");
    li.addEventListener("pointerdown", (e) => {
      e.preventDefault();
      this.take(i);
    });
    return li;
  }

  mark() {
    this.found.forEach((_, k) => {
      this.list.children[k].setAttribute("aria-selected", String(k === this.at));
    });
    if (this.at >= 0) this.list.children[this.at].scrollIntoView({ block: "nearest" });
    this.input.setAttribute("aria-activedescendant", this.at >= 0 ? "match-" + this.at : "");
  }

  key(e) {
    if (e.isComposing) return;  // Enter and arrows choose among an input method's words
    const count = this.found.length;
    if (e.key === "ArrowDown" && count > 0) this.at = (this.at + 1) % count;
    else if (e.key === "ArrowUp" && count > 0) this.at = (this.at + count - 1) % count;
    else if (e.key === "Enter" && this.at >= 0) this.take(this.found[this.at]);
    else if (e.key === "Escape") this.close();
    else return;
    e.preventDefault();
    this.mark();
  }

  take(i) {
    this.input.value = this.names[i].replace(/\s+/g, " ");
    this.close();
    this.choose(i);
  }

  open(shown) {
    this.list.hidden = !shown;
    this.input.setAttribute("aria-expanded", String(shown));
  }

  close() {
    this.found = [];
    this.at = -1;
    this.open(false);
  }
}
