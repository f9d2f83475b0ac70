package membership

import (
	"cmp"
	"context"
	"slices"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// PreviewList returns the list that a service would have: its declared servers and those that its sources
// list. With poll, each source runs once, and has a view. A source that does not run, or fails, counts as
// listing the known servers, and all others that the kernel has in rotation.
func PreviewList(ctx context.Context, service *model.Service, in *ipvs.Entry, known []model.DynamicServer, poll bool) (l List, sources []model.SourceView) {
	l = List{service: service}
	for _, decl := range service.Sources {
		s := &Source{decl: decl, service: service}
		if poll {
			listing, err := list(ctx, decl)
			if err == nil {
				s.servers, s.skipped, err = s.validate(listing)
			}
			v := model.SourceView{Name: decl.ID, Servers: len(s.servers), Problem: cmp.Or(textfmt.Printable(listing.Warning, maxProblem), s.skipped)}
			s.hasList = err == nil
			v.Complete = s.hasList && s.skipped == "" && !listing.Partial
			if err != nil {
				v.Problem = textfmt.Printable(err.Error(), maxProblem)
			}
			sources = append(sources, v)
		}
		l.sources = append(l.sources, s)
	}
	l.retain(slices.Concat(members(known), l.inRotation(in)))
	return l, sources
}
