package ipvs

import (
	"errors"
	"io"
	"iter"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

const heading = "Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData\n"

// prefix6 is 2001:db8:: as the kernel prints it, without the last group.
const prefix6 = "2001:0db8:0000:0000:0000:0000:0000:"

// connectionLines has lines of Linux, and the connections that they describe.
var connectionLines = []struct {
	name, line string
	want       Connection
}{
	{"TCP", "TCP 0A000002 C350 0A000001 0050 0A000009 1F90 ESTABLISHED     899",
		connection(TCP, "10.0.0.2:50000", "10.0.0.1:80", "10.0.0.9:8080", "ESTABLISHED", 899)},
	{"UDP over IPv6",
		"UDP " + prefix6 + "0002 C350 " + prefix6 + "0001 0035 " + prefix6 + "0009 0035 UDP             299",
		connection(UDP, "[2001:db8::2]:50000", "[2001:db8::1]:53", "[2001:db8::9]:53", "UDP", 299)},
	{"an IPv6 destination of an IPv4 service",
		"TCP 0A000002 C350 0A000001 0050 " + prefix6 + "0009 0050 SYN_RECV         59",
		connection(TCP, "10.0.0.2:50000", "10.0.0.1:80", "[2001:db8::9]:80", "SYN_RECV", 59)},
	{"SCTP", "SCTP 0A000002 C350 0A000001 0050 0A000009 0050 SHUTDOWN_ACK_SENT       0",
		connection(SCTP, "10.0.0.2:50000", "10.0.0.1:80", "10.0.0.9:80", "SHUTDOWN_ACK_SENT", 0)},
	{"another protocol", "IP_47 0A000002 C350 0A000001 0050 0A000009 0050 ERR!              1",
		connection(47, "10.0.0.2:50000", "10.0.0.1:80", "10.0.0.9:80", "ERR!", 1)},
	{"a template of a network", "TCP 0A000000 0000 0A000001 0050 0A000009 0050 ASSURED         300",
		template(connection(TCP, "10.0.0.0:0", "10.0.0.1:80", "10.0.0.9:80", "ASSURED", 300), 0)},
	{"a template of UDP before Linux 4.19", "UDP 0A000102 0000 0A000101 0035 0A000109 0035 UDP             300",
		template(connection(UDP, "10.0.1.2:0", "10.0.1.1:53", "10.0.1.9:53", "UDP", 300), 0)},
	{"a template of a mark", "IP  0A000002 0000 00000007 0000 0A000009 0000 NONE            300",
		template(connection(0, "10.0.0.2:0", "", "10.0.0.9:0", "NONE", 300), 7)},
	{"a template of a mark over IPv6",
		"IP  " + prefix6 + "0002 0000 ffff:fffe:0000:0000:0000:0000:0000:0000 0000 " +
			prefix6 + "0009 0000 NONE            300",
		template(connection(0, "[2001:db8::2]:0", "", "[2001:db8::9]:0", "NONE", 300), 0xfffffffe)},
	{"an FTP connection that is expected", "TCP 0A000002 0000 0A000001 0050 0A000009 0050 LISTEN          120",
		connection(TCP, "10.0.0.2:0", "10.0.0.1:80", "10.0.0.9:80", "LISTEN", 120)},
	{"a Call-ID", "UDP 0A000002 0000 0A000001 13C4 0A000009 13C4 NONE             60 sip a b@c",
		withPE(template(connection(UDP, "10.0.0.2:0", "10.0.0.1:5060", "10.0.0.9:5060", "NONE", 60), 0),
			"sip", "a b@c")},
}

func connection(p Protocol, client, virtual, destination, state string, expires int) Connection {
	c := Connection{Protocol: p, State: state, Expires: time.Duration(expires) * time.Second,
		Client: addr(client), Destination: addr(destination)}
	if virtual != "" {
		c.Virtual = addr(virtual)
	}
	return c
}

func template(c Connection, mark uint32) Connection {
	c.Template = true
	c.FWMark = mark
	return c
}

func withPE(c Connection, name, data string) Connection {
	c.PE = name
	c.PEData = data
	return c
}

func TestConnectionsAreRead(t *testing.T) {
	for _, test := range connectionLines {
		got, err := parseConnection([]byte(test.line))

		must(t, err)
		expect(t, test.name, got, test.want)
	}
}

func TestAnOverdueConnectionOfAnOldKernelHasNoTimeLeft(t *testing.T) {
	got, err := parseConnection([]byte("TCP 0A000002 C350 0A000001 0050 0A000009 0050 TIME_WAIT   18446744073709550"))

	must(t, err)
	expect(t, "connection", got, connection(TCP, "10.0.0.2:50000", "10.0.0.1:80", "10.0.0.9:80", "TIME_WAIT", 0))
}

func TestInvalidConnectionLinesAreErrors(t *testing.T) {
	good := connectionLines[0].line
	for name, line := range map[string]string{
		"nothing":                     "",
		"half":                        good[:30],
		"no seconds":                  strings.TrimRight(good[:len(good)-3], " "),
		"an address of seven digits":  strings.Replace(good, "0A000002", "A000002", 1),
		"an address of other letters": strings.Replace(good, "0A000002", "0G000002", 1),
		"a port of five digits":       strings.Replace(good, "C350", "1C350", 1),
		"a protocol in small letters": strings.Replace(good, "TCP", "tcp", 1),
		"protocol 0 as a number":      strings.Replace(good, "TCP", "IP_0", 1),
		"protocol 256":                strings.Replace(good, "TCP", "IP_256", 1),
		"seconds below zero":          strings.Replace(good, "899", "-89", 1),
		"a client of another family":  strings.Replace(good, "0A000002", prefix6+"0002", 1),
		"IPv6 without a colon":        strings.Replace(good, "0A000009", "2001:0db8:0000:0000:0000:000000000:0009", 1),
		"IPv6 with other letters":     strings.Replace(good, "0A000009", "2001:0db8:0000:0000:0000:0000:00g0:0009", 1),
	} {
		if c, err := parseConnection([]byte(line)); err == nil {
			t.Errorf("%s: got %+v, want an error", name, c)
		}
	}
}

// collect returns the connections and the last error.
func collect(seq iter.Seq2[Connection, error]) (list []Connection, last error) {
	for c, err := range seq {
		if last != nil {
			panic("the sequence continues after an error")
		}
		last = err
		if err == nil {
			list = append(list, c)
		}
	}
	return list, last
}

func TestTheTableIsReadUntilItsEndOrTheFirstError(t *testing.T) {
	line := connectionLines[0].line + "\n"
	broken := iotest.ErrReader(errors.New("broken"))
	for name, test := range map[string]struct {
		text  io.Reader
		n     int
		error string
	}{
		"an empty table":         {strings.NewReader(heading), 0, ""},
		"three":                  {strings.NewReader(heading + line + line + line), 3, ""},
		"byte for byte":          {iotest.OneByteReader(strings.NewReader(heading + line)), 1, ""},
		"no end of line":         {strings.NewReader(heading + line + strings.TrimSpace(line)), 2, ""},
		"no heading":             {strings.NewReader(line), 0, "line 1"},
		"nothing":                {strings.NewReader(""), 0, "line 1"},
		"another file":           {strings.NewReader("IP Virtual Server version 1.2.1\n"), 0, "is not the heading"},
		"a bad line":             {strings.NewReader(heading + line + "TCP\n" + line), 1, "line 3"},
		"a line without an end":  {strings.NewReader(heading + line + strings.Repeat("0", 1<<20)), 1, "line 3"},
		"an error while reading": {io.MultiReader(strings.NewReader(heading+line), broken), 1, "broken"},
	} {
		list, err := collect(readConnections(test.text))

		expect(t, name+": connections", len(list), test.n)
		expectMessage(t, name, err, test.error)
	}
}

func TestReadingStopsWithTheLoop(t *testing.T) {
	lines := strings.Repeat(connectionLines[0].line+"\n", 1000)
	left := strings.NewReader(heading + lines)
	for range readConnections(left) {
		break
	}
	if left.Len() < len(lines)/2 {
		t.Errorf("%d bytes of %d were read, want at most half", len(lines)-left.Len(), len(lines))
	}
}

// BenchmarkReadConnections reads a table of 1,000 connections. Its allocations do not grow with
// the table.
func BenchmarkReadConnections(b *testing.B) {
	text := heading + strings.Repeat(connectionLines[0].line+"\n", 1000)
	b.ReportAllocs()
	for b.Loop() {
		for _, err := range readConnections(strings.NewReader(text)) {
			if err != nil {
				b.Fatal(err)
			}
		}
	}
}

func TestAClientListsItsConnections(t *testing.T) {
	tcp := connectionLines[0]
	udp := connectionLines[1]
	c := dialProc(t, map[string]string{connectionFile: heading + tcp.line + "\n" + udp.line + "\nUDP\n"})

	list, err := collect(c.Connections(ConnectionFilter{Protocol: UDP}))

	expect(t, "connections", list, []Connection{udp.want})
	expectError(t, "the truncated line", err, ErrNoAnswer)
}

func TestWithoutAConnectionTableIPVSIsUnavailable(t *testing.T) {
	list, err := collect(dialProc(t, nil).Connections(ConnectionFilter{}))

	expect(t, "connections", list, nil)
	expectError(t, "list", err, ErrUnavailable)
}

func FuzzConnectionLine(f *testing.F) {
	for _, test := range connectionLines {
		f.Add(test.line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		c, err := parseConnection([]byte(line))
		if err != nil {
			return
		}
		expect(t, "has a client", c.Client.IsValid(), true)
		expect(t, "has a destination", c.Destination.IsValid(), true)
		expect(t, "has a virtual address", c.Virtual.IsValid(), c.Protocol != 0)
		expect(t, "has a state", c.State != "", true)
		expect(t, "has expired", c.Expires < 0, false)
	})
}

func FuzzConnectionTable(f *testing.F) {
	f.Add(heading + connectionLines[0].line + "\n")
	f.Fuzz(func(t *testing.T, text string) {
		collect(readConnections(strings.NewReader(text)))
	})
}
