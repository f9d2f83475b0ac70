// The servers that the user has selected in the open virtual server, to change them with one order.
"use strict";

const selection = new Set(); // addresses

// The mark of a closure belongs to the virtual server. A resume does not end it, and a server can be taken out beneath it.
const isOfClosure = (mark) => Boolean(mark?.owner?.startsWith("closure"));
const ownMark = (s) => [s.mark, ...s.other_marks ?? []].find((mark) => !isOfClosure(mark));
// Only these can be changed, whatever the names of their owners. The policy or a source would set its own again.
const operatorMarks = (s) => [s.mark, ...s.other_marks ?? []].filter((mark) => mark?.owner?.startsWith("operator"));
const isUnmarked = (s) => !ownMark(s);
const canResume = (s) => !isUnmarked(s) || Boolean(s.force);

// selectedFor returns the addresses of the selected servers that a command is for.
const selectedFor = (v, command) => v.servers.filter((s) => selection.has(s.addr) && COMMANDS[command].isFor(s)).map((s) => s.addr);

const checkbox = (label, action, addr) => el("input", { type: "checkbox", "aria-label": label, "data-action": action, "data-select": addr });

function selectionButtons(v) {
  const count = (command) => selectedFor(v, command).length;
  const action = (command, n = count(command)) => el("button",
    { class: "act", type: "button", "data-action": "askSelected", "data-command": command, disabled: !n, title: !n && `First select ${command === "weight" ? "one server" : "servers that this applies to"}` },
    `${COMMANDS[command].label}${n && command !== "weight" ? ` ${n}` : ""}…`);
  return el("div", { id: "selection", "data-key": "selection" },
    action(count("change") && !count("takeOut") ? "change" : "takeOut"), action("resume"), action("force"), action("weight"),
    closureButton("act", v), v.closure?.owner === "closure" && closureButton("act", v, "Extend")); // That of the policy would stay beside it.
}

// drawSelection ticks the boxes. An attribute cannot do that once the user has clicked one.
function drawSelection(v) {
  for (const box of document.querySelectorAll("[data-select]")) box.checked = selection.has(box.dataset.select);
  const all = document.querySelector("[data-action=selectAll]");
  if (!all) return;
  const n = v.servers.filter((s) => selection.has(s.addr)).length;
  all.checked = n > 0 && n === v.servers.length;
  all.indeterminate = n > 0 && n < v.servers.length;
}

function select(addrs, on) {
  for (const addr of addrs) on ? selection.add(addr) : selection.delete(addr);
  show();
}
