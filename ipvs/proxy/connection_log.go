package proxy

import (
	"log/slog"
	"sync"
	"time"
)

// maxLinesPerSecond limits the connection log of all services together. It is below the 10,000 lines in 30 seconds at
// which journald begins to drop all of the daemon's lines, including its warnings.
const maxLinesPerSecond = 200

// A connectionLog writes a line for each connection or flow that has ended, or else counts it. It writes in its own
// goroutine, so that workers neither format lines nor wait for the logger.
type connectionLog struct {
	to      *slog.Logger
	waiting chan *record
	report  *time.Timer   // fires a second after leftOut has risen from 0
	done    chan struct{} // closed when everything is written

	mu          sync.Mutex
	secondBegan time.Time
	taken       int // lines since secondBegan
	leftOut     int // lines since the last report

	// last has the lines of a stop that are above the limit. There is at most one for each open connection.
	last       []*record
	isStopping bool
}

func startConnectionLog(to *slog.Logger) *connectionLog {
	l := &connectionLog{to: to, waiting: make(chan *record, maxLinesPerSecond), done: make(chan struct{})}
	l.report = time.NewTimer(time.Second)
	l.report.Stop()
	go l.run()
	return l
}

// add logs the end of a connection or flow, unless it has no record or its log is off by now. Any goroutine may call
// it, and it never waits for the logger.
func (l *connectionLog) add(r *record, why ending) {
	if r == nil || !r.service.logs.Load() {
		return
	}
	r.finish(why)

	l.mu.Lock()
	defer l.mu.Unlock()
	if r.ended.Sub(l.secondBegan) >= time.Second {
		l.secondBegan, l.taken = r.ended, 0
	}
	// Only the holder of the lock sends, so the room cannot vanish.
	hasRoom := len(l.waiting) < cap(l.waiting)
	if hasRoom && l.taken < maxLinesPerSecond {
		l.taken++
		l.waiting <- r
		return
	}
	mayBeOfStop := r.why == endStopped || r.why == endVIPLost
	if l.isStopping && mayBeOfStop {
		l.last = append(l.last, r)
		return
	}
	l.leftOut++
	if l.leftOut == 1 {
		l.report.Reset(time.Second)
	}
}

func (l *connectionLog) beginStop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isStopping = true
}

// close returns when all lines are written or reported. Nothing may be added any more.
func (l *connectionLog) close() {
	close(l.waiting)
	<-l.done
	for _, r := range l.last {
		l.write(r)
	}
}

func (l *connectionLog) run() {
	defer close(l.done)
	for {
		select {
		case r, isOpen := <-l.waiting:
			if !isOpen {
				l.reportLeftOut()
				return
			}
			l.write(r)
		case <-l.report.C:
			l.reportLeftOut()
		}
	}
}

func (l *connectionLog) write(r *record) {
	attrs := []any{"service", r.service.key, "client", r.client, "server", r.server, "source", r.source}
	if !r.began.IsZero() {
		duration := r.ended.Sub(r.began).Round(time.Millisecond)
		attrs = append(attrs, "duration", duration, "bytes_in", r.in, "bytes_out", r.out)
	}
	attrs = append(attrs, "end", string(r.why))
	l.to.Info("connection", attrs...)
}

func (l *connectionLog) reportLeftOut() {
	l.mu.Lock()
	lines := l.leftOut
	l.leftOut = 0
	l.mu.Unlock()
	if lines > 0 {
		l.to.Info("too many connections to log; lines were left out", "lines", lines,
			"fix", "turn off log_connections for busy virtual servers")
	}
}
