package daemon

import (
	"net/http"
	"net/http/pprof"
)

// profiles serves Go's profiles. It leaves out the command line, which may contain secrets.
//
// Importing pprof also adds its routes to [http.DefaultServeMux], which the daemon never serves. Other programs may, so
// the import does not belong in package api.
func profiles() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/debug/pprof/", pprof.Index)
	mux.HandleFunc("/debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("/debug/pprof/trace", pprof.Trace)
	return mux
}
