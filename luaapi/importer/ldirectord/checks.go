package ldirectord

import (
	"cmp"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// A target is what the line of a real server says about its check.
type target struct {
	at               emit.Position
	written          uint16 // the port in the line; 0 for none
	port             uint16 // in the IPVS table
	request, receive string // empty: the virtual server's
}

// checks returns the checks of a real server.
func (v *virtual) checks(t target) (all emit.Fields) {
	if kind, f := v.check(t); kind != "" {
		f.Text("rules", "ldirectord")
		f.Duration("every", v.seconds(v.interval()))
		f.Number("fall", v.number(v.get("failurecount")))
		all = append(all, "check."+kind+" "+f.String())
	}
	if dir := v.text("maintenancedir"); dir != "" {
		v.remarks.Note(v.get("maintenancedir").at, emit.Changed,
			"maintenancedir: LuaVS does not look up the host name of an IP; if your files are named after hosts, give each real_server that name")
		all = append(all, `check.file { folder = `+emit.Quote(dir)+`, want = "absent" }`)
	}
	return all
}

// interval returns checkinterval. A virtual server has its own only with fork = yes.
func (v *virtual) interval() *setting {
	if v.yes("fork") {
		return v.get("checkinterval")
	}
	return (&section{head: v.head, global: v.global}).get("checkinterval")
}

// check returns the kind of check for checktype, or "" for none, and its own fields.
func (v *virtual) check(t target) (kind string, f emit.Fields) {
	line := v.get("checktype")
	switch word := cmp.Or(line.value, "negotiate"); {
	case word == "on":
		return "", nil
	case word == "off":
		return "lua", emit.Fields{`function() return false, "checktype = off" end`}
	case strings.Trim(word, "0123456789") == "":
		v.remarks.Note(line.at, emit.Changed, "checktype = %s: every check now negotiates, instead of sometimes only connecting", word)
		return v.negotiate(t)
	case word == "negotiate":
		return v.negotiate(t)
	case word == "ping", word == "connect" && v.key.Protocol == ipvs.UDP:
		kind = "icmp"
		f.Number("count", v.number(v.get("checkcount")))
	case word == "connect":
		kind = "tcp"
		f.Number("port", v.checkPort(t))
	case word == "external-perl":
		v.remarks.Note(line.at, emit.Impossible, "checktype = %s: the script runs as a program now; give it a #! line, and make it executable", word)
		fallthrough
	case word == "external":
		kind, f = "exec", v.program(cmp.Or(v.text("checkcommand"), "/bin/true"))
		f.Text("convention", "ldirectord")
	default:
		v.reject(line, "expected connect, negotiate, on, off, ping, external, external-perl or a number")
		if v.protocol() != "none" {
			return v.negotiate(t)
		}
		kind = "tcp" // a mistake in the kind of check must not leave the servers without one
		f.Number("port", v.checkPort(t))
	}
	f.Duration("timeout", v.seconds(v.get("checktimeout", "negotiatetimeout")))
	return kind, f
}

// checkPort returns the port that ldirectord checks, or 0 if that is the server's own.
func (v *virtual) checkPort(t target) int {
	port := cmp.Or(v.number(v.get("checkport")), int(t.written))
	if port == 0 {
		port = cmp.Or(usualPorts()[v.protocol()], int(v.key.Addr.Port()))
	}
	if port == 0 {
		v.remarks.Note(t.at, emit.Impossible, "the check has no port to connect to: give it the field port")
	}
	if port == int(t.port) {
		return 0
	}
	return port
}
