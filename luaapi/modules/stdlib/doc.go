// Package stdlib has the Lua modules that do not depend on a policy's declarations: http, tcp, tls, udp, dns, icmp,
// exec, file, env, data, store, log, metrics, json, bytes, hash, base64, re, url and time. Each has a file of its name.
//
// Every function has limits for time and size. A function that waits releases the VM lock, ends with its task, and
// returns nil and a reason if it fails. A wrong argument raises a Lua error.
package stdlib
