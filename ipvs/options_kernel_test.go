//go:build kernel

package ipvs_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// tableOptions are commands that change the table. Each list runs twice: by ipvsadm, and then we
// read the table; and by us, and then ipvsadm prints it.
var tableOptions = map[string][]string{
	"-A": {"-A -t 10.0.0.1:80"},
	"-E": {"-A -t 10.0.0.1:80 -s rr", "-E -t 10.0.0.1:80 -s wrr"},
	"-D": {"-A -t 10.0.0.1:80 -s rr", "-A -t 10.0.0.2:80 -s rr", "-D -t 10.0.0.1:80"},
	"-a": {"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80"},
	"-e": {
		"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80", "-e -t 10.0.0.1:80 -r 10.0.0.9:80 -m -w 7",
	},
	"-d": {
		"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80", "-d -t 10.0.0.1:80 -r 10.0.0.9:80",
	},
	"-t":             {"-A -t 10.0.0.1:80 -s rr"},
	"-u":             {"-A -u 10.0.0.1:80 -s rr"},
	"--sctp-service": {"-A --sctp-service 10.0.0.1:80 -s rr"},
	"-f":             {"-A -f 2147483647 -s rr"},
	"-6":             {"-A -f 7 -6 -s rr", "-A -f 7 -s wrr"},
	"-s":             {"-A -f 1 -s rr", "-A -f 2 -s lblcr", "-A -f 3 -s mh"},
	"-b": {
		"-A -t 10.0.0.1:80 -s sh -b sh-fallback,sh-port", "-A -f 7 -s mh -b mh-port", "-A -f 8 -s rr -b flag-3",
	},
	"-p":            {"-A -t 10.0.0.1:0 -s rr -p", "-A -t 10.0.0.1:80 -s rr -p 77"},
	"-M":            {"-A -t 10.0.0.1:80 -s rr -p 77 -M 255.255.0.0", "-A -t [2001:db8::1]:80 -s rr -p 77 -M 48"},
	"--pe":          {"-A -u 10.0.0.1:5060 -s rr -p 77 --pe sip"},
	"-o":            {"-A -u 10.0.0.1:53 -s rr -o"},
	"-r":            {"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:8080 -m"},
	"-g":            {"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80 -g"},
	"-i":            {"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80 -i"},
	"-m":            {"-A -t 10.0.0.1:80 -s rr", "-a -t 10.0.0.1:80 -r 10.0.0.9:80 -m"},
	"--tun-type":    {"-A -f 7 -s rr", "-a -f 7 -r 10.0.0.9:80 -i --tun-type gre"},
	"--tun-port":    {"-A -f 7 -s rr", "-a -f 7 -r 10.0.0.9:80 -i --tun-type gue --tun-port 6080"},
	"--tun-nocsum":  {"-A -f 7 -s rr", "-a -f 7 -r 10.0.0.9:80 -i --tun-type gue --tun-port 1 --tun-nocsum"},
	"--tun-csum":    {"-A -f 7 -s rr", "-a -f 7 -r 10.0.0.9:80 -i --tun-type gre --tun-csum"},
	"--tun-remcsum": {"-A -f 7 -s rr", "-a -f 7 -r 10.0.0.9:80 -i --tun-type gue --tun-port 1 --tun-remcsum"},
	"-w":            {"-A -f 7 -s rr", "-a -f 7 -r 10.0.0.9:80 -w 0", "-a -f 7 -r 10.0.0.8:80 -w 65535"},
	"-n":            {"-A -t 127.0.0.1:80 -s rr"},
	"--nosort":      {"-A -t 10.0.0.9:80 -s rr", "-A -t 10.0.0.1:80 -s rr"},
	"--sort":        {"-A -t 10.0.0.9:80 -s rr", "-A -t 10.0.0.1:80 -s rr"},
	"-S":            saved,
}

// otherOptions have tests of their own.
var otherOptions = []struct {
	test    func(*testing.T, *ipvs.Client)
	options []string
}{
	{testClear, []string{"-C"}},
	{testRestore, []string{"-R"}},
	{testList, []string{"-L"}},
	{testHelp, []string{"-h"}},
	{testThresholds, []string{"-x", "-y", "--thresholds"}},
	{testTunnelInfo, []string{"--tun-info"}},
	{testTimeouts, []string{"--set", "--timeout"}},
	{testDaemons, []string{
		"--start-daemon", "--stop-daemon", "--daemon", "--syncid", "--sync-maxlen",
		"--mcast-interface", "--mcast-group", "--mcast-port", "--mcast-ttl",
	}},
	{testConnections, []string{"-c", "--stats", "--rate", "--exact", "--persistent-conn", "-Z"}},
}

