package keepalived

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/importer/emit"
)

// An entry is a line of a block: a word with its values, which may have a block of its own, a comment,
// or a note.
type entry struct {
	at      emit.Position
	text    string   // as it stands there
	words   []string // the word and its values; none for a comment or a note
	comment string
	above   []string // in a block without a grammar: the comments on the lines before it
	note    string
	level   emit.Level

	isBlock bool
	inner   []*entry
	below   []string // of a block without a grammar: the comments after its last line
	within  string   // in a block without a grammar: the word of the inner block that has it
}

// value returns value n of an entry, counted from 1, or nothing.
func (e *entry) value(n int) string {
	if n < len(e.words) {
		return e.words[n]
	}
	return ""
}

// isUndecided reports whether an entry is or contains a note that needs a decision, such as an include that cannot be
// read. What seems to be missing from it may then exist.
func (e *entry) isUndecided() bool {
	return e.level == emit.Impossible || slices.ContainsFunc(e.inner, (*entry).isUndecided)
}

// A treeReader builds blocks from pieces as keepalived does.
type treeReader struct {
	pieces []piece
	next   int
}

// file reads all blocks of a file.
func (t *treeReader) file() []*entry { return t.block(allGrammars.file, nil) }

// block reads the entries of a block up to its closing brace. head is nil for the file itself.
func (t *treeReader) block(g *grammar, head *entry) (all []*entry) {
	note := func(at emit.Position, level emit.Level, text string) {
		all = append(all, &entry{at: at, note: text, level: level})
	}
	wantBrace := head != nil
	for t.next < len(t.pieces) {
		p := t.pieces[t.next]
		t.next++
		if p.text == "" {
			all = append(all, &entry{at: p.at, comment: p.comment, note: p.note, level: p.level})
			continue
		}
		if wantBrace {
			wantBrace = false
			if p.text == "{" {
				if p.comment != "" && head.comment == "" {
					head.comment = p.comment
				}
				continue
			}
			note(head.at, emit.Changed, head.text+": its opening brace is missing")
		}
		e := entryOf(p, "")
		switch {
		case p.text == "}" && head != nil:
			if p.comment != "" {
				all = append(all, &entry{at: p.at, comment: p.comment})
			}
			return all
		case len(e.words) == 0:
			note(p.at, emit.LeftOut, p.text+": its quote is not closed")
		case g == allGrammars.values:
			all = append(all, e)
		case g.blocks[e.words[0]] != nil:
			e.isBlock = true
			e.inner = t.block(g.blocks[e.words[0]], e)
			all = append(all, e)
		case g.words[e.words[0]], head == nil && slices.Contains(settings, e.words[0]):
			all = append(all, e)
		case head == nil && slices.Contains(others, e.words[0]):
			e.isBlock = true
			e.inner = t.skip(e)
			all = append(all, e)
		default:
			text, level := t.unknown(g, head, e)
			note(p.at, level, text)
		}
	}
	if head != nil {
		note(head.at, emit.Changed, head.text+": its closing brace is missing, so everything that follows belongs to it")
	}
	return all
}

// skip reads a block without a grammar as one list. A comment on a line of its own belongs to the next entry, or at the
// end of an inner block, to that block.
func (t *treeReader) skip(block *entry) (all []*entry) {
	depth, head := 0, block // head is the last line of the block itself, which may open an inner one
	var comments []string
	for ; t.next < len(t.pieces); t.next++ {
		p := t.pieces[t.next]
		switch {
		case p.text == "{":
			depth++
			head.comment = cmp.Or(head.comment, p.comment)
		case depth == 0 && p.text != "":
			return all // it has no block
		case p.text == "}" && depth == 1:
			t.next++
			block.below = comments
			return all
		case p.text == "}":
			depth--
			head.above, comments = append(head.above, comments...), nil
		case p.text != "" && depth == 1:
			head = entryOf(p, "")
			head.above, comments = comments, nil
			all = append(all, head)
		case p.text != "":
			e := entryOf(p, head.value(0))
			e.above, comments = comments, nil
			all = append(all, e)
		case depth > 0 && p.note != "":
			all = append(all, &entry{at: p.at, note: p.note, level: p.level})
		case depth > 0 && p.comment != "":
			comments = append(comments, p.comment)
		}
	}
	block.below = comments
	return all
}

// unknown tells about a word that a block does not know. keepalived passes over the word and over its
// opening brace, so that the closing one ends the block around it. The word is harmless only if [ignoredWords] says so.
func (t *treeReader) unknown(g *grammar, head, e *entry) (string, emit.Level) {
	word := e.words[0]
	switch {
	case head == nil:
		return t.unknownAtTop(g, e), emit.Changed
	case word == "{":
		return "{: keepalived ignores this brace, so the matching } closes " + head.text, emit.Changed
	case word == "virtual_server" || word == "real_server":
		return fmt.Sprintf("%s: keepalived ignores it, because a } is missing above, which puts it inside %s of line %d", e.text, head.words[0], head.at.Line), emit.Changed
	}
	name, _, _ := strings.Cut(word, "=")
	made, isListed := ignoredWords[word]
	if !isListed {
		made = unknownWord(name, g.all())
	}
	text := e.text + ": " + made.note
	if t.next < len(t.pieces) && t.pieces[t.next].text == "{" {
		t.next++
		return text + ", so its } closes " + head.text, emit.Changed
	}
	return text, made.level
}

// unknownAtTop is [treeReader.unknown] for a word outside of all blocks.
func (t *treeReader) unknownAtTop(g *grammar, e *entry) string {
	word := e.words[0]
	text := e.text + ": unknown keyword" + args.Hint(word, g.all())
	if allGrammars.virtualServer.knows(word) || allGrammars.realServer.knows(word) || word == "}" || word == "{" {
		text = e.text + ": this is outside any virtual_server, because the braces above do not match"
	}
	if last := t.skipToNextBlock(e.at.Line); last > e.at.Line {
		return fmt.Sprintf("%s; keepalived ignores it and everything up to line %d", text, last)
	}
	return text + "; keepalived ignores it"
}

// skipToNextBlock skips what stands at the top of the file up to a word that belongs there. It returns the last
// line that it skipped.
func (t *treeReader) skipToNextBlock(line int) int {
	for ; t.next < len(t.pieces); t.next++ {
		p := t.pieces[t.next]
		if p.level == emit.Impossible { // an include that was not read may have such a word
			break
		}
		word, _, _ := strings.Cut(strings.ReplaceAll(p.text, "\t", " "), " ")
		if allGrammars.file.knows(word) || slices.Contains(others, word) || slices.Contains(settings, word) {
			break
		}
		if p.text != "" {
			line = p.at.Line
		}
	}
	return line
}
