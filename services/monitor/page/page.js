// Draws page.json (services/monitor/overview.c), and fetches it again while the
// page is visible.

import { boundOf, showCharts } from "./charts.js";
import {
  age, badge, bar, bytes, commas, count, duration, facts, fill, gauge, html, note, part, plural, tile, toned,
} from "./elements.js";

const REFRESH_MS = 2000;
const TIMEOUT_MS = 8000;
const SERIES_COLOURS = 9;
const QUOTA_ROWS = 5;

// --- verdict and faults ---

function showVerdict(tone, state, text) {
  document.title = `raftfs: ${state}`;
  fill(part("verdict"), [html(`div.card.row.${tone}`, html("strong", state), html("span", text))]);
}

function describeHealth(data) {
  const spare = data.failures_tolerated;
  if (spare === null) return data.line.replace(`${data.state}: `, "");
  const running = data.nodes.filter((node) => node.raft && node.storage && !hasFault(data, "DISK_FAILED", node)).length;
  return [`${running} of ${plural(data.nodes.length, "node")} up. `,
    spare > 0 ? `The quorum survives ${plural(spare, "failure")}.` : "The next failure can stop the cluster.",
    hasFault(data, "NODE_BEHIND") && data.failure_pause_ns >= 5e9 &&
      toned("warning", ` A failure would pause writes for about ${Math.round(data.failure_pause_ns / 1e9)} s.`),
    hasFault(data, "DISK_FILLING") && toned("warning", " A disk is nearly full."),
    data.upgrade && ` Upgrade: version ${data.upgrade}.`,
    data.more_faults > 0 && ` ${plural(data.more_faults, "fault is", "faults are")} not shown.`];
}

const hasFault = ({ faults }, code, node) =>
  faults.some((fault) => fault.code === code && (!node || fault.node === node.name));
const hasDeadDisk = (data, node) => ["DISK_FAILED", "CHUNK_DISK_OUT"].some((code) => hasFault(data, code, node));
const isWitness = (node) => node.member_role === "witness";
const dataNodes = ({ nodes }) => nodes.filter((node) => !isWitness(node));
const toneOf = (fault) => !fault.muted && ["critical", "warning"].includes(fault.severity) ? fault.severity : "quiet";

// By code and node: whether the visitor has opened or closed that fault.
const isOpen = new Map();

// Causes come first, so only the first fault begins open.
function faultCard(fault, i, faults) {
  const cause = faults.slice(0, i).findLast((other) => !other.consequence);
  const key = `${fault.code} ${fault.node}`;
  const card = html(`details.card.${toneOf(fault)}`,
    html("summary", badge(toneOf(fault), fault.code), " ", html("strong", fault.fault), " ",
      html("small", fault.severity, fault.muted && ", muted")),
    facts({
      Effect: fault.effect,
      ...fault.consequence ? { Cause: cause.fault } : { Next: html("code", fault.next) },
    }));
  card.open = isOpen.get(key) ?? i === 0;
  card.firstChild.onclick = () => { isOpen.set(key, !card.open); };
  return card;
}

function historyRow(fault) {
  const lasted = fault.ended_ns && age(fault.ended_ns - fault.began_ns);
  return html("li.row", html("time", new Date(fault.began_ns / 1e6).toLocaleString()),
    badge(toneOf(fault), fault.code), html("span", fault.fault),
    html("small", lasted ? `ended after ${lasted}` : "continues"));
}

// --- capacity ---

const toneAt = (data, percent) => percent >= 100 ? "critical" : percent >= data.notice_percent ? "warning" : "accent";
const percentOf = ({ disk, disk_full }) => disk_full ? 100 : Math.max(disk.percent, disk.inodes_percent);

function diskGauge(data, { name, storage }) {
  if (hasDeadDisk(data, { name })) return gauge(name, toned("critical", "disk out of use"), "quiet", 0);
  if (!storage?.disk) return gauge(name, storage ? `${bytes(storage.available_bytes)} free` : "no answer", "quiet", 0);
  const percent = percentOf(storage);
  const what = storage.disk.inodes_percent > storage.disk.percent ? "of inodes used" : "used";
  return gauge(name, storage.disk_full ? toned("critical", "full") :
    `${percent} % ${what}, ${bytes(storage.available_bytes)} free`, toneAt(data, percent), percent);
}

