// The commands for real servers. Their dialog names the servers, and keeps the command with which it was opened.
"use strict";

const MAX_NAMES = 5;
const VERB_LABELS = { drain: "Drain", maintenance: "Start maintenance of", force: "Force up", weight: "Set the weight of", resume: "Resume" };

// Each command has the label of its buttons, the servers that it is for, the words of its title, and the rest of its dialog.
// A form may complete what the dialog describes, if its inputs say more than a verb and durations.
const COMMANDS = {
  takeOut: { label: "Take out", isFor: isUnmarked, title: ["Take ", " out of "], form: takeOutForm },
  change: { label: "Change", isFor: operatorMark, title: ["Change how ", " stays out of "], form: changeForm },
  force: { label: "Force up", isFor: isUnmarked, title: ["Force ", " up in "], form: forceForm },
  weight: { label: "Weight", isFor: () => selection.size === 1, title: ["Set the weight of ", " in "], form: weightForm },
  resume: { label: "Resume", isFor: canResume, title: ["Resume ", " in "], form: resumeForm },
};

const namesOf = (list) => distinct(list.map((each) => each.name));
const nameList = (list) => shortList(namesOf(list).slice(0, MAX_NAMES), namesOf(list).length);

// commandButtons returns the buttons of one server. The action says whether they offer all ports of its machine.
function commandButtons(s, action, service, name) {
  const offered = canResume(s) ? ["resume", "change"].filter((command) => COMMANDS[command].isFor(s)) : ["takeOut"];
  return el("span", "commands", offered.map((command) => el("button", {
    class: "plain", type: "button", "data-action": action, "data-command": command, "data-server": s.addr, "data-service": service,
    "aria-label": `${COMMANDS[command].label} ${name}`,
  }, `${COMMANDS[command].label}…`)));
}

// ask opens the dialog of a command for servers of a virtual server. With offersPorts, it offers all ports of the one server.
function ask(command, service, addrs, offersPorts) {
  const { view } = drawn, { isFor, title, form } = COMMANDS[command];
  const scopeOf = (pools, wanted) => {
    const isChosen = (s) => wanted.has(s.addr) && isFor(s);
    return { pools: pools.filter((pool) => pool.servers.some(isChosen)), servers: pools.flatMap((pool) => pool.servers.filter(isChosen)) };
  };
  const asNamed = { ...scopeOf([poolOf(view, service)], new Set(addrs)), service };
  const allPorts = offersPorts && scopeOf(poolsOf(view), new Set(portsOf(view, service, addrs[0])));
  const { verb, intro, choices, reason, fields, complete } = form(asNamed.servers);
  openDialog({
    choices: [
      allPorts.servers?.length > 1 && el("label", "", input("allPorts", { type: "checkbox", checked: true }), ` All its ports (${nameList(allPorts.pools)})`),
      choices,
    ],
    reason,
    fields,
    describe(inputs) {
      const { servers, pools, service } = inputs.allPorts?.checked ? allPorts : asNamed;
      const order = { do: verb ?? inputs.do.value, servers: distinct(servers.map((s) => s.addr)), service, ...durationsIn(inputs) };
      return {
        order,
        heading: [el("h2", "", title[0], named(nameList(servers)), title[1], named(nameList(pools))), intro?.(servers)],
        label: `${command === "change" ? "Change" : VERB_LABELS[order.do]} ${namesOf(servers).length > 1 ? plural(servers.length, "server") : servers[0].name}`,
        ...complete?.(order, inputs, servers),
      };
    },
  });
}

function resumeForm() {
  return { verb: "resume", intro: resumeIntro };
}

function resumeIntro(servers) {
  const reopening = servers.some((s) => isOfClosure(s.mark)) ? " and its virtual server is reopened" : "";
  const outcome = servers.some((s) => s.force) ? "is in rotation only while" : "returns to rotation once";
  return el("p", "", `${namesOf(servers).length > 1 ? "Each" : "It"} ${outcome} its checks pass${reopening}.`);
}

function forceForm() {
  return {
    verb: "force",
    intro: (servers) => el("p", "", `${servers.length > 1 ? "Each" : "It"} counts as up whatever its checks say, even if it dies.`),
    fields: durationField("lasts", "Follow the checks again after (at most 24h)", "", "1h"),
  };
}

function weightForm([server]) {
  return {
    verb: "weight",
    choices: el("label", "", `Weight (the policy declares ${server.declared_weight ?? server.weight})`,
      input("weight", { type: "number", min: "0", value: String(server.weight) })),
    fields: durationField("lasts", "Return to the declared weight after (optional)", "for example, 2h"),
    complete: ({ servers, ...order }, { weight }) => ({ order: { ...order, server: servers[0], weight: weight.value ? Number(weight.value) : undefined } }),
  };
}

function kindChoices(kind) {
  const choice = (value, text, more) =>
    el("label", "choice", input("do", { type: "radio", value, checked: value === kind }), " ", el("b", "", text), " ", el("span", "soft", more));
  return [choice("drain", "Drain", "Stop new connections, and let existing ones finish."), choice("maintenance", "Maintenance", "Stop new connections, and cut existing ones.")];
}

function takeOutForm() {
  return { choices: kindChoices("drain"), fields: [returnField("for example, 2h"), deadlineField()] };
}

// changeForm begins with what the drains and maintenance of the servers have in common. What the user does not edit
// stays as each server has it.
function changeForm(chosen) {
  const partsOf = (mark) => ({ do: mark.kind, why: mark.why ?? "", for: mark.expires ? remaining(mark.expires) : "" });
  const common = (name) => {
    const values = distinct(chosen.map((s) => partsOf(operatorMark(s))[name]));
    return values.length === 1 ? values[0] : undefined;
  };
  const initial = { do: common("do"), why: common("why"), for: common("for") };
  return {
    choices: kindChoices(initial.do),
    reason: { value: initial.why, placeholder: initial.why === undefined && "unchanged" },
    fields: [returnField(initial.for === undefined ? "unchanged" : "for example, 2h", initial.for), deadlineField()],
    complete(order, inputs, servers) {
      const typed = { do: order.do, why: inputs.why.value, for: order.for };
      const edits = Object.fromEntries(Object.entries(typed).filter(([name, value]) => value !== (initial[name] ?? "")));
      const equivalent = (mark, addr) => ({ ...partsOf(mark), ...edits, owner: mark.owner.slice("operator ".length), servers: [addr] });
      return {
        order: { ...order, do: order.do || "drain", changes: { do: "do" in edits, why: "why" in edits, for: "for" in edits } },
        equivalents: servers.map((s) => equivalent(operatorMark(s), s.addr)),
      };
    },
  };
}

const returnField = (placeholder, value) => durationField("lasts", "Return to rotation after (otherwise when you resume it)", placeholder, value);
const deadlineField = () => durationField("deadline", "Cut remaining connections after (optional)", "for example, 10m");
const durationsIn = ({ lasts, deadline }) => ({ for: lasts?.value.trim(), deadline: deadline?.value.trim() });
