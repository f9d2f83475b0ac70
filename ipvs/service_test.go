package ipvs

import "testing"

func TestParseServiceKeyReadsWhatIsPrinted(t *testing.T) {
	for _, text := range []string{
		"tcp 10.0.0.1:80", "udp 10.0.0.1:53", "sctp 10.0.0.1:5060", "tcp [2001:db8::1]:80",
		"fwmark 7 inet", "fwmark 4294967295 inet6", "monitor 7",
	} {
		k, err := ParseServiceKey(text)

		must(t, err)
		expect(t, "key", k.String(), text)
	}
}

func TestParseServiceKeyRejectsAnythingElse(t *testing.T) {
	for _, text := range []string{
		"", "tcp", "10.0.0.1:80", "icmp 10.0.0.1:80", "tcp 10.0.0.1", "tcp 10.0.0.1:080", "tcp  10.0.0.1:80",
		"tcp ::ffff:10.0.0.1:80", "tcp [::ffff:10.0.0.1]:80", "fwmark 0 inet", "fwmark 7", "fwmark 7 inet5",
		"fwmark 07 inet", "fwmark 4294967296 inet", "fwmark -1 inet",
	} {
		if k, err := ParseServiceKey(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, k)
		}
	}
}

func FuzzParseServiceKey(f *testing.F) {
	f.Add("tcp 10.0.0.1:80")
	f.Add("fwmark 7 inet6")
	f.Fuzz(func(t *testing.T, text string) {
		if k, err := ParseServiceKey(text); err == nil && k.String() != text {
			t.Errorf("got %q, want %q", k, text)
		}
	})
}

func TestAKeyHasNoIPv4AddressInIPv6Form(t *testing.T) {
	expect(t, "key", AddrKey(TCP, addr("[::ffff:10.0.0.1]:80")), testService.ServiceKey)
}

func TestAKeyIsMarshalledAsItsText(t *testing.T) {
	var key ServiceKey
	must(t, key.UnmarshalText([]byte("monitor 7")))

	text, err := key.MarshalText()

	must(t, err)
	expect(t, "key", key, MonitorKey(7))
	expect(t, "text", string(text), "monitor 7")
}
