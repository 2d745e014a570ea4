// Draws page.json (services/monitor/overview.c), and fetches it again while the
// page is visible. Texts enter the document only as text nodes, never as markup.

const REFRESH_MS = 2000;
const TIMEOUT_MS = 8000;
const SERIES_COLOURS = 9;

// --- elements ---

// Children may be lists; those that are null, false or "" are left out.
function html(tagAndClasses, ...children) {
  const [tag, ...classes] = tagAndClasses.split(".");
  const element = document.createElement(tag);
  element.className = classes.join(" ");
  element.append(...children.flat(Infinity).filter(Boolean));
  return element;
}

function svg(tag, attributes, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children.flat());
  return element;
}

// Unchanged elements stay, so that a selected command can be copied.
function fill(parent, children) {
  children.forEach((child, i) => {
    const old = parent.children[i];
    if (!old) parent.append(child);
    else if (!old.isEqualNode(child)) old.replaceWith(child);
  });
  while (parent.children.length > children.length) parent.lastElementChild.remove();
}

const part = (id) => document.getElementById(id);
const toned = (tone, text) => html(`span.${tone}`, text);
const badge = (tone, text) => html(`span.badge.${tone}`, text);
const commas = (items) => items.filter(Boolean).map((item, i) => [i > 0 && ", ", item]);
const facts = (rows) => html("dl", Object.entries(rows).map(([name, value]) =>
  [html("dt", name), html("dd", value || toned("quiet", "unknown"))]));

// --- quantities ---

const inUnits = (units) => (value) => {
  const [size, unit] = units.findLast(([size]) => Math.abs(value) >= size) ?? units[0];
  return value === 0 ? "0" : `${Number((value / size).toPrecision(3))}${unit}`;
};
const duration = inUnits([[1, " ns"], [1e3, " µs"], [1e6, " ms"], [1e9, " s"],
  [60e9, " min"], [3600e9, " h"], [86400e9, " d"]]);
const bytes = inUnits(["B", "kB", "MB", "GB", "TB"].map((unit, i) => [1000 ** i, ` ${unit}`]));
const count = inUnits([[1, ""], [1e3, "k"], [1e6, "M"]]);

// --- verdict and faults ---

function showVerdict(tone, state, text) {
  document.title = `raftfs: ${state}`;
  fill(part("verdict"), [html(`div.card.row.${tone}`, html("strong", state), html("span", text))]);
}

const toneOf = (fault) => !fault.muted && ["critical", "warning"].includes(fault.severity) ? fault.severity : "quiet";

function faultCard(fault) {
  return html(`article.card.${toneOf(fault)}`,
    html("div.row", badge(toneOf(fault), fault.code), html("h3", fault.fault),
      html("small", fault.severity, fault.muted && ", muted")),
    facts({ Effect: fault.effect, Next: html("code", fault.next) }));
}

function historyRow(fault) {
  const lasted = fault.ended_ns && duration(fault.ended_ns - fault.began_ns);
  return html("li.row", html("time", new Date(fault.began_ns / 1e6).toLocaleString()),
    badge(toneOf(fault), fault.code), html("span", fault.fault),
    html("small", lasted ? `ended after ${lasted}` : "continues"));
}

// --- nodes ---

function describeClock(clock) {
  const bounded = ["SYNCED", "HOLDOVER"].includes(clock.quality);
  return [toned(clock.quality === "SYNCED" ? "good" : "warning", clock.quality.toLowerCase()),
    bounded && ` ± ${duration(clock.bound_ns)}`,
    bounded && clock.utc_quality && (clock.utc_quality === "UNSYNCED" ? "; no bound to UTC" : " to UTC")];
}

function describeLease(raft) {
  if (!raft.lease_valid) return "none now; the next read asks";
  return [toned("good", "valid"), "; reads need no message"];
}

function describeDisk({ storage, raft }) {
  return commas([storage.disk_full ? toned("critical", "full") : `${bytes(storage.free_bytes)} free`,
    raft?.disk_ns > 0 && `sync in ${duration(raft.disk_ns)}`,
    storage.chunks_missing > 0 && toned("warning", `lacks ${storage.chunks_missing} chunks`),
    storage.chunks_unsound > 0 && toned("warning", `${storage.chunks_unsound} bad copies`),
    storage.scrub_age_ns >= 0 && `scrubbed ${duration(storage.scrub_age_ns)} ago`]);
}

