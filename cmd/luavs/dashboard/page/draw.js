// Draws a view of the daemon: the verdict, the problems, the virtual servers, the jobs and the event history.
// A virtual server that the user opens takes the place of the last three.
"use strict";

const CONDITIONS = {
  bad: { heading: "Clients are affected", shape: "down", sign: "✖ " },
  warn: { heading: "Needs attention", shape: "warn", sign: "▲ " },
  hand: { heading: "Servers drained or in maintenance", shape: "draining", sign: "" },
  starting: { heading: "Starting", shape: "unknown", sign: "" }, // The daemon calls it well, but no check has confirmed that.
  well: { heading: "Healthy", shape: "up", sign: "" },
};

// Only the end of a fault gets a tick. A new master has none, because even a smooth takeover may follow a fault.
const EVENT_SHAPES = {
  up: "up", connected: "up", quorum_gained: "up", trusted: "up", fit: "up", cleared: "up", votes: "up",
  down: "down", quorum_lost: "down", isolated: "down", refused: "warn", rejected: "warn", failed: "warn", drift: "warn", suspect: "warn",
  unfit: "down", problem: "warn", left: "warn", abstains: "warn", job_failed: "warn", job_missed: "warn", job_skipped: "warn", job_interrupted: "warn",
  draining: "draining", drained: "draining", maintenance: "maintenance", unknown: "unknown", standby: "standby", replaced: "warn",
  drain: "draining", yield: "draining", close: "maintenance", force: "warn", backup: "standby", master: "standby",
  remedy_failed: "warn", remedy_skipped: "warn", lost: "warn",
};

const eventIcon = ({ kind }) => icon(EVENT_SHAPES[kind] ?? "note");

// A search lists what matches, whatever the size of the site.
const showsEveryServer = (view, query) => view.small && !query.find && !query.service;

// verdictOf returns what drawVerdict shows of a view. The cards of the directors take the place of the lines on VIPs and peers.
function verdictOf({ outlook, small, now }) {
  const { headline, pair, directors = pair, vips = [], share = [], readiness = [], hints = [], pauses = [], totals } = outlook;
  const notes = (directors ? [] : vips.concat(share, readiness)).concat(hints, pauses);
  const condition = headline.condition === "well" && outlook.starting ? "starting" : headline.condition;
  return { ...headline, condition, text: verdictText(outlook, notes), notes, cards: directors && directorCards(directors, now), totals: !small && totals };
}

// verdictText returns the text below the title. Failures are in the lists below, and should appear only once. The cause
// of an outage is repeated here if lines about the director would come before it.
function verdictText({ headline, condition, text, open_problems: problems = [] }, notes) {
  const listsFailures = condition !== "well" && headline.text === text;
  const isCauseBuried = condition === "bad" && (notes.length > 0 || problems.some((g) => !g.service));
  return listsFailures && !isCauseBuried ? "" : headline.text;
}

function drawVerdict({ condition, title, text, command, notes = [], cards, totals }) {
  const total = (n, word) => el("span", "", el("b", "", figure(n)), el("small", "", word));
  const { unchecked = 0, forced = 0 } = totals || {};
  document.title = `${CONDITIONS[condition].sign}${title} – LuaVS`;
  $("verdict").className = condition;
  update($("verdict"), icon(CONDITIONS[condition].shape, condition),
    el("div", "", el("h1", { "aria-live": "polite" }, title), text && el("p", "", text),
      notes.map((line) => el("p", "", el("small", "", line))), command && el("pre", "", command)),
    cards,
    totals && el("div", { id: "totals" },
      totals.servers > unchecked && total(totals.up - unchecked - forced, `of ${plural(totals.servers, "server")} up`),
      unchecked && total(unchecked, "unchecked"), forced && total(forced, "forced"),
      total(totals.connections, "connections"), total(totals.rate, "new per second")));
}

// drawProblems draws the problems of the director. Those of a virtual server are in its row, and a lost peer has its card.
function drawProblems({ outlook: { open_problems: all = [] }, now }) {
  const groups = all.filter((g) => !g.service && !g.in_lines);
  const count = groups.reduce((sum, g) => sum + g.count, 0);
  update($("problems"), count && [el("div", "group", el("h2", "", "Problems"), el("span", "soft", figure(count))), el("div", "card", groups.map((g) => problem(g, now)))]);
}

function problem(g, now) {
  return el("div", "problem", icon(g.severity === "critical" ? "down" : "warn"),
    el("div", "", el("p", "lines", g.text),
      el("p", "soft", el("code", "", g.name), g.since && ` for ${age(g.since, now)}`, ".", g.advice && ` ${g.advice}`, g.fix && ` Run this on ${g.fix_on ?? "the director"}:`),
      g.fix && el("pre", "", g.fix.join("\n"))));
}

const conditionOf = (r) => r.condition === "well" && r.starting ? "starting" : r.condition;

