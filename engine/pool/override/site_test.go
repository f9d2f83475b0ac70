package override

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
)

var (
	web        = ipvstest.VIP(1)
	web1, web2 = ipvstest.RIP(1), ipvstest.RIP(2)
	web9       = ipvstest.RIP(9)

	operator = model.OwnerOperator
	deploy   = operator.Named("deploy")
)

// bothServers declares web1 and web2 with weight 1.
const bothServers, onlyWeb2 = "1=1 2=1", "2=1"

// A site has the shared records of its directors. A write arrives immediately, but a director sees it only when it
// updates its commands.
type site struct {
	*testing.T
	records   map[cluster.Key]cluster.Record
	revisions map[cluster.Key]int64
	writes    int64
}

// A director has one virtual server, and implements [Records].
type director struct {
	*site
	store   *Store
	service *Service
	servers server.List
	disk    disk

	// inUse has the revision of each record that the director has applied.
	inUse   map[cluster.Key]int64
	batched int
	causes  []Cause
}

// disk implements [history.Saver].
type disk map[string][]byte

func (d disk) Recall() map[string][]byte { return d }

func (d disk) Save(key string, value any) {
	delete(d, key)
	if value != nil {
		d[key], _ = json.Marshal(value)
	}
}

// withPair runs a test in virtual time, with two directors that have both servers.
func withPair(t *testing.T, test func(a, b *director)) {
	synctest.Test(t, func(t *testing.T) {
		s := &site{T: t, records: map[cluster.Key]cluster.Record{}, revisions: map[cluster.Key]int64{}}
		test(s.join(bothServers), s.join(bothServers))
	})
}

func (s *site) join(servers string) *director {
	d := &director{site: s, inUse: map[cluster.Key]int64{}, disk: disk{}}
	d.start(nil)
	d.declare(servers)
	return d
}

func (d *director) start(saved *model.SavedService) (remains model.SavedService) {
	d.store = NewStore()
	d.store.UseSaver(d.disk)
	d.store.Share(d)
	d.service, remains = d.store.Open(web, saved)
	return remains
}

// restart starts the director from what it has saved as JSON.
func (d *director) restart() {
	text, _ := json.Marshal(model.SavedService{Commands: d.service.Saved()})
	var saved model.SavedService
	if err := json.Unmarshal(text, &saved); err != nil {
		d.Fatal(err)
	}
	d.start(&saved)
}

func (d *director) declare(servers string) {
	d.servers = nil
	for _, dest := range ipvstest.Members(servers) {
		d.servers = append(d.servers, server.New(&model.Service{}, server.Declaration{Server: &model.Server{Destination: dest}}))
	}
	d.update()
}

func (d *director) update() {
	for _, c := range d.service.Update(Servers{Find: d.servers.Find}, time.Now()) {
		d.causes = append(d.causes, c.Cause)
	}
}

func (s *site) Names(string) (all []string) {
	for k := range s.records {
		all = append(all, k.Name)
	}
	return all
}

func (s *site) Revisions(string) cluster.Revisions {
	all := cluster.Revisions{}
	for k, revision := range s.revisions {
		subject, _, _ := strings.Cut(k.Name, "/")
		all[subject] = max(all[subject], revision)
	}
	return all
}

func (s *site) Get(k cluster.Key) (cluster.Record, bool) {
	r, isKnown := s.records[k]
	return r, isKnown
}

func (s *site) Put(k cluster.Key, value []byte, ttl time.Duration) {
	s.writes++
	s.revisions[k] = s.writes
	s.records[k] = cluster.Record{Value: value, TTL: ttl, At: time.Now(), Stamp: time.Now().UnixMicro() + s.writes}
}

func (s *site) Offer(k cluster.Key, value []byte, ttl time.Duration) { s.Put(k, value, ttl) }
func (s *site) IsSettled(cluster.Key) bool                           { return true }

func (d *director) PutSoon(k cluster.Key, value []byte, ttl time.Duration) {
	d.batched++
	d.Put(k, value, ttl)
}

func (d *director) SetInUse(k cluster.Key, inUse bool) (was bool) {
	was = d.inUse[k] == d.revisions[k]
	delete(d.inUse, k)
	if inUse {
		d.inUse[k] = d.revisions[k]
	}
	return was
}

// writeRaw writes a message about web1 as an earlier version does.
func (s *site) writeRaw(setting, text string) {
	s.Put(cluster.Key{Topic: web.String(), Name: web1.String() + "/" + setting}, []byte(text), 0)
}

func (d *director) put(server netip.AddrPort, c model.Override) {
	d.service.Put(Record{Server: server, Override: c})
}

func (d *director) drain(owner model.Owner) { d.put(web1, model.Override{Do: DoDrain, Owner: owner}) }

// putOneOfEach records the commands that oneOfEach describes.
func (d *director) putOneOfEach() {
	d.drain(operator)
	d.put(web1, model.Override{Do: DoWeight, Owner: operator, Weight: 5, Declared: 1})
	d.put(web9, model.Override{Do: DoAdd, Owner: operator, Weight: 1})
}

const oneOfEach = "drain by operator, weight by operator, add by operator"

// commands describes the commands that apply, oldest first.
func (d *director) commands() string {
	var all []string
	for _, r := range slices.SortedFunc(slices.Values(d.service.records), oldestFirst) {
		if isActive(r) {
			all = append(all, string(r.Do)+" by "+string(r.Owner))
		}
	}
	return strings.Join(all, ", ")
}

// settle updates the directors until they agree, and fails if they continue to write.
func settle(all ...*director) {
	s := all[0].site
	s.Helper()
	const rounds = 4
	var before int64
	for range rounds {
		before = s.writes
		for _, d := range all {
			d.update()
		}
	}
	if s.writes != before {
		s.Error("the directors keep writing")
	}
}

func expectCommands(want string, all ...*director) {
	all[0].Helper()
	settle(all...)
	for i, d := range all {
		if got := d.commands(); got != want {
			d.Errorf("director %d has %q, want %q", i+1, got, want)
		}
	}
}
