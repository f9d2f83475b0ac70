// The dialog before servers are changed. It names them, says what follows, and shows the same as a command.
"use strict";

const quote = (text) => /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

const MAX_NAMES = 5;

// ask opens the dialog for servers as a view has them. It offers the wanted verb if their state allows that.
// before is the last order, if the view has outdated it.
function ask({ view, key }, addrs, wanted, before) {
  const v = view.service, asked = new Set(addrs), found = v?.servers.filter((s) => asked.has(s.addr)) ?? [];
  if (!found.length) return $("order").close();
  const resumes = wanted === "resume" ? found.some(canResume) : found.every((s) => s.mark), forces = !resumes && wanted === "force";
  const servers = found.filter(resumes ? canResume : isUnmarked);
  const form = orderForm(v, servers, { resumes, forces }, key, before), { why, deadline, lasts, sure, go } = form.elements;
  const order = () => ({
    do: resumes ? "resume" : forces ? "force" : form.elements.do.value, servers: servers.map((s) => s.addr), service: v.service,
    why: why.value, deadline: deadline?.value, for: lasts?.value, seen: view.seen,
  });
  let sending = false;
  form.oninput = () => {
    const o = order(), words = ["luavs", o.do, ...o.servers, "--service", o.service, "--why", o.why,
      ...o.deadline ? ["--deadline", o.deadline] : [], ...o.for ? ["--for", o.for] : []];
    form.querySelector("pre").textContent = words.map(quote).join(" ");
    go.textContent = `${{ drain: "Drain", maintenance: "Start maintenance of", force: "Force up", resume: "Resume" }[o.do]} ${servers.length > 1 ? plural(servers.length, "server") : servers[0].name}`;
    go.disabled = sending || key.see_only || !o.why.trim() || forces && !o.for || sure && sure.value !== v.name;
  };
  form.onsubmit = async (event) => {
    event.preventDefault();
    if (go.disabled) return;
    go.disabled = sending = true;
    form.querySelector("[role=alert]").textContent = await send(order()).catch(() => "LuaVS did not respond. Check the server's state before you try again.");
    sending = false;
    form.oninput();
  };
  form.oninput();
  $("order").replaceChildren(form);
  $("order").showModal();
  why.focus();
}

// send sends an order, and returns why it failed, or a warning.
async function send(order) {
  const response = await request("v1/order", { method: "POST", body: JSON.stringify(order) });
  const text = await response.text();
  if (response.ok) select(order.servers, false);
  if (response.ok && !text) $("order").close();
  if (response.status === 409) { // the servers have changed, or too few would stay in rotation
    const now = await (await request("v1/outlook?" + new URLSearchParams({ service: order.service }))).json();
    if (now.view.seen !== order.seen) ask(now, order.servers, order.do, order);
  }
  reconnect();
  return response.ok && text ? `The command was applied, but ${text}.` : text;
}

// orderForm returns the form that resumes servers, forces them up, or else takes them out.
function orderForm(v, servers, { resumes, forces }, key, before) {
  const addrs = new Set(servers.map((s) => s.addr)), takesOut = !resumes && !forces, several = servers.length > 1;
  const serving = v.members.filter((m) => m.weight > 0 && !m.guest), left = serving.filter((m) => !addrs.has(m.addr)).length;
  const serves = !forces && !v.monitor && left < serving.length;
  const listed = servers.slice(0, MAX_NAMES);
  const names = named(shortList(listed.map((s) => s.name), servers.length));
  const active = servers.reduce((sum, s) => sum + s.active_connections, 0);
  const input = (name, more) => el("input", { name, autocomplete: "off", ...more });
  const choice = (value, text, more) => el("label", "choice", input("do", { type: "radio", value, checked: value === (before?.do === "maintenance" ? before.do : "drain") }),
    " ", el("b", "", text), " ", el("span", "soft", more));
  const states = Object.entries(Object.groupBy(v.servers, (s) => s.state)).map(([state, list]) => `${list.length} ${state}`).join(", ");
  return el("form", "",
    el("h2", "", resumes ? ["Resume ", names, " in "] : forces ? ["Force ", names, " up in "] : ["Take ", names, " out of "], named(v.name)),
    resumes ? [
      listed.map((s) => el("p", "", s.force ? `${several ? s.name : "It"} is ${s.reason}.`
        : `${s.mark.by ?? "The policy"} took ${several ? s.name : "it"} out at ${clock(s.mark.since)}: ${s.reason}.`)),
      el("p", "", `${several ? "Each" : "It"} ${servers.some((s) => s.force) ? "is in rotation only while" : "returns to rotation once"} its checks pass.`),
    ] : forces ? [
      el("p", "warn", icon("warn"), ` ${several ? "Each" : "It"} counts as up whatever its checks say, and gets clients even if it dies.`),
      el("label", "", "Follow the checks again after (at most 24h)", input("lasts", { value: before?.for ?? "1h" })),
    ] : [
      choice("drain", "Drain", `Stop new connections, and let existing ones finish (${figure(active)} active).`),
      choice("maintenance", "Maintenance", "Stop new connections, and cut existing ones now. A time below, or the policy's drain time, delays the cut."),
      serves ? el("p", left < 2 ? "warn" : "", icon(left < 2 ? "warn" : "up"), ` New connections will go to ${left || "none"} of ${plural(v.servers.length, "server")}.`)
        : el("p", "", icon("up"), ` ${several ? "They are" : "It is"} not in rotation, so new connections are not affected.`),
    ],
    el("label", "", `Reason (recorded under the name “${key.name}”)`, input("why", { value: resumes === (before?.do === "resume") && before?.why })),
    takesOut && el("label", "", "Close remaining connections after (optional)", input("deadline", { placeholder: "for example, 10m", value: before?.deadline })),
    serves && !left && el("label", "warn", `${several ? "No other server is" : "It is the last server"} in rotation. To confirm, type `,
      named(v.name), input("sure")),
    el("div", "", el("small", "", key.see_only ? "Your key is read-only. Run this on the director instead:" : "Equivalent command"), el("pre", "")),
    el("p", { class: "bad", role: "alert" }, before && `The command was not applied, because the servers changed in the meantime. They are now: ${states}.`),
    el("div", "end", button("act", "cancel", "Cancel"), el("button", { class: "go", name: "go", hidden: key.see_only })));
}
