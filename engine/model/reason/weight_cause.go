package reason

// This file names the causes for which the weight of a server changes without a command.

// A WeightCause says why a server that stays up has a new weight.
type WeightCause uint8

// The causes. Advised stands for the advice of a health check or an agent.
const (
	NoWeightCause WeightCause = iota
	ByAdvice
	BySlowStartStep
	BySlowStartEnd
)

// Reason returns what the event history says about the new weight. It is empty for a cause that gets no entry.
func (c WeightCause) Reason(weight int) string {
	switch {
	case c == BySlowStartEnd:
		return "slow start has ended"
	case c == ByAdvice && weight == 0:
		return "a health check or agent asks for weight 0"
	case c == ByAdvice:
		return "a health check or agent asks for another weight"
	}
	return ""
}