function drawRows(view, query, old) {
  if (showsEveryServer(view, query)) return update($("services"), view.rows.map((r) => serviceCard(r, view)));
  const { services, starting = 0 } = view.outlook, counts = { ...services, starting, well: services.well - starting };
  const lists = Object.groupBy(view.rows, conditionOf);
  const groups = Object.keys(CONDITIONS).filter((condition) => lists[condition]).map((condition) =>
    el("div", { "data-key": condition },
      el("div", "group", el("h2", "", CONDITIONS[condition].heading + old),
        el("span", "soft", figure(query.find ? lists[condition].length : counts[condition]))),
      el("div", "card", lists[condition].map((r) => serviceRow(r, view)))));
  update($("services"), groups, view.more && el("p", "group", button("plain", "rows", `Show more (${figure(view.more)} hidden)`)),
    !groups.length && query.find && el("p", "group soft", `No virtual server matches “${query.find}”.`));
}

// upText counts the servers that are up. The suffix is for a place that has no heading to say so.
function upText({ up, servers, unchecked = 0, forced = 0 }, suffix = "") {
  if (unchecked && unchecked === servers) return `${unchecked} unchecked`;
  return [`${up - unchecked - forced} of ${servers}${suffix}`, unchecked && `${unchecked} unchecked`, forced && `${forced} forced`].filter(Boolean).join(", ");
}

const serviceLink = (r) => "#" + new URLSearchParams({ service: r.service });
const policyStory = (r) => r.reason && r.condition !== "well" && story(CONDITIONS[r.condition].shape, `Policy: ${r.reason}`);

function serviceRow(r, { now, outlook }) {
  const troubles = r.troubles ?? [], unchecked = r.unchecked ?? 0, ailing = r.ailing ?? 0;
  const stateOf = (t) => t.drained ? "drained" : t.state === "maintenance" ? "in maintenance" : t.state;
  const whatOf = (t) => t.state === "up" ? "at weight 0" : `${stateOf(t)} for ${troubleAge(t, now)}`;
  const shapeOf = (t) => t.state === "up" ? "draining" : t.state;
  const weightless = troubles.filter((t) => t.state === "up").reduce((sum, t) => sum + t.count, 0);
  const isUnproven = r.condition === "well" && (unchecked || r.starting);
  const working = r.up - weightless, unproven = Math.min(unchecked, working);
  const parts = [{ state: "up", count: working - unproven - ailing }, { state: "warn", count: ailing }, { state: "unchecked", count: unproven },
    ...troubles.toReversed().map((t) => ({ state: shapeOf(t), count: t.count }))];
  const isHeadline = outlook.headline.title === `${r.name} ${r.summary}`;
  const names = (t) => shortList(t.names.map((name) => withoutDomain(name, outlook)), t.count);
  return el("a", { class: "service", href: serviceLink(r), "data-key": r.service },
    el("div", "row", isUnproven ? icon("unknown") : icon(CONDITIONS[r.condition].shape, r.condition === "well" ? "up" : r.condition),
      el("span", "name", named(r.name), el("small", "", r.monitor ? "monitor only" : r.service !== r.name && r.service)),
      el("span", "health", gauge(parts, r.servers), el("small", "", upText(r))),
      el("span", "number", figure(r.connections)), el("span", "number", figure(r.rate), graph(r.traffic))),
    r.condition === "bad" && !isHeadline && story("down", `It ${r.summary}.`), closureStory(r), r.problems?.map((g) => story("warn", g.text)),
    r.matches ? matchStories(r, now) : troubles.map((t) => story(shapeOf(t), `${plural(t.count, "server")} ${whatOf(t)}${t.by ? ` by ${t.by}` : ""}: ${t.reason}`,
      el("span", "soft", ` – ${t.did}`), " ", el("small", "names", "(", el("bdi", "", names(t)), ")"))),
    policyStory(r));
}

// matchStories returns the servers that a search has found, which take the place of the troubles of the others.
function matchStories({ matches, more_matches }, now) {
  const matchStory = (line) => el("div", "story", icon(shapeOfLine(line), colourOfLine(line)),
    el("span", "", named(line.name), line.addr !== line.name && ` at ${line.addr}`, ` is ${line.state}`,
      line.since && ` for ${age(line.since, now)}`, line.note && `: ${line.note}`));
  return [matches.map(matchStory), more_matches && story("note", `${plural(more_matches, "more server")}`)];
}

function drawSide(view, query, shown) {
  const v = view.service, back = el("a", { class: "plain", href: "#" }, "← Back");
  const history = foldedSection("history", "Event history", () => journal(view, query));
  const recent = showsEveryServer(view, query) && !expanded.has("history") && recentEvents(view);
  if (!query.service) return update($("side"), recent, (view.jobs || view.work || view.windows) && jobs(view), history);
  if (v?.service !== query.service) {
    const isLoading = view.rows.some((r) => r.service === query.service);
    return update($("side"), el("div", "bar", back, el("p", "soft", isLoading ? "Loading…" : "This virtual server does not exist.")));
  }
  update($("side"),
    el("div", "bar", back, el("h2", "name", named(v.name), el("small", "", !v.monitor && `${v.service} · ${v.scheduler}`)), selectionButtons(v)),
    el("div", "", v.closure && el("div", "problem", icon("maintenance"), el("p", "", `It is ${view.details.closure}.`)),
      view.details.problems?.map((g) => problem(g, view.now)), v.hint && el("div", "problem", icon("warn"), el("p", "", v.hint))),
    serverTable(view, shown), !v.monitor && kernel(v, view.now, shown), history);
}

