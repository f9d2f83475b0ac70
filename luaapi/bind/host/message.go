package host

import "luavs/internal/textfmt"

// MaxMessage bounds a log message and each of its values, in bytes.
const MaxMessage = 8 << 10

// Clip cuts a text to MaxMessage.
func Clip(text string) string {
	if len(text) > MaxMessage {
		return textfmt.Cut(text, MaxMessage) + "..."
	}
	return text
}
