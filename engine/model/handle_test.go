package model

import (
	"context"
	"errors"
	"net/netip"
	"testing"

	"luavs/engine/model/history"
	"luavs/ipvs"
)

// errReached is what a fakeLoop returns to show that a call has reached it.
var errReached = errors.New("reached the loop")

// fakeLoop is a Controller without any of the optional interfaces.
type fakeLoop struct{ view *ServiceView }

func (l fakeLoop) AtHand(ipvs.ServiceKey) *ServiceView        { return l.view }
func (l fakeLoop) View(ipvs.ServiceKey) (*ServiceView, error) { return l.view, errReached }
func (fakeLoop) Start(context.Context, Job) (func(), error)   { return nil, errReached }
func (fakeLoop) SetWeight(context.Context, ipvs.ServiceKey, netip.AddrPort, int) error {
	return errReached
}
func (fakeLoop) Decide(context.Context, ipvs.ServiceKey) error { return errReached }
func (fakeLoop) TakeOut(context.Context, ipvs.ServiceKey, netip.AddrPort, AdminState) error {
	return errReached
}
func (fakeLoop) Resume(context.Context, ipvs.ServiceKey, netip.AddrPort) error { return errReached }
func (fakeLoop) Add(context.Context, ipvs.ServiceKey, DynamicServer) error     { return errReached }
func (fakeLoop) Remove(context.Context, ipvs.ServiceKey, netip.AddrPort) error { return errReached }

// callBasicMethods calls each method of h that every Controller supports, and returns the errors by method.
func callBasicMethods(ctx context.Context, h *Handle) map[string]error {
	key := shop.ServiceKey
	_, viewErr := h.View(key)
	_, startErr := h.Start(ctx, Job{})
	return map[string]error{
		"View":      viewErr,
		"Start":     startErr,
		"SetWeight": h.SetWeight(ctx, key, web1, 1),
		"Decide":    h.Decide(ctx, key),
		"Mark":      h.TakeOut(ctx, key, web1, AdminState{}),
		"Resume":    h.Resume(ctx, key, web1),
		"Add":       h.Add(ctx, key, DynamicServer{}),
		"Remove":    h.Remove(ctx, key, web1),

		"MarkKeeping without a reserve": h.TakeOutKeeping(ctx, key, web1, AdminState{}, Reserve{}),
	}
}

// callOptionalMethods is like callBasicMethods, for the methods that need an optional interface.
func callOptionalMethods(ctx context.Context, h *Handle) map[string]error {
	key := shop.ServiceKey
	_, resumeErr := h.ResumeAdminStates(ctx, key, web1, Resumption{})
	return map[string]error{
		"ResumeMarks": resumeErr,
		"MarkKeeping": h.TakeOutKeeping(ctx, key, web1, AdminState{}, Reserve{Amount: 1}),
		"Record":      h.Record(ctx, key, web1, history.Kind(""), "why"),
	}
}

func expectErrors(t *testing.T, got map[string]error, want error) {
	t.Helper()
	for method, err := range got {
		expect(t, "error of "+method, err, want)
	}
}

func TestAnActivePolicyReachesItsLoop(t *testing.T) {
	loop := fakeLoop{view: &ServiceView{}}
	h := &Handle{}

	h.Connect(loop)

	expectErrors(t, callBasicMethods(t.Context(), h), errReached)
	expectErrors(t, callOptionalMethods(t.Context(), h), errors.ErrUnsupported)
	expect(t, "view at hand", h.AtHand(shop.ServiceKey), loop.view)
	expect(t, "over", h.Over(), false)
}

func TestAReplacedPolicyCanChangeNothing(t *testing.T) {
	h := &Handle{}
	h.Connect(fakeLoop{view: &ServiceView{}})

	h.Connect(nil)

	expectErrors(t, callBasicMethods(t.Context(), h), ErrNotInForce)
	expectErrors(t, callOptionalMethods(t.Context(), h), ErrNotInForce)
	expect(t, "view at hand", h.AtHand(shop.ServiceKey), nil)
	expect(t, "problems", h.Problems(), nil)
	expect(t, "over", h.Over(), true)
}

func TestAPreviewLetsAnInactivePolicyOnlyRead(t *testing.T) {
	views := map[ipvs.ServiceKey]*ServiceView{shop.ServiceKey: {Name: "shop"}}
	h := &Handle{}

	end := h.ShowPreview(func(key ipvs.ServiceKey) *ServiceView { return views[key] })

	view, _ := h.View(shop.ServiceKey)
	expect(t, "view", view, views[shop.ServiceKey])
	_, err := h.View(ipvs.ServiceKey{})
	expect(t, "error for an unknown service", err, ErrNotInForce)
	expect(t, "error of a change", h.Decide(t.Context(), shop.ServiceKey), ErrNotInForce)

	end()

	_, err = h.View(shop.ServiceKey)
	expect(t, "error after the preview", err, ErrNotInForce)
}