function diskBar(disk, tone) {
  const files = Math.min(disk.data_bytes, disk.taken_bytes);
  const pieces = [[tone, files, "file data"], [`${tone}.pale`, disk.taken_bytes - files, "other data and reserve"]];
  if (disk.cache_bytes > 0) pieces.push(["good.pale", disk.cache_bytes, "cache (counts as free)"]);
  return [bar(...pieces.map(([tone, size]) => [tone, 100 * size / disk.size_bytes])),
    html("div.row.legend", pieces.map(([tone, size, name]) =>
      html(`span.key.${tone}`, `${name} `, html("strong", bytes(size)))))];
}

function describeWitness(data, { name, storage }) {
  if (hasDeadDisk(data, { name })) return note(`The witness ${name} `, toned("critical", "has lost its disk"));
  if (!storage) return note(`The witness ${name} does not answer`);
  if (hasFault(data, "ONE_COPY")) return note(`The witness ${name} takes no new data while one-copy is on`);
  return note(`The witness ${name} `, storage.disk_full ? toned("critical", "is full") :
    `can take ${bytes(storage.available_bytes)} while a data node is away`);
}

function describeStore(objects, lag) {
  return note("Object store: ", commas([!objects.reachable && toned("warning", "not reached"),
    objects.mode !== "on" && objects.mode, `${bytes(objects.stored_bytes)} stored`,
    `${bytes(objects.waiting_bytes)} waiting`, lag]));
}

// Each data node keeps all data, so the one with the least room stands for the cluster.
function capacityCard(data) {
  const { name, storage, objects } = data.nodes.find((node) => node.name === data.fullest) ?? {};
  if (!storage) return tile("Capacity");
  const { disk } = storage;
  return html("article.card",
    html("div", html("h3", "Capacity"),
      html("p.value", `${bytes(storage.available_bytes)} free `,
        html("small", disk && `of ${bytes(disk.size_bytes)} `, `on ${name}`,
          dataNodes(data).filter((node) => node.storage).length > 1 && ", which has the least room")),
      disk && [diskBar(disk, toneAt(data, percentOf(storage))), !storage.disk_full && html("p.note.sentence", disk.outlook)],
      objects && describeStore(objects, data.store_lag),
      data.nodes.filter(isWitness).map((node) => describeWitness(data, node)),
      data.writes_stopped && note(toned("critical", "Writers get ENOSPC"), `: ${data.writes_stopped}`)),
    html("div", dataNodes(data).map((node) => diskGauge(data, node))));
}

// --- copies, scrub and backup ---

function copiesTile(data) {
  if (!data.nodes.some((node) => node.storage)) return tile("Copies");
  if (hasFault(data, "DATA_LOST")) return tile("Copies", toned("critical", "data lost"), note("Some data has no copy"));
  const holders = dataNodes(data);
  const lacks = holders.map((node) => hasDeadDisk(data, node) ? `${node.name} lacks its disk` :
    !node.storage ? `${node.name} does not answer` :
    ["COPIES_MISSING", "NODE_BEHIND", "LOG_MISSING", "STATE_REBUILDING"].some((code) => hasFault(data, code, node)) &&
      `${node.name} lacks data`).filter(Boolean);
  const value = `${holders.length - lacks.length} of ${holders.length}`;
  if (data.one_copy) {
    return tile("Copies", toned("warning", value), html("p.note.sentence", `${data.one_copy_effect}: ${data.one_copy}`));
  }
  if (lacks.length > 0) return tile("Copies", toned("warning", value), note(commas(lacks)));
  if (hasFault(data, "OBJECTS_DAMAGED")) return tile("Copies", toned("warning", value), note("Objects are damaged"));
  if (hasFault(data, "STORE_UNREACHABLE") && !data.nodes.some((node) => node.objects?.reachable)) {
    return tile("Copies", toned("warning", value), note("No node can use the object store"));
  }
  const keepers = holders.filter((node) => node.member_role === "keep-all").map((node) => node.name);
  return tile("Copies", value, note(data.nodes.some((node) => node.objects) ?
    ["Uploaded data is kept by the object store", keepers.length > 0 && `, and by ${keepers.join(", ")}`] :
    `Every ${holders.length < data.nodes.length ? "data node" : "node"} has every file`));
}

