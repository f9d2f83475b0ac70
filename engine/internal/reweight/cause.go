// Package reweight names the causes for which the weight of a server changes without a command.
package reweight

// A Cause says why a server that stays up has a new weight.
type Cause uint8

// The causes. Advised stands for the advice of a health check or an agent.
const (
	None Cause = iota
	Advised
	SlowStartStep
	SlowStartEnd
)

// Reason returns what the event history says about the new weight. It is empty for a cause that gets no entry.
func (c Cause) Reason(weight int) string {
	switch {
	case c == SlowStartEnd:
		return "slow start has ended"
	case c == Advised && weight == 0:
		return "a health check or agent asks for weight 0"
	case c == Advised:
		return "a health check or agent asks for another weight"
	}
	return ""
}
