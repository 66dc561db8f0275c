package commitbridge

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	v1 "commitbridge.io/commitbridge/v1"
)

// TestRetryContract runs the cases that all clients share. test/clients/retry/referee.ts explains how.
func TestRetryContract(t *testing.T) {
	referee := exec.CommandContext(t.Context(), "node", "--import", "tsx", "test/clients/retry/referee.ts")
	referee.Dir, referee.Stderr = "../..", t.Output()
	replies, requests := must(referee.StdinPipe()), bufio.NewScanner(must(referee.StdoutPipe()))
	if err := referee.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { now, after = time.Now, time.After })
	for requests.Scan() {
		fields := strings.Split(requests.Text(), "\t")
		useClock(t, fields[2])
		reply := ""
		if err := makeCall(t.Context(), fields[0], fields[1]); err != nil {
			reply = strings.Join(strings.Fields(err.Error()), " ")
		}
		must(fmt.Fprintln(replies, reply))
	}
	if err := referee.Wait(); err != nil {
		t.Fatal(err)
	}
}

func TestACallThatCannotBeSentIsNotRetried(t *testing.T) {
	endpoint, twoLines := os.Getenv("TEST_SOCKET"), filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(twoLines, []byte("one\ntwo\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, daemon := range map[string]Daemon{
		"no such file":     {Endpoints: endpoint, TokenFile: twoLines + "-missing"},
		"one bearer token": {Endpoints: endpoint, TokenFile: twoLines},
		"invalid UTF-8":    {Endpoints: endpoint},
	} {
		admin := v1.NewAdminServiceClient(must(daemon.connect()))
		_, err := admin.GetServerInfo(t.Context(), &v1.GetServerInfoRequest{Destination: "\xff"})
		if said := fmt.Sprint(err); !strings.Contains(said, want) || strings.Contains(said, "; tried") {
			t.Errorf("the error is %v", err)
		}
	}
}

func makeCall(ctx context.Context, name, endpoints string) (err error) {
	jobs := v1.NewJobServiceClient(must(Daemon{Endpoints: endpoints}.connect()))
	switch name {
	case "CommitJob":
		_, err = jobs.CommitJob(ctx, &v1.CommitJobRequest{})
	case "AbortJob":
		_, err = jobs.AbortJob(ctx, &v1.AbortJobRequest{})
	default:
		_, err = jobs.SetupTask(ctx, &v1.SetupTaskRequest{})
	}
	return err
}

func useClock(t *testing.T, file string) {
	now = func() time.Time {
		return time.UnixMilli(must(strconv.ParseInt(string(must(os.ReadFile(file))), 10, 64)))
	}
	after = func(pause time.Duration) <-chan time.Time {
		if err := os.WriteFile(file, fmt.Append(nil, now().Add(pause).UnixMilli()), 0o600); err != nil {
			t.Fatal(err)
		}
		return time.After(0)
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
