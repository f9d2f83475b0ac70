// Details that appear on demand. The page is redrawn every second, so it has to remember which ones are open.
"use strict";

const expanded = new Set(); // keys of sections, and addresses of servers

function toggle(key) {
  expanded.has(key) ? expanded.delete(key) : expanded.add(key);
  show();
}

// discloser returns the button that opens and closes the details with a key.
const discloser = (key, ...label) =>
  el("button", { class: "discloser", type: "button", "data-action": "toggle", "data-details": key, "aria-expanded": String(expanded.has(key)) }, label);

// foldedSection returns a heading, with its content only if the user has opened it.
const foldedSection = (key, heading, content) =>
  el("section", { "data-key": key }, el("h2", "", discloser(key, heading)), expanded.has(key) && content());
