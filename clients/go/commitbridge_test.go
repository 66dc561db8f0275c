package commitbridge_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitbridge.io/commitbridge"
)

// large takes several parts.
var large = strings.Repeat("0123456789abcdef", 800_000)

func begin(t *testing.T, destination string, options *commitbridge.JobOptions) *commitbridge.Job {
	t.Helper()
	job, err := commitbridge.Begin(t.Context(), destination, options)
	if err != nil {
		t.Fatal(err)
	}
	return job
}

type creator interface {
	Create(context.Context, string, *commitbridge.FileOptions) (*commitbridge.File, error)
}

func write(t *testing.T, in creator, path, content string, options *commitbridge.FileOptions) {
	t.Helper()
	file, err := in.Create(t.Context(), path, options)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := file.Write([]byte(content)); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
}

func commit(t *testing.T, job *commitbridge.Job) commitbridge.Published {
	t.Helper()
	published, err := job.Commit(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return published
}

// TestExample: 100 files of four processes, one of which is killed in the middle.
func TestExample(t *testing.T) {
	program := filepath.Join(t.TempDir(), "processes")
	if said, err := exec.Command("go", "build", "-o", program, "./examples/processes").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	for end, wanted := range map[string]int{"commit": 100, "abort": 0} {
		t.Run(end, func(t *testing.T) {
			key, destination := folder(t)
			// The second run meets an existing table.
			for range 2 {
				command := exec.Command(program, "-kill", fmt.Sprintf("-abort=%t", end == "abort"), destination)
				said, err := command.CombinedOutput()
				if err != nil || !strings.Contains(string(said), "retrying task 5: signal: killed") {
					t.Fatalf("%v\n%s", err, said)
				}
			}
			files := map[string]string{}
			for number := range wanted {
				files[fmt.Sprintf("part-%05d.csv", number)] = rows(number)
			}
			expectObjects(t, key, files)
		})
	}
}

func TestFilesOfAllSizes(t *testing.T) {
	key, destination := folder(t)
	job := begin(t, destination, nil)
	files := map[string]string{"empty": "", "small": "a", "day=1/é file+": strings.Repeat("medium", 10_000), "large": large}
	for path, content := range files {
		write(t, job, path, content, nil)
	}
	write(t, job, "equal parts", large, &commitbridge.FileOptions{PartBytes: 5 << 20, ContentType: "text/plain"})
	files["equal parts"] = large
	if published := commit(t, job); published.Files != 5 || published.Tasks != 1 {
		t.Errorf("published %+v", published)
	}
	if again := commit(t, job); again.Files != 5 {
		t.Errorf("published %+v at the second commit", again)
	}
	if err := job.Abort(); err != nil {
		t.Errorf("an abort after the commit: %v", err)
	}
	expectObjects(t, key, files)
}

// TestReceipts: a run whose receipt the job was not given is left out, though it is committed.
func TestReceipts(t *testing.T) {
	key, destination := folder(t)
	job := begin(t, destination, &commitbridge.JobOptions{Daemon: commitbridge.Daemon{Endpoints: os.Getenv("TEST_SOCKET")}})
	for run := range 3 {
		// As the Python package writes it.
		text := fmt.Sprintf(`{"daemon": {"endpoints": %q, "token_file": null, "tls": false, "ca_file": null}, "token": %q,
			"destination": %q, "name": "m-000007"}`, os.Getenv("TEST_SOCKET"), job.Token, destination)
		var task commitbridge.Task
		if err := json.Unmarshal([]byte(text), &task); err != nil {
			t.Fatal(err)
		}
		if task != job.Task(7) {
			t.Fatalf("%+v is not %+v", task, job.Task(7))
		}
		attempt, err := task.Begin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		write(t, attempt, fmt.Sprintf("run %d", run), "rows", nil)
		receipt, err := attempt.Commit(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if run == 1 {
			err = job.Add(receipt)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := begin(t, destination, nil).Add(commitbridge.Receipt{Token: job.Token}); err == nil {
		t.Error("a job takes a receipt of another")
	}
	commit(t, job)
	expectObjects(t, key, map[string]string{"run 1": "rows"})
}

func TestPartsThatTheStoreRefusesAtFirst(t *testing.T) {
	for _, trouble := range []string{"status=503&code=SlowDown", "status=403&code=AccessDenied", "status=400&code=ExpiredToken"} {
		t.Run(trouble[7:10], func(t *testing.T) {
			key, destination := folder(t)
			lake(t, "refuse/"+key+"/file?"+trouble)
			job := begin(t, destination, nil)
			write(t, job, "file", large, nil)
			commit(t, job)
			expectObjects(t, key, map[string]string{"file": large})
		})
	}
}

func TestSixteenPartsOfALargeFileAreInFlight(t *testing.T) {
	key, destination := folder(t)
	lake(t, "watch/"+key+"/file?parts=16")
	expectPeak(t, key, destination, 145<<20, "parts: 16, MiB: 128")
}

func TestPartsThatWereThrottledOnceAreRetriedTogether(t *testing.T) {
	key, destination := folder(t)
	lake(t, "throttle/"+key+"/file?parts=4&times=1")
	lake(t, "watch/"+key+"/file?parts=4")
	expectPeak(t, key, destination, 32<<20, "parts: 4, MiB: 32")
}

func TestPartsThatKeepFailingAreRetriedOneAtATime(t *testing.T) {
	key, destination := folder(t)
	lake(t, "throttle/"+key+"/file?parts=4&times=3")
	lake(t, "watch/"+key+"/file?parts=1")
	expectPeak(t, key, destination, 32<<20, "parts: 1, MiB: 8")
}

func expectPeak(t *testing.T, key, destination string, bytes int, wanted string) {
	t.Helper()
	// The period does not divide a part, so that parts in the wrong order would be noticed.
	content := strings.Repeat("0123456", bytes/7+1)[:bytes]
	job := begin(t, destination, nil)
	write(t, job, "file", content, nil)
	commit(t, job)
	if peak := lake(t, "peak/"+key+"/file"); peak != wanted {
		t.Errorf("the most in flight were %q, not %q", peak, wanted)
	}
	expectObjects(t, key, map[string]string{"file": content})
}

func TestPartThatTheStoreRefusesForGood(t *testing.T) {
	key, destination := folder(t)
	lake(t, "refuse/"+key+"/file?status=400&code=EntityTooSmall")
	job := begin(t, destination, nil)
	file, err := job.Create(t.Context(), "file", nil)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = file.Write([]byte(large))
	err = file.Close()
	if err == nil || !strings.Contains(err.Error(), "EntityTooSmall") || strings.Contains(err.Error(), "X-Amz") {
		t.Errorf("the error is %v", err)
	}
	if _, err := job.Commit(t.Context()); err == nil {
		t.Error("the job was committed without the file")
	}
	if err := job.Abort(); err != nil {
		t.Error(err)
	}
	expectObjects(t, key, nil)
}

func TestDaemonThatIsKilledAndComesBack(t *testing.T) {
	key, destination := folder(t)
	job := begin(t, destination, nil)
	file, err := job.Create(t.Context(), "file", nil)
	if err != nil {
		t.Fatal(err)
	}
	half := len(large) / 2
	if _, err := io.WriteString(file, large[:half]); err != nil {
		t.Fatal(err)
	}
	restarted := make(chan string)
	go func() { restarted <- lake(t, "restart") }()
	if _, err := io.WriteString(file, large[half:]); err != nil {
		t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		t.Fatal(err)
	}
	write(t, job, "inline", "rows", nil)
	commit(t, job)
	<-restarted
	expectObjects(t, key, map[string]string{"file": large, "inline": "rows"})
}

func TestFilesThatNobodyClosed(t *testing.T) {
	key, destination := folder(t)
	job := begin(t, destination, nil)
	write(t, job, "whole", "rows", nil)
	half, err := job.Create(t.Context(), "half", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := half.Write([]byte(large)); err != nil {
		t.Fatal(err)
	}
	if _, err := job.Commit(t.Context()); err == nil || !strings.Contains(err.Error(), "half is still open") {
		t.Errorf("the commit says %v", err)
	}
	half.Discard()
	commit(t, job)
	expectObjects(t, key, map[string]string{"whole": "rows"})
}

func TestErrors(t *testing.T) {
	key, destination := folder(t)
	job := begin(t, destination, nil)
	write(t, job, "file", "rows", nil)
	commit(t, job)
	_, err := job.Create(t.Context(), "../file", nil)
	if err == nil {
		t.Error("a path may leave the destination")
	}
	refused := begin(t, destination, &commitbridge.JobOptions{ConflictMode: commitbridge.ConflictFail})
	_, err = refused.Commit(t.Context())
	if commitbridge.ReasonOf(err) != "DESTINATION_EXISTS" || !strings.Contains(err.Error(), "options.conflict_mode") {
		t.Errorf("the error is %v", err)
	}
	expectObjects(t, key, map[string]string{"file": "rows"})

	t.Setenv("COMMITBRIDGE_AUTH_TOKEN_FILE", "")
	_, err = commitbridge.Begin(t.Context(), destination, nil)
	if commitbridge.ReasonOf(err) != "UNAUTHENTICATED" {
		t.Errorf("without a token: %v", err)
	}
	t.Setenv("COMMITBRIDGE_ENDPOINTS", "unix://"+filepath.Join(t.TempDir(), "nobody.sock"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := commitbridge.Begin(ctx, destination, nil); err == nil || !strings.Contains(err.Error(), "COMMITBRIDGE_ENDPOINTS") {
		t.Errorf("without a daemon: %v", err)
	}
}

// TestStreamed writes below a root whose parts go through the daemon.
func TestStreamed(t *testing.T) {
	job := begin(t, "s3://lake/streamed/go", nil)
	write(t, job, "large", large, nil)
	commit(t, job)
	expectObjects(t, "streamed/go", map[string]string{"large": large})
}

func TestManifest(t *testing.T) {
	key, destination := folder(t)
	job := begin(t, destination, &commitbridge.JobOptions{PublishManifest: true})
	write(t, job, "a", "rows", nil)
	commit(t, job)
	if named := lake(t, "object/"+key+"/_symlink_format_manifest/manifest"); named != destination+"/a\n" {
		t.Errorf("the manifest names %q", named)
	}
}
