// The real servers of the open virtual server, as a table that the user can sort.
"use strict";

// The states from the worst to the best, each with its shape.
const STATE_SHAPES = {
  down: "down", suspect: "warn", unchecked: "warn", degraded: "warn", failing: "warn", forced: "warn", maintenance: "maintenance", closed: "maintenance",
  draining: "draining", drained: "draining", "weight 0": "draining", unknown: "unknown", "no checks": "unknown", standby: "standby", up: "up",
};

const MAX_GUESTS = 5; // how many destinations that are no listed servers are named

const checkTime = (s) => Math.max(0, ...s.checks.map((c) => c.took_ms));
const stateAge = (s, now) => s.since && age(s.since, now);

const stateReason = (s, reason) => s.mark?.by ? `by ${s.mark.by}: ${reason}` : reason;
const weightInRotation = (s) => s.serving ? s.effective_weight : 0;
const isHealthy = (s) => ["up", "standby", "no checks"].includes(s.shown);
const stateRank = (s) => Object.keys(STATE_SHAPES).indexOf(s.shown);

// Each column has the value that sorts it, and its cell. Numbers begin with the largest. The style sheet uses the class
// to leave out the less important columns on a narrow screen.
const COLUMNS = {
  Server: { class: "server", value: (s) => s.name, cell: (s) => discloser(s.addr, named(s.shortName)) },
  Address: { class: "address laptop", value: (s) => s.addr, cell: (s) => s.addr !== s.name && s.addr },
  State: { class: "state", value: stateRank, cell: (s) => [icon(STATE_SHAPES[s.shown]), " ", s.shown] },
  Clients: {
    class: "clients", title: "Whether it gets new clients", value: (s) => s.clients,
    cell: (s) => el("span", { "data-clients": s.clients }, s.clients),
  },
  For: { class: "tablet", isNumber: true, value: (s) => -Date.parse(s.since ?? frame.view.now), cell: stateAge },
  Reason: { class: "reason tablet", value: (s) => s.brief, cell: (s) => s.brief },
  Weight: {
    class: "tablet", title: "Current weight, which is 0 while the server is out of rotation", isNumber: true, value: weightInRotation,
    cell: (s) => figure(weightInRotation(s)),
  },
  Active: {
    class: "tablet", title: "Active connections", isNumber: true, value: (s) => s.active_connections, cell: (s) => figure(s.active_connections),
  },
  "New/s": { class: "laptop", title: "New connections per second", isNumber: true, value: connectionRate, cell: (s) => figure(connectionRate(s)) },
  Check: {
    class: "laptop", title: "Duration of the slowest health check", isNumber: true, value: checkTime,
    cell: (s) => s.checks.length ? took(checkTime(s)) : "–",
  },
  Outages: {
    class: "laptop", title: "Outages in the last 7 days", isNumber: true,
    value: (s) => s.outages + s.downtime_seconds / (s.downtime_seconds + 1), // the time only breaks ties
    cell: (s) => figure(s.outages),
  },
};

const classOf = (column) => column.isNumber ? `number ${column.class}` : column.class;

const sorting = { column: "", reversed: false }; // without a column, the worst come first, and then the order is the policy's
const collator = new Intl.Collator("en", { numeric: true });

// sortBy sorts by a column, reverses that order, and at the third click restores the default.
function sortBy(column) {
  const isAgain = column === sorting.column;
  sorting.column = isAgain && sorting.reversed ? "" : column;
  sorting.reversed = isAgain && !sorting.reversed;
  show();
}

const isDescending = () => Boolean(COLUMNS[sorting.column].isNumber) !== sorting.reversed;

function sorted(servers) {
  if (!sorting.column) return servers.filter((s) => !isHealthy(s)).sort((a, b) => stateRank(a) - stateRank(b)).concat(servers.filter(isHealthy));
  const { value } = COLUMNS[sorting.column], direction = isDescending() ? -1 : 1;
  const compare = (a, b) => typeof a === "string" ? collator.compare(a, b) : a - b;
  return servers.toSorted((a, b) => direction * compare(value(a), value(b)) || collator.compare(a.name, b.name));
}

// shownState returns the word for a state, which is more exact for some of them.
function shownState(s, state, condition) {
  if (state === "up" && condition === "warn") return s.force ? "forced" : "failing";
  if (state === "up" && condition === "hand") return "weight 0";
  if (state === "up" && s.no_checks) return "no checks";
  return state === "maintenance" && isOfClosure(s.mark) ? "closed" : state;
}

