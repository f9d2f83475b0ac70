package daemon

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

const (
	// handOverVersion changes only if an earlier release would misread a handOverState. A new field needs no new version.
	handOverVersion = 1

	// maxHandOverSize is enough for more than ten million sticky clients.
	maxHandOverSize = 1 << 30
)

// A handOverState is what a successor needs, besides the sockets, to continue exactly where the old daemon is. The
// successor requests it with one byte on a socket, and gets it as JSON. It does so before it loads the policies, and
// again just before it accepts clients.
type handOverState struct {
	Version  int                                     `json:"version"`
	Table    proxy.Snapshot                          `json:"table"`
	Services map[ipvs.ServiceKey]*model.SavedService `json:"services"`
	VIPs     []vrrp.Status                           `json:"vips"`
}

func (p *process) handOverState() handOverState {
	return handOverState{Version: handOverVersion, Table: p.proxy.Snapshot(), Services: p.services.Recall(), VIPs: p.vips.Status()}
}

// offerState returns a socket for the successor, on which it responds to requests until stop is called.
func offerState(current func() handOverState) (socket *os.File, stop func(), err error) {
	ours, theirs, err := socketPair(stateSocket)
	if err != nil {
		return nil, nil, err
	}
	go func() {
		// The successor reports a missing response.
		defer ours.Close()
		for {
			if _, err := ours.Read(make([]byte, 1)); err != nil {
				return
			}
			if err := json.NewEncoder(ours).Encode(current()); err != nil {
				return
			}
		}
	}()
	stop = func() {
		ours.Close()
		theirs.Close()
	}
	return theirs, stop, nil
}

func socketPair(name string) (ours, theirs *os.File, err error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create the %s socket: %w", name, err)
	}
	return os.NewFile(uintptr(fds[0]), name), os.NewFile(uintptr(fds[1]), name), nil
}

func requestState(socket *os.File) (handOverState, error) {
	socket.SetDeadline(time.Now().Add(adoptTimeout))
	if _, err := socket.Write([]byte{handOverVersion}); err != nil {
		return handOverState{}, err
	}
	return decodeState(socket)
}

// decodeState returns the zero state with any error.
func decodeState(r io.Reader) (handOverState, error) {
	var s handOverState
	if err := json.NewDecoder(io.LimitReader(r, maxHandOverSize)).Decode(&s); err != nil {
		return handOverState{}, err
	}
	if s.Version != handOverVersion {
		return handOverState{}, fmt.Errorf("its format has version %d, and this program reads only version %d", s.Version, handOverVersion)
	}
	return s, nil
}

// A serviceSaver remembers what the engine saves, so that a successor gets it even if nothing reaches a disk. Without
// it, the successor would not know that it owns the table, nor why a server is out of rotation.
type serviceSaver struct {
	model.Saver

	mu    sync.Mutex
	saved map[ipvs.ServiceKey]*model.SavedService
}

// newServiceSaver starts from the store, and from the inherited state where that has a service.
func newServiceSaver(store model.Saver, inherited map[ipvs.ServiceKey]*model.SavedService) *serviceSaver {
	saved := map[ipvs.ServiceKey]*model.SavedService{}
	maps.Copy(saved, store.Recall())
	maps.Copy(saved, inherited)
	return &serviceSaver{Saver: store, saved: saved}
}

// Recall returns the latest state of each service.
func (k *serviceSaver) Recall() map[ipvs.ServiceKey]*model.SavedService {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.saved)
}

// Save implements [model.Saver].
func (k *serviceSaver) Save(key ipvs.ServiceKey, service *model.SavedService) {
	k.Saver.Save(key, service)
	k.mu.Lock()
	defer k.mu.Unlock()
	if service == nil {
		delete(k.saved, key)
	} else {
		k.saved[key] = service
	}
}
