package keepalived

import (
	"strings"
	"testing"
)

func TestCommentsOfAnInstanceStayWithTheirLines(t *testing.T) {
	p := importedVRRP(t, `vrrp_instance web { // the shop
		state BACKUP //on both
		// the uplink
		interface eth0
		virtual_router_id 51 # unique
		priority 90 // lower here
		virtual_ipaddress { # public
			10.0.0.1 //www
			// 10.0.0.2
		}
		# tells the team
		notify /bin/true
		# the end
	}`)
	want := `vrrp "web" {  -- the shop
  -- the uplink
  interface = "eth0",
  id = 51,  -- unique
  -- 10.0.0.2
  -- 10.0.0.1: www
  addresses = { "10.0.0.1" },  -- public
  version = 2,
  every = "1s",
  -- state: on both
  priority = 90,  -- lower here
  prefer = true,
  -- the end
}
`
	if !strings.Contains(p.Text(), want) || !strings.Contains(p.Text(), "-- tells the team\n  notify = ") || len(p.Notes) > 0 {
		t.Errorf("got\n%s\nwant\n%s", p.Text(), want)
	}
}

func TestSlashesAreACommentOnlyWhereKeepalivedIgnoresThem(t *testing.T) {
	for lines, want := range map[string]string{
		"weight 2 // two":                        "weight (2),  -- two",
		"HTTP_GET {\nurl {\npath //up\n}\n}":     `path "//up"`,
		"MISC_CHECK {\nmisc_path \"/a // b\"\n}": `misc_path "/a // b"`,
		"notify_up /bin/true // up":              "keepalived never ran it",
	} {
		if got := imported(t, "keepalived.conf", conf(lines), Options{}).Text(); !strings.Contains(got, want) {
			t.Errorf("%s: want %s in\n%s", lines, want, got)
		}
	}
}
