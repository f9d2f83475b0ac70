// The connection to the daemon, and what the user looks at.
"use strict";

const query = { find: "", service: "", limit: 100, events: 30 };
const SERVERS_PER_PAGE = 250;
let serversShown = SERVERS_PER_PAGE;
let frame;                              // the last view, and what the key may do
let heard = Date.now(), due = heard;    // when it came, and when the next one should
let locked = false;                     // the daemon does not accept the key
let hiddenSince = Date.now();
let connection = new AbortController();
let drawn = {};                         // the view below the verdict, and the connection that has brought it
let pointedAt = 0;                      // when the pointer last moved over the rows
let listScroll = 0;                     // where the user was in the overview

// While the pointer moves over the rows, somebody is about to choose one. Nothing moves then, and only the verdict changes.
const isHolding = () => Date.now() - pointedAt < 2 * SECOND && drawn.source === frame?.source;

function show() {
  if (locked && !frame && Date.now() < due + SECOND) return; // Another tab may be about to lend its key.
  const stale = Date.now() - due > 3 * SECOND, view = frame?.view;
  $("verdict").style.height = isHolding() ? `${$("verdict").getBoundingClientRect().height}px` : "";
  const modes = { stale, open: query.service, small: view && showsEveryServer(view, query), locked: locked || !view };
  document.body.className = Object.keys(modes).filter((mode) => modes[mode]).join(" ");
  $("live").textContent = !view ? "disconnected" : `${stale || locked ? "disconnected since" : "live,"} ${clock(view.now, "hh:mm:ss".length)} ${zoneName()}`;
  if (locked) {
    drawVerdict({ condition: "warn", title: "This page needs an access key", text: "Run this on the director, and open the URL that it prints:", command: "luavs dashboard" });
  } else if (stale) {
    drawVerdict({
      condition: "bad", title: `No response from LuaVS for ${age(heard, Date.now())}`, command: "systemctl status luavs",
      text: `${view ? `This page shows the state at ${clock(view.now)}. ` : ""}If LuaVS has stopped, failed servers are no longer removed. IPVS keeps forwarding, but the built-in proxy does not.`,
    });
  } else if (view) {
    drawVerdict(verdictOf(view));
  }
  if (!view) return;
  $("host").textContent = view.director || view.host;
  if (!isHolding()) drawn = frame;
  drawMain(drawn.view, stale);
}

function drawMain(view, stale) {
  const focused = document.activeElement;
  drawProblems(view);
  drawRows(view, query, stale ? ` at ${clock(view.now)}` : "");
  drawSide(view, query, serversShown);
  drawSelection(view.service);
  if (document.activeElement !== focused) focused.focus({ preventScroll: true }); // A row loses the focus when it moves.
}

function receive(next, pause) {
  [frame, heard, due, locked] = [{ ...next, source: connection }, Date.now(), Date.now() + pause, false];
  noteReading(next.view.service);
  if (new Date(next.key.until) - new Date(next.view.now) > DAY) localStorage.setItem("key", secret()); // for a screen on a wall
  show();
}

const isUnseen = () => document.hidden && Date.now() - hiddenSince > 60 * SECOND;

// listen shows views until the stream ends, or polls one. It returns the pause before the next try.
async function listen(signal) {
  const get = (path) => request(`v1/${path}?${new URLSearchParams(query)}`, { signal });
  let response = !isUnseen() && await get("events");
  if (response.ok) return readStream(response.body.pipeThrough(new TextDecoderStream()).getReader());
  if (!response || response.status === 429) response = await get("outlook");
  const pause = (isUnseen() ? 15 : 5) * SECOND;
  if (response.ok) receive(await response.json(), isUnseen() ? 60 * SECOND : pause); // browsers delay the timers of hidden tabs
  locked = response.status === 401;
  borrowKey();
  show();
  return pause;
}

async function readStream(reader) {
  for (let text = "", part; !isUnseen() && !(part = await reader.read()).done;) {
    const events = (text + part.value).split("\n\n");
    text = events.pop();
    if (!events.length) continue;
    const next = JSON.parse(events.at(-1).slice("data: ".length));
    receive(next, (next.view.refresh_seconds ?? 1) * SECOND);
  }
  reader.cancel();
  return SECOND;
}

async function reconnect() {
  connection.abort();
  const { signal } = connection = new AbortController();
  while (!signal.aborted) {
    const pause = await listen(signal).catch(() => SECOND);
    await sleep(pause);
  }
}

function readAddress() {
  const given = new URLSearchParams(location.hash.slice(1));
  if (given.has("key")) {
    sessionStorage.setItem("key", given.get("key"));
    history.replaceState(null, "", location.pathname);
  }
  if (!query.service) listScroll = scrollY;
  query.service = given.get("service") ?? "";
  selection.clear();
  expanded.clear();
  if (frame) show();
  scrollTo(0, query.service ? 0 : listScroll);
  reconnect();
}

const ACTIONS = {
  ask: ({ dataset: { command, service, server } }) => ask(command, service, [server], false),
  askMachine: ({ dataset: { command, service, server } }) => ask(command, service, [server], true),
  askSelected: ({ dataset: { command } }) => ask(command, drawn.view.service.service, selectedFor(drawn.view.service, command), false),
  askClosure: ({ dataset: { label, service } }) => askClosure(label, service),
  select: (box) => select([box.dataset.select], box.checked),
  selectAll: (box) => select(drawn.view.service.servers.map((s) => s.addr), box.checked),
  toggle: (button) => toggle(button.dataset.details),
  sort: (button) => sortBy(button.dataset.column),
  cancel: () => $("order").close(),
  rows: () => { query.limit += 100; reconnect(); },
  events: () => { query.events += 100; reconnect(); },
  servers: () => { serversShown += SERVERS_PER_PAGE; show(); },
};

history.scrollRestoration = "manual";
onhashchange = readAddress;
onpointermove = ({ target }) => { pointedAt = target.closest("#services, #servers") ? Date.now() : 0; };
onclick = ({ target }) => {
  const control = target.closest("[data-action]");
  ACTIONS[control?.dataset.action]?.(control);
};
onkeydown = (event) => {
  if (event.key !== "/" || event.target.matches("input:not([type=checkbox])")) return;
  event.preventDefault();
  if (query.service) location.hash = "";
  query.service = "";
  show(); // The search field is only in the overview, and cannot get the focus while it is hidden.
  $("find").focus();
};
$("find").oninput = () => { query.find = $("find").value; reconnect(); };
document.onvisibilitychange = () => { hiddenSince = Date.now(); reconnect(); };
setInterval(() => Date.now() > due + SECOND && show(), SECOND);
setInterval(() => Date.now() > due + 20 * SECOND && reconnect(), 20 * SECOND); // a stream can hang without an error
readAddress();
