// Builds elements, and formats quantities. Texts enter the document only as text
// nodes, never as markup.

// --- elements ---

// Children may be lists; those that are null, false or "" are left out.
export function html(tagAndClasses, ...children) {
  const [tag, ...classes] = tagAndClasses.split(".");
  const element = document.createElement(tag);
  element.className = classes.join(" ");
  element.append(...children.flat(Infinity).filter(Boolean));
  return element;
}

export function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children.flat());
  return element;
}

// Unchanged elements stay, so that a selected command can be copied.
export function fill(parent, children) {
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
}

export const part = (id) => document.getElementById(id);
export const toned = (tone, text) => html(`span.${tone}`, text);
export const badge = (tone, text) => html(`span.badge.${tone}`, text);
export const commas = (items) => items.filter(Boolean).map((item, i) => [i > 0 && ", ", item]);
export const facts = (rows) => html("dl", Object.entries(rows).map(([name, value]) =>
  [html("dt", name), html("dd", value || toned("quiet", "unknown"))]));

export const note = (...children) => html("p.note", ...children);

// A card that leads with one value.
export const tile = (title, value, ...children) => html("article.card",
  html("h3", title), html("p.value", value || toned("quiet", "unknown")), children);

// Each piece is a class and a percentage. The text beside a bar has its numbers.
export const bar = (...pieces) => html("div.bar", pieces.map(([tone, percent]) => {
  const piece = html(`i.${tone}`);
  piece.style.width = `${Math.min(percent, 100).toFixed(1)}%`;
  return percent > 0 && piece;
}));

export const gauge = (name, text, tone, percent) =>
  html("div.gauge", html("div.row", html("span", name), html("small", text)), bar([tone, percent]));

// --- quantities ---

const inUnits = (units, round = (value) => Number(value.toPrecision(3))) => (value) => {
  const [size, unit] = units.findLast(([size]) => Math.abs(value) >= size) ?? units[0];
  return `${round(value / size)}${unit.replace(" ", "\u00a0")}`;
};
export const duration = inUnits([[1, " ns"], [1e3, " µs"], [1e6, " ms"], [1e9, " s"]]);
export const age = inUnits([[1e9, " s"], [60e9, " min"], [3600e9, " h"], [86400e9, " d"]], Math.floor);
// As in the texts of faults, and in raftfs(1).
export const bytes = inUnits(["B", "KiB", "MiB", "GiB", "TiB"].map((unit, i) => [1024 ** i, ` ${unit}`]),
  (value) => Number(value.toFixed(1)));
export const plural = (number, one, many = `${one}s`) => `${number.toLocaleString()} ${number === 1 ? one : many}`;
export const count = inUnits([[1, ""], [1e3, "k"], [1e6, "M"]]);
