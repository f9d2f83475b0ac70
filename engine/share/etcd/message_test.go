package etcd

import (
	"bytes"
	"testing"
)

func FuzzAnswer(f *testing.F) {
	m := message{}.with(2, message{}.with(1, []byte("key")).withNumber(3, -7))
	f.Add(append([]byte{0, 0, 0, 0, byte(len(m))}, m...), int64(-1))
	f.Fuzz(func(t *testing.T, data []byte, n int64) {
		readMessages(bytes.NewReader(data), func(m message) error {
			if e := new(Client).entry(m.get(2)); len(e.Key)+len(e.Value) > len(m) {
				t.Errorf("%v is not in %x", e, m)
			}
			return nil
		})
		if m := (message{}).withNumber(3, n).with(11, data); m.number(3) != n || !bytes.Equal(m.get(11), data) || m[:len(m)-1].isValid() {
			t.Errorf("%x is not read back, or is valid without its last byte", m)
		}
	})
}