func TestExtendedKernelEveryOptionOfIpvsadmGoesBothWays(t *testing.T) {
	t.Run("of the table", func(t *testing.T) {
		c := dial(t)
		for option, lines := range tableOptions {
			t.Logf("option %s", option)
			testBothWays(t, c, lines)
		}
	})
	for _, group := range otherOptions {
		t.Run(group.options[0], func(t *testing.T) { group.test(t, dial(t)) })
	}
}

func testBothWays(t *testing.T, c *ipvs.Client, lines []string) {
	ipvsadm(t, "-C")
	for _, line := range lines {
		ipvsadm(t, line)
	}
	want := ipvsadm(t, "-Sn")
	expectLines(t, tableText(t, c), want)

	must(t, c.Flush())
	apply(t, c, lines...)
	expectLines(t, ipvsadm(t, "-Sn"), want)
}

// TestKernelTheDocumentationHasEveryOptionOfIpvsadm compares three lists: what the real
// ipvsadm --help prints, the rows in doc.go, and the tests above.
func TestKernelTheDocumentationHasEveryOptionOfIpvsadm(t *testing.T) {
	ipvstest.Namespace(t)
	tested := slices.Collect(maps.Keys(tableOptions))
	for _, group := range otherOptions {
		tested = append(tested, group.options...)
	}
	isTested := func(name string) bool { return slices.Contains(tested, name) }

	rows := documentedOptions(t)

	expect(t, "rows", len(rows), len(tested))
	for _, names := range rows {
		expect(t, fmt.Sprint(names, " has a test"), slices.ContainsFunc(names, isTested), true)
	}
	documented := slices.Concat(rows...)
	for _, name := range option.FindAllString(ipvsadm(t, "--help"), -1) {
		expect(t, name+" has a row in doc.go", slices.Contains(documented, name), true)
	}
}

// documentedOptions returns the names in the first cell of each row in doc.go. Two spaces end that cell.
func documentedOptions(t *testing.T) [][]string {
	doc, err := os.ReadFile("doc.go")
	must(t, err)

	var rows [][]string
	for line := range strings.Lines(string(doc)) {
		if strings.HasPrefix(line, "//\t-") {
			cell, _, _ := strings.Cut(line, "  ")
			rows = append(rows, option.FindAllString(cell, -1))
		}
	}
	return rows
}

// option is a word such as -A or --add-service.
var option = regexp.MustCompile(`--[a-z][a-z0-9-]+|\B-[A-Za-z0-9]\b`)

func testHelp(t *testing.T, _ *ipvs.Client) { expectPrinted(t, "--help", "-h") }

func testClear(t *testing.T, c *ipvs.Client) {
	apply(t, c, "-A -t 10.0.0.1:80 -s rr")
	ipvsadm(t, "-C")
	expect(t, "table after -C", tableText(t, c), "")

	apply(t, c, "-A -t 10.0.0.1:80 -s rr")
	must(t, c.Flush())
	expect(t, "table after Flush", ipvsadm(t, "-Sn"), "")
}

func testRestore(t *testing.T, c *ipvs.Client) {
	apply(t, c, saved...)
	want := tableText(t, c)
	ipvsadm(t, "-C")

	restore(t, want)

	expect(t, "table", tableText(t, c), want)
}

func testList(t *testing.T, c *ipvs.Client) {
	apply(t, c, saved...)

	services, err := c.Services()

	must(t, err)
	printed := regexp.MustCompile(`(?m)^(TCP|UDP|SCTP|FWM) `).FindAllString(ipvsadm(t, "-Ln"), -1)
	expect(t, "services", len(services), len(printed))
}

func testThresholds(t *testing.T, c *ipvs.Client) {
	ipvsadm(t, "-A -f 7 -s rr")
	ipvsadm(t, "-a -f 7 -r 10.0.0.9:80 -x 100 -y 50")
	d := onlyDestination(t, c, ipvs.MarkKey(7, ipvs.INET))
	expect(t, "upper threshold", d.UpperThreshold, 100)
	expect(t, "lower threshold", d.LowerThreshold, 50)

	apply(t, c, "-a -f 7 -r 10.0.0.8:80 -x 300 -y 299")
	expectPrinted(t, `10\.0\.0\.8:80 +300 +299 `, "-Ln", "--thresholds")
}

func testTunnelInfo(t *testing.T, c *ipvs.Client) {
	apply(t, c, "-A -f 7 -s rr", "-a -f 7 -r 10.0.0.8:80 -i --tun-type gue --tun-port 6080 --tun-csum")
	expectPrinted(t, `10\.0\.0\.8:80 +Tunnel +gue:6080:\+c `, "-Ln", "--tun-info")

	ipvsadm(t, "-e -f 7 -r 10.0.0.8:80 -i --tun-type gre --tun-nocsum")
	d := onlyDestination(t, c, ipvs.MarkKey(7, ipvs.INET))
	expect(t, "encapsulation", d.Encapsulation, ipvs.Encapsulation{Type: ipvs.GRE})
}