function scrubTile(data) {
  const disks = dataNodes(data).map((node) => node.storage).filter(Boolean);
  if (disks.length === 0) return tile("Last scrub");
  const tone = hasFault(data, "SCRUB_OVERDUE") ? "warning" : "plain";
  const running = disks.some((disk) => disk.scrub_running) && "; a scrub is running";
  const ended = disks.filter((disk) => disk.scrub_age_ns >= 0);
  if (ended.length < disks.length) {
    return tile("Last scrub", toned(tone, "not yet"),
      note(`Ended on ${ended.length} of ${plural(dataNodes(data).length, "node")}`, running));
  }
  const bad = ended.reduce((sum, disk) => sum + disk.scrub_bad, 0);
  return tile("Last scrub", toned(tone, `${age(Math.max(...ended.map((disk) => disk.scrub_age_ns)))} ago`),
    note(`Found ${bad > 0 ? plural(bad, "bad copy", "bad copies") : "no damage"} on ${plural(ended.length, "node")}`,
      running));
}

function backupTile(data) {
  if (!data.schedules) return tile("Last backup");
  const { backup_node: node, backup_every_ns: every } = data.schedules;
  const fails = hasFault(data, "BACKUP_FAILING");
  return tile("Last backup",
    data.backup_age_ns === null ? toned("warning", "never") :
      toned(fails ? "warning" : "plain", `${age(data.backup_age_ns)} ago`),
    note(node ? [`Scheduled every ${age(every)} on ${node}`, fails && ", and failing"] :
      ["No schedule: ", html("code", "raftfs backup schedule")]),
    data.offsite_age_ns !== null && note(`The copy at another site is ${age(data.offsite_age_ns)} old`));
}

// --- clients, volumes, quotas and snapshots ---

function clientsTile({ nodes, connected_clients: all }) {
  return tile("Clients", all?.toLocaleString(), nodes.filter((node) => node.storage).map(({ name, storage }) =>
    gauge(name, `${storage.clients} connected`, "accent", 100 * storage.clients / all)));
}

// A quota is shown by its fuller limit.
function quotaRow(quota, kind) {
  const [ofBytes, ofFiles] = ["bytes", "files"].map((unit) =>
    quota[`${unit}_max`] > 0 ? 100 * quota[unit] / quota[`${unit}_max`] : -1);
  return {
    name: `${kind === "user" ? "uid" : "inode"} ${quota.id}`,
    percent: Math.max(ofBytes, ofFiles),
    text: ofFiles > ofBytes ? `${count(quota.files)} of ${count(quota.files_max)} files` :
      `${bytes(quota.bytes)} of ${bytes(quota.bytes_max)}`,
  };
}

function quotasTile(data, title, kinds, total, whenNone) {
  if (!data.tree) return tile(title);
  const { quotas } = data.tree;
  const sum = (field) => kinds.reduce((all, kind) => all + quotas[kind][field], 0);
  const rows = kinds.flatMap((kind) => quotas[kind].fullest.map((quota) => quotaRow(quota, kind)))
    .sort((a, b) => b.percent - a.percent).slice(0, QUOTA_ROWS);
  const all = total ?? sum("count");
  const rest = commas([sum("count") > rows.length && `${sum("count") - rows.length} more`,
    all > sum("count") && `${all - sum("count")} without a limit`, all === 0 && whenNone]);
  return tile(title,
    [`${all.toLocaleString()} `, sum("nearly_full") > 0 && badge("warning", `${sum("nearly_full")} nearly full`)],
    rows.map(({ name, text, percent }) => gauge(name, text, toneAt(data, percent), percent)),
    rest.length > 0 && note(rest));
}