function jobs(view) {
  const more = (view.more_jobs ?? 0) + (view.more_work ?? 0);
  return el("section", { id: "jobs", "data-key": "jobs" }, el("h2", "", "Jobs"), view.work?.map((w) => workRow(w, view.now)),
    view.jobs?.map((j) => jobRow(j, view.now)), view.windows?.map((w) => windowRow(w, view.now)),
    more && el("p", "soft", `${figure(more)} more. Run luavs jobs to list them all.`));
}

function workRow({ policy, name, kind, about, since, pending, due, waits_at, waiting_since, finish_by }, now) {
  const progress = due ? `due in ${age(now, due)}` : pending ? "queued" : waits_at ? `waiting at ${waits_at} for ${age(waiting_since, now)}` : "running";
  return el("div", { class: "job", "data-key": `work ${policy} ${name}`, title: policy },
    el("div", "", icon("unknown"), named(name), el("small", "", kind, about && ` · ${about}`)),
    el("p", "", progress, finish_by && ` (old version, ${age(now, finish_by)} left)`,
      el("span", "soft", !pending && ` · started ${age(since, now)} ago`)));
}

function windowRow({ policy, name, until, next }, now) {
  return el("div", { class: "job", "data-key": `window ${policy} ${name}`, title: policy },
    el("div", "", icon(until ? "maintenance" : "unknown"), named(name), el("small", "", "window")),
    el("p", "", until ? `active until ${moment(until)}` : "not active", el("span", "soft", next && ` · next start at ${moment(next)}, in ${age(now, next)}`)));
}

function jobRow({ policy, name, schedule, last, next, running_since, pause, standby, last_elsewhere }, now) {
  const withoutResult = last_elsewhere ? `left to another director ${age(last_elsewhere, now)} ago` : "no result yet";
  const upcoming = standby ? `standing by: ${standby}` : `next run at ${next && moment(next)}, in ${age(now, next)}`;
  const shape = !last ? "unknown" : last.result === "ok" ? "up" : "warn";
  return el("div", { class: "job", "data-key": `${policy} ${name}`, title: policy },
    el("div", "", icon(shape), named(name), el("small", "", schedule)),
    el("p", "", last ? `${last.result} at ${moment(last.started)}, ${age(last.started, now)} ago, took ${took(last.took_ms)}` : withoutResult, last?.error && `: ${last.error}`,
      el("span", "soft", running_since && ` · running for ${age(running_since, now)}`, pause ? " · paused" : ` · ${upcoming}`)));
}

function kernel(v, now, shown) {
  const removed = new Map(v.removed_servers?.map((s) => [s.addr, `being removed, ${s.state} (${s.reason})`]));
  const table = [
    ...v.members.map((m) => `${m.addr} ${m.forward} weight ${m.weight}` +
      (m.guest ? `  ${m.sorry_page ? "sorry page" : removed.get(m.addr) ?? "not checked"}, ${plural(m.active_connections ?? 0, "connection")}` : "")),
    ...v.draining.map((d) => `${d.addr} weight 0  draining`),
  ];
  const agreement = v.differs ? "has changes pending" : v.foreign || v.problem ? "may differ from the policy" : "matches the policy";
  const heading = [v.proxy || v.served_at ? "Proxy table" : "IPVS table", el("small", "", icon(v.differs || v.foreign || v.problem ? "warn" : "up"), " ", agreement, v.read_at && `, read ${age(v.read_at, now)} ago`)];
  return foldedSection("kernel", heading, () => el("pre", "", (v.differs ?? table).slice(0, shown).join("\n") || "no servers"));
}

function journal(view, query) {
  let day = dayOf(view.now);
  const entries = view.events.map((e) => {
    const before = day;
    day = dayOf(e.at);
    return el("div", { "data-key": e.id }, day !== before && el("div", "day", day),
      el("div", "event", el("span", "soft", clock(e.at)), eventIcon(e), el("span", "", e.named ?? [e.what, e.who && ` (${e.who})`], el("div", "soft", e.did))));
  });
  return el("div", "journal", entries, !entries.length && el("p", "soft", "No events yet."), entries.length >= query.events && button("plain", "events", "Show earlier events"));
}

// troubleAge says how long the servers of a trouble have been out, as a range if their times differ notably.
function troubleAge({ since, latest = since }, now) {
  const longest = age(since, now), shortest = age(latest, now);
  const isAlike = shortest === longest || new Date(latest) - new Date(since) <= (new Date(now) - new Date(since)) / 10;
  return isAlike ? longest : `${shortest} to ${longest}`;
}
