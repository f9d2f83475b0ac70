package stdlib

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
)

// CheckedResponse returns the response to a built-in HTTP check as the object that http.get returns.
func CheckedResponse(L *lua.LState, response *check.Response, took time.Duration) lua.LValue {
	return viewOfResult(L, HTTPResult{
		Status: response.Status,
		Body:   response.Body,
		OK:     isSuccess(response.Status),
		URL:    response.URL,
		Took:   took.Seconds(),

		maxBody: largestMaxBody,
		checked: response,
	})
}
