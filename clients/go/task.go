package commitbridge

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"math"
	mathrand "math/rand/v2"
	"slices"
	"sync"

	v1 "commitbridge.io/commitbridge/v1"
)

// Task identifies a part of a job's work. It can be sent to other processes as JSON, and may run many times.
type Task struct {
	Daemon      Daemon `json:"daemon"`
	Token       string `json:"token"` // the job's token
	Destination string `json:"destination"`
	Name        string `json:"name"`
}

// Receipt identifies a committed attempt of a task. It can be sent back to the job's process as JSON.
type Receipt struct {
	Token         string `json:"token"` // the job's token
	Task          string `json:"task"`
	AttemptNumber int32  `json:"attempt_number"`
	AttemptID     string `json:"attempt_id"`
	Files         int64  `json:"files"`
	Bytes         int64  `json:"bytes"`
}

// Begin starts an attempt of the task. Its files are kept separate from those of other attempts.
func (t Task) Begin(ctx context.Context) (*Attempt, error) {
	connection, err := t.Daemon.connect()
	if err != nil {
		return nil, err
	}
	client := &attemptClient{
		connection: connection,
		jobs:       v1.NewJobServiceClient(connection),
		uploads:    v1.NewUploadServiceClient(connection),
		job:        &v1.JobRef{Tokens: []string{t.Token}, Destination: t.Destination},
		// The number can be random. The daemon uses it to choose between attempts only if CommitJob does not name the
		// winners, and this client always names them.
		attempt: &v1.TaskAttemptRef{Task: t.Name, AttemptNumber: mathrand.Int32N(math.MaxInt32), AttemptId: rand.Text()},
	}
	limits, err := client.jobs.SetupTask(ctx, &v1.SetupTaskRequest{Job: client.job, Attempt: client.attempt})
	if err != nil {
		return nil, err
	}
	client.partChecksum = limits.GetPartChecksum()
	return &Attempt{
		client: client, task: t, maxInline: limits.GetMaxInlineBytes(), inlineLeft: limits.GetMaxInlineBytesPerAttempt(),
	}, nil
}

// Attempt is one run of a task, with the files that it writes. It is safe for concurrent use.
type Attempt struct {
	client    *attemptClient
	task      Task
	maxInline int64

	mutex      sync.Mutex
	inlineLeft int64
	files      []*File
	receipt    *Receipt
	aborted    bool
}

// Create opens a file for writing. The path is relative to the job's destination. If ctx ends before the file is
// closed, the file fails. If options is nil, the defaults apply.
func (a *Attempt) Create(ctx context.Context, path string, options *FileOptions) (*File, error) {
	if !fs.ValidPath(path) || path == "." {
		return nil, fmt.Errorf("%q is not a file path below %s: use a path such as day=1/part-0.parquet", path, a.task.Destination)
	}
	if options == nil {
		options = &FileOptions{}
	}
	file := &File{attempt: a, uri: a.task.Destination + "/" + path, options: *options}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.receipt != nil || a.aborted {
		return nil, fmt.Errorf("cannot create %s, because its task attempt has ended: begin a new attempt", file.uri)
	}
	if slices.ContainsFunc(a.files, func(other *File) bool { return other.uri == file.uri }) {
		return nil, fmt.Errorf("cannot create %s, because this attempt has already created it: discard that file first", file.uri)
	}
	file.ctx, file.cancel = context.WithCancel(ctx)
	a.files = append(a.files, file)
	return file, nil
}

// Commit records the attempt's files, which must all be closed. They become visible only when the job commits with the
// returned receipt. Calling Commit again returns the same receipt.
func (a *Attempt) Commit(ctx context.Context) (Receipt, error) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.receipt != nil {
		return *a.receipt, nil
	}
	if a.aborted {
		return Receipt{}, errors.New("cannot commit an aborted attempt: begin a new attempt")
	}
	var closed []*v1.ClosedFile
	for _, file := range a.files {
		if file.err != nil {
			return Receipt{}, file.err
		}
		if file.content == nil {
			return Receipt{}, fmt.Errorf("%s is still open: close or discard it before the commit", file.uri)
		}
		closed = append(closed, file.content)
	}
	answer, err := a.client.commit(ctx, closed)
	if err != nil {
		return Receipt{}, err
	}
	attempt := a.client.attempt
	a.receipt = &Receipt{
		Token: a.task.Token, Task: a.task.Name, AttemptNumber: attempt.GetAttemptNumber(), AttemptID: attempt.GetAttemptId(),
		Files: answer.GetFiles(), Bytes: answer.GetBytes(),
	}
	return *a.receipt, nil
}

// Abort discards all files of the attempt. It does nothing after a successful Commit, so it can be deferred. If the
// daemon is unreachable, it cleans up when the job ends.
func (a *Attempt) Abort() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.receipt != nil || a.aborted {
		return
	}
	a.aborted = true
	var pending []*v1.PendingFile
	for _, file := range a.files {
		if upload := file.stop(); upload != nil {
			pending = append(pending, upload)
		}
	}
	a.files = nil
	_ = a.client.abort(context.Background(), pending)
}

// takeInline reserves space for a file that is sent with CommitTask instead of being uploaded. It reports whether the
// file fits.
func (a *Attempt) takeInline(bytes int64) bool {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if bytes > min(a.maxInline, a.inlineLeft) {
		return false
	}
	a.inlineLeft -= bytes
	return true
}

// discard removes a file from the attempt and aborts its upload. If that call fails, the upload is aborted when the job
// ends.
func (a *Attempt) discard(file *File) {
	a.mutex.Lock()
	a.files = slices.DeleteFunc(a.files, func(other *File) bool { return other == file })
	a.mutex.Unlock()
	pending := file.stop()
	if pending == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), abortPatience)
	defer cancel()
	_, _ = a.client.uploads.AbortFile(ctx, &v1.AbortFileRequest{Job: a.client.job, Attempt: a.client.attempt, File: pending})
}
