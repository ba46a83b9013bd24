// Shows two embeddings side by side, as two frames of this page that share their selection.
function showBeside({ beside: halves, title }) {
  const holder = byId("data");
  const frames = halves.map((half) => {
    const frame = document.createElement("iframe"), data = { ...half, linked: location.hash };
    holder.textContent = JSON.stringify(data).replaceAll("<", "\\u003c");
    frame.srcdoc = `<!DOCTYPE html>${document.documentElement.outerHTML}`;
    frame.title = half.title;
    return frame;
  });
  document.documentElement.className = "beside";
  document.body.replaceChildren(...frames);
  const tell = (hash, all) => all.forEach((frame) => frame.contentWindow.postMessage({ hash }, "*"));
  window.addEventListener("message", (e) => {
    const from = frames.findIndex((frame) => frame.contentWindow === e.source);
    if (from < 0 || typeof e.data?.hash !== "string") return;
    if (location.protocol !== "about:") keepAddress(e.data.hash);
    tell(e.data.hash, frames.filter((_, k) => k !== from));
  });
  window.addEventListener("hashchange", () => tell(location.hash, frames));
  window.spiraltorchView = { title, halves: frames.length };
}
