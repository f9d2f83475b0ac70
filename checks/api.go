package checks

import (
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/httpcheck"
	"luavs/checks/poller"
	"luavs/checks/program"
	"luavs/checks/tlsclient"
	"luavs/internal/textfmt"
)

// The names in this file belong to the packages below this one, which document them. They are repeated here so that
// most users need only one import. The rest of LuaVS uses the original names.
type (
	Advice        = check.Advice
	AdviceKind    = check.AdviceKind
	Answer        = poller.Answer
	Asker         = poller.Asker
	Auth          = httpcheck.Auth
	Cause         = check.Cause
	Check         = check.Check
	Command       = program.Command
	Convention    = program.Convention
	Exec          = program.Exec
	Func          = check.Func
	HTTP          = httpcheck.HTTP
	HTTPCheck     = httpcheck.HTTPCheck
	HTTPVersion   = httpcheck.HTTPVersion
	HeaderWant    = httpcheck.HeaderWant
	Hex           = check.Hex
	JSONPath      = httpcheck.JSONPath
	JSONWant      = httpcheck.JSONWant
	Machine       = connect.Machine
	Outcome       = check.Outcome
	Output        = program.Output
	Poller        = poller.Poller
	ProxyProtocol = connect.ProxyProtocol
	Question      = poller.Question
	Result        = check.Result
	Route         = connect.Route
	StatusSet     = httpcheck.StatusSet
	TLSSettings   = tlsclient.TLSSettings
	Target        = check.Target
	WeightSource  = program.WeightSource
)

const (
	AddWeight            = check.AddWeight
	Body                 = check.Body
	DefaultLimit         = check.DefaultLimit
	Degraded             = check.Degraded
	Exit                 = check.Exit
	ExitWeight           = program.ExitWeight
	Fail                 = check.Fail
	HAProxyConvention    = program.HAProxyConvention
	HTTP10               = httpcheck.HTTP10
	HTTP11               = httpcheck.HTTP11
	HTTP2                = httpcheck.HTTP2
	Header               = check.Header
	IdleLimit            = httpcheck.IdleLimit
	KeepalivedConvention = program.KeepalivedConvention
	LdirectordConvention = program.LdirectordConvention
	Local                = check.Local
	MaxRedirects         = httpcheck.MaxRedirects
	NoAdvice             = check.NoAdvice
	NoCause              = check.NoCause
	NoWeight             = program.NoWeight
	OutputWeight         = program.OutputWeight
	Pass                 = check.Pass
	Protocol             = check.Protocol
	ProxyV1              = connect.ProxyV1
	ProxyV2              = connect.ProxyV2
	Refused              = check.Refused
	ScaleWeight          = check.ScaleWeight
	Script               = check.Script
	SetWeight            = check.SetWeight
	Signal               = check.Signal
	Status               = check.Status
	TLS                  = check.TLS
	Timeout              = check.Timeout
	Unknown              = check.Unknown
	Unreachable          = check.Unreachable
	Verdict              = check.Verdict
)

var (
	Blame          = check.Blame
	BlameTLS       = check.BlameTLS
	ErrStopped     = program.ErrStopped
	FailCauses     = check.FailCauses
	NewExec        = program.NewExec
	NewHTTP        = httpcheck.NewHTTP
	NewMachine     = connect.NewMachine
	NewPoller      = poller.NewPoller
	OneLine        = textfmt.OneLine
	Printable      = textfmt.Printable
	ParseAdvice    = check.ParseAdvice
	ParseHex       = check.ParseHex
	ParseJSONPath  = httpcheck.ParseJSONPath
	ParseStatusSet = httpcheck.ParseStatusSet
	Within         = check.Within
)
