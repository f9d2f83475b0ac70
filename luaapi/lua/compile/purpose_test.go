package compile

import "testing"

func chunkOf(t *testing.T, code string) *Chunk {
	t.Helper()
	chunk, err := Parse("web.lua", []byte(code))
	if err != nil {
		t.Fatal(err)
	}
	return chunk
}

func TestThePurposeOfTheLastReadOfAGlobal(t *testing.T) {
	for code, want := range map[string]Purpose{
		`if x then return end`:         Tested,
		`return x or 1`:                Tested,
		`return x == nil`:              Tested,
		`return nil == x`:              Tested,
		`local kind = type(x)`:         Tested,
		`x(1)`:                         Needed,
		`return x.y`:                   Needed,
		`print(x)`:                     PassedOn,
		`return x == 1`:                PassedOn,
		`local a = ... return x == -a`: PassedOn,
	} {
		proto := chunkOf(t, code).Proto()
		pc := len(proto.Code) - 1
		for !ReadsGlobal(proto, pc) {
			pc--
		}
		if got := PurposeOf(proto, pc); got != want {
			t.Errorf("%s: got %v, want %v", code, got, want)
		}
	}
}
