package proxy

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
)

// batchOfVersion1 has every field. Later releases must read it, so it is never edited.
const batchOfVersion1 = `{"connections":[{"service":"tcp 10.0.0.1:80","destination":"192.168.0.1:80","refused":["192.168.0.2:80"],` +
	`"client":{"held":"YWJj","finished":true,"told":true},"server":{"piped":4096,"connecting":true,"condition":2},` +
	`"request":"R0VU","settled":true,"probes_server":true,"had_urgent_data":true,` +
	`"record":{"client":"10.0.0.7:1","server":"192.168.0.1:80","source":"192.168.0.254:2","began":"2027-01-02T03:04:05Z","in":3,"out":4}}],` +
	`"flows":[{"service":"udp 10.0.0.1:53","destination":"192.168.0.1:53","listener":"0.0.0.0:53","client":"10.0.0.7:3",` +
	`"scope":2,"local":"10.0.0.1","one_packet":true,"idle_seconds":9}],"last":true}`

var filesOfVersion1 = []int{10, 11, 12, 13, 14}

func TestABatchOfVersion1IsReadWhole(t *testing.T) {
	b, err := decodeBatch(1, filesOfVersion1, strings.NewReader(batchOfVersion1))
	if err != nil {
		t.Fatal(err)
	}

	if again, _ := json.Marshal(b); string(again) != batchOfVersion1 {
		t.Errorf("got %s", again)
	}
	c := b.Connections[0]
	if got := []int{c.Client.fd, c.Server.fd, c.Server.pipeRead, c.Server.pipeWrite, b.Flows[0].fd}; !slices.Equal(got, filesOfVersion1) {
		t.Errorf("got the descriptors %v", got)
	}
}

func TestABadBatchIsRefused(t *testing.T) {
	for _, tt := range []struct {
		version         byte
		old, new, error string
	}{
		{2, "", "", "has version 2"},
		{1, `"piped":4096,`, "", "5 of 3 file descriptors"},
		{1, `"piped":4096`, `"piped":-1`, "impossible state"},
		{1, `"condition":2`, `"condition":3`, "impossible state"},
		{1, "udp 10", "tcp 10", "impossible state"},
		{1, `true}`, strings.Repeat(" ", maxBatchSize) + `true}`, "unexpected EOF"},
	} {
		text := strings.Replace(batchOfVersion1, tt.old, tt.new, 1)
		_, err := decodeBatch(tt.version, filesOfVersion1, strings.NewReader(text))
		if err == nil || !strings.Contains(err.Error(), tt.error) {
			t.Errorf("got %v, want %q", err, tt.error)
		}
	}
}

// A batch that is accepted has a place for each descriptor, and can be passed on to the next successor.
func FuzzDecodeBatch(f *testing.F) {
	f.Add([]byte(batchOfVersion1), uint8(len(filesOfVersion1)))
	f.Add([]byte(`{"last":true,"unknown":1}`), uint8(0))
	f.Fuzz(func(t *testing.T, text []byte, count uint8) {
		files := make([]int, count)
		for i := range files {
			files[i] = i + 1
		}
		b, err := decodeBatch(batchVersion, files, bytes.NewReader(text))
		if err != nil {
			return
		}
		if !slices.Equal(b.files(), files) {
			t.Errorf("got the descriptors %v of %d", b.files(), count)
		}
		again, err := json.Marshal(b)
		if err != nil {
			return // Go reads some times that it cannot write, which fails only the next upgrade.
		}
		if _, err := decodeBatch(batchVersion, files, bytes.NewReader(again)); err != nil {
			t.Errorf("%s: %v", again, err)
		}
	})
}
