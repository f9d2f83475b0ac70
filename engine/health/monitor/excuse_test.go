package monitor

import (
	"testing"
)

func TestAnExcuseLastsUntilFallWorseResults(t *testing.T) {
	tests := []struct {
		name    string
		history results
		want    severity
	}{
		{"two lost packets", results{standby, timedOut, timedOut}, severityStandby},
		{"three lost packets", results{standby, timedOut, timedOut, timedOut}, severityFailure},
		{"an interrupted series", results{standby, timedOut, timedOut, standby, timedOut}, severityStandby},
		{"a full standby", results{standby, busy, busy, busy}, severityStandby},
		{"a full server that is still up", results{passed, busy, timedOut}, severityBusy},
		{"a better excuse", results{refused, standby}, severityStandby},
		{"a former standby", results{standby, passed, passed, passed, timedOut}, severityFailure},
	}
	for _, tt := range tests {
		expect(t, tt.name, severityOf(monitorAfter(patientCheck(), tt.history...).Result()), tt.want)
	}
}
