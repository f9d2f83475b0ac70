package keepalived

import (
	"maps"
	"slices"
	"strings"

	"luavs/luaapi/bind/args"
)

// A vocabulary says what becomes of keywords from which no code is made. A keyword counts as harmless only if
// a vocabulary or a [rule] gives the reason; any other gets [unknownWord].
type vocabulary map[string]result

// readElsewhere is the result of a keyword that other code converts or reports.
var readElsewhere = result{}

// vocabularyOf takes lists of words with the same result.
func vocabularyOf(lists map[string]result) vocabulary {
	v := vocabulary{}
	for words, made := range lists {
		for _, word := range strings.Fields(words) {
			v[word] = made
		}
	}
	return v
}

func (v vocabulary) words() []string { return slices.Sorted(maps.Keys(v)) }

// unknownWord is the result of a keyword that no table has. It may be misspelt, or come from a later keepalived.
func unknownWord(word string, known []string) result {
	return changed("unknown keyword%s; keepalived 2.2 ignores it", args.Hint(word, known))
}

// ignoredWords are common in virtual servers, in places where keepalived does not read them.
var ignoredWords = vocabularyOf(map[string]result{
	"nat_mask net_mask": {note: "keepalived ignores it, because IPVS needs no mask for NAT"},
	"nb_get_retry":      {note: "keepalived ignores it outside HTTP_GET and SSL_GET"},
	"laddr_group_name":  {note: "this is a DPVS keyword; keepalived ignores it"},
})
