package commitbridge

import (
	"slices"

	v1 "commitbridge.io/commitbridge/v1"
)

// NamedPartitions is the value of JobOptions.ReplacePartitions. It is not a slice, because a nil slice would look like
// no option, and an overwrite would then replace the whole table.
type NamedPartitions struct{ directories []string }

// Partitions names directories below a job's destination, such as day=1. Without any, Begin fails.
func Partitions(directories ...string) *NamedPartitions {
	return &NamedPartitions{slices.Clone(directories)}
}

func (p *NamedPartitions) addTo(options *v1.JobOptions) {
	if p == nil {
		return
	}
	if options.GetConflictMode() == v1.ConflictMode_CONFLICT_MODE_UNSPECIFIED {
		options.ConflictMode = ConflictReplace
	}
	options.ConflictScope = v1.ConflictScope_CONFLICT_SCOPE_NAMED_PARTITIONS
	options.ReplacePartitions = p.directories
}
