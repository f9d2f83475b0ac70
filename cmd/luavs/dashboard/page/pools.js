// Which servers a command is for. A pool is a virtual server with its real servers, in the form of the status.
"use strict";

// poolsOf returns the open virtual server, or else all those of a small site.
function poolsOf(view) {
  if (view.service) return [view.service];
  return view.rows.filter((r) => r.lines).map((r) => ({ ...r, servers: r.lines.filter((line) => !line.guest) }));
}

const poolOf = (view, service) => poolsOf(view).find((pool) => pool.service === service);

const ipOf = (server) => server.addr.slice(0, server.addr.lastIndexOf(":"));

// portsOf returns the addresses of the servers that have the same IP address and name as one. The IP address alone would
// take a database out with the web server on its machine.
function portsOf(view, service, addr) {
  const server = poolOf(view, service)?.servers.find((s) => s.addr === addr);
  if (!server) return [];
  const isPort = (s) => ipOf(s) === ipOf(server) && s.name === server.name;
  return distinct(poolsOf(view).flatMap((pool) => pool.servers).filter(isPort).map((s) => s.addr));
}
