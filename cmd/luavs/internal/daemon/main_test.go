package daemon

import (
	"fmt"
	"io"
	"net"
	"os"
	"testing"
)

// claimVariable makes the test binary hold the claim of a range of marks, instead of running tests.
const claimVariable = "LUAVS_TEST_CLAIM"

func TestMain(m *testing.M) {
	if marks := os.Getenv(claimVariable); marks != "" {
		holdClaim(marks)
	}
	m.Run()
}

// holdClaim claims a range of marks until its standard input ends, also without the right to change IPVS.
func holdClaim(marks string) {
	l, err := net.Listen("unix", claimPrefix+marks)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println("claimed")
	io.Copy(io.Discard, os.Stdin)
	l.Close()
	os.Exit(0)
}
