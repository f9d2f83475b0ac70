package repo

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// "All" directors matches every instance, so a query that does not filter by job itself would mix staging with production.
func TestGrafanaQueriesFollowTheJobSelector(t *testing.T) {
	dashboard, err := os.ReadFile("../../../../docs/grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	selectors := regexp.MustCompile(`\w+\{[^{}]*\$instance[^{}]*\}`).FindAllString(string(dashboard), -1)
	if len(selectors) == 0 {
		t.Fatal("no query selects a director")
	}
	for _, selector := range selectors {
		if !strings.Contains(selector, `job=~\"$job\"`) {
			t.Errorf("%s ignores the selected job", selector)
		}
	}
}
