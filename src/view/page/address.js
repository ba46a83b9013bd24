// URLs: the untrusted ones in a table's cells, and the page's own, which stores the selection.
const GOES = ["http:", "https:", "mailto:"];

// Returns the URL if it uses http, https or mailto, or is relative to the page. Otherwise returns
// null.
function allowed(text, kinds = GOES) {
  if (!text) return null;
  try {
    return kinds.includes(new URL(text).protocol) ? text : null;
  } catch {  // no scheme: relative
  }
  try {
    const here = new URL(document.baseURI), url = new URL(text, here);
    return url.protocol === here.protocol && url.host === here.host ? url.href : null;
  } catch {
    return null;
  }
}

const hashOf = (graph, i) => {
  if (i < 0) return "";
  // The row tells apart nodes with the same name.
  const { names } = graph, row = nodeCalled(graph, names[i]) === i ? "" : `&row=${i}`;
  return `#node=${encodeURIComponent(names[i].toWellFormed())}${row}`;
};

// Finds the node in a URL fragment. Tries the text as people type it ("#node=C++", "#node=R&D"),
// and then as URL-encoded, where "+" is a space.
const nodeOf = (graph, hash) => {
  const typed = hash.slice(1).replaceAll("+", "%2B").replace(/&(?!row=\d+$)/g, "%26");
  for (const text of [typed, hash.slice(1)]) {
    const wanted = new URLSearchParams(text), row = Number(wanted.get("row") ?? -1);
    const i = graph.names[row] === wanted.get("node") ? row : nodeCalled(graph, wanted.get("node") ?? "");
    if (i >= 0) return i;
  }
  return -1;
};

function keepAddress(hash) {
  if (hash !== location.hash) history.replaceState(null, "", hash || location.href.split("#")[0]);
}
