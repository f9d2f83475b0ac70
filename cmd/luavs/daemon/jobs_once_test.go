package daemon

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
)

// nightlyJob is due at nightlyDue, in the virtual time of a test. It takes further options and statements.
const nightlyJob = `
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
cron("4 0 * * *", { name = "nightly", timezone = "UTC", once = true, %s }, function() log.info("ran") %s end)
`

var nightlyDue = time.Date(2000, 1, 1, 0, 4, 0, 0, time.UTC)

func (s *pagingSite) editAll(policy string) {
	for _, d := range s.directors {
		d.edit(policy)
	}
}

// whoLogged lists the director of each log line with a message.
func (s *pagingSite) whoLogged(message string) string {
	var names []string
	line := regexp.MustCompile(`msg=` + message + ` director=(\w+)`)
	for _, match := range line.FindAllStringSubmatch(s.logged.String(), -1) {
		names = append(names, match[1])
	}
	return strings.Join(names, " ")
}

// play carries out steps such as "-1s crash:1 20s start:1". A duration waits until that time, counted from nightlyDue.
func (s *pagingSite) play(steps string) {
	s.Helper()
	for step := range strings.FieldsSeq(steps) {
		if offset, err := time.ParseDuration(step); err == nil {
			advance(time.Until(nightlyDue.Add(offset)))
			continue
		}
		verb, number, _ := strings.Cut(step, ":")
		d := s.directors[number[0]-'1']
		switch verb {
		case "crash":
			d.crash()
		case "stop":
			d.stop()
		case "start":
			d.start()
		case "reload":
			d.reload()
		case "unshare", "reshare":
			s.peers.Cut(d.ip, verb == "unshare")
			s.etcd.Cut(d.name, verb == "unshare")
		case "unplug", "plug":
			d.setUnplugged(verb == "unplug")
		case "pause":
			_, err := d.admin.Pause(s.Context(), request.Pause{Names: []string{"nightly"}, For: "1m"})
			must(s.T, err)
		default:
			_, err := d.admin.Command(s.Context(), request.Command{Do: verb, Server: "pair"}.From(""))
			must(s.T, err)
		}
	}
}

func (d *pagingDirector) onlyJob() status.JobStatus {
	all, err := d.admin.Stream(d.site.Context())
	must(d.site.T, err)
	return all.Jobs()[0]
}

// hasJobProblem reports whether the status warns of a failed or missed run.
func (d *pagingDirector) hasJobProblem() bool {
	all, err := d.admin.Stream(d.site.Context())
	must(d.site.T, err)
	return strings.Contains(fmt.Sprint(all.Open), "job nightly")
}