function serverTable({ service, details, now, outlook }, shown) {
  const servers = service.servers.map((s) => {
    const { state, condition, since, reason, checks: labels, outages, downtime_seconds } = details.servers[s.addr];
    const clients = service.monitor ? "–" : s.serving ? "yes" : "no";
    const brief = details.notes?.[s.addr] ?? reason;
    return { ...s, since, reason, brief, clients, shortName: withoutDomain(s.name, outlook), shown: shownState(s, state, condition), labels, outages, downtime_seconds };
  });
  const hintOf = (name, column) => name === sorting.column && sorting.reversed ? "Restore the default order" : column.title;
  const heading = ([name, column]) => el("th",
    { scope: "col", class: classOf(column), "aria-sort": name === sorting.column && (isDescending() ? "descending" : "ascending") },
    el("button", { type: "button", "data-action": "sort", "data-column": name, title: hintOf(name, column) }, name));
  const headings = el("tr", "", el("td", "", checkbox("Select all servers", "selectAll")), Object.entries(COLUMNS).map(heading), el("td", "tablet"));
  const guests = service.members.filter((m) => m.guest && m.weight > 0).map((m) => m.sorry_page ? "the sorry page" : m.addr);
  return el("div", { "data-key": service.service },
    el("p", { id: "guests", hidden: !guests.length }, `New clients go to ${shortList(guests.slice(0, MAX_GUESTS), guests.length)}, outside this table.`),
    el("table", { id: "servers" }, el("thead", "", headings), sorted(servers).slice(0, shown).map((s) => serverRows(s, service.service, now))),
    servers.length > shown && button("plain", "servers", `Show more (${figure(servers.length - shown)} hidden)`));
}

// serverRows returns the line of a server, and below it the details if the user has opened them.
function serverRows(s, service, now) {
  const columns = Object.values(COLUMNS);
  return el("tbody", { "data-key": s.addr, "data-shape": STATE_SHAPES[s.shown] },
    el("tr", "", el("td", "", checkbox(`Select ${s.name}`, "select", s.addr)), columns.map((c) => el("td", classOf(c), c.cell(s, now))),
      el("td", "number tablet", commandButtons(s, "ask", service, s.name))),
    expanded.has(s.addr) && el("tr", "", el("td", ""), el("td", { class: "details", colspan: columns.length + 1 }, serverDetails(s, now))));
}

// serverDetails returns in full what the line of a server may cut off, with the results of its checks and its traffic.
function serverDetails(s, now) {
  const outcomes = { ".": "pass", x: "fail", "~": "degraded" }, m = s.mark;
  return [
    el("p", "", s.name !== s.addr && `${s.name} at `, `${s.addr} · ${s.shown}`, s.since && ` for ${stateAge(s, now)}`, ` · ${stateReason(s, s.reason)}`,
      m?.until && `; remaining connections are cut at ${moment(m.until)}`,
      m?.expires && `; the ${isOfClosure(m) ? "closure" : m.kind} ends at ${moment(m.expires)}, in ${age(now, m.expires)}`),
    s.why?.map((r) => el("p", "soft", `Rule ${r.rule} applies until ${r.until}.`)),
    el("p", "soft", `Weight ${weightInRotation(s)} · ${plural(s.active_connections, "active connection")} · ${plural(s.outages, "outage")} in the last 7 days`,
      s.outages && `, down for ${age(0, s.downtime_seconds * 1000)} in total`),
    m?.sessions && s.sessions && el("p", "soft", `The drain waits for ${plural(s.sessions, "sticky client")}.`),
    s.cluster_drain?.pending && el("p", "soft", `The drain is still in progress on ${s.cluster_drain.pending.join(", ")}.`),
    s.cluster_drain?.unknown && el("p", "warn", `The drain is unconfirmed: ${s.cluster_drain.unknown.join("; ")}.`),
    s.checks.map((c, i) => el("p", "soft", el("span", "checks", [...c.last ?? ""].map((o) => el("i", outcomes[o] ?? ""))), s.labels[i],
      c.reason && `: ${c.reason}`, c.votes && el("span", "votes", c.votes.map(vote)))),
    el("p", { class: "soft", hidden: !s.stats }, el("span", "rates", ratesText(s)),
      s.stats && ` · ${plural(s.stats.connections, "connection")} and ${size(s.stats.in_bytes + s.stats.out_bytes)} in total`),
  ];
}

function vote(v) {
  return el("span", "", icon(v.state), ` ${v.director} `, v.state === "unknown" ? "has not voted" : `votes ${v.state}`, v.reason && `: ${v.reason}`);
}
