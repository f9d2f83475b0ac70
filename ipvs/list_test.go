package ipvs

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// destinationList returns the kernel's answer to one request for destinations. The list has the
// last bytes of their addresses, by datagram, such as "1 2|3".
func destinationList(seq uint32, list string) [][]byte {
	var out [][]byte
	for chunk := range strings.SplitSeq(list, "|") {
		var datagram []byte
		for word := range strings.FieldsSeq(chunk) {
			var i int
			fmt.Sscan(word, &i)
			datagram = append(datagram, data(seq, 0, appendDestination(nil, testDestination(i)))...)
		}
		if len(datagram) > 0 {
			out = append(out, datagram)
		}
	}
	return append(out, done(seq, 0))
}

// destinationNumbers returns the last bytes of the addresses, such as "1 2".
func destinationNumbers(list []DestinationEntry) string {
	var numbers []string
	for _, d := range list {
		numbers = append(numbers, fmt.Sprint(d.Addr.Addr().As4()[3]))
	}
	return strings.Join(numbers, " ")
}

// listing answers for testService with one destinationList after the other, and repeats the last one. Before each,
// it sends a late answer to an earlier request.
func listing(reads ...string) answerFunc {
	return func(m []message) [][]byte {
		if command(m[0]) == cmdGetService {
			return answerWithService(m)
		}
		list := reads[0]
		if len(reads) > 1 {
			reads = reads[1:]
		}
		late := result(m[0].seq-100, syscall.EINVAL)
		return append([][]byte{late}, destinationList(m[0].seq, list)...)
	}
}

func TestAListOfSeveralDatagramsIsReadUntilTwoAgree(t *testing.T) {
	for name, test := range map[string]struct {
		answer answerFunc
		want   string
		err    error
	}{
		"one datagram is certain":     {listing("1 2 3", "9"), "1 2 3", nil},
		"two that agree":              {listing("1 2|3", "3|2 1", "9"), "1 2 3", nil},
		"two that are equal":          {listing("1 2|3", "1 2|3"), "1 2 3", nil},
		"an addition in the first":    {listing("1 2|2 3", "4 1|2 3", "4 1|2 3", "9"), "1 2 3 4", nil},
		"a deletion in the first":     {listing("1 2|4", "2 3|4", "2 3|4", "9"), "2 3 4", nil},
		"the second is short":         {listing("1 2|3", "1", "9"), "1", nil},
		"the second is empty":         {listing("1 2|3", ""), "", nil},
		"twice in one datagram":       {listing("2 1 2"), "1 2", nil},
		"in two datagrams":            {listing("2|1|1"), "1 2", nil},
		"added and deleted, twice":    {listing("1 2|2 3|5", "1 2|2 3|5", "1 2|3 4|5"), "1 2 3 4 5", nil},
		"another one each time":       {listing("1|2", "1|3", "1|4", "1|5", "1|6", "1|6"), "", errInterrupted},
		"certain in the last attempt": {listing("1|2", "1|3", "1|4", "1|5", "6"), "6", nil},
	} {
		c := dialFake(t, &fakeKernel{answer: test.answer})

		list, err := c.Destinations(testService.ServiceKey)

		expectError(t, name, err, test.err)
		expect(t, name, destinationNumbers(list), test.want)
	}
}

func TestAFailureToListDestinationsNamesTheService(t *testing.T) {
	kernel := &fakeKernel{answer: func(m []message) [][]byte { return [][]byte{done(m[0].seq, syscall.ENOMEM)} }}

	_, err := dialFake(t, kernel).Destinations(testService.ServiceKey)

	expect(t, "error", fmt.Sprint(err), "service tcp 10.0.0.1:80: list its destinations: cannot allocate memory")
}

func TestTheInsertionOrderIsTheReverseOfTheKernelsLastList(t *testing.T) {
	c := dialFake(t, &fakeKernel{answer: listing("1 2|3", "2 3|1")})

	list, err := c.InsertionOrder(testService.ServiceKey)

	must(t, err)
	expect(t, "destinations", destinationNumbers(list), "1 3 2")
}
