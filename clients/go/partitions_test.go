package commitbridge_test

import (
	"testing"

	"commitbridge.io/commitbridge"
)

func TestNamedPartitions(t *testing.T) {
	key, destination := folder(t)
	old := begin(t, destination, nil)
	for _, day := range []string{"day=1", "day=2", "day=3"} {
		write(t, old, day+"/old", "old", nil)
	}
	commit(t, old)

	var none []string
	options := &commitbridge.JobOptions{ReplacePartitions: commitbridge.Partitions(none...)}
	if _, err := commitbridge.Begin(t.Context(), destination, options); commitbridge.ReasonOf(err) != "INVALID_FIELD" {
		t.Error(err)
	}

	options.ReplacePartitions = commitbridge.Partitions("day=1", "day=2")
	outside := begin(t, destination, options)
	write(t, outside, "day=3/new", "new", nil)
	if _, err := outside.Commit(t.Context()); commitbridge.ReasonOf(err) != "PATH_OUTSIDE_DESTINATION" {
		t.Error(err)
	}
	expectOutcome(t, outside, commitbridge.OutcomeNotPublished)
	if err := outside.Abort(); err != nil {
		t.Error(err)
	}

	job := begin(t, destination, options)
	write(t, job, "day=1/new", "new", nil)
	commit(t, job)
	expectObjects(t, key, map[string]string{"day=1/new": "new", "day=3/old": "old"})
}