func TestAJobWithOnceRunsOnceOrIsReported(t *testing.T) {
	servertest.Slow(t)
	const (
		pair    = pairVRRP + pairShare
		catchUp = `catch_up = "4m"`
	)
	tests := []struct {
		name, site, options, steps string
		ran, warns                 string
	}{
		{"a quiet pair", pair, "", "", "lb1", ""},
		{"a quiet pair with jitter", pair, `jitter = "3m"`, "", "lb1", ""},
		{"a yield before the run", pair, "", "-10s yield:1", "lb2", ""},
		{"a yield after the run", pair, catchUp, "1s yield:1", "lb1", ""},
		{"reloads around the run", pair, catchUp, "-1ms reload:1 reload:2 1s reload:2 yield:1", "lb1", ""},
		{"a reload while the claim waits", pair, "", "-1ms unshare:2 1s reload:1 10s reshare:2", "lb1", ""},
		{"the master dies just before", pair, catchUp, "-1s crash:1 30s start:1", "lb2", ""},
		{"the same without catch_up", pair, "", "-1s crash:1 2m start:1", "lb2", ""},
		{"the master dies just after", pair, catchUp, "1s crash:1 30s start:1", "lb1", ""},
		{"the backup is away", pair, "", "-10s stop:2 2m start:2", "lb1", ""},
		{"both are away", pair, catchUp, "-10s stop:2 stop:1 2m start:1 150s start:2", "lb1", ""},
		{"both are away for too long", pair, "", "-10s stop:2 stop:1 2m start:1 130s start:2", "", "lb1 lb2"},
		{"the backup returns to a dead master", pair, catchUp, "-10s stop:2 1s crash:1 2s start:2 6m start:1", "lb1", "lb2"},
		{"the backup hears the claim late", pair, "", "-30s unshare:2 3m reshare:2", "lb1", ""},
		{"the backup takes over without the claim", pair, catchUp, "-30s unshare:2 30s yield:1 2m reshare:2", "lb1", ""},
		{"the same just after the run", pair, catchUp, "-30s unshare:2 6s yield:1 2m reshare:2", "lb1", ""},
		{"the master is unplugged just before", pair, "", "-1s unplug:1 2m plug:1", "lb2", ""},
		{"the master is unplugged as it claims", pair, catchUp, "-1ms unshare:1 1s unplug:1 2m plug:1 reshare:1", "lb2", ""},
		{"the master is unplugged briefly", pair, catchUp, "-1s unplug:1 6s plug:1 12s yield:2", "lb2", ""},
		{"the backup is unplugged", pair, "", "-1s unplug:2 2m plug:2", "lb1", ""},
		{"the backup never saw the pause", pair, catchUp, "-30s stop:2 pause:1 1m start:2 90s yield:1", "", ""},

		{"a quiet pair without share", pairVRRP, "", "", "lb1", ""},
		{"without share, a yield before", pairVRRP, "", "-10s yield:1", "lb2", ""},
		{"without share, the VIP returns", pairVRRP, catchUp, "-10s stop:1 5s start:1 20s yield:2", "lb2", ""},
		{"without share, both are away", pairVRRP, catchUp, "-10s stop:2 stop:1 1m start:1 2m start:2", "", "lb1"},

		{"a quiet cluster", etcdShare, "", "", "lb1", ""},
		{"the leader dies just before", etcdShare, catchUp, "-1s crash:1 2m start:1", "lb2", ""},
		{"the leader dies just after", etcdShare, catchUp, "1s crash:1 2m start:1", "lb1", ""},
		{"a follower loses etcd", etcdShare, "", "-30s unshare:2 3m reshare:2", "lb1", ""},
		{"etcd is away", etcdShare, catchUp, "-30s unshare:1 unshare:2 2m reshare:2 3m reshare:1", "lb2", ""},

		{"a single director", "", "", "", "lb1", ""},
		{"a single director restarts", "", "", "-5s stop:1 5s start:1", "", "lb1"},
		{"a single director catches up", "", catchUp, "-5s stop:1 2m start:1", "lb1", ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withPagingSite(t, tt.site, func(s *pagingSite) {
				s.editAll(tt.site + fmt.Sprintf(nightlyJob, tt.options, ""))

				s.play(tt.steps + " 8m")

				if got := s.whoLogged("ran"); got != tt.ran {
					s.Errorf("it ran on %q, want %q", got, tt.ran)
				}
				for _, d := range s.directors {
					if got, want := d.hasJobProblem(), strings.Contains(tt.warns, d.name); got != want {
						s.Errorf("%s warns of a missed run: got %v, want %v", d.name, got, want)
					}
					if job := d.onlyJob(); !job.Next.After(time.Now()) {
						s.Errorf("%s still waits for the run of %v", d.name, job.Next)
					}
				}
			})
		})
	}
}

