// The dialog before any command. It shows the daemon's forecast, asks for a reason, and sends the command.
"use strict";

const PATIENCE = 3 * SECOND; // for a reply
const NO_RESPONSE = "LuaVS does not respond.";
const UNKNOWN_OUTCOME = "LuaVS has not responded, so the outcome is unknown. It may still apply the command, even if you close this dialog.";

const quote = (text) => /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

const input = (name, more) => el("input", { name, autocomplete: "off", ...more });

const durationField = (name, label, placeholder, value) => el("label", "", label, input(name, { class: "duration", placeholder, value }));

// fill gives an input a value, which is undefined if the servers differ.
function fill(field, value) {
  if (field.type === "radio") {
    field.checked = field.value === value;
    return;
  }
  field.placeholder = value === undefined ? "unchanged" : "";
  if (field.value === (value ?? "")) return;
  field.value = value ?? "";
  if (field === document.activeElement) field.select(); // The user may be about to type over it.
}

const notice = (condition, ...text) => el("p", `notice ${condition ?? "unknown"}`, icon(CONDITIONS[condition]?.shape ?? "unknown", condition), el("span", "", text));

function commandLine(order) {
  const flags = ["service", "owner", "why", "deadline", "for", "keep"].filter((name) => order[name]).map((name) => [`--${name}`, order[name]]);
  // Without servers, the virtual server is the operand.
  const operands = order.server ? [order.server, String(order.weight ?? "")] : order.servers ?? flags.shift().slice(1);
  return ["luavs", order.do, ...operands, ...flags.flat()].map(quote).join(" ");
}

// matches is as request.Forecast.Matches, for the parts of two fingerprints. Counts that are missing set no limit.
const matches = ([hash, ...counts], [shown, ...limits]) => hash === shown && !counts.some((n, i) => Number(n) > Number(limits[i]));

// post returns the status and the text of a reply. Without a reply, the status is 0.
async function post(path, body) {
  try {
    const response = await request(`v1/${path}`, { method: "POST", body: JSON.stringify(body) });
    return { status: response.status, text: await response.text() };
  } catch {
    return { status: 0, text: NO_RESPONSE };
  }
}

