package vm

import (
	"math"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

// formatNumber formats n like Lua 5.1 ("%.14g").
func formatNumber(n float64) string {
	switch {
	case math.IsNaN(n):
		if math.Signbit(n) {
			return "-nan"
		}
		return "nan"
	case math.IsInf(n, 1):
		return "inf"
	case math.IsInf(n, -1):
		return "-inf"
	case n == math.Trunc(n) && math.Abs(n) < 1e14:
		if n == 0 && math.Signbit(n) {
			return "-0"
		}
		return strconv.FormatInt(int64(n), 10)
	}
	return formatG(n, 14, false)
}

// Number returns the number whose tostring is text, or false if there is none.
func Number(text string) (lua.LNumber, bool) {
	if strings.TrimLeft(text, "0123456789.+-e") != "" {
		return 0, false // faster than ParseFloat, which allocates an error
	}
	n, err := strconv.ParseFloat(text, 64)
	return lua.LNumber(n), err == nil && formatNumber(n) == text
}

// formatG is C's %.*g, or %#.*g with alt, which keeps the point and trailing zeros.
func formatG(n float64, precision int, alt bool) string {
	if precision == 0 {
		precision = 1
	}
	mantissa, exp, _ := strings.Cut(strconv.FormatFloat(n, 'e', precision-1, 64), "e")
	x, _ := strconv.Atoi(exp)
	if x < -4 || x >= precision {
		return trimZeros(mantissa, alt) + "e" + exp
	}
	return trimZeros(strconv.FormatFloat(n, 'f', precision-1-x, 64), alt)
}

func trimZeros(s string, alt bool) string {
	switch point := strings.Contains(s, "."); {
	case alt && !point:
		return s + "."
	case alt || !point:
		return s
	}
	return strings.TrimRight(strings.TrimRight(s, "0"), ".")
}

// parseNumber parses a number like tonumber. It returns nil if s does not contain one.
func parseNumber(s string, base int) lua.LValue {
	s = strings.Trim(s, " \t\n\v\f\r")
	if base != 10 {
		return parseInteger(s, base)
	}
	digits := strings.TrimLeft(s, "+-")
	if len(s)-len(digits) > 1 || digits == "" || strings.ContainsAny(digits, "_pPiInN") {
		return lua.LNil
	}
	hasHexPrefix := strings.HasPrefix(digits, "0x") || strings.HasPrefix(digits, "0X")
	if hasHexPrefix && len(digits) > 2 {
		return parseInteger(s, 16)
	}
	n, err := strconv.ParseFloat(s, 64)
	if err != nil && !math.IsInf(n, 0) {
		return lua.LNil
	}
	return lua.LNumber(n)
}

// parseInteger parses an integer with an optional sign, and optional 0x for base 16.
func parseInteger(s string, base int) lua.LValue {
	digits := strings.TrimLeft(s, "+-")
	if len(s)-len(digits) > 1 || strings.Contains(digits, "_") {
		return lua.LNil
	}
	if base == 16 {
		digits = strings.TrimPrefix(strings.TrimPrefix(digits, "0x"), "0X")
	}
	n, err := strconv.ParseUint(digits, base, 64)
	if err != nil {
		return lua.LNil
	}
	if strings.HasPrefix(s, "-") {
		return lua.LNumber(-float64(n))
	}
	return lua.LNumber(n)
}
