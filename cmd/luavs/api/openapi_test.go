package api

import (
	"cmp"
	"encoding"
	"maps"
	"net/url"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/doctest"
)

// jsonBodies has the types of each route's JSON. Nil means that it has no such body.
var jsonBodies = map[string]struct{ request, reply any }{
	"GET /v1/status":         {nil, status.Status{}},
	"GET /v1/outlook":        {nil, summary.View{}},
	"GET /v1/journal":        {nil, history.Found{}},
	"GET /metrics":           {nil, nil},
	"GET /debug/pprof/":      {nil, nil},
	"POST /v1/report":        {request.Report{}, reportReply{}},
	"POST /v1/order":         {request.Command{}, CommandReply{}},
	"POST /v1/reload":        {nil, reloadReply{}},
	"POST /v1/jobs/run":      {request.Job{}, status.JobRun{}},
	"POST /v1/jobs/cancel":   {request.Job{}, model.Work{}},
	"POST /v1/jobs/dismiss":  {dismissal{}, []string{}},
	"POST /v1/jobs/pause":    {request.Pause{}, PauseReply{}},
	"POST /v1/eval":          {request.Eval{}, evalReply{}},
	"POST /v1/eval/complete": {request.Eval{}, completeReply{}},
	"POST /v1/keys":          {KeyRequest{}, KeyReply{}},

	"POST /v1/notifiers/tested": {testedRequest{}, testedRequest{}},
}

// documentedRoutes returns the operations of the OpenAPI file by their patterns.
func documentedRoutes(t *testing.T) map[string]*openapi3.Operation {
	t.Helper()
	file, err := openapi3.NewLoader().LoadFromFile("../../../docs/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Validate(t.Context()); err != nil {
		t.Fatal(err)
	}
	all := map[string]*openapi3.Operation{}
	for path, item := range file.Paths.Map() {
		for method, operation := range item.Operations() {
			all[method+" "+path] = operation
		}
	}
	return all
}

func TestOpenAPIHasEveryRoute(t *testing.T) {
	documented := documentedRoutes(t)
	for _, route := range Routes() {
		operation := documented[route.pattern()]
		delete(documented, route.pattern())
		if operation == nil {
			t.Errorf("add %s to the paths of docs/openapi.yaml", route.pattern())
		} else if role := operation.Extensions["x-role"]; role != string(route.Needs) {
			t.Errorf("change x-role of %s in docs/openapi.yaml from %v to %s", route.pattern(), role, route.Needs)
		}
	}
	for pattern := range documented {
		t.Errorf("remove %s from docs/openapi.yaml: there is no such route", pattern)
	}
}

// The client sends every parameter, even an empty one. The status and the summary share theirs.
func TestOpenAPIHasEveryParameter(t *testing.T) {
	documented := documentedRoutes(t)
	compare := func(query string, patterns ...string) {
		sent, err := url.ParseQuery(query)
		if err != nil {
			t.Fatal(err)
		}
		missing := maps.Clone(sent)
		for _, pattern := range patterns {
			for _, parameter := range documented[pattern].Parameters {
				name := parameter.Value.Name
				missing.Del(name)
				if !sent.Has(name) {
					t.Errorf("remove the parameter %s of %s from docs/openapi.yaml", name, pattern)
				}
			}
		}
		for name := range missing {
			t.Errorf("add the parameter %s to %s in docs/openapi.yaml", name, strings.Join(patterns, " or "))
		}
	}
	compare(queryText(summary.Query{}), "GET /v1/status", "GET /v1/outlook")
	compare(historyQueryText(history.Query{}), "GET /v1/journal")
}

func TestTheManualListsEveryRoute(t *testing.T) {
	table := doctest.Snippet(t, "reference/api.md", "routes")
	for _, route := range Routes() {
		role := "`" + string(route.Needs) + "`"
		if route.Needs == SocketOnly {
			role = "Admin socket only"
		}
		row := regexp.MustCompile("`" + route.pattern() + "` .* " + role)
		if !row.MatchString(table) {
			t.Errorf("docs/reference/api.md needs a row for %s with %s", route.pattern(), role)
		}
	}
}

