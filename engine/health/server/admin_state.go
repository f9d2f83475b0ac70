package server

import "luavs/engine/model"

// currentAdminStates holds the admin states of a server. An admin state is a drain or a maintenance, and each
// [model.Owner] can have one.
type currentAdminStates struct {
	// inEffect is the admin state that determines the server's state.
	inEffect model.AdminState

	others []model.AdminState
}

// IsTakenOut reports whether the server is drained or in maintenance.
func (srv *Server) IsTakenOut() bool { return srv.marks != nil }

// AdminState returns the admin state that is in effect, or the zero AdminState.
func (srv *Server) AdminState() model.AdminState {
	if srv.marks == nil {
		return model.AdminState{}
	}
	return srv.marks.inEffect
}

// OtherAdminStates returns the admin states that are not in effect.
func (srv *Server) OtherAdminStates() []model.AdminState {
	if srv.marks == nil {
		return nil
	}
	return srv.marks.others
}

// AdminStateOf returns the admin state of owner, whether or not it is the one in effect. It returns the zero AdminState if
// there is none.
func (srv *Server) AdminStateOf(owner model.Owner) model.AdminState {
	if srv.marks == nil {
		return model.AdminState{}
	}
	all := append(model.AdminStateSet{srv.marks.inEffect}, srv.marks.others...)
	return all.Of(owner)
}

// SetAdminState replaces all admin states of the server with m, including those of other owners, or removes them if m
// is the zero AdminState. The engine keeps the complete set, and passes the others to [Server.SetOtherAdminStates]
// afterwards. The server's state follows at the next [Server.Update].
func (srv *Server) SetAdminState(m model.AdminState) {
	srv.marks = nil
	if m.Kind != "" {
		srv.marks = &currentAdminStates{inEffect: m}
	}
	srv.DropView()
}

// SetOtherAdminStates records the admin states that are not in effect, so that views and the saved state include them.
// Call it directly after [Server.Update] or [Server.SetAdminState]. Both discard those admin states, and both drop the
// cached view, so SetOtherAdminStates need not.
func (srv *Server) SetOtherAdminStates(others []model.AdminState) {
	if srv.marks != nil {
		srv.marks.others = others
	}
}
