package proxy

import (
	"bufio"
	"io"
	"iter"
	"os"
	"strings"
	"time"
)

// Some clients never reach a worker, because the kernel passes them to IPVS or cannot reply to them. The proxy
// therefore reads the kernel's network tables, which needs no privilege and loads no module, unlike netlink.

const (
	tablesDirectory   = "/proc/thread-self/net/"
	maxTableSize      = 64 << 20
	watchNetworkEvery = 5 * time.Second
)

// watchNetwork repeats itself until the proxy finishes.
func (p *Proxy) watchNetwork() {
	inIPVS := readIPVS()
	isGatewayDead := hasDeadGateway()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inIPVS = inIPVS
	for _, s := range p.services {
		s.judgeDrops(isGatewayDead, p.second())
	}
	if !p.isFinishing {
		time.AfterFunc(watchNetworkEvery, p.watchNetwork)
	}
}

// rowsOf yields the columns of each line of a table that has at least so many. A table that the kernel lacks is empty.
func rowsOf(table string, columns int) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		file, err := os.Open(tablesDirectory + table)
		if err != nil {
			return
		}
		defer file.Close()
		lines := bufio.NewScanner(io.LimitReader(file, maxTableSize))
		for lines.Scan() {
			row := strings.Fields(lines.Text())
			if len(row) >= columns && !yield(row) {
				return
			}
		}
	}
}
