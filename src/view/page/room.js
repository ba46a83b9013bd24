// Positions the disk, as [radius, x, y], in the area that the panels leave free. On a phone it lies
// between the controls and the legend or details panel. On wider screens it avoids the details
// panel on its right, and also the other panels if it can stay large.
const NARROW = 760;

function roomFor(width, height) {
  const box = (id) => byId(id).getBoundingClientRect();
  const card = box("card"), open = card.width > 0, buttons = box("buttons"), legend = box("legend");
  if (width <= NARROW) {
    const top = buttons.bottom + 8, under = Math.min(legend.top || height, box("note").top || height);
    const bottom = open ? card.top : under;
    const radius = Math.max(40, Math.min(width / 2 - 8, (bottom - top) / 2 - 8));
    return [radius, width / 2, top + radius + 4];
  }
  const right = open ? card.left - 10 : width, most = Math.max(40, Math.min(right, height - 40) / 2 - 14);
  const panels = [box("finder"), buttons, legend].filter((panel) => panel.width > 0);
  const free = ([radius, x, y]) => panels.every((panel) => Math.hypot(
    Math.max(panel.left - x, x - panel.right, 0), Math.max(panel.top - y, y - panel.bottom, 0)) > radius + 4);
  // Places the disk at the fraction `part` of the way to the right, at mid-height or at the bottom.
  const place = (radius, part, low) => {
    const middle = Math.min(width / 2, Math.max(radius + 14, right - 14 - radius));
    const x = middle + part * Math.max(0, right - 14 - radius - middle);
    return [radius, x, low ? height - 52 - radius : height / 2 - 18];
  };
  for (let radius = most; radius > 0.8 * most; radius *= 0.98) {
    const places = [0, 0.5, 1].flatMap((part) => [place(radius, part, false), place(radius, part, true)]);
    const found = places.find(free);
    if (found) return found;
  }
  return place(most, 0, false);
}
