package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/internal/diagnosis"
)

func silenceFlag(silenced *[]diagnosis.Name) cli.Flag {
	return funcFlag("silence", "hide the hint with this `NAME`; for a problem, use the field silence of its virtual server (repeatable)", func(text string) error {
		name := diagnosis.Name(text)
		if !slices.Contains(diagnosis.Names(), name) {
			return errors.New("want the name of a finding: " + findingNames())
		}
		*silenced = append(*silenced, name)
		return nil
	})
}

func findingNames() string {
	var all []string
	for _, name := range diagnosis.Names() {
		all = append(all, string(name))
	}
	return strings.Join(all, ", ")
}
