// The traffic of each server per second. It comes from the counters, because not every dataplane estimates rates.
"use strict";

let readings = []; // the last two of the open virtual server, the newest first

function noteReading(v) {
  if (v?.service !== readings[0]?.service) readings = [];
  if (!v?.read_at || v.read_at === readings[0]?.at) return;
  readings = [{ service: v.service, at: v.read_at, stats: new Map(v.servers.map((s) => [s.addr, s.stats])) }, readings[0]];
}

// rateOf returns the rate of a counter of a server. Until there are two readings, it is the kernel's estimate.
function rateOf(s, counter, estimate) {
  const [last, before] = readings, seconds = (new Date(last?.at) - new Date(before?.at)) / 1000;
  if (!(seconds > 0)) return s.stats?.[estimate] ?? 0;
  const count = (reading) => reading.stats.get(s.addr)?.[counter] ?? 0;
  return Math.max(0, count(last) - count(before)) / seconds; // counters restart when a server returns to the table
}

const connectionRate = (s) => rateOf(s, "connections", "connection_rate");

const ratesText = (s) => `${figure(connectionRate(s))} new/s · ` +
  `${size(rateOf(s, "in_bytes", "in_byte_rate"))}/s in · ${size(rateOf(s, "out_bytes", "out_byte_rate"))}/s out`;
