package dashboard

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"sync"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/status/summary"
)

const (
	maxStreams   = 32 // later pages poll
	maxViewAge   = time.Second
	writeTimeout = 10 * time.Second // for each view
)

// viewCache has the views of the last second, so that all who look at the same cost as much as one. It makes
// one at a time.
type viewCache struct {
	mu  sync.Mutex
	all map[summary.Query]cachedView
}

type cachedView struct {
	text    json.RawMessage
	at      time.Time
	refresh time.Duration
}

func (c *viewCache) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = nil
}

func (s *Server) view(ctx context.Context, q summary.Query) (cachedView, error) {
	c := &s.views
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.all, func(_ summary.Query, v cachedView) bool { return time.Since(v.at) >= maxViewAge })
	if v, ok := c.all[q]; ok {
		return v, nil
	}
	v, err := s.View(ctx, q)
	if err != nil {
		return cachedView{}, err
	}
	text, err := json.Marshal(v)
	if c.all == nil {
		c.all = map[summary.Query]cachedView{}
	}
	c.all[q] = cachedView{text, time.Now(), v.Refresh()}
	return c.all[q], err
}

// A frame is a view, and what the key of its reader may do.
type frame struct {
	key  json.RawMessage
	view cachedView
}

// write writes the frame as a JSON object. An encoder would parse and copy the view again for each reader.
func (f frame) write(w io.Writer) {
	io.WriteString(w, `{"key":`)
	w.Write(f.key)
	io.WriteString(w, `,"view":`)
	w.Write(f.view.text)
	io.WriteString(w, "}")
}

// frameFor returns the frame that a request asks for.
func (s *Server) frameFor(r *http.Request, key api.Key) (frame, error) {
	q := api.ParseQuery(r.URL.Query())
	q.Within, q.NamesPeers = key.Services, true
	view, err := s.view(r.Context(), q)
	if err != nil {
		return frame{}, err
	}
	keyText, err := json.Marshal(key)
	return frame{keyText, view}, err
}

func (s *Server) poll(w http.ResponseWriter, r *http.Request, key api.Key) {
	f, err := s.frameFor(r, key)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	f.write(w)
}

// stream sends views until the key ends. There is no queue: a slow reader gets the newest one.
func (s *Server) stream(w http.ResponseWriter, r *http.Request, key api.Key) {
	select {
	case s.streams <- struct{}{}:
		defer func() { <-s.streams }()
	default:
		http.Error(w, "too many streams; poll /v1/outlook", http.StatusTooManyRequests)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	control := http.NewResponseController(w)
	control.SetReadDeadline(time.Time{}) // it would end the request
	for valid := true; valid; _, valid = s.keyOf(r) {
		f, err := s.frameFor(r, key)
		if err != nil {
			return
		}
		control.SetWriteDeadline(time.Now().Add(writeTimeout))
		io.WriteString(w, "data: ")
		f.write(w)
		io.WriteString(w, "\n\n")
		if control.Flush() != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-time.After(f.view.refresh):
		}
	}
}
