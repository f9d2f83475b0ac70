// The dialog before servers are changed. It names them, says what follows, and shows the same as a command.
"use strict";

const quote = (text) => /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

const MAX_NAMES = 5;

// ask opens the dialog for servers as a view has them. before is the last order, if the view has outdated it.
function ask({ view, key }, addrs, before) {
  const v = view.service, wanted = new Set(addrs), found = v?.servers.filter((s) => wanted.has(s.addr)) ?? [];
  if (!found.length) return $("order").close();
  const resumes = before?.do === "resume" ? found.some((s) => s.mark) : found.every((s) => s.mark);
  const servers = found.filter((s) => Boolean(s.mark) === resumes);
  const form = orderForm(v, servers, key, before), { why, deadline, sure, go } = form.elements;
  const order = () => ({
    do: resumes ? "resume" : form.elements.do.value, servers: servers.map((s) => s.addr), service: v.service,
    why: why.value, deadline: deadline?.value, seen: view.seen,
  });
  let sending = false;
  form.oninput = () => {
    const o = order(), words = ["luavs", o.do, ...o.servers, "--service", o.service, "--why", o.why, ...o.deadline ? ["--deadline", o.deadline] : []];
    form.querySelector("pre").textContent = words.map(quote).join(" ");
    go.textContent = `${{ drain: "Drain", maintenance: "Start maintenance of", resume: "Resume" }[o.do]} ${servers.length > 1 ? plural(servers.length, "server") : servers[0].name}`;
    go.disabled = sending || key.see_only || !o.why.trim() || sure && sure.value !== v.name;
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

// send sends an order, and returns why it failed.
async function send(order) {
  const response = await request("v1/order", { method: "POST", body: JSON.stringify(order) });
  if (response.ok) {
    $("order").close();
    select(order.servers, false);
  }
  if (response.status === 409) { // the servers have changed, or too few would stay in rotation
    const now = await (await request("v1/outlook?" + new URLSearchParams({ service: order.service }))).json();
    if (now.view.seen !== order.seen) ask(now, order.servers, order);
  }
  reconnect();
  return response.text();
}

// orderForm returns the form for servers that are either all taken out already, or none of them.
function orderForm(v, servers, key, before) {
  const addrs = new Set(servers.map((s) => s.addr)), resumes = Boolean(servers[0].mark), several = servers.length > 1;
  const serving = v.members.filter((m) => m.weight > 0 && !m.guest), left = serving.filter((m) => !addrs.has(m.addr)).length;
  const serves = !v.monitor && left < serving.length;
  const listed = servers.slice(0, MAX_NAMES);
  const names = named(shortList(listed.map((s) => s.name), servers.length));
  const active = servers.reduce((sum, s) => sum + s.active_connections, 0);
  const input = (name, more) => el("input", { name, autocomplete: "off", ...more });
  const choice = (value, text, more) => el("label", "choice", input("do", { type: "radio", value, checked: value === (before?.do === "maintenance" ? before.do : "drain") }),
    " ", el("b", "", text), " ", el("span", "soft", more));
  const states = Object.entries(Object.groupBy(v.servers, (s) => s.state)).map(([state, list]) => `${list.length} ${state}`).join(", ");
  return el("form", "",
    el("h2", "", resumes ? ["Resume ", names, " in "] : ["Take ", names, " out of "], named(v.name)),
    resumes ? [
      listed.map((s) => el("p", "", `${s.mark.by ?? "The policy"} took ${several ? s.name : "it"} out at ${clock(s.mark.since)}: ${s.reason}.`)),
      el("p", "", `${several ? "Each" : "It"} returns to rotation once its checks pass.`),
    ] : [
      choice("drain", "Drain", `Stop new connections, and let existing ones finish (${figure(active)} active).`),
      choice("maintenance", "Maintenance", "Remove from rotation now, or after the drain time if the policy sets one."),
      serves ? el("p", left < 2 ? "warn" : "", icon(left < 2 ? "warn" : "up"), ` New connections will go to ${left || "none"} of ${plural(v.servers.length, "server")}.`)
        : el("p", "", icon("up"), ` ${several ? "They are" : "It is"} not in rotation, so new connections are not affected.`),
    ],
    el("label", "", `Reason (recorded under the name “${key.name}”)`, input("why", { value: resumes === (before?.do === "resume") && before?.why })),
    !resumes && el("label", "", "Close remaining connections after (optional)", input("deadline", { placeholder: "for example, 10m", value: before?.deadline })),
    serves && !left && el("label", "warn", `${several ? "No other server is" : "It is the last server"} in rotation. To confirm, type `,
      named(v.name), input("sure")),
    el("div", "", el("small", "", key.see_only ? "Your key is read-only. Run this on the director instead:" : "Equivalent command"), el("pre", "")),
    el("p", { class: "bad", role: "alert" }, before && `The command was not applied, because the servers changed in the meantime. They are now: ${states}.`),
    el("div", "end", button("act", "cancel", "Cancel"), el("button", { class: "go", name: "go", hidden: key.see_only })));
}
