// The real servers of the open virtual server, as a table that the user can sort.
"use strict";

// The states from the worst to the best, each with its shape.
const STATE_SHAPES = {
  down: "down", suspect: "warn", unchecked: "warn", degraded: "warn", maintenance: "maintenance", draining: "draining", drained: "draining",
  unknown: "unknown", "no checks": "unknown", standby: "unknown", up: "up",
};

const checkTime = (s) => Math.max(0, ...s.checks.map((c) => c.took_ms));
const stateSince = (s) => (s.suspect ?? s).since;

// Each column has the value that sorts it, and its cell. Numbers begin with the largest.
const COLUMNS = {
  Server: { value: (s) => s.name, cell: (s) => [named(s.name), s.addr !== s.name && el("small", "", s.addr)] },
  State: { value: (s) => Object.keys(STATE_SHAPES).indexOf(s.shown), cell: (s) => [icon(STATE_SHAPES[s.shown]), " ", s.shown] },
  Since: { isNumber: true, value: (s) => Date.parse(stateSince(s)), cell: (s, now) => age(stateSince(s), now) },
  Weight: { isNumber: true, value: (s) => s.effective_weight, cell: (s) => figure(s.effective_weight) },
  Connections: { isNumber: true, value: (s) => s.active_connections, cell: (s) => figure(s.active_connections) },
  "New/s": { isNumber: true, value: connectionRate, cell: (s) => figure(connectionRate(s)) },
  Check: { isNumber: true, value: checkTime, cell: (s) => s.checks.length ? took(checkTime(s)) : "–" },
  Outages: {
    isNumber: true, value: (s) => s.outages + s.downtime_seconds / (s.downtime_seconds + 1), // the time only breaks ties
    cell: (s) => [figure(s.outages), s.outages && el("small", "", age(0, s.downtime_seconds * 1000))],
  },
};

const sorting = { column: "", reversed: false }; // without a column, servers are in the order of the policy
const collator = new Intl.Collator("en", { numeric: true });

function sortBy(column) {
  sorting.reversed = column === sorting.column && !sorting.reversed;
  sorting.column = column;
  show();
}

const isDescending = () => Boolean(COLUMNS[sorting.column].isNumber) !== sorting.reversed;

function sorted(servers, shown) {
  if (!sorting.column) return servers.length > shown ? servers.toSorted((a, b) => (a.shown === "up") - (b.shown === "up")) : servers;
  const { value } = COLUMNS[sorting.column], direction = isDescending() ? -1 : 1;
  const compare = (a, b) => typeof a === "string" ? collator.compare(a, b) : a - b;
  return servers.toSorted((a, b) => direction * compare(value(a), value(b)) || collator.compare(a.name, b.name));
}

function serverTable({ service, details, now }, shown) {
  const servers = service.servers.map((s) => {
    const { state, checks: labels, outages, downtime_seconds } = details.servers[s.addr];
    return { ...s, shown: state === "up" && s.no_checks ? "no checks" : state, labels, outages, downtime_seconds };
  });
  const heading = ([name, { isNumber }]) => el("th",
    { scope: "col", class: isNumber && "number", "aria-sort": name === sorting.column && (isDescending() ? "descending" : "ascending") },
    el("button", { type: "button", "data-action": "sort", "data-column": name, title: name === "Outages" && "In the last 7 days" }, name));
  return el("div", { "data-key": service.service },
    el("div", "scrolls", el("table", { id: "servers" }, el("thead", "", el("tr", "", el("td", ""), Object.entries(COLUMNS).map(heading), el("td", ""))),
      sorted(servers, shown).slice(0, shown).map((s) => serverRows(s, now)))),
    servers.length > shown && button("plain", "servers", `${figure(servers.length - shown)} more`));
}

function serverRows(s, now) {
  const columns = Object.values(COLUMNS);
  return el("tbody", { "data-key": s.addr },
    el("tr", "", el("td", "", checkbox(`Select ${s.name}`, "select", s.addr)), columns.map((c) => el("td", c.isNumber ? "number" : "", c.cell(s, now))),
      el("td", "number", button("act", "ask", s.mark ? "Resume…" : "Take out…", s.addr))),
    el("tr", "", el("td", ""), el("td", { colspan: columns.length + 1 }, el("div", "reasons", reasons(s)))));
}

// reasons returns why a server has its state, the results of its checks, and its traffic.
function reasons(s) {
  const outcomes = { ".": "pass", x: "fail", "~": "degraded" }, m = s.mark;
  return [
    s.suspect && el("p", "", s.suspect.reason),
    m && el("p", "", `${s.shown}${m.by ? ` by ${m.by}` : ""}: ${s.reason}`, m.until && `, cut off at ${clock(m.until)}`),
    s.cluster_drain?.pending && el("p", "soft", `The drain is pending on ${s.cluster_drain.pending.join(", ")}.`),
    s.cluster_drain?.unknown && el("p", "warn", `The drain is unconfirmed: ${s.cluster_drain.unknown.join("; ")}.`),
    s.checks.map((c, i) => el("p", "soft", el("span", "checks", [...c.last ?? ""].map((o) => el("i", outcomes[o] ?? ""))), s.labels[i],
      c.reason && `: ${c.reason}`, c.votes && el("span", "votes", c.votes.map(vote)))),
    el("p", { class: "soft", hidden: !s.stats }, el("span", "rates", ratesText(s)),
      s.stats && ` · ${plural(s.stats.connections, "connection")} and ${size(s.stats.in_bytes + s.stats.out_bytes)} in all`),
  ];
}

function vote(v) {
  return el("span", "", icon(v.state), ` ${v.director} `, v.state === "unknown" ? "has not voted" : `votes ${v.state}`, v.reason && `: ${v.reason}`);
}
