package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"luavs/checks"
	"luavs/engine"
	"luavs/engine/metrics"
	"luavs/engine/outlook"
	"luavs/engine/share"
	"luavs/luaapi/sharing"
)

// share adds the flag --share. Call its result after parsing; it returns nil if the flag is not set.
func (f *flags) share() func() (*share.Spec, error) {
	var fields []string
	f.Func("share", "share checks and orders with other directors: a `FIELD=VALUE` of share {...}, such as etcd=https://10.0.0.5:2379 (repeatable)", func(text string) error {
		fields = append(fields, text)
		return nil
	})
	return func() (*share.Spec, error) { return sharing.ReadFlags(fields) }
}

// director adds the flag --director.
func (f *flags) director() *string {
	host, _ := os.Hostname()
	name := cmp.Or(host, "director")
	f.Func("director", "`name` of this director among those that share; default: that of the host", func(text string) error {
		if name = text; name == "" || name != checks.OneLine(name) || strings.ContainsAny(name, "/ ") {
			return errors.New("want one word without /")
		}
		return nil
	})
	return &name
}

func printShare(w io.Writer, s *share.Status) {
	if s == nil {
		return
	}
	fmt.Fprintln(w, outlook.ShareText(s))
	for _, d := range s.Directors {
		if len(d.Leads) > 0 {
			fmt.Fprintf(w, "  %s leads %s\n", d.Name, strings.Join(d.Leads, ", "))
		}
	}
	for _, problem := range s.Problems {
		fmt.Fprintln(w, "  PROBLEM", problem)
	}
	fmt.Fprintln(w)
}

// votesText returns a text such as " [lb1 up, lb2 down]" for each check of a server that has votes.
func votesText(srv engine.ServerStatus) (text string) {
	for _, c := range srv.Checks {
		var votes []string
		for _, v := range c.Votes {
			votes = append(votes, v.Director+" "+v.State.String())
		}
		if votes != nil {
			text += " [" + strings.Join(votes, ", ") + "]"
		}
	}
	return text
}

func shareMetrics(s *share.Status) []metrics.Family {
	families := []metrics.Family{
		{Name: "luavs_share_directors", Help: "Directors that share their checks; 0 without etcd.", Kind: metrics.Gauge},
		{Name: "luavs_share_abstains", Help: "Whether this director abstains from voting.", Kind: metrics.Gauge},
		{Name: "luavs_share_undecided", Help: "Checks that the votes do not decide.", Kind: metrics.Gauge},
		{Name: "luavs_share_writes_total", Help: "Keys written to etcd.", Kind: metrics.Counter},
	}
	if s != nil {
		for i, value := range []float64{float64(len(s.Directors)), boolValue(s.Abstains), float64(s.Undecided), float64(s.Writes)} {
			families[i].Add(value)
		}
	}
	return families
}