// openDialog shows the dialog of a command. The choices come before the forecast, and the fields after the reason.
//
// describe gets the form's inputs as they are, and the names of those that the user has edited. It returns the order, the
// heading and the label of the button. If one command line cannot say the same as the order, it also returns the
// equivalents. It may return values for inputs, which they follow until they are edited.
function openDialog({ choices, fields, describe }) {
  const { key } = frame;
  const form = el("form", "", el("div", "heading"), choices,
    el("div", "outcome", el("div", { role: "alert" }), el("div", { class: "forecast", "aria-live": "polite" })),
    el("p", "changed warn", "The forecast has changed. ", el("button", { class: "act", type: "button", name: "read" }, "I have read it")),
    el("label", "override warn", input("override", { type: "checkbox" }), " Override the policy's keep setting"),
    el("label", "", `Reason (recorded under the name “${key.name}”)`, input("why")), fields,
    el("label", "sure warn", "To confirm, type ", named(""), input("sure")),
    el("div", "", el("small", "", key.see_only ? "Your key is read-only. Run this on the director instead:" : "Equivalent command"), el("pre", "")),
    el("div", "end", el("small", { id: "missing", hidden: key.see_only }), button("act", "cancel", "Cancel"),
      el("button", { class: "go", name: "go", hidden: key.see_only, "aria-describedby": "missing" })));
  const { why, override, read, sure, go } = form.elements, part = (selector) => form.querySelector(selector);
  const isOpen = () => form.isConnected && $("order").open;
  const edited = new Set();
  const command = () => ({ ...describe(form.elements, edited).order, keep: override.checked ? "0" : undefined });
  let question;      // the command whose forecast is shown or awaited, whether that has come, and whether Enter was pressed before
  let forecast = {}; // the last one, which stays in view while the next is awaited
  let failure;       // why that is not current
  let accepted;      // the parts of the fingerprint of the forecast that the user has read
  let isSent = false;
  const fingerprint = () => forecast.fingerprint.split(".");
  const hasChanged = () => Boolean(forecast.effects && accepted) && !matches(fingerprint(), accepted);

  function followValues() {
    const { values = {} } = describe(form.elements, edited);
    for (const field of form.elements) {
      if (field.name in values && !edited.has(field.name)) fill(field, values[field.name]);
    }
  }

  function draw() {
    followValues();
    const { heading, label, equivalents = [{}] } = describe(form.elements, edited), { refusal, effects = [] } = forecast;
    update(part(".heading"), heading);
    update(part(".forecast"), failure && notice("warn", `There is no current forecast: ${failure}`),
      refusal && notice("bad", el("b", "", "LuaVS would refuse this: "), refusal), effects.map((e) => notice(e.condition, e.text)));
    part(".forecast").ariaBusy = !question.isAnswered && !failure;
    part(".changed").hidden = !hasChanged() || key.see_only;
    part(".override").hidden = !forecast.breaks_keep && !override.checked;
    part(".sure").hidden = !forecast.at_risk || key.see_only;
    part(".sure bdi").textContent = forecast.at_risk;
    update(part("pre"), equivalents.map((order) => commandLine({ ...command(), why: why.value, ...order })).join("\n"));
    part("#missing").textContent = missing();
    go.textContent = label;
    go.disabled = key.see_only || Boolean(missing());
  }

  function missing() {
    if (isSent) return "Waiting for the reply.";
    if (!question.isAnswered) return failure ?? "Waiting for the forecast.";
    if (forecast.refusal) return "LuaVS would refuse this.";
    if (hasChanged()) return "Confirm that you have read the new forecast.";
    if (!why.value.trim() && command().changes?.why !== false) return "Enter a reason.";
    return forecast.at_risk && sure.value.trim() !== forecast.at_risk ? `Type ${forecast.at_risk} to confirm.` : "";
  }

  // followForecast keeps the forecast current until the command is edited or sent. A slow reply is still awaited.
  async function followForecast() {
    const mine = question = { order: command(), isAnswered: false };
    const isWanted = () => question === mine && !isSent && isOpen();
    draw();
    while (isWanted()) {
      const impatience = setTimeout(() => isWanted() && take({ text: NO_RESPONSE }), PATIENCE);
      const reply = await post("forecast", mine.order);
      clearTimeout(impatience);
      if (isWanted()) take(reply);
      await sleep(SECOND);
    }
  }

  // take shows a reply. An early Enter counts only if the forecast comes promptly, and holds no surprise.
  function take({ status, text }) {
    const { isEntered } = question;
    question.isEntered = false;
    failure = status === 200 ? undefined : text;
    if (!failure) {
      forecast = JSON.parse(text);
      question.isAnswered = true;
      if (forecast.effects) accepted = Object.assign(fingerprint(), accepted);
    }
    draw();
    if (isEntered && !go.disabled) send();
  }

  // A duration or a reason changes at most what becomes of open connections, so any other change is somebody else's doing.
  function edit({ target }) {
    question.isEntered = false;
    edited.add(target.name);
    followValues();
    if (JSON.stringify(command()) === JSON.stringify(question.order)) return draw();
    if (!hasChanged()) accepted = target.matches(".duration, [name=why], [name=sure]") ? accepted?.slice(0, 1) : undefined;
    followForecast();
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
    question = { ...question }; // No forecast from before the command counts any more.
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
    followForecast();
  }

  form.oninput = edit;
  // The browser ignores Enter while the button is disabled.
  form.onkeydown = ({ key, target }) => {
    if (key === "Enter" && target.matches("input")) question.isEntered = !question.isAnswered && Boolean(accepted);
  };
  read.onclick = () => {
    accepted = fingerprint();
    warn();
    draw();
    why.focus();
  };
  form.onsubmit = (event) => {
    event.preventDefault();
    if (!go.disabled) send();
  };
  $("order").replaceChildren(form);
  $("order").showModal();
  $("order").scrollTop = 0;
  followValues();
  followForecast();
  why.focus({ preventScroll: true }); // The forecast comes first.
}

// finish closes the dialog of a command that was applied, unless the user has warnings to read.
function finish(form, order, warnings) {
  select(order.servers ?? [order.server], false);
  if (!warnings) return $("order").close();
  const dismiss = button("act", "cancel", "OK");
  form.replaceChildren(el("h2", "", "The command was applied"),
    el("div", { role: "status" }, warnings.split("\n").map((text) => notice("warn", `Warning: ${text}`))), el("div", "end", dismiss));
  dismiss.focus();
}