function describeObjects(objects) {
  return commas([!objects.reachable && toned("warning", "not reached"),
    objects.mode !== "on" && objects.mode, `${bytes(objects.stored_bytes)} stored`,
    `${bytes(objects.cached_bytes)} cached`, `${bytes(objects.waiting_bytes)} waiting`]);
}

function describeLinks(links) {
  const broken = links.filter((link) => !link.out || !link.in);
  if (broken.length === 0) return links.length > 0 ? `all ${links.length} work both ways` : "none";
  return commas(broken.map((link) => toned("warning",
    link.out ? `none from ${link.peer} (${link.daemon})` : `none to ${link.peer}:${link.port}`)));
}

function describeDaemons(daemons) {
  const notable = daemons.filter((daemon) => daemon.state !== "ready" || daemon.restarts > 0);
  if (notable.length === 0) return daemons.length > 0 && "all ready";
  return commas(notable.map(({ name, state, restarts }) =>
    state === "ready" ? `${name} restarted ${restarts}×` : toned("critical", `${name} ${state}`)));
}

function roleBadge({ asked, raft }) {
  if (!raft) return asked ? badge("critical", "no answer") : badge("quiet", "unknown");
  if (raft.role === "leader") return badge("good", "leader");
  return badge("quiet", ["voter", ""].includes(raft.standing) ? raft.role : raft.standing);
}

function nodeCard(node, faults) {
  const { raft, storage, clock } = node;
  const worst = faults.find((fault) => fault.node === node.name && toneOf(fault) !== "quiet");
  return html(`article.card.${worst ? toneOf(worst) : "quiet"}`,
    html("div.row", html(`h3.key.${node.series}`, node.name), roleBadge(node),
      html("small", commas([node.address, raft?.release]))),
    facts({
      Log: raft && `term ${raft.term}, committed ${raft.commit_index.toLocaleString()}`,
      Lease: raft && describeLease(raft),
      Clock: clock && describeClock(clock),
      Disk: storage && describeDisk(node),
      Clients: storage?.clients >= 0 && `${storage.clients} connected`,
      Objects: node.objects && describeObjects(node.objects),
      Links: (raft || storage) && describeLinks(node.links),
      Daemons: describeDaemons(node.daemons),
    }));
}

// --- charts ---

// Per second. A counter that falls belongs to a restarted daemon: no value.
function rates(counters, ages) {
  return counters.map((value, i) => {
    const before = counters[i - 1] ?? null;
    if (value === null || before === null || value < before) return null;
    return (value - before) * 1000 / (ages[i - 1] - ages[i]);
  });
}

// The indexes of known values, split at the gaps.
function runs(values) {
  const all = [[]];
  values.forEach((value, i) => value === null ? all.push([]) : all.at(-1).push(i));
  return all.filter((run) => run.length > 0);
}

function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 4, 6, 10].find((step) => step * power >= value);
}

// A curve has `values`; with `bounds` it lies in a band.
function plot({ title, format, signed, curves }, ages, width) {
  const [left, top, bottom, height] = [58, 8, 100, 118];
  const high = roundUp(Math.max(1, ...curves.flatMap(({ values, bounds }) =>
    values.map((value, i) => Math.abs(value) + (bounds?.[i] ?? 0)))));
  const low = signed ? -high : 0;
  const span = Math.max(ages[0], 10000);
  const y = (value) => bottom - (value - low) / (high - low) * (bottom - top);
  const at = (i, value) => `${width - 2 - ages[i] / span * (width - 2 - left)},${y(value)}`;
  const label = (x, y, anchor, text) => svg("text", { x, y, "text-anchor": anchor }, text);
  const grid = (value) => [svg("line", { x1: left, x2: width, y1: y(value), y2: y(value) }),
    label(left - 6, y(value) + 4, "end", format(value))];
  const draw = ({ series, values, bounds }) => runs(values).flatMap((run) => {
    const edge = (side) => run.map((i) => at(i, values[i] + side * (bounds?.[i] ?? 0)));
    const line = svg("path", { class: `curve ${series}`, d: `M${edge(0).join("L")}h0` });
    if (!bounds) return [line];
    return [svg("polygon", { class: `band ${series}`, points: [...edge(1), ...edge(-1).reverse()] }), line];
  });
  return svg("svg", { height, role: "img", "aria-label": title },
    [low, (low + high) / 2, high].flatMap(grid), curves.flatMap(draw),
    label(left, height - 3, "start", `${duration(span * 1e6)} ago`), label(width, height - 3, "end", "now"));
}

