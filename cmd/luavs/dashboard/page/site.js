// The overview of a small site, which shows every server, and the directors of a pair. The daemon chooses the words.
"use strict";

const MIN_GRAPH_ROOM = 12; // rates, so that the graph of a new virtual server is more than a sliver
const MAX_REPEATED_NOTE = 30; // characters; a longer note appears only once for neighbouring servers

// directorCards returns a card for each director. The first is the one that serves this page.
const directorCards = (directors, now) => el("div", { id: "pair" }, directors.map((d, i) =>
  el("div", { class: "director", "data-role": d.role, "data-condition": d.condition },
    el("div", "", el("span", "", named(d.name), i === 0 && el("small", "", " (here)")), el("span", "role", d.role),
      d.since && el("small", "", age(d.since, now))),
    el("small", "", ["bad", "warn"].includes(d.condition) && [icon("warn"), " "], d.note))));

// serviceCard returns a virtual server with a line for each of its servers.
function serviceCard(r, view) {
  const lines = r.lines ?? [], recent = lines.reduce((sum, line) => sum + line.recent_connections, 0);
  const problems = r.problems?.filter((g) => !g.in_lines);
  return el("section", { class: "card pool", "data-key": r.service, "data-condition": r.condition },
    cardHeading(r), closureStory(r), problems?.map((g) => story("warn", g.text)), policyStory(r),
    lines.map((line, i) => serverLine({ ...line, note: noteBelow(lines[i - 1], line) }, r, recent, view)));
}

const noteBelow = (above, { note }) => note?.length > MAX_REPEATED_NOTE && note === above?.note ? "as above" : note;

function cardHeading(r) {
  const address = r.monitor ? "monitor only" : r.service !== r.name && r.service.replace(/^tcp /, "");
  const hasTraffic = r.traffic?.some(Boolean) || r.rate > 0;
  const summary = r.failing_open ? "is failing open" : r.summary; // The lines have the cause.
  return el("div", "heading",
    el("h2", "name", el("a", { href: serviceLink(r) }, named(r.name), el("small", "", address))),
    r.condition === "bad" ? el("span", "summary bad", icon("down"), " ", summary) : el("span", "summary soft", upText(r, " up")),
    el("span", "traffic", hasTraffic && [graph(r.traffic, MIN_GRAPH_ROOM), el("span", "", el("b", "", figure(r.rate)), el("small", "", " new/s"))]),
    closureButton("plain", r));
}

// serverLine returns the line of a server. Its virtual server has had so many recent connections.
function serverLine(line, r, recent, { now, outlook }) {
  const name = withoutDomain(line.name, outlook);
  const hasCommand = !line.guest && (canResume(line) || !r.closure);
  return el("div", { class: "line", "data-key": line.addr, "data-condition": line.condition },
    icon(shapeOfLine(line), colourOfLine(line)),
    el("span", "name", named(name), el("small", "", line.addr !== line.name && line.addr)),
    el("span", "state", el("b", colourOfLine(line), line.state), line.since && el("small", "", ` ${age(line.since, now)}`)),
    el("span", "work", clientsOf(line, recent), line.active_connections && el("small", "", `${figure(line.active_connections)} active`),
      line.note && el("span", "note", line.note)),
    hasCommand && commandButtons(line, "askMachine", r.service, `${name} (${r.name})`));
}

const colourOfLine = ({ condition = "unknown", no_checks }) => condition === "well" && no_checks ? "unknown" : condition;

function shapeOfLine(line) {
  const { state, condition, serving } = line;
  if (state === "closed") return "maintenance";
  if (["maintenance", "standby"].includes(state)) return state;
  const standsInAsPlanned = serving && condition === "hand"; // the sorry server of a closed site
  return standsInAsPlanned ? "up" : CONDITIONS[colourOfLine(line)]?.shape ?? "unknown";
}

// clientsOf says whether a server gets clients. Its share is measured, because weights say nothing of it under rr, sh or
// persistence.
function clientsOf(line, recent) {
  const none = line.active_connections ? "no new clients" : "no clients";
  const withoutShare = { yes: "gets clients", no: none, ready: "in rotation, ready for a takeover" }[line.clients];
  if (line.clients !== "yes" || !line.recent_connections) return withoutShare && el("span", { class: "clients", "data-gets": line.clients }, withoutShare);
  const share = line.recent_connections / recent;
  return el("span", { class: "clients share", title: `${figure(line.recent_connections)} of ${figure(recent)} new connections in the last 20 seconds` },
    gauge([{ state: colourOfLine(line), count: share }], 1),
    el("span", "", `${Math.max(1, Math.round(100 * share))}%`, el("small", "", " of clients")));
}

function recentEvents({ recent = [], now }) {
  return el("section", { id: "recent", "data-key": "recent" }, el("h2", "", "Recent events"), !recent.length && el("p", "soft", "None."),
    recent.map((e) => el("div", { class: "event", "data-key": e.id },
      el("span", "soft", isToday(e.at) ? clock(e.at) : age(e.at, now)), eventIcon(e), el("span", "", e.text))));
}
