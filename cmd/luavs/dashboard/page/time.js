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