function legend({ format, curves }) {
  return html("div.row", curves.map(({ name, series, values, bounds }) =>
    html(`span.key.${series}`, `${name}: `,
      values.at(-1) === null ? "unknown" : [format(values.at(-1)), bounds && ` ± ${format(bounds.at(-1))}`])));
}

function chartsOf({ self, nodes, trend }) {
  const perNode = (curveOf) => nodes.filter(({ name }) => Object.hasOwn(trend.nodes, name))
    .map(({ name, series }) => ({ name, series, ...curveOf(trend.nodes[name]) }));
  const rateOf = (kind) => (ring) => ({ values: rates(ring[kind], trend.age_ms) });
  return [
    { title: `Clock offset from ${self}`, format: duration, signed: true,
      curves: perNode((ring) => ({ values: ring.offset_ns })) },
    { title: "Offset with its error bound", format: duration, signed: true,
      curves: perNode((ring) => ({ values: ring.offset_ns, bounds: ring.bound_ns })) },
    { title: `Round trip from ${self}`, format: duration,
      curves: perNode((ring) => ({ values: ring.rtt_ns })).filter(({ name }) => name !== self) },
    { title: "Reads per second", format: count, curves: perNode(rateOf("reads")) },
    { title: "Writes per second", format: count, curves: perNode(rateOf("writes")) },
    { title: `Data per second through ${self}`, format: bytes, curves: [
      { name: "read", series: "series3", ...rateOf("read_bytes")(trend.nodes[self]) },
      { name: "written", series: "series5", ...rateOf("written_bytes")(trend.nodes[self]) }] },
  ];
}

// The figures are laid out first, because a plot is drawn for its width.
function showCharts(data) {
  const charts = chartsOf(data);
  const figures = part("charts").children;
  if (figures.length === 0) fill(part("charts"), charts.map(() => html("figure.card", html("h3"))));
  charts.forEach((chart, i) => fill(figures[i], [html("h3", chart.title),
    plot(chart, data.trend.age_ms, figures[i].firstChild.clientWidth), legend(chart)]));
}

// --- the page ---

export function show(data) {
  data.nodes.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  data.nodes.forEach((node, i) => { node.series = `series${i % SERIES_COLOURS}`; });
  part("cluster").textContent = data.cluster;
  part("source").textContent = `as ${data.self} saw it at ${new Date(data.wall_ms).toLocaleTimeString()} ·`;
  showVerdict({ healthy: "good", degraded: "warning" }[data.state] ?? "critical", data.state,
    commas([data.line.replace(`${data.state}: `, ""), data.upgrade && `upgrade: version ${data.upgrade}`,
      data.more_faults > 0 && `${data.more_faults} faults are not shown`]));
  fill(part("faults"), data.faults.map(faultCard));
  fill(part("nodes"), data.nodes.map((node) => nodeCard(node, data.faults)));
  if (data.history?.length > 0) fill(part("history"), data.history.map(historyRow).reverse());
  showCharts(data);
  window.onresize = () => showCharts(data);
}

async function refresh() {
  const main = document.querySelector("main");
  try {
    const response = await fetch("page.json", { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (!response.ok) throw new Error(`HTTP status ${response.status}`);
    show(await response.json());
    main.classList.remove("stale");
  } catch (error) {
    showVerdict("critical", "no answer", `${error.message}. The values below are old; try the page of another node.`);
    main.classList.add("stale");
  }
}

async function refreshWhileVisible() {
  await refresh();
  // A browser draws no frames for a hidden page.
  setTimeout(() => requestAnimationFrame(refreshWhileVisible), REFRESH_MS);
}

refreshWhileVisible();
