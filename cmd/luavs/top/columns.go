package top

// markWidth is the columns that the mark at the start of a line takes.
const markWidth = len("x ")

// A room is the part of a line's width that no column has taken yet.
type room int

// upTo takes a width, or all that is left if that is less, and returns what it took.
func (r *room) upTo(width int) int {
	width = max(0, min(width, int(*r)))
	*r -= room(width)
	return width
}

// column takes a width and the space before it, and returns the width. If that does not fit, it takes nothing and returns 0.
func (r *room) column(width int) int {
	if width == 0 || width+1 > int(*r) {
		return 0
	}
	*r -= room(width + 1)
	return width
}

// optional returns a cell with the space before it, or nothing for a column of width 0.
func optional(text string, width int) string {
	if width == 0 {
		return ""
	}
	return " " + fit(text, width)
}
