package commitbridge

import (
	"errors"
	"fmt"
)

// Outcome says whether a job is published.
type Outcome int32

const (
	// OutcomeNotPublished means that no file of the job is visible, and that no commit is in progress.
	OutcomeNotPublished Outcome = iota
	// OutcomePublished means that the job is published, or another run with its idempotency key. This is final.
	OutcomePublished
	// OutcomeUnknown means that a commit has begun and has no result, so any of the job's files may be visible. Call
	// Commit again or Abort to find out.
	OutcomeUnknown
)

func (o Outcome) String() string {
	switch o {
	case OutcomeNotPublished:
		return "not published"
	case OutcomePublished:
		return "published"
	}
	return "unknown"
}

// Outcome returns what the calls so far have shown. It does not block.
func (j *Job) Outcome() Outcome { return Outcome(j.outcome.Load()) }

// learn records an outcome. The caller holds the job's mutex.
func (j *Job) learn(outcome Outcome) {
	if j.Outcome() != OutcomePublished {
		j.outcome.Store(int32(outcome))
	}
}

// explain learns from an error of CommitJob or AbortJob, and adds the outcome to its message. The error keeps its type,
// its reason and its cause.
func (j *Job) explain(err error) error {
	var failed *Error
	if !errors.As(err, &failed) {
		return err
	}
	switch failed.Reason {
	case "DESTINATION_EXISTS", "DUPLICATE_KEY", "JOB_ABORTED", "KEY_IN_DOUBT", "PATH_OUTSIDE_DESTINATION",
		"WINNER_NOT_COMMITTED":
		j.learn(OutcomeNotPublished)
	case "TABLE_DAMAGED":
		j.learn(OutcomeUnknown)
	}
	text := fmt.Sprintf("job %s is %s", j.Token, j.Outcome())
	if j.Outcome() == OutcomeUnknown {
		text = fmt.Sprintf("it is unknown whether job %s is published: call Commit again, or check with `commitbridge jobs show`", j.Token)
	}
	return &Error{Reason: failed.Reason, text: failed.text + "; " + text, cause: failed.cause}
}
