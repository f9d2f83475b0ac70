// Times of day. They are in the director's zone, as are those in the daemon's own sentences.
"use strict";

// utcOffset returns the director's offset as the view's time has it, such as "+01:00", or "" for UTC.
const utcOffset = () => frame?.view.now.match(/[+-]\d\d:\d\d$/)?.[0] ?? "";

const zoneName = () => `UTC${utcOffset()}`;

// onDirector returns a time as the director's clock shows it, such as "2026-01-31T06:40:00.000Z" without regard to the Z.
function onDirector(t) {
  const shift = -Date.parse(`1970-01-01T00:00${utcOffset() || "Z"}`);
  return new Date(new Date(t).getTime() + shift).toISOString();
}

const dayOf = (t) => onDirector(t).split("T")[0];
const clock = (t, length = "hh:mm".length) => onDirector(t).split("T")[1].slice(0, length);
const isToday = (t) => dayOf(t) === dayOf(frame.view.now);
const moment = (t) => isToday(t) ? clock(t) : `${dayOf(t)} ${clock(t)}`;

// remaining returns the time until a moment as a duration that commands accept, such as "3d" or "1h30m".
function remaining(t) {
  const left = new Date(t) - new Date(frame.view.now), minutes = Math.round(left / MINUTE);
  if (left < MINUTE) return `${Math.max(1, Math.round(left / SECOND))}s`;
  const parts = { d: Math.floor(minutes / (24 * 60)), h: Math.floor(minutes / 60) % 24, m: minutes % 60 };
  return Object.entries(parts).map(([unit, n]) => n ? n + unit : "").join("");
}