// The reach is -1 while the window holds no past state.
function describeWindow({ window_ns: length, window_reach_ns: reach }) {
  if (!length) return "off";
  return reach >= 0 ? `the last ${age(reach)}, set to ${age(length)}` : `the last ${age(length)}`;
}

function snapshotsTile({ tree, schedules }) {
  if (!tree) return tile("Snapshots");
  const kept = ["hourly", "daily", "weekly", "monthly", "yearly"].filter((period) => schedules?.[period] > 0);
  return tile("Snapshots", tree.snapshots.toLocaleString(), facts({
    ...tree.oldest_snapshot_age_ns >= 0 && { Oldest: `${age(tree.oldest_snapshot_age_ns)} ago` },
    "Old data": bytes(tree.history_bytes),
    Schedule: kept.map((period) => `${schedules[period]} ${period}`).join(", ") || "none",
    Window: describeWindow(tree),
  }));
}

// --- nodes ---

function describeClock(clock) {
  const bounded = boundOf(clock) !== null;
  return [toned(clock.quality === "SYNCED" ? "good" : "warning", clock.quality.toLowerCase()),
    bounded && ` ± ${duration(clock.bound_ns)}`,
    clock.utc_quality && (bounded ? " to UTC" : "; no bound to UTC")];
}

function describeLease(raft) {
  if (!raft.lease_valid) return "idle; the next read asks for one";
  return [toned("good", "valid"), "; reads need no message"];
}

function describeDisk(data, { name, storage, raft }) {
  if (hasDeadDisk(data, { name })) return toned("critical", "out of use");
  if (!storage) return null;
  return commas([storage.disk_full ? toned("critical", "full") : `${bytes(storage.available_bytes)} free`,
    raft?.disk_ns > 0 && `sync in ${duration(raft.disk_ns)}`,
    storage.chunks_missing > 0 && toned("warning", `lacks ${storage.chunks_missing} chunks`),
    storage.chunks_unsound > 0 && toned("warning", `${storage.chunks_unsound} bad copies`)]);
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

function nodeCard(node, data) {
  const { raft, storage, clock } = node;
  const worst = data.faults.find((fault) => fault.node === node.name && toneOf(fault) !== "quiet");
  return html(`article.card.${worst ? toneOf(worst) : "quiet"}`,
    html("div.row", html(`h3.key.${node.series}`, node.name), roleBadge(node),
      node.member_role && badge("quiet", node.member_role),
      html("small", commas([node.address, raft?.release]))),
    (raft || storage || node.daemons.length > 0) && facts({
      Log: raft && `term ${raft.term}, committed ${raft.commit_index.toLocaleString()}`,
      Lease: raft && describeLease(raft),
      Clock: clock && describeClock(clock),
      Disk: describeDisk(data, node),
      ...node.objects && {
        Objects: node.objects.reachable ? `${bytes(node.objects.cached_bytes)} cached` : toned("warning", "not reached"),
      },
      Links: (raft || storage) && describeLinks(node.links),
      Daemons: describeDaemons(node.daemons),
    }));
}

// --- the page ---

export function show(data) {
  data.nodes.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
  data.nodes.forEach((node, i) => { node.series = `series${i % SERIES_COLOURS}`; });
  part("cluster").textContent = data.cluster;
  part("source").textContent = `as ${data.self} saw it at ${new Date(data.wall_ms).toLocaleTimeString()} ·`;
  showVerdict({ healthy: "good", degraded: "warning" }[data.state] ?? "critical", data.state, describeHealth(data));
  fill(part("faults"), data.faults.map(faultCard));
  fill(part("capacity"), [capacityCard(data)]);
  fill(part("safety"), [copiesTile(data), scrubTile(data), backupTile(data)]);
  fill(part("use"), [clientsTile(data),
    quotasTile(data, "Volumes", ["volume"], data.tree?.volumes, "No container has a volume here"),
    quotasTile(data, "Quotas", ["directory", "user"], null, "No directory or user has a limit"),
    snapshotsTile(data)]);
  fill(part("nodes"), data.nodes.map((node) => nodeCard(node, data)));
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
