package monitor

import (
	"testing"

	"luavs/engine/health/evidence"
)

func TestAnExcuseLastsUntilFallWorseResults(t *testing.T) {
	tests := []struct {
		name    string
		history results
		want    evidence.Severity
	}{
		{"two lost packets", results{standby, timedOut, timedOut}, evidence.SeverityStandby},
		{"three lost packets", results{standby, timedOut, timedOut, timedOut}, evidence.SeverityFailure},
		{"an interrupted series", results{standby, timedOut, timedOut, standby, timedOut}, evidence.SeverityStandby},
		{"a full standby", results{standby, busy, busy, busy}, evidence.SeverityStandby},
		{"a full server that is still up", results{passed, busy, timedOut}, evidence.SeverityBusy},
		{"a better excuse", results{refused, standby}, evidence.SeverityStandby},
		{"a former standby", results{standby, passed, passed, passed, timedOut}, evidence.SeverityFailure},
	}
	for _, tt := range tests {
		expect(t, tt.name, evidence.SeverityOf(monitorAfter(patientCheck(), tt.history...).Result()), tt.want)
	}
}
