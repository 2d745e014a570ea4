// Draws the points of services/monitor/trend.h.

import { age, bytes, count, duration, fill, html, part, svg } from "./elements.js";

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

// To a number that is round in its unit; the units are powers of `base`.
function roundUp(value, base) {
  const unit = base ** Math.floor(Math.log(value) / Math.log(base));
  return unit * [1, 2, 4, 6, 10, 20, 40, 60, 100, 200, 400, 600, base].find((step) => step * unit >= value);
}

function plot({ title, format, base = 1000, least = 1000, signed, curves }, ages, width) {
  const [left, top, bottom, height] = [64, 8, 96, 114];
  const high = roundUp(Math.max(least, ...curves.flatMap(({ values }) => values.map(Math.abs))), base);
  const low = signed ? -high : 0;
  const span = Math.max(ages[0], 10000);
  const y = (value) => bottom - (value - low) / (high - low) * (bottom - top);
  const at = (i, value) => `${width - 2 - ages[i] / span * (width - 2 - left)},${y(value)}`;
  const label = (x, y, anchor, text) => svg("text", { x, y, "text-anchor": anchor }, text);
  const grid = (value) => [svg("line", { x1: left, x2: width, y1: y(value), y2: y(value) }),
    label(left - 6, y(value) + 4, "end", value === 0 ? "0" : format(value))];
  const draw = ({ series, values, filled, dashed }) => runs(values).flatMap((run) => {
    const points = run.map((i) => at(i, values[i]));
    const line = svg("path", { class: `curve ${series} ${dashed ? "dashed" : ""}`, d: `M${points.join("L")}h0` });
    if (!filled) return [line];
    return [svg("polygon", { class: `area ${series}`, points: [at(run[0], 0), ...points, at(run.at(-1), 0)] }), line];
  });
  return svg("svg", { height, role: "img", "aria-label": title },
    [low, (low + high) / 2, high].flatMap(grid), curves.flatMap(draw),
    label(left, height - 3, "start", `${age(span * 1e6)} ago`), label(width, height - 3, "end", "now"));
}

function legend({ format, curves }) {
  return html("div.row.legend", curves.map(({ name, series, dashed, values, now = values.at(-1) }) =>
    html(`span.key.${series}${dashed ? ".dashed" : ""}`, `${name} `, html("strong", now === null ? "–" : format(now)))));
}

function loadCharts({ trend }) {
  const total = (kind) => Object.values(trend.nodes).map((ring) => rates(ring[kind], trend.age_ms))
    .reduce((sum, more) => sum.map((value, i) => value === null ? more[i] : value + more[i]));
  const pair = (read, write, style) => [
    { name: `read${style.dashed ? " p99" : ""}`, series: "reads", values: read, ...style },
    { name: `write${style.dashed ? " p99" : ""}`, series: "writes", values: write, ...style }];
  const { latency } = trend;
  return [
    { title: "Throughput", format: (value) => `${bytes(value)}/s`, base: 1024,
      curves: pair(total("read_bytes"), total("written_bytes"), { filled: true }) },
    { title: "Requests", format: (value) => `${count(value)}/s`, least: 2,
      curves: pair(total("reads"), total("writes"), { filled: true }) },
    { title: "Latency, median and p99", format: duration,
      curves: [...pair(latency.read_p50_ns, latency.write_p50_ns, {}),
        ...pair(latency.read_p99_ns, latency.write_p99_ns, { dashed: true })] },
  ];
}

export const boundOf = (clock) => clock?.bound_ns ?? null;

function clockCharts({ self, nodes, trend }) {
  const perNode = (kind) => nodes.filter(({ name }) => Object.hasOwn(trend.nodes, name))
    .map((node) => ({ ...node, values: trend.nodes[node.name][kind] }));
  const ofPeers = (kind) => perNode(kind).filter(({ name }) => name !== self);
  return [
    // The last point can be older than the bound on a node's card.
    { title: "Error bound", format: (value) => `± ${duration(value)}`,
      curves: perNode("bound_ns").map((curve) => ({ ...curve, now: boundOf(curve.clock) })) },
    { title: `Offset from ${self}`, format: duration, signed: true, curves: ofPeers("offset_ns") },
    { title: `Round trip from ${self}`, format: duration, curves: ofPeers("rtt_ns") },
  ].filter(({ curves }) => curves.length > 0);
}

// The figures are laid out first, because a plot is drawn for its width.
function showFigures(parent, charts, ages) {
  const figures = parent.children;
  if (figures.length !== charts.length) fill(parent, charts.map(() => html("figure.card", html("h3"))));
  charts.forEach((chart, i) => fill(figures[i],
    [html("h3", chart.title), plot(chart, ages, figures[i].firstChild.clientWidth), legend(chart)]));
}

export function showCharts(data) {
  showFigures(part("load"), loadCharts(data), data.trend.age_ms);
  showFigures(part("clocks"), clockCharts(data), data.trend.age_ms);
}
