package history

import (
	"regexp"
	"testing"
)

func TestEachKindAgreesWithSeveralSubjects(t *testing.T) {
	singular := regexp.MustCompile(`\b(is|was|has|it|its)\b`)
	for kind := range kinds {
		if text := (Entry{Kind: kind, Count: 8}).predicate(); singular.MatchString(text) {
			t.Errorf("%s needs a plural: 8 servers %s", kind, text)
		}
	}
}
