package commitbridge

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	v1 "commitbridge.io/commitbridge/v1"
)

const (
	// A daemon drops the fields that it does not know, so it must have at least this version.
	protocolVersion = 4
	// ownTask is the task for the files that the job's own process writes.
	ownTask = "d-000000"
	// firstPatience limits a job's first call, so that a wrong address fails quickly.
	firstPatience = 10 * time.Second
)

var errSealed = errors.New(
	"the job has been committed or aborted, and takes no more output: commit once after the last write, or begin a new job for each batch")

// ConflictMode says what a commit does with existing data in the destination.
type ConflictMode = v1.ConflictMode

// ConflictScope says which directories the ConflictMode applies to.
type ConflictScope = v1.ConflictScope

const (
	// ConflictAppend keeps existing data, except for files with the same names. It is the default.
	ConflictAppend = v1.ConflictMode_CONFLICT_MODE_APPEND
	// ConflictFail refuses to commit if there is existing data.
	ConflictFail = v1.ConflictMode_CONFLICT_MODE_FAIL
	// ConflictReplace deletes existing data after the new files are visible.
	ConflictReplace = v1.ConflictMode_CONFLICT_MODE_REPLACE

	// ScopeDestination is the whole destination. It is the default.
	ScopeDestination = v1.ConflictScope_CONFLICT_SCOPE_DESTINATION
	// ScopePartitions is the directories that the job writes files into.
	ScopePartitions = v1.ConflictScope_CONFLICT_SCOPE_PARTITIONS
)

// JobOptions are the settings of a job. They cannot change after Begin.
type JobOptions struct {
	ConflictMode  ConflictMode
	ConflictScope ConflictScope
	// NoSuccessMarker omits the object _SUCCESS, which is otherwise written after the last file.
	NoSuccessMarker bool
	// PublishManifest makes the commit replace the destination's manifests. Readers that use a manifest see either the old
	// files or the new ones, never a mix.
	PublishManifest bool
	// Description is free text that is shown to operators who inspect the job.
	Description string
	// Daemon is the daemon to use. The default is DaemonFromEnvironment().
	Daemon Daemon
	// JSONSuccessMarker puts a summary of the job into _SUCCESS. By default it is empty, because Polars skips only
	// empty files.
	JSONSuccessMarker bool
	// Attributes are the headers, tags and user metadata of every file.
	Attributes *ObjectAttributes
	// ReplacePartitions makes the job an overwrite of exactly these directories, also of those that get no file. A data
	// file outside them fails the job.
	ReplacePartitions *NamedPartitions
}

// Published counts the files, bytes and tasks that a commit published. See also Job.Changes.
type Published struct{ Files, Bytes, Tasks int64 }

// Job is a set of files that all appear when it is committed, or not at all. It is safe for concurrent use. A Job
// cannot be sent to another process, but its tasks can.
type Job struct {
	// Token is the job's ID in the daemon's logs and commands.
	Token string

	daemon   Daemon
	jobs     v1.JobServiceClient
	ref      *v1.JobRef
	outcome  atomic.Int32
	repeated atomic.Bool
	changes  atomic.Pointer[v1.FileChanges]

	mutex    sync.Mutex
	own      *Attempt
	receipts map[string]Receipt
	// tasks has the name of each task that Task has returned, and whether it is skipped.
	tasks map[string]bool
	// sealed means that the daemon may have decided the job, so later output would be ignored.
	sealed    bool
	committed bool
}

// Begin starts a job that writes into a directory, such as s3://bucket/table. If options is nil, the defaults apply.
func Begin(ctx context.Context, destination string, options *JobOptions) (*Job, error) {
	return setUp(ctx, destination, nil, options)
}

func setUp(ctx context.Context, destination string, key *string, options *JobOptions) (*Job, error) {
	if options == nil {
		options = &JobOptions{}
	}
	daemon := options.Daemon
	if daemon == (Daemon{}) {
		daemon = DaemonFromEnvironment()
	}
	connection, err := daemon.connect()
	if err != nil {
		return nil, err
	}
	token := "go-" + rand.Text()
	job := &Job{
		Token:    token,
		daemon:   daemon,
		jobs:     v1.NewJobServiceClient(connection),
		ref:      &v1.JobRef{Tokens: []string{token}, Destination: strings.TrimRight(destination, "/")},
		receipts: map[string]Receipt{},
		tasks:    map[string]bool{},
	}
	if err := checkDaemon(ctx, v1.NewAdminServiceClient(connection), job.ref.GetDestination()); err != nil {
		return nil, err
	}
	request := &v1.SetupJobRequest{
		Job:     job.ref,
		SetupId: rand.Text(),
		Options: &v1.JobOptions{
			ConflictMode:       options.ConflictMode,
			ConflictScope:      options.ConflictScope,
			SkipSuccessMarker:  options.NoSuccessMarker,
			EmptySuccessMarker: !options.JSONSuccessMarker,
			PublishManifest:    options.PublishManifest,
		},
		Description:     options.Description,
		ProtocolVersion: protocolVersion,
	}
	options.Attributes.addTo(request)
	options.ReplacePartitions.addTo(request.GetOptions())
	request.Options.IdempotencyKey = key
	answer, err := job.jobs.SetupJob(ctx, request)
	if err != nil {
		return nil, err
	}
	job.warn(ctx, answer.GetWarnings())
	if answer.GetAlreadyCommitted() {
		job.markRepeated(ctx, answer.GetCommittedBy())
	}
	return job, nil
}

