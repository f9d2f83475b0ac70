package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// A sysctl is a path below /proc/sys.
type sysctl string

const (
	ipv4Forward      sysctl = "net/ipv4/ip_forward"
	ipv6Forward      sysctl = "net/ipv6/conf/all/forwarding"
	vsBackupOnly     sysctl = "net/ipv4/vs/backup_only"
	vsConntrack      sysctl = "net/ipv4/vs/conntrack"
	vsDropPacket     sysctl = "net/ipv4/vs/drop_packet"
	vsExpireNodest   sysctl = "net/ipv4/vs/expire_nodest_conn"
	vsExpireDrained  sysctl = "net/ipv4/vs/expire_quiescent_template"
	vsSloppyTCP      sysctl = "net/ipv4/vs/sloppy_tcp"
	vsSloppySCTP     sysctl = "net/ipv4/vs/sloppy_sctp"
	vsSyncRefresh    sysctl = "net/ipv4/vs/sync_refresh_period"
	vsSyncThreshold  sysctl = "net/ipv4/vs/sync_threshold"
	conntrackLiberal sysctl = "net/netfilter/nf_conntrack_tcp_be_liberal"
	conntrackLoose   sysctl = "net/netfilter/nf_conntrack_tcp_loose"
	conntrackCount   sysctl = "net/netfilter/nf_conntrack_count"
	conntrackMax     sysctl = "net/netfilter/nf_conntrack_max"
	modulesDisabled  sysctl = "kernel/modules_disabled"
	ipv4Neighbours   sysctl = "net/ipv4/neigh/default/gc_thresh3"
	ipv6Neighbours   sysctl = "net/ipv6/neigh/default/gc_thresh3"
)

// allLinks has the sysctls that apply to every interface.
var allLinks = link{name: "all"}

func (l link) ipv4(name string) sysctl { return sysctl("net/ipv4/conf/" + l.name + "/" + name) }
func (l link) ipv6(name string) sysctl { return sysctl("net/ipv6/conf/" + l.name + "/" + name) }

// swapSeparators converts between paths and dotted names, in which eth0.7 is written eth0/7.
var swapSeparators = strings.NewReplacer("/", ".", ".", "/")

func (s sysctl) String() string { return swapSeparators.Replace(string(s)) }

// set returns the command that sets it.
func (s sysctl) set(value int) string { return command("sysctl -w", fmt.Sprintf("%v=%d", s, value)) }

// readSysctls keeps the last number of a sysctl that has several, such as the period of sync_threshold.
func (f *Facts) readSysctls(all ...sysctl) {
	for _, s := range all {
		text, err := os.ReadFile("/proc/sys/" + string(s))
		if !errors.Is(err, fs.ErrNotExist) {
			f.missed(s.String(), err)
		}
		for number := range strings.FieldsSeq(string(text)) {
			if n, err := strconv.Atoi(number); err == nil {
				f.sysctls[s] = n
			}
		}
	}
}

func (f *Facts) isOff(s sysctl) bool {
	value, known := f.sysctls[s]
	return known && value == 0
}

// effective returns the IPv4 sysctl that decides for a link: its own or that of all, whichever is higher.
func (f *Facts) effective(l link, name string) (sysctl, int) {
	s := l.ipv4(name)
	if all := allLinks.ipv4(name); f.sysctls[all] > f.sysctls[s] {
		s = all
	}
	return s, f.sysctls[s]
}

func (f *Facts) show(s sysctl) string { return fmt.Sprintf("%v is %d", s, f.sysctls[s]) }