func TestTheOtherDirectorStandsByAndRefusesToRunAJobWithOnce(t *testing.T) {
	for site, inCharge := range map[string]string{pairVRRP + pairShare: "lb1", pairVRRP: "10.0.0.2", etcdShare: "lb1"} {
		withPagingSite(t, site, func(s *pagingSite) {
			lb1, lb2 := s.directors[0], s.directors[1]
			s.editAll(site + fmt.Sprintf(nightlyJob, "", ""))
			s.play("5s")

			_, refusal := lb2.admin.RunJob(s.Context(), request.Job{Name: "nightly"})
			_, err := lb1.admin.RunJob(s.Context(), request.Job{Name: "nightly"})

			must(s.T, err)
			want := inCharge + " is in charge"
			if refusal == nil || !strings.HasSuffix(refusal.Error(), want) || s.whoLogged("ran") != "lb1 lb1" {
				s.Errorf("got the error %v and runs on %q, want %q and two runs on lb1", refusal, s.whoLogged("ran"), want)
			}
			if job := lb2.onlyJob(); job.Standby != want || job.Last.Result != "" || !job.LastElsewhere.Equal(nightlyDue) {
				s.Errorf("lb2 lists %+v, want it to stand by", job)
			}
			if job := lb1.onlyJob(); job.Standby != "" || job.Last.Result != status.JobOK {
				s.Errorf("lb1 lists %+v, want its own run", job)
			}
		})
	}
}

// Without share, no director learns the result of the other.
func TestWithoutShareAFailureEndsWhenTheNextRunIsLeftToAnotherDirector(t *testing.T) {
	withPagingSite(t, pairVRRP, func(s *pagingSite) {
		lb1 := s.directors[0]
		s.editAll(pairVRRP + fmt.Sprintf(nightlyJob, "", `error "disk full"`))
		_, err := lb1.admin.RunJob(s.Context(), request.Job{Name: "nightly"})
		must(s.T, err)

		s.play("-1m yield:1 -1s")
		before := lb1.hasJobProblem()
		s.play("10s")

		if after := lb1.hasJobProblem(); !before || after {
			s.Errorf("lb1 shows its failure before the next run: %v, and after it: %v; want only the first", before, after)
		}
	})
}

// The directors keep the file in different directories, which gives other jobs different phases.
func TestAFrequentJobWithOnceKeepsItsPaceThroughFailovers(t *testing.T) {
	servertest.Slow(t)
	for _, site := range []string{pairVRRP + pairShare, pairVRRP, etcdShare} {
		withPagingSite(t, site, func(s *pagingSite) {
			s.play("0s")
			s.editAll(site + `every("20s", { once = true }, function() log.info("ran") end)`)

			s.play("2m stop:1 3m start:1 4m crash:2 5m start:2 6m")

			runs := strings.Fields(s.whoLogged("ran"))
			count, order := len(runs), strings.Join(slices.Compact(runs), " ")
			if count < 16 || count > 18 || order != "lb1 lb2 lb1" {
				s.Errorf("got %d runs on %q, want 18, or one less for each failover, on lb1, lb2 and lb1", count, order)
			}
		})
	}
}

// The backup takes over at about the time of the run, and may be deposed again while its claim is on the way.
func TestAFlapOfThePreferredMasterNeitherRepeatsNorLosesARun(t *testing.T) {
	servertest.Slow(t)
	site := strings.Replace(pairVRRP, "id = 51,", `id = 51, prefer = "10.0.0.2", peers = { "10.0.0.2", "10.0.0.3" },`, 1) + pairShare
	for back := 200 * time.Millisecond; back < 3*time.Second; back += 400 * time.Millisecond {
		t.Run(back.String(), func(t *testing.T) {
			withPagingSite(t, pairVRRP+pairShare, func(s *pagingSite) {
				s.editAll(site + fmt.Sprintf(nightlyJob, "", ""))

				s.play("-4s unplug:1 " + back.String() + " plug:1 3m")

				ran := strings.Fields(s.whoLogged("ran"))
				isReported := slices.ContainsFunc(s.directors, (*pagingDirector).hasJobProblem)
				if len(ran) != 1 || isReported {
					s.Errorf("it ran on %q, and a loss is reported: %v; want one run", ran, isReported)
				}
			})
		})
	}
}