// Real responses lack the keys that are empty, so this test compares the file with the types.
func TestOpenAPIHasEveryJSONKey(t *testing.T) {
	for pattern, operation := range documentedRoutes(t) {
		t.Run(pattern, func(t *testing.T) {
			bodies, known := jsonBodies[pattern]
			if !known {
				t.Fatal("add the route to jsonBodies")
			}
			var request openapi3.Content
			if operation.RequestBody != nil {
				request = operation.RequestBody.Value.Content
			}
			schemaCheck{t: t}.body("request", request, bodies.request)
			schemaCheck{t: t, isReply: true}.body("response", operation.Responses.Status(200).Value.Content, bodies.reply)
		})
	}
}

// A schemaCheck compares schemas with the JSON form of Go types.
type schemaCheck struct {
	t       *testing.T
	isReply bool // exactly the keys that are never omitted must be required
}

func (c schemaCheck) fail(place, format string, args ...any) {
	c.t.Errorf("docs/openapi.yaml: %s: "+format, append([]any{place}, args...)...)
}

func (c schemaCheck) body(place string, content openapi3.Content, value any) {
	media := content["application/json"]
	switch {
	case media == nil && value != nil:
		c.fail(place, "add a schema for %T", value)
	case media != nil && value == nil:
		c.fail(place, "remove the schema: there is no JSON")
	case media != nil:
		c.value(place, media.Schema, reflect.TypeOf(value))
	}
}

func (c schemaCheck) value(place string, ref *openapi3.SchemaRef, of reflect.Type) {
	if of.Kind() == reflect.Pointer {
		of = of.Elem()
	}
	if of.Kind() == reflect.Interface {
		return // any value
	}
	if ref != nil && len(ref.Value.AllOf) == 1 { // a reference with its own description
		ref = ref.Value.AllOf[0]
	}
	want := jsonType(of)
	if ref == nil || !ref.Value.Type.Is(want) {
		c.fail(place, "give it the type %s, for %v", want, of)
		return
	}
	place = cmp.Or(ref.Ref, place)
	switch {
	case want == openapi3.TypeArray:
		c.value(place+"/items", ref.Value.Items, of.Elem())
	case of.Kind() == reflect.Map:
		c.value(place+"/additionalProperties", ref.Value.AdditionalProperties.Schema, of.Elem())
	case want == openapi3.TypeObject:
		c.object(place, ref.Value, of)
	}
}

func (c schemaCheck) object(place string, schema *openapi3.Schema, of reflect.Type) {
	var keys []string
	for _, field := range reflect.VisibleFields(of) {
		key, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		if key == "-" || !field.IsExported() || field.Anonymous && key == "" {
			continue
		}
		key = cmp.Or(key, field.Name)
		keys = append(keys, key)
		property := schema.Properties[key]
		if property == nil {
			c.fail(place, "add the property %q, for %v.%s", key, of, field.Name)
			continue
		}
		if property.Value.Description == "" {
			c.fail(place, "add a description to %q", key)
		}
		switch required, omitted := slices.Contains(schema.Required, key), strings.Contains(options, "omit"); {
		case required && omitted:
			c.fail(place, "remove %q from required: it can be omitted", key)
		case !required && !omitted && c.isReply:
			c.fail(place, "add %q to required: it is never omitted", key)
		}
		c.value(place+"/"+key, property, field.Type)
	}
	for key := range schema.Properties {
		if !slices.Contains(keys, key) {
			c.fail(place, "remove the property %q: %v has no such key", key, of)
		}
	}
}

func jsonType(of reflect.Type) string {
	if of.Implements(reflect.TypeFor[encoding.TextMarshaler]()) {
		return openapi3.TypeString
	}
	switch of.Kind() {
	case reflect.String:
		return openapi3.TypeString
	case reflect.Bool:
		return openapi3.TypeBoolean
	case reflect.Float32, reflect.Float64:
		return openapi3.TypeNumber
	case reflect.Slice, reflect.Array:
		return openapi3.TypeArray
	case reflect.Struct, reflect.Map:
		return openapi3.TypeObject
	}
	return openapi3.TypeInteger
}
