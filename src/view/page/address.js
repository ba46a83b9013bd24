// Addresses: those of a table's cells, which anybody may have written, and the page's own, which holds
// the selection.
const GOES = ["http:", "https:", "mailto:"];

// What a link may lead to: http, https, mailto, or a place beside the page. Else null.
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
  const { names } = graph, row = nodeCalled(graph, names[i]) === i ? "" : `&row=${i}`;  // of several of a name
  return `#node=${encodeURIComponent(names[i].toWellFormed())}${row}`;
};

// As people type it, "#node=C++" and "#node=R&D", then as programs write it, where "+" is a blank.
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
