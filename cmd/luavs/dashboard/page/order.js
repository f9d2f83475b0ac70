// The commands for real servers. Their dialog names the servers, and keeps the command with which it was opened.
"use strict";

const MAX_NAMES = 5;
const VERB_LABELS = { drain: "Drain", maintenance: "Start maintenance of", force: "Force up", resume: "Resume" };

// Each command has the label of its buttons, the servers that it is for, the words of its title, and the rest of its dialog.
const COMMANDS = {
  takeOut: { label: "Take out", isFor: isUnmarked, title: ["Take ", " out of "], form: takeOutForm },
  change: { label: "Change", isFor: operatorMark, title: ["Change how ", " stays out of "], form: takeOutForm },
  force: { label: "Force up", isFor: isUnmarked, title: ["Force ", " up in "], form: forceForm },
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
  const { view } = frame, { isFor, title, form } = COMMANDS[command];
  const scopeOf = (pools, wanted) => {
    const isChosen = (s) => wanted.has(s.addr) && isFor(s);
    return { pools: pools.filter((pool) => pool.servers.some(isChosen)), servers: pools.flatMap((pool) => pool.servers.filter(isChosen)) };
  };
  const asNamed = { ...scopeOf([poolOf(view, service)], new Set(addrs)), service };
  const allPorts = offersPorts && scopeOf(poolsOf(view), new Set(portsOf(view, service, addrs[0])));
  const { verb, intro, choices, reason, fields } = form(asNamed.servers);
  openDialog({
    choices: [
      allPorts.servers?.length > 1 && el("label", "", input("allPorts", { type: "checkbox", checked: true }), ` All its ports (${nameList(allPorts.pools)})`),
      choices,
    ],
    reason,
    fields,
    describe(inputs) {
      const { servers, pools, service } = inputs.allPorts?.checked ? allPorts : asNamed;
      const order = {
        do: verb ?? inputs.do.value, servers: distinct(servers.map((s) => s.addr)), service, deadline: inputs.deadline?.value, for: inputs.lasts?.value,
      };
      return {
        order,
        heading: [el("h2", "", title[0], named(nameList(servers)), title[1], named(nameList(pools))), intro?.(servers)],
        label: `${VERB_LABELS[order.do]} ${namesOf(servers).length > 1 ? plural(servers.length, "server") : servers[0].name}`,
      };
    },
  });
}

function resumeForm() {
  return { verb: "resume", intro: resumeIntro };
}

function resumeIntro(servers) {
  const several = namesOf(servers).length > 1;
  const reasonOf = (s) => isOfClosure(s.mark) ? ownMark(s).why ?? NO_REASON : s.reason;
  const reopening = servers.some((s) => isOfClosure(s.mark)) ? " and its virtual server is reopened" : "";
  const history = (s) => s.force ? `${several ? s.name : "It"} is ${s.reason}.`
    : `${ownMark(s).by ?? "The policy"} took ${several ? s.name : "it"} out at ${moment(ownMark(s).since)}: ${reasonOf(s)}.`;
  return [
    distinct(servers.slice(0, MAX_NAMES).map(history)).map((text) => el("p", "", text)),
    el("p", "", `${several ? "Each" : "It"} ${servers.some((s) => s.force) ? "is in rotation only while" : "returns to rotation once"} its checks pass${reopening}.`),
  ];
}

function forceForm() {
  return {
    verb: "force",
    intro: (servers) => el("p", "", `${servers.length > 1 ? "Each" : "It"} counts as up whatever its checks say, even if it dies.`),
    fields: el("label", "", "Follow the checks again after (at most 24h)", input("lasts", { value: "1h" })),
  };
}

// takeOutForm begins with the drain or maintenance that the first server has, if any, so that a change keeps its end.
function takeOutForm([first]) {
  const { kind = "drain", why, expires } = operatorMark(first) ?? {};
  const remaining = expires && `${Math.max(1, Math.round((new Date(expires) - new Date(frame.view.now)) / MINUTE))}m`;
  const choice = (value, text, more) =>
    el("label", "choice", input("do", { type: "radio", value, checked: value === kind }), " ", el("b", "", text), " ", el("span", "soft", more));
  return {
    choices: [choice("drain", "Drain", "Stop new connections, and let existing ones finish."), choice("maintenance", "Maintenance", "Stop new connections, and cut existing ones.")],
    reason: why,
    fields: [durationField("lasts", "Return to rotation after (otherwise when you resume it)", "2h", remaining), deadlineField()],
  };
}

const deadlineField = () => durationField("deadline", "Cut remaining connections after (optional)", "10m");
