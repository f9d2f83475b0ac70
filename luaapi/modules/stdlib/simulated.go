package stdlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/program"
	"luavs/internal/dns"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// The functions of this file ask the [host.Mocks] of a policy that is tested, and else the real one.

func runCommand(ctx context.Context, w *host.Mocks, c program.Command) (program.Output, error) {
	if w == nil {
		return c.Run(ctx)
	}
	a, err := w.Call(ctx, "exec.run", map[string]string{"command": strings.Join(c.Args, " "), "stdin": string(c.Stdin), "user": c.User})
	if errors.Is(err, context.DeadlineExceeded) {
		err = program.ErrStopped
	}
	out := program.Output{Stdout: []byte(a.Text), ExitCode: a.Code}
	if excess := len(out.Stdout) - c.OutputLimit; c.OutputLimit > 0 && excess > 0 {
		out.Stdout, out.Truncated = out.Stdout[:c.OutputLimit], int64(excess)
	}
	if a.Code != 0 {
		out.Stderr = out.Stdout
	}
	return out, err
}

func startCommand(ctx context.Context, w *host.Mocks, c program.Command) (wait func() (program.Output, error), err error) {
	if w == nil {
		return c.Start()
	}
	return func() (program.Output, error) { return runCommand(context.WithoutCancel(ctx), w, c) }, nil
}

func sendPings(ctx context.Context, w *host.Mocks, c checks.ICMP, to netip.Addr) (checks.Pong, check.Result) {
	if w == nil {
		return c.Ping(ctx, check.Target{Addr: netip.AddrPortFrom(to, 0)})
	}
	a, err := w.Call(ctx, "icmp.ping", map[string]string{"addr": to.String()})
	if err != nil {
		return checks.Pong{}, check.Start(ctx).Failed(err)
	}
	return checks.Pong{Sent: c.Count, Trips: slices.Repeat([]time.Duration{a.After}, c.Count)}, check.Result{}
}

func lookUp(ctx context.Context, w *host.Mocks, q dnsQuestion) (dnsAnswer, error) {
	if w == nil {
		return q.ask(ctx)
	}
	ip, _ := netip.ParseAddr(q.name)
	if ip.IsValid() && q.kind != "PTR" && !q.server.IsValid() {
		// An address stands for itself, so this reads no file.
		if itself, _ := q.localAnswer(); len(itself) > 0 {
			return dnsAnswer{records: itself}, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, q.timeout)
	defer cancel()
	a, err := w.Call(ctx, "dns.lookup", map[string]string{"name": q.name, "type": q.kind})
	if err != nil {
		return dnsAnswer{}, host.NetworkFailure(err, q.timeout)
	}
	if len(a.Records) == 0 {
		if !slices.Contains([]string{"", "NOERROR", "NXDOMAIN"}, a.Text) {
			return dnsAnswer{}, q.failure(errors.New("answered " + a.Text))
		}
		return dnsAnswer{}, q.noRecords()
	}
	found := dnsAnswer{ttl: time.Minute}
	for _, text := range inOrderOfPriority(q.kind, a.Records) {
		record, err := parseRecord(q.kind, text)
		if err != nil {
			return found, fmt.Errorf("the test's record %q is not as in a zone file: %w", text, err)
		}
		found.records = append(found.records, record)
	}
	return found, nil
}

// inOrderOfPriority sorts SRV and MX records, which begin with their priority. It keeps the order within a priority,
// which is random in the daemon, so that a test has the same result each time.
func inOrderOfPriority(kind string, records []string) []string {
	if kind != "SRV" && kind != "MX" {
		return records
	}
	priority := func(text string) (n int) {
		// An invalid record is reported by parseRecord.
		_, _ = fmt.Sscan(text, &n)
		return n
	}
	return slices.SortedStableFunc(slices.Values(records), func(a, b string) int { return priority(a) - priority(b) })
}

// joinQuoted returns the text of a TXT record that consists of quoted strings, and any other as it is.
func joinQuoted(record string) (text string) {
	for rest := strings.NewReader(record); rest.Len() > 0; {
		var part string
		if _, err := fmt.Fscanf(rest, "%q", &part); err != nil {
			return record
		}
		text += part
	}
	return text
}

func parseRecord(kind, text string) (any, error) {
	var priority, weight, port int
	var name string
	switch kind {
	case "AAAA":
		if ip, err := netip.ParseAddr(text); err == nil {
			return ip.Unmap().String(), nil
		}
	case "TXT":
		return joinQuoted(text), nil
	case "PTR", "NS", "CNAME":
		return strings.TrimSuffix(text, "."), nil
	case "MX":
		_, err := fmt.Sscan(text, &priority, &name)
		return map[string]any{"host": strings.TrimSuffix(name, "."), "preference": priority}, err
	case "SRV":
		_, err := fmt.Sscan(text, &priority, &weight, &port, &name)
		return map[string]any{"host": strings.TrimSuffix(name, "."), "port": port, "priority": priority, "weight": weight}, err
	case "SOA":
		r := dns.Record{Type: dns.SOA}
		_, err := fmt.Sscan(text, &r.Host, &r.Mailbox, &r.Serial, &r.Refresh, &r.Retry, &r.Expire, &r.Minimum)
		return dnsRecord(r), err
	}
	return text, nil
}

func dialIn(ctx context.Context, w *host.Mocks, d *net.Dialer, network, addr string) (net.Conn, error) {
	if w == nil {
		return dialNetwork(ctx, *d, network, addr)
	}
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	return w.Dial(ctx, network, addr)
}

// inspectSimulated is tls.inspect. The certificate is for the name that was asked for.
func inspectSimulated(L *lua.LState, w *host.Mocks, to dialOptions, name string) int {
	var a check.Reply
	var err error
	vm.Wait(L, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, to.timeout)
		defer cancel()
		a, err = w.Call(ctx, "tls.inspect", map[string]string{"addr": to.addr})
	})
	if err != nil {
		return host.ReturnError(L, host.NetworkFailure(err, to.timeout))
	}
	end := cmp.Or(a.Expires, time.Now().AddDate(1, 0, 0))
	c := TLSCertificate{
		Subject: "CN=" + name, Issuer: "CN=luavs test", Names: object.TextList(L, []string{name}), Version: "1.3",
		NotAfter: float64(end.Unix()), DaysLeft: time.Until(end).Hours() / 24, Valid: true, Problem: lua.LNil,
	}
	if err := a.Expired(); err != nil {
		c.Valid, c.Problem = false, lua.LString(err.Error())
	}
	L.Push(object.View(L, "certificate", c))
	return 1
}
