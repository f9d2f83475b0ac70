package cli

import (
	"errors"
	"slices"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

func silenceFlag(silenced *[]doctor.Name) cli.Flag {
	return funcFlag("silence", "hide the hint with this `NAME`; for a problem, use the field silence of its virtual server (repeatable)", func(text string) error {
		name := doctor.Name(text)
		known := append(doctor.Names(), doctor.Name(problem.PeerDiffers))
		if !slices.Contains(known, name) {
			return errors.New("want the name of a finding: " + textfmt.ShortList(known, len(known), ", "))
		}
		*silenced = append(*silenced, name)
		return nil
	})
}
