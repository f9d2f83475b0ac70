package request

import "errors"

// ErrStopped is the response to any request once the engine has stopped.
var ErrStopped = errors.New("engine is not running")
