package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"testing"

	"golang.org/x/sync/errgroup"

	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// discardingSaver makes the engine build its saved state, and keeps the disk out of the measurement.
type discardingSaver struct{}

func (discardingSaver) Recall() map[ipvs.ServiceKey]*model.SavedService { return nil }
func (discardingSaver) Save(ipvs.ServiceKey, *model.SavedService)       {}
func (discardingSaver) Sync(context.Context) error                      { return nil }

// A runningPool is a running engine with the service of poolConfig.
type runningPool struct {
	engine *Engine
	handle *model.Handle
	key    ipvs.ServiceKey
	size   int
}

func poolAddr(n int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 1, byte(n >> 8), byte(n)}), 80)
}

// poolConfig declares one service with servers that have no checks. Every second server has the tag half=0.
func poolConfig(size int) config.Config {
	web := model.Service{Name: "web", Spec: ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "wrr"}}
	for n := range size {
		web.Servers = append(web.Servers, model.Server{
			Name:        fmt.Sprint("web-", n),
			Destination: ipvs.Destination{Addr: poolAddr(n), Weight: 1},
			Tags:        model.Tags(fmt.Sprintf(`{"half":"%d"}`, n%2)),
		})
	}
	return config.Config{Name: "farm", Handle: &model.Handle{}, Services: []model.Service{web}}
}

func startPool(b *testing.B, size int) runningPool {
	e := New(Options{Kernel: ipvs.NewMemory(), Log: slog.New(slog.DiscardHandler), Services: discardingSaver{}})
	go e.Run(b.Context())
	b.Cleanup(func() { <-e.done })

	config := poolConfig(size)
	if err := e.Load(b.Context(), config); err != nil {
		b.Fatal(err)
	}
	return runningPool{engine: e, handle: config.Handle, key: ipvstest.VIP(1), size: size}
}

// inTasks calls a command for every second server concurrently, as a policy does with spawn.
func (p runningPool) inTasks(command func(netip.AddrPort) error) error {
	var tasks errgroup.Group
	for n := 0; n < p.size; n += 2 {
		tasks.Go(func() error { return command(poolAddr(n)) })
	}
	return tasks.Wait()
}

// BenchmarkCommands measures how the cost of commands grows with the size of the pool.
func BenchmarkCommands(b *testing.B) {
	drain := model.AdminState{Kind: model.AdminDrain}
	commands := []struct {
		name string
		run  func(context.Context, runningPool) error
	}{
		{"DrainAndResumeOne", func(ctx context.Context, p runningPool) error {
			last := poolAddr(p.size - 1)
			return errors.Join(p.handle.TakeOut(ctx, p.key, last, drain), p.handle.Resume(ctx, p.key, last))
		}},
		{"RepeatDrain", func(ctx context.Context, p runningPool) error {
			return p.handle.TakeOut(ctx, p.key, poolAddr(p.size-1), drain)
		}},
		{"RepeatResume", func(ctx context.Context, p runningPool) error {
			return p.handle.Resume(ctx, p.key, poolAddr(p.size-1))
		}},
		{"RepeatWeight", func(ctx context.Context, p runningPool) error {
			return p.handle.SetWeight(ctx, p.key, poolAddr(p.size-1), 2)
		}},
		{"DrainAndResumeHalfInTasks", func(ctx context.Context, p runningPool) error {
			drainErr := p.inTasks(func(addr netip.AddrPort) error { return p.handle.TakeOut(ctx, p.key, addr, drain) })
			resumeErr := p.inTasks(func(addr netip.AddrPort) error { return p.handle.Resume(ctx, p.key, addr) })
			return errors.Join(drainErr, resumeErr)
		}},
		{"DrainWithKeepAndResumeHalfInTasks", func(ctx context.Context, p runningPool) error {
			keep := model.Reserve{Amount: 40, IsPercent: true}
			drainErr := p.inTasks(func(addr netip.AddrPort) error {
				return p.handle.TakeOutKeeping(ctx, p.key, addr, drain, keep)
			})
			resumeErr := p.inTasks(func(addr netip.AddrPort) error { return p.handle.Resume(ctx, p.key, addr) })
			return errors.Join(drainErr, resumeErr)
		}},
		{"DrainAndResumeHalf", func(ctx context.Context, p runningPool) error {
			half := map[string]string{"half": "0"}
			_, drainErr := p.engine.Command(ctx, request.Command{Do: request.DoDrain, Tags: half}.From(""))
			_, resumeErr := p.engine.Command(ctx, request.Command{Do: request.DoResume, Tags: half}.From(""))
			return errors.Join(drainErr, resumeErr)
		}},
	}
	for _, command := range commands {
		for _, size := range []int{500, 5000} {
			b.Run(fmt.Sprintf("%s/%d", command.name, size), func(b *testing.B) {
				pool := startPool(b, size)
				for b.Loop() {
					if err := command.run(b.Context(), pool); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
