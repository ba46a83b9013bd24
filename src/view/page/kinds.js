// Colours nodes by a column instead of by branch. The column holds categories, numbers (which are
// binned) or literal colours.
const STEPS = 7, COLOUR = /^#([0-9a-f]{3}|[0-9a-f]{6})$/i;
// The recognised colour names. The list is short, so that ordinary categories seldom match it.
const NAMED = new RegExp("^(black|white|gr[ae]y|silver|red|maroon|orange|yellow|gold|olive|lime|green|teal|cyan|" +
  "turquoise|blue|navy|purple|violet|magenta|pink|beige|brown)$", "i");

const mixed = (one, other, part) => {  // blends two "#rrggbb" colours
  const byte = (colour, k) => parseInt(colour.slice(2 * k + 1, 2 * k + 3), 16);
  return "#" + [0, 1, 2].map((k) => Math.round(byte(one, k) * (1 - part) + byte(other, k) * part)
    .toString(16).padStart(2, "0")).join("");
};

// Returns each node's category, counted from 1 (0 for none), and the legend's entries.
function kindsOf(cells) {
  const filled = cells.filter((cell) => cell !== ""), many = new Map();
  for (const cell of filled) many.set(cell, (many.get(cell) ?? 0) + 1);
  const all = [...many.keys()], kinds = new Uint8Array(cells.length);
  const first = new Map(), legend = (names, counts) => names.map((name, k) =>
    ({ name, size: counts[k], node: first.get(k + 1) }));
  const put = (i, kind) => {
    kinds[i] = kind;
    if (kind > 0 && !first.has(kind)) first.set(kind, i);
  };
  const top = all.slice().sort((a, b) => many.get(b) - many.get(a));
  const named = all.every((cell) => NAMED.test(cell));
  if (all.length > 0 && (named || all.every((cell) => COLOUR.test(cell)))) {
    const painted = top.slice(0, 254), place = new Map(painted.map((cell, k) => [cell, k + 1]));
    const brush = document.createElement("canvas").getContext("2d");
    const palette = painted.map((cell) => {
      brush.fillStyle = cell;
      return brush.fillStyle;  // "#rrggbb"
    });
    cells.forEach((cell, i) => put(i, place.get(cell) ?? 0));
    return { kinds, palette, legend: named ? legend(top.slice(0, BRANCHES), top.map((cell) => many.get(cell))) : [] };
  }
  if (all.length > BRANCHES && all.every((cell) => Number.isFinite(Number(cell)))) {
    const sorted = filled.map(Number).sort((a, b) => a - b);
    const ends = [...new Set(Array.from({ length: STEPS }, (_, k) =>
      sorted[Math.ceil(sorted.length * (k + 1) / STEPS) - 1]))];
    cells.forEach((cell, i) => put(i, cell === "" ? 0 : ends.findIndex((end) => Number(cell) <= end) + 1));
    const counts = ends.map((_, k) => kinds.reduce((sum, kind) => sum + (kind === k + 1), 0));
    return { kinds, steps: ends.length, legend: legend(ends.map((end, k) =>
      (k === 0 ? `up to ${end}` : `${ends[k - 1]} to ${end}`)), counts) };
  }
  const most = top.slice(0, BRANCHES), place = new Map(most.map((cell, k) => [cell, k + 1]));
  cells.forEach((cell, i) => put(i, place.get(cell) ?? 0));
  return { kinds, legend: legend(most, most.map((cell) => many.get(cell))) };
}
