package model

// A FailOpenScope says which servers may get clients although they are down. Each scope includes the ones before it.
//
// Only [FailOpenAll] is the policy's own choice. The others are defaults, and change nothing but the rotation: they keep
// no director eligible, spare no server a remedy, and probe no port.
type FailOpenScope uint8

const (
	// FailOpenNever is the scope of fail_open = false, and of a monitor.
	FailOpenNever FailOpenScope = iota

	// FailOpenLate covers servers whose health page or login times out, unless a sorry server or page can replace them;
	// see [Check.IsHealthPage] and [Check.IsLogin]. It also covers healthy servers that only wait for the end of their
	// hold-down.
	FailOpenLate

	// FailOpenHealthPages also covers those whose health pages return a server error together.
	FailOpenHealthPages

	// FailOpenAll is the scope of fail_open = true. It covers a late or wrong response to any check, also from servers
	// that have been out of rotation.
	FailOpenAll
)