func checkDaemon(ctx context.Context, admin v1.AdminServiceClient, destination string) error {
	ctx, cancel := context.WithTimeout(ctx, firstPatience)
	defer cancel()
	info, err := admin.GetServerInfo(ctx, &v1.GetServerInfoRequest{Destination: destination})
	if err != nil {
		return err
	}
	if info.GetMaxProtocolVersion() < protocolVersion {
		return &Error{Reason: "UNSUPPORTED", text: fmt.Sprintf(
			"cannot use the daemon %s, because it is older than this package: upgrade the daemons first", info.GetVersion())}
	}
	return nil
}

// Create opens a file that this process writes; see Attempt.Create.
func (j *Job) Create(ctx context.Context, path string, options *FileOptions) (*File, error) {
	own, err := j.ownAttempt(ctx)
	if err != nil {
		return nil, err
	}
	return own.Create(ctx, path, options)
}

// ownAttempt returns the attempt for the job's own files, and begins it on first use.
func (j *Job) ownAttempt(ctx context.Context) (_ *Attempt, err error) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if j.sealed {
		return nil, errSealed
	}
	if j.own == nil {
		j.own, err = j.named(ownTask).Begin(ctx)
	}
	return j.own, err
}

// Task returns a task that another process can run. Pass the task's receipt to Add.
func (j *Job) Task(number uint32) Task {
	name := fmt.Sprintf("m-%06d", number)
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if _, isNamed := j.tasks[name]; !isNamed {
		j.tasks[name] = false
	}
	return j.named(name)
}

// Skip allows the job to commit without a receipt of this task.
func (j *Job) Skip(task Task) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	j.tasks[task.Name] = true
}

func (j *Job) named(task string) Task {
	return Task{Daemon: j.daemon, Token: j.Token, Destination: j.ref.GetDestination(), Name: task}
}

// Add includes a task's output in the commit. Output without a receipt is never published. If several receipts of one
// task are added, the last one is used.
func (j *Job) Add(receipt Receipt) error {
	if receipt.Token != j.Token {
		return fmt.Errorf("cannot add a receipt of job %q to job %s", receipt.Token, j.Token)
	}
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if j.sealed && j.receipts[receipt.Task] != receipt {
		return errSealed
	}
	j.receipts[receipt.Task] = receipt
	return nil
}

// Commit publishes the job's own files and those of the receipts passed to Add, and returns when all are visible. After
// an error it may be called again, and continues where it stopped. A job publishes once, and accepts no more output
// after that.
//
// If ctx ends, the daemon may still publish the job. After any error, Outcome says what is known.
func (j *Job) Commit(ctx context.Context) (Published, error) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if j.AlreadyCommitted() {
		j.discardRepeated(ctx)
		return Published{}, nil
	}
	if !j.sealed {
		if err := j.checkReceipts(ctx); err != nil {
			return Published{}, err
		}
	}
	receipts := slices.Collect(maps.Values(j.receipts))
	if j.own != nil {
		receipt, err := j.own.Commit(ctx)
		if err != nil {
			return Published{}, err
		}
		receipts = append(receipts, receipt)
	}
	winners := &v1.ExactWinners{}
	for _, receipt := range receipts {
		winners.Attempts = append(winners.Attempts, &v1.TaskAttemptRef{
			Task: receipt.Task, AttemptNumber: receipt.AttemptNumber, AttemptId: receipt.AttemptID,
		})
	}
	j.learn(OutcomeUnknown)
	answer, err := j.jobs.CommitJob(ctx, &v1.CommitJobRequest{Job: j.ref, ExactWinners: winners})
	j.sealed = ReasonOf(err) != "WINNER_NOT_COMMITTED" // Only that error shows that nothing was decided.
	if err != nil {
		return Published{}, j.explain(err)
	}
	j.committed = true
	j.changes.Store(answer.GetChanges())
	j.learn(OutcomePublished)
	if answer.GetAlreadyCommitted() {
		j.markRepeated(ctx, answer.GetCommittedBy())
	}
	j.warn(ctx, answer.GetWarnings())
	return Published{Files: answer.GetFiles(), Bytes: answer.GetBytes(), Tasks: answer.GetTasks()}, nil
}

func (j *Job) warn(ctx context.Context, warnings []string) {
	for _, warning := range warnings {
		slog.WarnContext(ctx, warning, "job", j.Token)
	}
}

// Abort ends the job without publishing anything. It does nothing after a successful Commit, so it can be deferred. If
// a Commit published the job but its response was lost, the output is kept and Abort returns an error that says so.
// A commit that replaces files cannot be aborted. The error then has the reason OVERWROTE_OBJECTS, and Commit finishes it.
func (j *Job) Abort() error {
	if own := j.attemptSoFar(); own != nil {
		own.Abort()
	}
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if j.committed {
		return nil
	}
	j.sealed = true
	answer, err := j.jobs.AbortJob(context.Background(), &v1.AbortJobRequest{Job: j.ref, Reason: "aborted by its program"})
	if err != nil {
		return j.explain(err)
	}
	if answer.GetPublished() {
		j.learn(OutcomePublished)
		return errors.New("cannot abort the job, because it is already published: its output is kept")
	}
	j.learn(OutcomeNotPublished)
	return nil
}

func (j *Job) attemptSoFar() *Attempt {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	return j.own
}
