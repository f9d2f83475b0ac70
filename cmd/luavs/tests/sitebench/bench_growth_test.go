//go:build soak

package sitebench

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// maxGrowth is the most that four times the input may cost. Linear work gives 4 and some noise, and quadratic work 16.
const maxGrowth = 6.5

// allowVIPs permits the addresses of the shape "vips", which are only simulated.
const allowVIPs = "--allow-address=10.1.0.0/16"

func vip(i int) string    { return fmt.Sprintf("127.%d.%d.1", 101+i/250, i%250) }
func server(i int) string { return fmt.Sprintf("127.1.%d.%d", i/250, i%250+1) }

// each joins the texts for the numbers below a count.
func each(count int, text func(i int) string) string {
	var all strings.Builder
	for i := range count {
		all.WriteString(text(i))
	}
	return all.String()
}

// site returns a virtual server with further fields.
func site(i int, fields string) string {
	const format = "virtual_server '%s:80' {\n  name = 'site%d', scheduler = 'wrr', check = check.tcp { every = '1m' },\n%s}\n"
	return fmt.Sprintf(format, vip(i), i, fields)
}

func servers(first, count, port int) string {
	return each(count, func(i int) string {
		return fmt.Sprintf("  real_server '%s:%d' { name = 'web%d' },\n", server(first+i), port, first+i)
	})
}

func farm(i int) string { return site(i, servers(5*i, 5, 8080)) }

// A shape writes the policies for a number of units to a directory.
type shape func(b *testing.B, dir string, units int)

func inOneFile(unit func(i int) string) shape {
	return func(b *testing.B, dir string, units int) { write(b, filepath.Join(dir, "site.lua"), each(units, unit)) }
}

var shapes = []struct {
	name  string
	write shape
}{
	{"sites", inOneFile(farm)},
	{"shared-hosts", inOneFile(func(i int) string { return site(i, servers(0, 5, 8080)) })},
	{"outage", inOneFile(func(i int) string { return site(i, servers(0, 5, 8081)) })},
	{"hints", inOneFile(func(i int) string {
		const fields = "hold_down = 5000, real_server '%s:8080' { weight = 5 }, real_server '%s:8080',"
		return strings.Replace(site(i, fmt.Sprintf(fields, server(2*i), server(2*i+1))), "wrr", "rr", 1)
	})},
	{"functions", inOneFile(func(i int) string {
		return site(i, "policy = function(vs) return vs.servers end,"+servers(2*i, 2, 8080))
	})},
	{"pool", func(b *testing.B, dir string, units int) {
		write(b, filepath.Join(dir, "site.lua"), site(0, servers(0, 4*units, 8080)))
	}},
	{"shared-source", func(b *testing.B, dir string, units int) {
		list := tempFile(b, "servers.yaml", each(5, func(i int) string { return "- " + server(i) + ":8080\n" }))
		inOneFile(func(i int) string { return site(i, fmt.Sprintf("servers_from = source.file { path = %q },", list)) })(b, dir, units)
	}},
	{"vips", func(b *testing.B, dir string, units int) {
		address := func(i int) string { return fmt.Sprintf("10.1.%d.%d", i/250, i%250+1) }
		// A search through the VIPs is so cheap that it shows only with thousands.
		const perVRRP, perUnit = 50, 7
		units *= perUnit
		vrrps := each(units/perVRRP, func(v int) string {
			vips := each(perVRRP, func(i int) string { return "'" + address(perVRRP*v+i) + "'," })
			return fmt.Sprintf("vrrp 'v%d' { interface = 'eth0', id = %[1]d, addresses = { %s } }\n", v+1, vips)
		})
		sites := each(units, func(i int) string { return strings.Replace(site(i, servers(i, 1, 8080)), vip(i), address(i), 1) })
		write(b, filepath.Join(dir, "site.lua"), vrrps+sites)
	}},
	{"files", func(b *testing.B, dir string, units int) {
		for i := range units / 2 {
			write(b, filepath.Join(dir, fmt.Sprint(i, ".lua")), farm(i))
		}
	}},
}

// BenchmarkGrowth fails if four times the input costs much more than four times the CPU time.
func BenchmarkGrowth(b *testing.B) {
	const few = 400
	steps := []string{"check", "start", "reload", "status"}
	for _, s := range shapes {
		b.Run(s.name, func(b *testing.B) {
			small, large := costs(b, s.write, few), costs(b, s.write, 4*few)
			var cells []string
			for i, step := range steps {
				growth := large[i] / small[i]
				cells = append(cells, fmt.Sprintf("%s %.1f× (%.0f ms)", step, growth, large[i]))
				if growth > maxGrowth {
					b.Errorf("%s grows from %.0f ms to %.0f ms", step, small[i], large[i])
				}
			}
			row("4× %s | %s", s.name, strings.Join(cells, " | "))
		})
	}
}

// costs returns the CPU times of a check, a start, a reload and a status.
func costs(b *testing.B, writeShape shape, units int) []float64 {
	dir := b.TempDir()
	writeShape(b, dir, units)
	check := medians(3, timeOf(b, *program, "check", allowVIPs, dir))[0]
	p := startInMemory(b, dir)
	defer p.stop()
	started := p.awaitFirstChecks()
	reload := func() float64 { return p.cost("reload") }
	return []float64{check, started, medians(3, reload)[0], p.cost("status", "--json")}
}
