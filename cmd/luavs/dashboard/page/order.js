// The commands for real servers. Their dialog names the servers, and keeps the command with which it was opened.
"use strict";

const MAX_NAMES = 5;
const VERB_LABELS = { drain: "Drain", maintenance: "Start maintenance of", force: "Force up", weight: "Set the weight of", resume: "Resume" };

// Each command has the label of its buttons, the servers that it is for, the words of its title, and the rest of its dialog.
// If its inputs say more than a verb and durations, a form may narrow the servers, and complete what the dialog describes.
const COMMANDS = {
  takeOut: { label: "Take out", isFor: isUnmarked, title: ["Take ", " out of "], form: takeOutForm },
  change: { label: "Change", isFor: (s) => operatorMarks(s).length > 0, title: ["Change how ", " stays out of "], form: changeForm },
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
  // A scope keeps the servers that were there when the dialog opened, but has their latest status.
  const scopeOf = (pools, wanted, isKept = isFor) => {
    const chosenIn = (pool) => pool.servers.filter((s) => wanted.has(s.addr) && isFor(s) && isKept(s));
    const latestIn = (pool) => {
      const latest = new Map(poolOf(frame.view, pool.service)?.servers.map((s) => [s.addr, s]));
      return chosenIn(pool).map((s) => latest.get(s.addr) ?? s);
    };
    return { pools: pools.filter((pool) => chosenIn(pool).length), servers: pools.flatMap(latestIn) };
  };
  const asNamed = (isKept) => ({ ...scopeOf([poolOf(view, service)], new Set(addrs), isKept), service });
  const allPorts = (isKept) => scopeOf(poolsOf(view), new Set(portsOf(view, service, addrs[0])), isKept);
  const { verb, intro, choices, fields, narrow, complete } = form(poolOf(view, service).servers.filter((s) => addrs.includes(s.addr) && isFor(s)));
  openDialog({
    choices: [
      offersPorts && allPorts().servers.length > 1
        && el("label", "", input("allPorts", { type: "checkbox", checked: true }), ` All its ports (${nameList(allPorts().pools)})`),
      choices,
    ],
    fields,
    describe(inputs, edited) {
      const { servers, pools, service } = (inputs.allPorts?.checked ? allPorts : asNamed)(narrow?.(inputs));
      const order = { do: verb ?? inputs.do.value, servers: distinct(servers.map((s) => s.addr)), service, ...durationsIn(inputs) };
      const action = command === "change" && inputs.whose.value !== ADD_OWN ? "Change" : VERB_LABELS[order.do];
      return {
        order,
        heading: [el("h2", "", title[0], named(nameList(servers)), title[1], named(nameList(pools))), intro?.(servers)],
        label: `${action} ${namesOf(servers).length > 1 ? plural(servers.length, "server") : servers[0].name}`,
        ...complete?.(order, inputs, servers, edited),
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
  const reasonOf = (s) => s.reason ?? `${s.state}, ${s.note}`; // The overview has only the note.
  const forces = servers.filter((s) => s.force).slice(0, MAX_NAMES).map((s) => `${s.name} is ${reasonOf(s)}.`);
  return [...distinct(forces), `${namesOf(servers).length > 1 ? "Each" : "It"} ${outcome} its checks pass${reopening}.`].map((text) => el("p", "", text));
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

const choice = (name, chosen, value, text, more) =>
  el("label", "choice", input(name, { type: "radio", value, checked: value === chosen }), " ", el("b", "", text), " ", el("span", "soft", more));

function kindChoices(kind) {
  return [
    choice("do", kind, "drain", "Drain", "Stop new connections, and let existing ones finish."),
    choice("do", kind, "maintenance", "Maintenance", "Stop new connections, and cut existing ones."),
  ];
}

function takeOutForm() {
  return { choices: kindChoices("drain"), fields: [returnField("for example, 2h"), deadlineField()] };
}

// The choice of what to change is an owner, or one of these.
const CHANGE_ALL = "all", ADD_OWN = "own";
const UNNAMED_OWNER = "operator";
const ownerName = (owner) => owner.slice(`${UNNAMED_OWNER} `.length);
const hasOwner = (s, owner) => operatorMarks(s).some((mark) => mark.owner === owner);

// marksIntro shows every drain and maintenance that operators have given the servers.
function marksIntro(servers) {
  const sentence = (s, { kind, owner, by, expires, why = "no reason given" }) => {
    const whose = ownerName(owner) ? `of ${ownerName(owner)}` : "without an owner";
    return `${s.name} has a ${kind} ${whose}, by ${by}${expires ? ` until ${moment(expires)}` : ""}: ${why}.`;
  };
  const sentences = servers.slice(0, MAX_NAMES).flatMap((s) => operatorMarks(s).map((mark) => sentence(s, mark)));
  return distinct(sentences).map((text) => el("p", "", text));
}

// ownerChoices leaves the choice to the user, unless there is only one.
function ownerChoices(servers, owners) {
  const canAdd = servers.some((s) => !hasOwner(s, UNNAMED_OWNER));
  const canChangeAll = owners.length > 1 && servers.every((s) => operatorMarks(s).length === 1);
  const chosen = owners.length === 1 && !canAdd && owners[0];
  const labelOf = (owner) => ownerName(owner) ? `Change that of ${ownerName(owner)}` : "Change the one without an owner";
  return [
    canChangeAll && choice("whose", chosen, CHANGE_ALL, "Change all", "Each keeps its owner."),
    owners.map((owner) => choice("whose", chosen, owner, labelOf(owner))),
    canAdd && choice("whose", chosen, ADD_OWN, "Add my own", "The others stay as they are."),
  ];
}

// changeForm shows what the chosen drains and maintenance have in common. What the user does not edit stays as each
// server has it.
function changeForm(chosen) {
  const allOwners = distinct(chosen.flatMap(operatorMarks).map((mark) => mark.owner));
  const ownersIn = ({ whose }) => allOwners.filter((owner) => [CHANGE_ALL, owner].includes(whose.value));
  const partsOf = (mark) => ({ do: mark.kind, why: mark.why ?? "", for: mark.expires ? remaining(mark.expires) : "" });
  return {
    intro: marksIntro,
    choices: [ownerChoices(chosen, allOwners), el("hr", ""), kindChoices()],
    fields: [returnField(), deadlineField()],
    narrow: ({ whose }) => (s) => {
      if (whose.value === ADD_OWN) return !hasOwner(s, UNNAMED_OWNER);
      return !allOwners.includes(whose.value) || hasOwner(s, whose.value);
    },
    complete(order, inputs, servers, edited) {
      if (inputs.whose.value === ADD_OWN) return { values: { do: "drain", why: "", lasts: "" } };
      const owners = ownersIn(inputs);
      const marks = servers.flatMap((s) => operatorMarks(s).filter((mark) => owners.includes(mark.owner))
        .map((mark) => ({ ...partsOf(mark), owner: ownerName(mark.owner), servers: [s.addr] })));
      const common = (part) => distinct(marks.map((mark) => mark[part])).length === 1 ? marks[0][part] : undefined;
      const values = { do: common("do"), why: common("why"), lasts: common("for") };
      // Where the servers differ, an empty field means no change.
      const isEdited = (name) => edited.has(name) && (inputs[name].value.trim() !== "" || values[name] !== undefined);
      const changes = { do: isEdited("do"), why: isEdited("why"), for: isEdited("lasts") };
      const typed = { do: order.do, why: inputs.why.value, for: order.for };
      const edits = Object.fromEntries(Object.entries(typed).filter(([part]) => changes[part]));
      return {
        values,
        order: { ...order, do: order.do || "drain", changes: { ...changes, owners } },
        equivalents: marks.map((mark) => ({ ...mark, ...edits })),
      };
    },
  };
}

const returnField = (placeholder) => durationField("lasts", "Return to rotation after (otherwise when you resume it)", placeholder);
const deadlineField = () => durationField("deadline", "Cut remaining connections after (optional)", "for example, 10m");
const durationsIn = ({ lasts, deadline }) => ({ for: lasts?.value.trim(), deadline: deadline?.value.trim() });
