package roll

import (
	"bufio"
	"context"
	"io"
	"os"
	"testing"
	"time"

	"luavs/engine/status"
)

func TestCancelledCommandLeavesNoChildRunning(t *testing.T) {
	output, input, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		defer input.Close()
		command := Command{Args: []string{"sh", "-c", `(trap "" TERM; echo started; exec sleep 60) & wait`}, Out: input}
		if err := command.run(ctx, Server{status.IndexedServer{Service: &status.ServiceStatus{}, ServerStatus: &status.ServerStatus{}}}, 100*time.Millisecond); err == nil {
			t.Error("the cancelled command succeeded")
		}
	}()

	lines := bufio.NewReader(output)
	if _, err := lines.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	cancel()
	if err := output.SetReadDeadline(time.Now().Add(20 * time.Second)); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(lines); err != nil {
		t.Errorf("the child still has the output open: %v", err)
	}
}
