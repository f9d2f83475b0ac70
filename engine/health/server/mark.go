package server

import "luavs/engine/model"

// currentMarks holds the marks of a server. A mark is a drain or a maintenance, and each [model.Owner] can have one.
type currentMarks struct {
	// inEffect is the mark that determines the server's state.
	inEffect model.Mark

	others []model.Mark
}

// IsMarked reports whether the server is drained or in maintenance.
func (srv *Server) IsMarked() bool { return srv.marks != nil }

// Mark returns the mark that is in effect, or the zero Mark.
func (srv *Server) Mark() model.Mark {
	if srv.marks == nil {
		return model.Mark{}
	}
	return srv.marks.inEffect
}

// MarkOf returns the mark of owner, whether or not it is the one in effect. It returns the zero Mark if there is none.
func (srv *Server) MarkOf(owner model.Owner) model.Mark {
	if srv.marks == nil {
		return model.Mark{}
	}
	all := append(model.MarkSet{srv.marks.inEffect}, srv.marks.others...)
	return all.Of(owner)
}

// SetMark replaces all marks of the server with m, including those of other owners, or removes them if m is the zero
// Mark. The engine keeps the complete set, and passes the others to [Server.SetOtherMarks] afterwards. The server's
// state follows at the next [Server.Update].
func (srv *Server) SetMark(m model.Mark) {
	srv.marks = nil
	if m.Kind != "" {
		srv.marks = &currentMarks{inEffect: m}
	}
	srv.DropView()
}

// SetOtherMarks records the marks that are not in effect, so that views and the saved state include them. Call it
// directly after [Server.Update] or [Server.SetMark]. Both discard those marks, and both drop the cached view, so
// SetOtherMarks need not.
func (srv *Server) SetOtherMarks(others []model.Mark) {
	if srv.marks != nil {
		srv.marks.others = others
	}
}
