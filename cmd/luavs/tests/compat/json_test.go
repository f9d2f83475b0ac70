package compat

import (
	"cmp"
	"encoding"
	"reflect"
	"slices"
	"strings"
	"testing"

	"luavs/cmd/luavs/api"
	"luavs/engine/alert/notify"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// A program reads the same keys from the status, and sends the same to the admin
// socket. The scripts cover the keys of types that are not exported.
func TestJSONKeys(t *testing.T) {
	var present []string
	for name, value := range map[string]any{
		"status": status.Status{}, "order": request.Command{}, "ordered": request.Result{}, "report": request.Report{}, "kept": model.SavedService{},
		"outlook": summary.View{}, "journal": history.Found{}, "key_request": api.KeyRequest{}, "key_reply": api.KeyReply{},
		"webhook": notify.Message{}, "vote": cluster.Vote{}, "record": cluster.Record{},
		"job_request": request.Job{}, "job_run": status.JobRun{}, "eval_request": request.Eval{},
	} {
		present = append(present, keys(name, reflect.TypeOf(value))...)
	}
	slices.Sort(present)
	stillThere(t, interfaceFile("json.txt"), present)
}

// keys returns a line for each value in the JSON form of a type: its place and its
// kind.
func keys(place string, t reflect.Type) (all []string) {
	if t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return []string{place + " string"}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return keys(place, t.Elem())
	case reflect.Slice, reflect.Array:
		return keys(place+"[]", t.Elem())
	case reflect.Map:
		return keys(place+".*", t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			switch {
			case field.Anonymous && name == "":
				all = append(all, keys(place, field.Type)...)
			case field.IsExported() && name != "-":
				all = append(all, keys(place+"."+cmp.Or(name, field.Name), field.Type)...)
			}
		}
		return all
	case reflect.Bool, reflect.String:
		return []string{place + " " + t.Kind().String()}
	}
	return []string{place + " number"}
}
