// Elements and words. Text is only ever added as text, so what users wrote cannot become markup.
"use strict";

const SECOND = 1000, MINUTE = 60 * SECOND, DAY = 86400 * SECOND;

const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));

const $ = (id) => document.getElementById(id);

// el returns an element with attributes, or with a class. Children that are false or empty are left out.
function el(tag, attributes, ...children) {
  const e = ["svg", "use", "polygon", "rect"].includes(tag) ? document.createElementNS("http://www.w3.org/2000/svg", tag) : document.createElement(tag);
  for (const [name, value] of Object.entries(typeof attributes === "string" ? { class: attributes } : attributes)) {
    if (value) e.setAttribute(name, value);
  }
  e.append(...children.flat(Infinity).filter(Boolean));
  return e;
}

// update gives an element these children. It changes only what differs, so focus, selection and scrolling
// stay. An element with another data-key is never reused: the focus must not pass to another server.
function update(parent, ...children) { patch(parent, el("div", "", children)); }

function patch(parent, model) {
  const keyOf = (node) => node.dataset?.key, wanted = [...model.childNodes], keys = new Set(wanted.map(keyOf)), byKey = new Map();
  for (const node of [...parent.children].filter(keyOf)) keys.has(keyOf(node)) ? byKey.set(keyOf(node), node) : node.remove();
  wanted.forEach((next, i) => {
    const here = parent.childNodes[i] ?? null;
    const old = keyOf(next) ? byKey.get(keyOf(next)) : here?.nodeName === next.nodeName && !keyOf(here) && here;
    if (old !== here) parent.insertBefore(old || next, here);
    if (!old || old.isEqualNode(next)) return;
    if (old instanceof Text) return void (old.data = next.data);
    for (const name of old.getAttributeNames()) if (!next.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of next.attributes) old.setAttribute(name, value);
    patch(old, next);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

const icon = (shape, colour = shape) => el("svg", { class: `icon ${colour}`, "aria-hidden": "true" }, el("use", { href: "#" + shape }));
const named = (name) => el("b", "", el("bdi", "", name));
const button = (cls, action, text) => el("button", { class: cls, type: "button", "data-action": action }, text);

const story = (shape, ...text) => el("div", "story", icon(shape), el("span", "", text));

// graph draws up to 60 rates, the newest on the right. It is as wide as all of them, but at least as so many.
function graph(rates = [], room = 60) {
  const top = Math.max(...rates, 0.1), left = 60 - rates.length, width = Math.max(room, rates.length);
  const points = rates.map((rate, i) => { const y = (20 - 19 * rate / top).toFixed(1); return `${left + i},${y} ${left + i + 1},${y}`; });
  return el("svg", { class: "spark", viewBox: `${60 - width} 0 ${width} 20`, preserveAspectRatio: "none", "aria-hidden": "true" },
    el("polygon", { points: `${left},20 ${points.join(" ")} 60,20` }));
}

// gauge returns a bar in which each part, a state with a count, has its exact share of the total.
function gauge(parts, total) {
  const bar = el("svg", { class: "gauge", viewBox: `0 0 ${total} 1`, preserveAspectRatio: "none", "aria-hidden": "true" });
  let x = 0;
  for (const { state, count } of parts.filter((part) => part.count)) {
    bar.append(el("rect", { class: state, x, width: count, height: 1 }));
    x += count;
  }
  return bar;
}

const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const figure = (n) => numbers.format(n < 10 ? n : Math.round(n));
const plural = (n, word) => `${figure(n)} ${word}${n === 1 ? "" : "s"}`;
const took = (ms) => ms < 1000 ? `${figure(ms)}ms` : `${figure(ms / 1000)}s`;

function size(bytes) {
  const power = Math.floor(Math.log10(Math.max(1, bytes)) / 3);
  return `${figure(bytes / 1000 ** power)} ${" kMGTPE"[power].trim()}B`;
}

// withoutDomain is as outlook.Domain.Trim.
const withoutDomain = (name, { domain }) => domain && name.endsWith(domain) ? name.slice(0, -domain.length) : name;

const distinct = (values) => [...new Set(values)];

// shortList joins the first names of so many, and counts the rest.
function shortList(names, total) {
  return names.join(", ") + (total > names.length ? ` and ${total - names.length} more` : "");
}

// age is as outlook.Age. Times of the daemon are compared with its own clock.
function age(t, now) {
  const s = Math.max(0, (new Date(now) - new Date(t)) / 1000);
  const [seconds, unit] = [[86400, "d"], [3600, "h"], [60, "m"]].find(([seconds]) => s >= 2 * seconds) ?? [1, "s"];
  return Math.floor(s / seconds) + unit;
}
