package httpcheck

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/checktest"
)

// valueAt follows a path through a decoded document, as release 0.15.0 does.
func valueAt(value any, path JSONPath) (_ any, exists bool) {
	for _, step := range path {
		object, _ := value.(map[string]any)
		list, _ := value.([]any)
		member, hasMember := object[step.name]
		switch {
		case step.index == byName && hasMember:
			value = member
		case step.index != byName && step.index < len(list):
			value = list[step.index]
		default:
			return nil, false
		}
	}
	return value, true
}

// compareSearches compares a search for all paths with decoding the whole text. It returns how many values it has found.
func compareSearches(t *testing.T, text string, paths ...JSONPath) (found int) {
	t.Helper()
	var searches []*jsonSearch
	for _, path := range paths {
		searches = append(searches, &jsonSearch{path: path})
	}
	isJSON := searchJSON(text, searches)
	document, err := decodeJSON(text)
	if isJSON != (err == nil) {
		t.Fatalf("%.200q: the search says that validity is %v, but decoding has the error %v", text, isJSON, err)
	}
	if !isJSON {
		return 0
	}
	for _, s := range searches {
		got, err := decodeJSON(text[s.start:s.end])
		want, exists := valueAt(document, s.path)
		if (err == nil) != exists || !reflect.DeepEqual(got, want) {
			t.Fatalf("%v in %.200q: got %q, want %#v", s.path, text, text[s.start:s.end], want)
		}
		if exists {
			found++
		}
	}
	return found
}

func TestSearchingAgreesWithDecodingEverything(t *testing.T) {
	const seed, texts = 1, 20_000
	originals := []string{
		`{"a":{"b":1,"a":[null,{"b":"x"}]},"b":[[true],-0.5e1]}`,
		`{"a":{"b":1},"b":false,"a":{"a":[]}}`,
		` [ {"\u0061" : {"b" : "\"]}"} } , {"` + "\xff" + `":"` + "\xfe" + `"} ] `,
	}
	pieces := []string{"", " ", ",", ":", "[", "]", "{", "}", `"`, `\`, "a", "b", "0", "1,", `"a":2,`, `"b":{},`, "\n"}
	var paths []JSONPath
	for _, text := range []string{"a", "b", "a.b", "a.a", "a.a[0]", "a.a[1].b", "b[0][0]", "b[1]", "[0].a.b", "[1].\uFFFD", "[2]"} {
		paths = append(paths, checktest.Made(t, ParseJSONPath, text))
	}

	random := rand.New(rand.NewPCG(seed, 0))
	found := 0
	for i := range texts {
		text := []byte(originals[i%len(originals)])
		for range random.IntN(3) {
			at := random.IntN(len(text))
			text = slices.Replace(text, at, at+random.IntN(2), []byte(pieces[random.IntN(len(pieces))])...)
		}
		found += compareSearches(t, string(text), paths...)
	}
	if found < texts {
		t.Errorf("the searches have found only %d values", found)
	}
}

func TestSearchingAllowsTheSameDepthAsDecoding(t *testing.T) {
	path := checktest.Made(t, ParseJSONPath, "a")
	for _, depth := range []int{maxJSONDepth, maxJSONDepth + 1} {
		compareSearches(t, strings.Repeat("[", depth)+strings.Repeat("]", depth), path)
		compareSearches(t, strings.Repeat(`{"b":`, depth)+"1"+strings.Repeat("}", depth), path)
	}
}

func FuzzJSONSearch(f *testing.F) {
	f.Add(health, "queues[1].depth")
	f.Fuzz(func(t *testing.T, text, pathText string) {
		path, err := ParseJSONPath(pathText)
		if err == nil {
			compareSearches(t, text, path)
		}
	})
}

func TestTheFieldJSONDecodesOnlyWhatItWants(t *testing.T) {
	allocations := func(others int) float64 {
		body := []byte(`{"others":[` + strings.Repeat(`{"name":"x","load":0.5},`, others) + `0],"ready":true}`)
		return testing.AllocsPerRun(10, func() {
			if err := judgeJSON(wantsReady.JSON, body); err != nil {
				t.Fatal(err)
			}
		})
	}
	if few, many := allocations(1), allocations(1000); many > 2*few {
		t.Errorf("got %v allocations beside 1,000 other objects, and %v beside one", many, few)
	}
}
