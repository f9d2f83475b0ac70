package override

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// filled returns a struct in which no field is zero.
func filled[T any]() (value T) {
	fill(reflect.ValueOf(&value).Elem())
	return value
}

func fill(v reflect.Value) {
	switch field := v.Addr().Interface().(type) {
	case *time.Time:
		*field = time.Now()
	case *netip.AddrPort:
		*field = web9
	case *model.OverrideVerb:
		*field = DoAdd
	case *model.AdminKind:
		*field = model.AdminDrain
	case *model.Tags:
		*field = `{"rack":"a"}`
	case *bool:
		*field = true
	default:
		fillByKind(v)
	}
}

func fillByKind(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i))
		}
	case reflect.String:
		v.SetString("text")
	default:
		v.SetInt(7)
	}
}

func TestEveryFieldOfARecordIsSaved(t *testing.T) {
	withPair(t, func(a, _ *director) {
		want := filled[Record]()
		a.service.set(KeyOf(&want), new(want))

		a.restart()

		got := *a.service.find(KeyOf(&want))
		got.Absence.Out = got.Absence.Out.Local()
		if got != want {
			a.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestEveryFieldOfACommandIsReplicated(t *testing.T) {
	withPair(t, func(a, b *director) {
		want := filled[model.Override]()
		want.Stamp = time.Now().UnixMicro()

		a.put(web9, want)
		b.update()

		if got := b.service.Get(Key{Server: web9, Setting: Membership}); got == nil || got.Override != want {
			a.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestARecordHoldsEveryFieldOfAMarkAndOfAMember(t *testing.T) {
	adminState := filled[model.AdminState]()
	adminState.Until, adminState.Expires = adminState.Since.Add(time.Minute), adminState.Since.Add(time.Hour)
	adminState.Out = time.Time{} // No command sets it.
	if got := adminStateOf(new(OfAdminState(web1, adminState))); got != adminState {
		t.Errorf("got %+v, want %+v", got, adminState)
	}

	member := filled[model.DynamicServer]()
	member.Abandoned = false // Only a source's server can be, and those are not commands.
	if got := MemberOf(new(OfMember(member))); got != member {
		t.Errorf("got %+v, want %+v", got, member)
	}
}

// A record under another key than its own would break the order of the records.
func FuzzASharedCommandFitsItsKey(f *testing.F) {
	for _, text := range []string{
		`{"do":"drain","owner":"source","stamp":1}`, `{"do":"weight","weight":-1}`, `{"do":"add","state":"?"}`,
		`{"do":"ended"}`, `{"do":"ended","was":{"do":"add"}}`, `{"do":"ended","was":{}}`, `{"do":""}`, `[`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, k := range []Key{{web1, AdminStates, deploy}, {web1, Weight, ""}, {web1, Membership, ""}, {web1, "later", ""}} {
			e := parseEntry(k, cluster.Record{Value: text})
			if e.state == unknown || e.state == ended {
				continue
			}
			if KeyOf(e.record) != k || e.record.Weight < 0 {
				t.Errorf("the key %v has %+v", k, e.record)
			}
		}
	})
}
