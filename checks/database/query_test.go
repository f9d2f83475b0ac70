package database

import (
	"testing"

	"github.com/go-sql-driver/mysql"
)

func TestTruthOfValues(t *testing.T) {
	for want, values := range map[bool][]string{
		true:  {"1", "-1", "0.5", "t", "ON", "Yes", "Y", "Synced", "\x01"},
		false: {"", "  ", "0", "0.000", "NaN", "f", "FALSE", "OFF", "No ", "N", "DISABLED", "\x00"},
	} {
		for _, value := range values {
			if isTrue(value) != want {
				t.Errorf("%q: want %v", value, want)
			}
		}
	}
}

func TestExpectedValues(t *testing.T) {
	for _, tt := range []struct {
		value, expect string
		want          bool
	}{
		{"Primary", "primary", true}, {"non-Primary", "Primary", false}, {"OFF", "false", true}, {"f", "0", true},
		{"4.000", "4", true}, {"4.5", "4", false}, {"15.10", "15.1", false}, {"", "", true}, {"", "0", false},
	} {
		if isAmong(tt.value, []string{tt.expect}) != tt.want {
			t.Errorf("%q with expect = %q: want %v", tt.value, tt.expect, tt.want)
		}
	}
}

func TestEachReplicationChannelMustRun(t *testing.T) {
	channel := func(io, sql string) row {
		return row{{column: "Replica_IO_State", text: "Waiting"}, {column: "Replica_IO_Running", text: io}, {column: "Replica_SQL_Running", text: sql}}
	}
	v := &rowValidator{set: &Settings{Query: "SHOW REPLICA STATUS"}}
	v.add(channel("Yes", "Yes"))
	if v.fault != nil {
		t.Fatal(v.fault)
	}
	v.add(channel("Yes", "No"))
	if want := `query: Replica_SQL_Running is "No", want "Yes"`; v.fault == nil || v.fault.Error() != want {
		t.Errorf("got %v, want %s", v.fault, want)
	}
}

// MySQL names a column after its expression, which may have several lines.
func TestTheNameOfAColumnStaysOnOneLine(t *testing.T) {
	v := &rowValidator{set: &Settings{Query: "SELECT lag\n< 30 FROM beat", Column: "1"}}
	v.add(row{{column: "lag\n< 30", text: "1"}})
	if want := `lag < 30 is "1"`; v.passed != want {
		t.Errorf("got %q, want %q", v.passed, want)
	}
}

func TestAServerThatServesNobodyDoesNotJustRefuseTheLogin(t *testing.T) {
	for number, want := range map[uint16]bool{1045: true, 1040: false, 1047: false, 1135: false, 3032: false} {
		if refusesLogin(&mysql.MySQLError{Number: number}) != want {
			t.Errorf("error %d: want %v", number, want)
		}
	}
}
