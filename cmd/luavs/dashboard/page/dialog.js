// The dialog before any command. It shows the daemon's forecast, asks for a reason, and sends the command.
"use strict";

const PATIENCE = 3 * SECOND; // for the reply to a command
const UNKNOWN_OUTCOME = "LuaVS has not responded, so the outcome is unknown. It may still apply the command, even if you close this dialog.";

const quote = (text) => /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

const input = (name, more) => el("input", { name, autocomplete: "off", ...more });

const durationField = (name, label, example, value) => el("label", "", label, input(name, { placeholder: `for example, ${example}`, value }));

const notice = (condition, ...text) => el("p", `notice ${condition ?? "unknown"}`, icon(CONDITIONS[condition]?.shape ?? "unknown", condition), el("span", "", text));

function commandLine(order) {
  const flags = ["service", "why", "deadline", "for", "keep"].filter((name) => order[name]).map((name) => [`--${name}`, order[name]]);
  const operands = order.servers ?? flags.shift().slice(1); // Without servers, the virtual server is the operand.
  return ["luavs", order.do, ...operands, ...flags.flat()].map(quote).join(" ");
}

// post returns the status and the text of a reply. Without a reply, the status is 0.
async function post(path, body) {
  try {
    const response = await request(`v1/${path}`, { method: "POST", body: JSON.stringify(body) });
    return { status: response.status, text: await response.text() };
  } catch {
    return { status: 0, text: "LuaVS does not respond." };
  }
}

// openDialog shows the dialog of a command. The choices come before the forecast, and the fields after the reason.
//
// describe gets the form's inputs as they are, and returns the order, the heading and the label of the button.
function openDialog({ choices, reason, fields, describe }) {
  const { key } = frame;
  const form = el("form", "", el("div", "heading"), choices,
    el("div", "outcome", el("div", { role: "alert" }), el("div", { class: "forecast", "aria-live": "polite" })),
    el("label", "override warn", input("override", { type: "checkbox" }), " Override the policy's keep setting"),
    el("label", "", `Reason (recorded under the name “${key.name}”)`, input("why", { value: reason })), fields,
    el("label", "sure warn", "To confirm, type ", named(""), input("sure")),
    el("div", "", el("small", "", key.see_only ? "Your key is read-only. Run this on the director instead:" : "Equivalent command"), el("pre", "")),
    el("div", "end", el("small", { id: "missing", hidden: key.see_only }), button("act", "cancel", "Cancel"),
      el("button", { class: "go", name: "go", hidden: key.see_only, "aria-describedby": "missing" })));
  const { why, override, sure, go } = form.elements, part = (selector) => form.querySelector(selector);
  const isOpen = () => form.isConnected && $("order").open;
  const command = () => ({ ...describe(form.elements).order, keep: override.checked ? "0" : undefined });
  let question;      // the command whose forecast is shown or awaited, and whether that has come
  let forecast = {}; // the last one, which stays in view while the next is awaited
  let isSent = false;

  function draw() {
    const { heading, label } = describe(form.elements), { refusal, effects = [], failure } = forecast;
    update(part(".heading"), heading);
    update(part(".forecast"), failure && notice("warn", `There is no forecast: ${failure}`),
      refusal && notice("bad", el("b", "", "LuaVS would refuse this: "), refusal), effects.map((e) => notice(e.condition, e.text)));
    part(".forecast").ariaBusy = !question.isAnswered;
    part(".override").hidden = !forecast.breaks_keep && !override.checked;
    part(".sure").hidden = !forecast.at_risk || key.see_only;
    part(".sure bdi").textContent = forecast.at_risk;
    part("pre").textContent = commandLine({ ...command(), why: why.value });
    part("#missing").textContent = missing();
    go.textContent = label;
    go.disabled = key.see_only || Boolean(missing());
  }

  function missing() {
    if (isSent) return "Waiting for the reply.";
    if (!question.isAnswered || forecast.failure) return "Waiting for the forecast.";
    if (forecast.refusal) return "LuaVS would refuse this.";
    if (!why.value.trim()) return "Enter a reason.";
    return forecast.at_risk && sure.value.trim() !== forecast.at_risk ? `Type ${forecast.at_risk} to confirm.` : "";
  }

  async function askForecast() {
    const mine = question = { order: command(), isAnswered: false };
    draw();
    const { status, text } = await post("forecast", mine.order);
    if (question !== mine || !isOpen()) return;
    mine.isAnswered = true;
    forecast = status === 200 ? JSON.parse(text) : { failure: text };
    if (forecast.failure || forecast.refusal) setTimeout(() => question === mine && isOpen() && askForecast(), SECOND);
    draw();
  }

  function warn(message) {
    update(part("[role=alert]"), message);
    if (message) part("[role=alert]").scrollIntoView();
  }

  // The request has no time limit, because nothing can call it back, and a late reply still tells the outcome.
  async function send() {
    const order = { ...command(), why: why.value, forecast: forecast.fingerprint };
    const impatience = setTimeout(() => warn(notice("warn", UNKNOWN_OUTCOME)), PATIENCE);
    isSent = true;
    warn();
    draw();
    part("[data-action=cancel]").textContent = "Dismiss"; // It cannot cancel the command any more.
    const { status, text } = await post("order", order);
    clearTimeout(impatience);
    isSent = false;
    reconnect();
    if (!isOpen()) return;
    if (status === 200) return finish(form, order, text);
    const isRefused = status >= 400 && status < 500; // Other errors may come from a proxy that has passed the command on.
    warn(isRefused ? notice("bad", el("b", "", "Not applied: "), text) : notice("warn", UNKNOWN_OUTCOME));
    askForecast();
  }

  form.oninput = () => JSON.stringify(command()) === JSON.stringify(question.order) ? draw() : askForecast();
  form.onsubmit = (event) => {
    event.preventDefault();
    if (!go.disabled) send();
  };
  $("order").replaceChildren(form);
  askForecast();
  $("order").showModal();
  why.focus({ preventScroll: true }); // The forecast comes first.
}

// finish closes the dialog of a command that was applied, unless the user has warnings to read.
function finish(form, order, warnings) {
  select(order.servers ?? [], false);
  if (!warnings) return $("order").close();
  const dismiss = button("act", "cancel", "OK");
  form.replaceChildren(el("h2", "", "The command was applied"),
    el("div", { role: "status" }, warnings.split("\n").map((text) => notice("warn", `Warning: ${text}`))), el("div", "end", dismiss));
  dismiss.focus();
}
