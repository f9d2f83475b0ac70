package history

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"
)

// wideOutage lets two servers fail in so many virtual servers, and returns the subjects.
func wideOutage(j *Log, kind Kind, services int, withChanges bool) (all []Subject) {
	for i := range services {
		service := Subject{Service: fmt.Sprintf("tcp [fd00::%x]:80", i+1), Name: fmt.Sprint("site", i/2)}
		for _, addr := range []string{"10.1.0.1:80", "10.1.0.2:80"} {
			s := service
			s.Server, s.Addr = "web", addr
			j.Add("p.lua", s, kind, "why", "")
			all = append(all, s)
		}
		if withChanges {
			j.Did(time.Now(), "p.lua", service, fmt.Sprint("change ", i))
		}
	}
	return all
}

func TestTheIndexChangesNoAnswer(t *testing.T) {
	j := &Log{}
	for round, kind := range []Kind{Down, Down, Up} {
		subjects := wideOutage(j, kind, 30+round, round != 1)
		if round == 2 {
			last := j.entries[len(j.entries)-1]
			last.Changes++ // as if a result had found no room
		}
		// A reader who may see everything gets answers without the index.
		var everything []Subject
		for _, r := range j.entries {
			for _, s := range r.subjects() {
				everything = append(everything, Subject{Service: s.Service, Name: s.Name})
			}
		}
		for i, s := range slices.Backward(subjects) {
			for _, q := range []Query{
				{Service: s.Service, Server: s.Addr},
				{Service: s.Name},
				{Service: fmt.Sprintf("[FD00:0::%x]:80", i/2+1), Server: "10.1.0.2"},
			} {
				got := j.Find(q).Entries
				q.Within = &everything
				if want := j.Find(q).Entries; len(got) == 0 || !reflect.DeepEqual(got, want) {
					t.Fatalf("%s of %s: got %+v, want %+v", q.Server, q.Service, got, want)
				}
			}
		}
	}
}

func BenchmarkAQueryForEachVirtualServer(b *testing.B) {
	for _, services := range []int{500, 2000} {
		b.Run(fmt.Sprint(services), func(b *testing.B) {
			j := &Log{}
			subjects := wideOutage(j, Down, services, true)
			for b.Loop() {
				j.Tidy()
				for _, s := range subjects {
					j.Find(Query{Service: s.Service, Server: s.Addr})
				}
			}
		})
	}
}
