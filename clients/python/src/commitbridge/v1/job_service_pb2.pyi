from commitbridge.v1 import common_pb2 as _common_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ConflictMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    CONFLICT_MODE_UNSPECIFIED: _ClassVar[ConflictMode]
    CONFLICT_MODE_APPEND: _ClassVar[ConflictMode]
    CONFLICT_MODE_FAIL: _ClassVar[ConflictMode]
    CONFLICT_MODE_REPLACE: _ClassVar[ConflictMode]

class ConflictScope(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    CONFLICT_SCOPE_UNSPECIFIED: _ClassVar[ConflictScope]
    CONFLICT_SCOPE_DESTINATION: _ClassVar[ConflictScope]
    CONFLICT_SCOPE_PARTITIONS: _ClassVar[ConflictScope]
    CONFLICT_SCOPE_PATHS: _ClassVar[ConflictScope]
    CONFLICT_SCOPE_NAMED_PARTITIONS: _ClassVar[ConflictScope]

class TaskRecords(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    TASK_RECORDS_UNSPECIFIED: _ClassVar[TaskRecords]
    TASK_RECORDS_CLIENT: _ClassVar[TaskRecords]
    TASK_RECORDS_DRIVER: _ClassVar[TaskRecords]

class ReadExtent(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    READ_EXTENT_UNSPECIFIED: _ClassVar[ReadExtent]
    READ_EXTENT_NAMED_FILES: _ClassVar[ReadExtent]
    READ_EXTENT_DIRECTORY: _ClassVar[ReadExtent]
    READ_EXTENT_TREE: _ClassVar[ReadExtent]

class AbortScope(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ABORT_SCOPE_UNSPECIFIED: _ClassVar[AbortScope]
    ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS: _ClassVar[AbortScope]
    ABORT_SCOPE_EARLIER_ATTEMPTS: _ClassVar[AbortScope]

class CommitStep(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    COMMIT_STEP_UNSPECIFIED: _ClassVar[CommitStep]
    COMMIT_STEP_READING_TASKS: _ClassVar[CommitStep]
    COMMIT_STEP_WAITING: _ClassVar[CommitStep]
    COMMIT_STEP_PLANNING: _ClassVar[CommitStep]
    COMMIT_STEP_PUBLISHING: _ClassVar[CommitStep]
    COMMIT_STEP_DELETING: _ClassVar[CommitStep]
    COMMIT_STEP_FINISHING: _ClassVar[CommitStep]
    COMMIT_STEP_ROLLING_BACK: _ClassVar[CommitStep]
CONFLICT_MODE_UNSPECIFIED: ConflictMode
CONFLICT_MODE_APPEND: ConflictMode
CONFLICT_MODE_FAIL: ConflictMode
CONFLICT_MODE_REPLACE: ConflictMode
CONFLICT_SCOPE_UNSPECIFIED: ConflictScope
CONFLICT_SCOPE_DESTINATION: ConflictScope
CONFLICT_SCOPE_PARTITIONS: ConflictScope
CONFLICT_SCOPE_PATHS: ConflictScope
CONFLICT_SCOPE_NAMED_PARTITIONS: ConflictScope
TASK_RECORDS_UNSPECIFIED: TaskRecords
TASK_RECORDS_CLIENT: TaskRecords
TASK_RECORDS_DRIVER: TaskRecords
READ_EXTENT_UNSPECIFIED: ReadExtent
READ_EXTENT_NAMED_FILES: ReadExtent
READ_EXTENT_DIRECTORY: ReadExtent
READ_EXTENT_TREE: ReadExtent
ABORT_SCOPE_UNSPECIFIED: AbortScope
ABORT_SCOPE_THIS_AND_EARLIER_ATTEMPTS: AbortScope
ABORT_SCOPE_EARLIER_ATTEMPTS: AbortScope
COMMIT_STEP_UNSPECIFIED: CommitStep
COMMIT_STEP_READING_TASKS: CommitStep
COMMIT_STEP_WAITING: CommitStep
COMMIT_STEP_PLANNING: CommitStep
COMMIT_STEP_PUBLISHING: CommitStep
COMMIT_STEP_DELETING: CommitStep
COMMIT_STEP_FINISHING: CommitStep
COMMIT_STEP_ROLLING_BACK: CommitStep

class JobOptions(_message.Message):
    __slots__ = ("conflict_mode", "conflict_scope", "skip_success_marker", "conflict_paths", "allow_other_locations", "task_records", "publish_manifest", "replace_hidden", "create_destination", "empty_success_marker", "object_attributes", "single_file", "idempotency_key", "protection", "replace_partitions", "keep_partition_directories", "refuse_emptied_partitions")
    CONFLICT_MODE_FIELD_NUMBER: _ClassVar[int]
    CONFLICT_SCOPE_FIELD_NUMBER: _ClassVar[int]
    SKIP_SUCCESS_MARKER_FIELD_NUMBER: _ClassVar[int]
    CONFLICT_PATHS_FIELD_NUMBER: _ClassVar[int]
    ALLOW_OTHER_LOCATIONS_FIELD_NUMBER: _ClassVar[int]
    TASK_RECORDS_FIELD_NUMBER: _ClassVar[int]
    PUBLISH_MANIFEST_FIELD_NUMBER: _ClassVar[int]
    REPLACE_HIDDEN_FIELD_NUMBER: _ClassVar[int]
    CREATE_DESTINATION_FIELD_NUMBER: _ClassVar[int]
    EMPTY_SUCCESS_MARKER_FIELD_NUMBER: _ClassVar[int]
    OBJECT_ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    SINGLE_FILE_FIELD_NUMBER: _ClassVar[int]
    IDEMPOTENCY_KEY_FIELD_NUMBER: _ClassVar[int]
    PROTECTION_FIELD_NUMBER: _ClassVar[int]
    REPLACE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    KEEP_PARTITION_DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    REFUSE_EMPTIED_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    conflict_mode: ConflictMode
    conflict_scope: ConflictScope
    skip_success_marker: bool
    conflict_paths: _containers.RepeatedScalarFieldContainer[str]
    allow_other_locations: bool
    task_records: TaskRecords
    publish_manifest: bool
    replace_hidden: bool
    create_destination: bool
    empty_success_marker: bool
    object_attributes: ObjectAttributes
    single_file: bool
    idempotency_key: str
    protection: Protection
    replace_partitions: _containers.RepeatedScalarFieldContainer[str]
    keep_partition_directories: bool
    refuse_emptied_partitions: bool
    def __init__(self, conflict_mode: _Optional[_Union[ConflictMode, str]] = ..., conflict_scope: _Optional[_Union[ConflictScope, str]] = ..., skip_success_marker: bool = ..., conflict_paths: _Optional[_Iterable[str]] = ..., allow_other_locations: bool = ..., task_records: _Optional[_Union[TaskRecords, str]] = ..., publish_manifest: bool = ..., replace_hidden: bool = ..., create_destination: bool = ..., empty_success_marker: bool = ..., object_attributes: _Optional[_Union[ObjectAttributes, _Mapping]] = ..., single_file: bool = ..., idempotency_key: _Optional[str] = ..., protection: _Optional[_Union[Protection, _Mapping]] = ..., replace_partitions: _Optional[_Iterable[str]] = ..., keep_partition_directories: bool = ..., refuse_emptied_partitions: bool = ...) -> None: ...

class Protection(_message.Message):
    __slots__ = ("encryption", "kms_key_id", "kms_context", "acl", "only_bucket", "also_buckets", "except_buckets")
    ENCRYPTION_FIELD_NUMBER: _ClassVar[int]
    KMS_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    KMS_CONTEXT_FIELD_NUMBER: _ClassVar[int]
    ACL_FIELD_NUMBER: _ClassVar[int]
    ONLY_BUCKET_FIELD_NUMBER: _ClassVar[int]
    ALSO_BUCKETS_FIELD_NUMBER: _ClassVar[int]
    EXCEPT_BUCKETS_FIELD_NUMBER: _ClassVar[int]
    encryption: str
    kms_key_id: str
    kms_context: str
    acl: str
    only_bucket: str
    also_buckets: _containers.RepeatedScalarFieldContainer[str]
    except_buckets: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, encryption: _Optional[str] = ..., kms_key_id: _Optional[str] = ..., kms_context: _Optional[str] = ..., acl: _Optional[str] = ..., only_bucket: _Optional[str] = ..., also_buckets: _Optional[_Iterable[str]] = ..., except_buckets: _Optional[_Iterable[str]] = ...) -> None: ...

class ObjectAttributes(_message.Message):
    __slots__ = ("content_type", "content_encoding", "cache_control", "tags", "metadata")
    CONTENT_TYPE_FIELD_NUMBER: _ClassVar[int]
    CONTENT_ENCODING_FIELD_NUMBER: _ClassVar[int]
    CACHE_CONTROL_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    content_type: str
    content_encoding: str
    cache_control: str
    tags: _containers.RepeatedCompositeFieldContainer[KeyValue]
    metadata: _containers.RepeatedCompositeFieldContainer[KeyValue]
    def __init__(self, content_type: _Optional[str] = ..., content_encoding: _Optional[str] = ..., cache_control: _Optional[str] = ..., tags: _Optional[_Iterable[_Union[KeyValue, _Mapping]]] = ..., metadata: _Optional[_Iterable[_Union[KeyValue, _Mapping]]] = ...) -> None: ...

class KeyValue(_message.Message):
    __slots__ = ("key", "value")
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    key: str
    value: str
    def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class ReadAge(_message.Message):
    __slots__ = ("millis", "consistent", "levels_above")
    MILLIS_FIELD_NUMBER: _ClassVar[int]
    CONSISTENT_FIELD_NUMBER: _ClassVar[int]
    LEVELS_ABOVE_FIELD_NUMBER: _ClassVar[int]
    millis: int
    consistent: bool
    levels_above: int
    def __init__(self, millis: _Optional[int] = ..., consistent: bool = ..., levels_above: _Optional[int] = ...) -> None: ...

class OwnDeletion(_message.Message):
    __slots__ = ("directory", "age_millis", "by_other_session")
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    AGE_MILLIS_FIELD_NUMBER: _ClassVar[int]
    BY_OTHER_SESSION_FIELD_NUMBER: _ClassVar[int]
    directory: str
    age_millis: int
    by_other_session: bool
    def __init__(self, directory: _Optional[str] = ..., age_millis: _Optional[int] = ..., by_other_session: bool = ...) -> None: ...

class SetupJobRequest(_message.Message):
    __slots__ = ("job", "setup_id", "options", "description", "protocol_version", "may_group_records", "read_age", "write_name", "own_deletions", "refuse_overlapping_runs", "destination_was_absent", "skipped_task_prefix", "allow_wide_overwrite", "replaces_blindly", "list_partitions")
    JOB_FIELD_NUMBER: _ClassVar[int]
    SETUP_ID_FIELD_NUMBER: _ClassVar[int]
    OPTIONS_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    PROTOCOL_VERSION_FIELD_NUMBER: _ClassVar[int]
    MAY_GROUP_RECORDS_FIELD_NUMBER: _ClassVar[int]
    READ_AGE_FIELD_NUMBER: _ClassVar[int]
    WRITE_NAME_FIELD_NUMBER: _ClassVar[int]
    OWN_DELETIONS_FIELD_NUMBER: _ClassVar[int]
    REFUSE_OVERLAPPING_RUNS_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_WAS_ABSENT_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_TASK_PREFIX_FIELD_NUMBER: _ClassVar[int]
    ALLOW_WIDE_OVERWRITE_FIELD_NUMBER: _ClassVar[int]
    REPLACES_BLINDLY_FIELD_NUMBER: _ClassVar[int]
    LIST_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    setup_id: str
    options: JobOptions
    description: str
    protocol_version: int
    may_group_records: bool
    read_age: ReadAge
    write_name: str
    own_deletions: _containers.RepeatedCompositeFieldContainer[OwnDeletion]
    refuse_overlapping_runs: bool
    destination_was_absent: bool
    skipped_task_prefix: str
    allow_wide_overwrite: bool
    replaces_blindly: bool
    list_partitions: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., setup_id: _Optional[str] = ..., options: _Optional[_Union[JobOptions, _Mapping]] = ..., description: _Optional[str] = ..., protocol_version: _Optional[int] = ..., may_group_records: bool = ..., read_age: _Optional[_Union[ReadAge, _Mapping]] = ..., write_name: _Optional[str] = ..., own_deletions: _Optional[_Iterable[_Union[OwnDeletion, _Mapping]]] = ..., refuse_overlapping_runs: bool = ..., destination_was_absent: bool = ..., skipped_task_prefix: _Optional[str] = ..., allow_wide_overwrite: bool = ..., replaces_blindly: bool = ..., list_partitions: bool = ...) -> None: ...

class SetupJobResponse(_message.Message):
    __slots__ = ("token", "warnings", "already_committed", "committed_by", "recovered_skipped_tasks", "published_partitions")
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    ALREADY_COMMITTED_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_BY_FIELD_NUMBER: _ClassVar[int]
    RECOVERED_SKIPPED_TASKS_FIELD_NUMBER: _ClassVar[int]
    PUBLISHED_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    token: str
    warnings: _containers.RepeatedScalarFieldContainer[str]
    already_committed: bool
    committed_by: str
    recovered_skipped_tasks: bool
    published_partitions: PublishedPartitions
    def __init__(self, token: _Optional[str] = ..., warnings: _Optional[_Iterable[str]] = ..., already_committed: bool = ..., committed_by: _Optional[str] = ..., recovered_skipped_tasks: bool = ..., published_partitions: _Optional[_Union[PublishedPartitions, _Mapping]] = ...) -> None: ...

class SetupTaskRequest(_message.Message):
    __slots__ = ("job", "attempt")
    JOB_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    attempt: _common_pb2.TaskAttemptRef
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., attempt: _Optional[_Union[_common_pb2.TaskAttemptRef, _Mapping]] = ...) -> None: ...

class SetupTaskResponse(_message.Message):
    __slots__ = ("token", "max_inline_bytes", "max_inline_bytes_per_attempt", "part_checksum")
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    MAX_INLINE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_INLINE_BYTES_PER_ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    PART_CHECKSUM_FIELD_NUMBER: _ClassVar[int]
    token: str
    max_inline_bytes: int
    max_inline_bytes_per_attempt: int
    part_checksum: _common_pb2.ChecksumAlgorithm
    def __init__(self, token: _Optional[str] = ..., max_inline_bytes: _Optional[int] = ..., max_inline_bytes_per_attempt: _Optional[int] = ..., part_checksum: _Optional[_Union[_common_pb2.ChecksumAlgorithm, str]] = ...) -> None: ...

class NeedsTaskCommitRequest(_message.Message):
    __slots__ = ("job", "attempt", "may_defer_record")
    JOB_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    MAY_DEFER_RECORD_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    attempt: _common_pb2.TaskAttemptRef
    may_defer_record: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., attempt: _Optional[_Union[_common_pb2.TaskAttemptRef, _Mapping]] = ..., may_defer_record: bool = ...) -> None: ...

class NeedsTaskCommitResponse(_message.Message):
    __slots__ = ("needs_task_commit",)
    NEEDS_TASK_COMMIT_FIELD_NUMBER: _ClassVar[int]
    needs_task_commit: bool
    def __init__(self, needs_task_commit: bool = ...) -> None: ...

class CommitTaskRequest(_message.Message):
    __slots__ = ("header", "files")
    HEADER_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    header: CommitTaskHeader
    files: ClosedFiles
    def __init__(self, header: _Optional[_Union[CommitTaskHeader, _Mapping]] = ..., files: _Optional[_Union[ClosedFiles, _Mapping]] = ...) -> None: ...

class CommitTaskHeader(_message.Message):
    __slots__ = ("job", "attempt", "file_count", "winners_are_named")
    JOB_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    FILE_COUNT_FIELD_NUMBER: _ClassVar[int]
    WINNERS_ARE_NAMED_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    attempt: _common_pb2.TaskAttemptRef
    file_count: int
    winners_are_named: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., attempt: _Optional[_Union[_common_pb2.TaskAttemptRef, _Mapping]] = ..., file_count: _Optional[int] = ..., winners_are_named: bool = ...) -> None: ...

class ClosedFiles(_message.Message):
    __slots__ = ("files",)
    FILES_FIELD_NUMBER: _ClassVar[int]
    files: _containers.RepeatedCompositeFieldContainer[_common_pb2.ClosedFile]
    def __init__(self, files: _Optional[_Iterable[_Union[_common_pb2.ClosedFile, _Mapping]]] = ...) -> None: ...

class CommitTaskResponse(_message.Message):
    __slots__ = ("files", "bytes", "pendingset")
    FILES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    PENDINGSET_FIELD_NUMBER: _ClassVar[int]
    files: int
    bytes: int
    pendingset: bytes
    def __init__(self, files: _Optional[int] = ..., bytes: _Optional[int] = ..., pendingset: _Optional[bytes] = ...) -> None: ...

class AbortTaskRequest(_message.Message):
    __slots__ = ("job", "attempt", "files")
    JOB_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    attempt: _common_pb2.TaskAttemptRef
    files: _containers.RepeatedCompositeFieldContainer[_common_pb2.PendingFile]
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., attempt: _Optional[_Union[_common_pb2.TaskAttemptRef, _Mapping]] = ..., files: _Optional[_Iterable[_Union[_common_pb2.PendingFile, _Mapping]]] = ...) -> None: ...

class AbortTaskResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class CommitJobRequest(_message.Message):
    __slots__ = ("job", "exact_winners", "read_age", "list_paths", "has_no_rows", "origin")
    JOB_FIELD_NUMBER: _ClassVar[int]
    EXACT_WINNERS_FIELD_NUMBER: _ClassVar[int]
    READ_AGE_FIELD_NUMBER: _ClassVar[int]
    LIST_PATHS_FIELD_NUMBER: _ClassVar[int]
    HAS_NO_ROWS_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    exact_winners: ExactWinners
    read_age: ReadAge
    list_paths: bool
    has_no_rows: bool
    origin: JobOrigin
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., exact_winners: _Optional[_Union[ExactWinners, _Mapping]] = ..., read_age: _Optional[_Union[ReadAge, _Mapping]] = ..., list_paths: bool = ..., has_no_rows: bool = ..., origin: _Optional[_Union[JobOrigin, _Mapping]] = ...) -> None: ...

class JobOrigin(_message.Message):
    __slots__ = ("application_id", "follows_deletion")
    APPLICATION_ID_FIELD_NUMBER: _ClassVar[int]
    FOLLOWS_DELETION_FIELD_NUMBER: _ClassVar[int]
    application_id: str
    follows_deletion: bool
    def __init__(self, application_id: _Optional[str] = ..., follows_deletion: bool = ...) -> None: ...

class ExactWinners(_message.Message):
    __slots__ = ("attempts",)
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    attempts: _containers.RepeatedCompositeFieldContainer[_common_pb2.TaskAttemptRef]
    def __init__(self, attempts: _Optional[_Iterable[_Union[_common_pb2.TaskAttemptRef, _Mapping]]] = ...) -> None: ...

class CommitJobResponse(_message.Message):
    __slots__ = ("files", "bytes", "tasks", "warnings", "already_committed", "committed_by", "changes", "published_paths", "report", "published_partitions")
    FILES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    ALREADY_COMMITTED_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_BY_FIELD_NUMBER: _ClassVar[int]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    PUBLISHED_PATHS_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    PUBLISHED_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    files: int
    bytes: int
    tasks: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    already_committed: bool
    committed_by: str
    changes: FileChanges
    published_paths: PublishedPaths
    report: CommitReport
    published_partitions: PublishedPartitions
    def __init__(self, files: _Optional[int] = ..., bytes: _Optional[int] = ..., tasks: _Optional[int] = ..., warnings: _Optional[_Iterable[str]] = ..., already_committed: bool = ..., committed_by: _Optional[str] = ..., changes: _Optional[_Union[FileChanges, _Mapping]] = ..., published_paths: _Optional[_Union[PublishedPaths, _Mapping]] = ..., report: _Optional[_Union[CommitReport, _Mapping]] = ..., published_partitions: _Optional[_Union[PublishedPartitions, _Mapping]] = ...) -> None: ...

class PublishedPartitions(_message.Message):
    __slots__ = ("partitions",)
    PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    partitions: _containers.RepeatedCompositeFieldContainer[Partition]
    def __init__(self, partitions: _Optional[_Iterable[_Union[Partition, _Mapping]]] = ...) -> None: ...

class Partition(_message.Message):
    __slots__ = ("directory", "values")
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    directory: str
    values: _containers.RepeatedCompositeFieldContainer[PartitionValue]
    def __init__(self, directory: _Optional[str] = ..., values: _Optional[_Iterable[_Union[PartitionValue, _Mapping]]] = ...) -> None: ...

class PartitionValue(_message.Message):
    __slots__ = ("column", "value")
    COLUMN_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    column: str
    value: str
    def __init__(self, column: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class CommitReport(_message.Message):
    __slots__ = ("mode", "queue_ms", "window_ms")
    MODE_FIELD_NUMBER: _ClassVar[int]
    QUEUE_MS_FIELD_NUMBER: _ClassVar[int]
    WINDOW_MS_FIELD_NUMBER: _ClassVar[int]
    mode: str
    queue_ms: int
    window_ms: int
    def __init__(self, mode: _Optional[str] = ..., queue_ms: _Optional[int] = ..., window_ms: _Optional[int] = ...) -> None: ...

class FileChanges(_message.Message):
    __slots__ = ("added", "replaced", "deleted", "kept", "emptied_partitions")
    ADDED_FIELD_NUMBER: _ClassVar[int]
    REPLACED_FIELD_NUMBER: _ClassVar[int]
    DELETED_FIELD_NUMBER: _ClassVar[int]
    KEPT_FIELD_NUMBER: _ClassVar[int]
    EMPTIED_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    added: int
    replaced: int
    deleted: int
    kept: int
    emptied_partitions: int
    def __init__(self, added: _Optional[int] = ..., replaced: _Optional[int] = ..., deleted: _Optional[int] = ..., kept: _Optional[int] = ..., emptied_partitions: _Optional[int] = ...) -> None: ...

class PublishedPaths(_message.Message):
    __slots__ = ("paths",)
    PATHS_FIELD_NUMBER: _ClassVar[int]
    paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, paths: _Optional[_Iterable[str]] = ...) -> None: ...

class CommitJobWithPendingsetsRequest(_message.Message):
    __slots__ = ("header", "batch")
    HEADER_FIELD_NUMBER: _ClassVar[int]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    header: CommitJobHeader
    batch: Pendingsets
    def __init__(self, header: _Optional[_Union[CommitJobHeader, _Mapping]] = ..., batch: _Optional[_Union[Pendingsets, _Mapping]] = ...) -> None: ...

class CommitJobHeader(_message.Message):
    __slots__ = ("job", "pendingset_count", "read_age", "names_attempts", "has_no_rows", "origin")
    JOB_FIELD_NUMBER: _ClassVar[int]
    PENDINGSET_COUNT_FIELD_NUMBER: _ClassVar[int]
    READ_AGE_FIELD_NUMBER: _ClassVar[int]
    NAMES_ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    HAS_NO_ROWS_FIELD_NUMBER: _ClassVar[int]
    ORIGIN_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    pendingset_count: int
    read_age: ReadAge
    names_attempts: bool
    has_no_rows: bool
    origin: JobOrigin
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., pendingset_count: _Optional[int] = ..., read_age: _Optional[_Union[ReadAge, _Mapping]] = ..., names_attempts: bool = ..., has_no_rows: bool = ..., origin: _Optional[_Union[JobOrigin, _Mapping]] = ...) -> None: ...

class Pendingsets(_message.Message):
    __slots__ = ("pendingsets", "attempts")
    PENDINGSETS_FIELD_NUMBER: _ClassVar[int]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    pendingsets: _containers.RepeatedScalarFieldContainer[bytes]
    attempts: _containers.RepeatedCompositeFieldContainer[_common_pb2.TaskAttemptRef]
    def __init__(self, pendingsets: _Optional[_Iterable[bytes]] = ..., attempts: _Optional[_Iterable[_Union[_common_pb2.TaskAttemptRef, _Mapping]]] = ...) -> None: ...

class CommitJobWithPendingsetsResponse(_message.Message):
    __slots__ = ("files", "bytes", "tasks", "warnings", "already_committed", "committed_by", "changes", "report")
    FILES_FIELD_NUMBER: _ClassVar[int]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    TASKS_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    ALREADY_COMMITTED_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_BY_FIELD_NUMBER: _ClassVar[int]
    CHANGES_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    files: int
    bytes: int
    tasks: int
    warnings: _containers.RepeatedScalarFieldContainer[str]
    already_committed: bool
    committed_by: str
    changes: FileChanges
    report: CommitReport
    def __init__(self, files: _Optional[int] = ..., bytes: _Optional[int] = ..., tasks: _Optional[int] = ..., warnings: _Optional[_Iterable[str]] = ..., already_committed: bool = ..., committed_by: _Optional[str] = ..., changes: _Optional[_Union[FileChanges, _Mapping]] = ..., report: _Optional[_Union[CommitReport, _Mapping]] = ...) -> None: ...

class CommitJobWithReadsRequest(_message.Message):
    __slots__ = ("header", "batch", "reads")
    HEADER_FIELD_NUMBER: _ClassVar[int]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    READS_FIELD_NUMBER: _ClassVar[int]
    header: CommitJobWithReadsHeader
    batch: Pendingsets
    reads: ReadDirectories
    def __init__(self, header: _Optional[_Union[CommitJobWithReadsHeader, _Mapping]] = ..., batch: _Optional[_Union[Pendingsets, _Mapping]] = ..., reads: _Optional[_Union[ReadDirectories, _Mapping]] = ...) -> None: ...

class CheckCommitRequest(_message.Message):
    __slots__ = ("commit",)
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    commit: CommitJobWithReadsRequest
    def __init__(self, commit: _Optional[_Union[CommitJobWithReadsRequest, _Mapping]] = ...) -> None: ...

class CheckCommitResponse(_message.Message):
    __slots__ = ("directories",)
    DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    directories: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, directories: _Optional[_Iterable[str]] = ...) -> None: ...

class CommitJobWithReadsHeader(_message.Message):
    __slots__ = ("commit", "read_count", "keep_new_files", "list_paths", "holds_only_copy", "only_copy_is_doubtful")
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    READ_COUNT_FIELD_NUMBER: _ClassVar[int]
    KEEP_NEW_FILES_FIELD_NUMBER: _ClassVar[int]
    LIST_PATHS_FIELD_NUMBER: _ClassVar[int]
    HOLDS_ONLY_COPY_FIELD_NUMBER: _ClassVar[int]
    ONLY_COPY_IS_DOUBTFUL_FIELD_NUMBER: _ClassVar[int]
    commit: CommitJobHeader
    read_count: int
    keep_new_files: bool
    list_paths: bool
    holds_only_copy: bool
    only_copy_is_doubtful: bool
    def __init__(self, commit: _Optional[_Union[CommitJobHeader, _Mapping]] = ..., read_count: _Optional[int] = ..., keep_new_files: bool = ..., list_paths: bool = ..., holds_only_copy: bool = ..., only_copy_is_doubtful: bool = ...) -> None: ...

class ReadDirectories(_message.Message):
    __slots__ = ("directories", "free_paths")
    DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    FREE_PATHS_FIELD_NUMBER: _ClassVar[int]
    directories: _containers.RepeatedCompositeFieldContainer[ReadDirectory]
    free_paths: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, directories: _Optional[_Iterable[_Union[ReadDirectory, _Mapping]]] = ..., free_paths: _Optional[_Iterable[str]] = ...) -> None: ...

class ReadDirectory(_message.Message):
    __slots__ = ("base", "path", "extent", "files")
    BASE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    EXTENT_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    base: str
    path: str
    extent: ReadExtent
    files: _containers.RepeatedCompositeFieldContainer[ReadFile]
    def __init__(self, base: _Optional[str] = ..., path: _Optional[str] = ..., extent: _Optional[_Union[ReadExtent, str]] = ..., files: _Optional[_Iterable[_Union[ReadFile, _Mapping]]] = ...) -> None: ...

class ReadFile(_message.Message):
    __slots__ = ("name", "size_bytes", "etag")
    NAME_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    name: str
    size_bytes: int
    etag: str
    def __init__(self, name: _Optional[str] = ..., size_bytes: _Optional[int] = ..., etag: _Optional[str] = ...) -> None: ...

class CommitJobWithReadsResponse(_message.Message):
    __slots__ = ("commit",)
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    commit: CommitJobResponse
    def __init__(self, commit: _Optional[_Union[CommitJobResponse, _Mapping]] = ...) -> None: ...

class GetCommitStatusRequest(_message.Message):
    __slots__ = ("job",)
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ...) -> None: ...

class GetCommitStatusResponse(_message.Message):
    __slots__ = ("waits_for", "explanation", "progress")
    WAITS_FOR_FIELD_NUMBER: _ClassVar[int]
    EXPLANATION_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    waits_for: str
    explanation: str
    progress: CommitProgress
    def __init__(self, waits_for: _Optional[str] = ..., explanation: _Optional[str] = ..., progress: _Optional[_Union[CommitProgress, _Mapping]] = ...) -> None: ...

class CommitProgress(_message.Message):
    __slots__ = ("step", "files_done", "files_total", "description")
    STEP_FIELD_NUMBER: _ClassVar[int]
    FILES_DONE_FIELD_NUMBER: _ClassVar[int]
    FILES_TOTAL_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    step: CommitStep
    files_done: int
    files_total: int
    description: str
    def __init__(self, step: _Optional[_Union[CommitStep, str]] = ..., files_done: _Optional[int] = ..., files_total: _Optional[int] = ..., description: _Optional[str] = ...) -> None: ...

class AbortJobRequest(_message.Message):
    __slots__ = ("job", "scope", "reason", "only_if_undecided", "partial_is_published")
    JOB_FIELD_NUMBER: _ClassVar[int]
    SCOPE_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    ONLY_IF_UNDECIDED_FIELD_NUMBER: _ClassVar[int]
    PARTIAL_IS_PUBLISHED_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    scope: AbortScope
    reason: str
    only_if_undecided: bool
    partial_is_published: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., scope: _Optional[_Union[AbortScope, str]] = ..., reason: _Optional[str] = ..., only_if_undecided: bool = ..., partial_is_published: bool = ...) -> None: ...

class AbortJobResponse(_message.Message):
    __slots__ = ("published", "decided")
    PUBLISHED_FIELD_NUMBER: _ClassVar[int]
    DECIDED_FIELD_NUMBER: _ClassVar[int]
    published: bool
    decided: bool
    def __init__(self, published: bool = ..., decided: bool = ...) -> None: ...

class IsCommitJobRepeatableRequest(_message.Message):
    __slots__ = ("job",)
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ...) -> None: ...

class IsCommitJobRepeatableResponse(_message.Message):
    __slots__ = ("repeatable",)
    REPEATABLE_FIELD_NUMBER: _ClassVar[int]
    repeatable: bool
    def __init__(self, repeatable: bool = ...) -> None: ...

class IsRecoverySupportedRequest(_message.Message):
    __slots__ = ("job", "skips_tasks")
    JOB_FIELD_NUMBER: _ClassVar[int]
    SKIPS_TASKS_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    skips_tasks: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., skips_tasks: bool = ...) -> None: ...

class IsRecoverySupportedResponse(_message.Message):
    __slots__ = ("supported", "recovers_skipped_tasks")
    SUPPORTED_FIELD_NUMBER: _ClassVar[int]
    RECOVERS_SKIPPED_TASKS_FIELD_NUMBER: _ClassVar[int]
    supported: bool
    recovers_skipped_tasks: bool
    def __init__(self, supported: bool = ..., recovers_skipped_tasks: bool = ...) -> None: ...

class RecoverTaskRequest(_message.Message):
    __slots__ = ("job", "attempt", "succeeded")
    JOB_FIELD_NUMBER: _ClassVar[int]
    ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    SUCCEEDED_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    attempt: _common_pb2.TaskAttemptRef
    succeeded: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., attempt: _Optional[_Union[_common_pb2.TaskAttemptRef, _Mapping]] = ..., succeeded: bool = ...) -> None: ...

class RecoverTaskResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListFilesRequest(_message.Message):
    __slots__ = ("job", "path", "recursive", "page_size", "page_token")
    JOB_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    RECURSIVE_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    path: str
    recursive: bool
    page_size: int
    page_token: str
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., path: _Optional[str] = ..., recursive: bool = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListFilesResponse(_message.Message):
    __slots__ = ("files", "next_page_token")
    FILES_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    files: _containers.RepeatedCompositeFieldContainer[ListedFile]
    next_page_token: str
    def __init__(self, files: _Optional[_Iterable[_Union[ListedFile, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class ListedFile(_message.Message):
    __slots__ = ("path", "size_bytes", "etag", "modify_time", "foreign")
    PATH_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    ETAG_FIELD_NUMBER: _ClassVar[int]
    MODIFY_TIME_FIELD_NUMBER: _ClassVar[int]
    FOREIGN_FIELD_NUMBER: _ClassVar[int]
    path: str
    size_bytes: int
    etag: str
    modify_time: _timestamp_pb2.Timestamp
    foreign: bool
    def __init__(self, path: _Optional[str] = ..., size_bytes: _Optional[int] = ..., etag: _Optional[str] = ..., modify_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., foreign: bool = ...) -> None: ...

class AddRemovalsRequest(_message.Message):
    __slots__ = ("job", "files", "directories", "files_must_exist")
    JOB_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    FILES_MUST_EXIST_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    files: _containers.RepeatedScalarFieldContainer[str]
    directories: _containers.RepeatedScalarFieldContainer[str]
    files_must_exist: bool
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., files: _Optional[_Iterable[str]] = ..., directories: _Optional[_Iterable[str]] = ..., files_must_exist: bool = ...) -> None: ...

class AddRemovalsResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DescribeDeletionsRequest(_message.Message):
    __slots__ = ("job",)
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ...) -> None: ...

class DescribeDeletionsResponse(_message.Message):
    __slots__ = ("conflict_mode", "conflict_scope", "files", "directories", "replace_partitions")
    CONFLICT_MODE_FIELD_NUMBER: _ClassVar[int]
    CONFLICT_SCOPE_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    REPLACE_PARTITIONS_FIELD_NUMBER: _ClassVar[int]
    conflict_mode: ConflictMode
    conflict_scope: ConflictScope
    files: _containers.RepeatedScalarFieldContainer[str]
    directories: _containers.RepeatedScalarFieldContainer[str]
    replace_partitions: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, conflict_mode: _Optional[_Union[ConflictMode, str]] = ..., conflict_scope: _Optional[_Union[ConflictScope, str]] = ..., files: _Optional[_Iterable[str]] = ..., directories: _Optional[_Iterable[str]] = ..., replace_partitions: _Optional[_Iterable[str]] = ...) -> None: ...

class FindOmittedTasksRequest(_message.Message):
    __slots__ = ("job", "known_tasks")
    JOB_FIELD_NUMBER: _ClassVar[int]
    KNOWN_TASKS_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    known_tasks: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ..., known_tasks: _Optional[_Iterable[str]] = ...) -> None: ...

class FindOmittedTasksResponse(_message.Message):
    __slots__ = ("tasks",)
    TASKS_FIELD_NUMBER: _ClassVar[int]
    tasks: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, tasks: _Optional[_Iterable[str]] = ...) -> None: ...

class ListCommittedFilesRequest(_message.Message):
    __slots__ = ("directories", "skip_unserved", "fail_fast", "listing_age_millis", "only_unfinished_jobs", "shallow_directories")
    DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    SKIP_UNSERVED_FIELD_NUMBER: _ClassVar[int]
    FAIL_FAST_FIELD_NUMBER: _ClassVar[int]
    LISTING_AGE_MILLIS_FIELD_NUMBER: _ClassVar[int]
    ONLY_UNFINISHED_JOBS_FIELD_NUMBER: _ClassVar[int]
    SHALLOW_DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    directories: _containers.RepeatedScalarFieldContainer[str]
    skip_unserved: bool
    fail_fast: bool
    listing_age_millis: int
    only_unfinished_jobs: bool
    shallow_directories: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, directories: _Optional[_Iterable[str]] = ..., skip_unserved: bool = ..., fail_fast: bool = ..., listing_age_millis: _Optional[int] = ..., only_unfinished_jobs: bool = ..., shallow_directories: _Optional[_Iterable[str]] = ...) -> None: ...

class ListCommittedFilesResponse(_message.Message):
    __slots__ = ("files", "unserved_directories", "warnings", "unchanged", "unfinished_jobs", "staging_roots")
    FILES_FIELD_NUMBER: _ClassVar[int]
    UNSERVED_DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    UNCHANGED_FIELD_NUMBER: _ClassVar[int]
    UNFINISHED_JOBS_FIELD_NUMBER: _ClassVar[int]
    STAGING_ROOTS_FIELD_NUMBER: _ClassVar[int]
    files: _containers.RepeatedCompositeFieldContainer[CommittedFile]
    unserved_directories: _containers.RepeatedScalarFieldContainer[int]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    unchanged: bool
    unfinished_jobs: _containers.RepeatedCompositeFieldContainer[UnfinishedJob]
    staging_roots: _containers.RepeatedCompositeFieldContainer[StagingRoot]
    def __init__(self, files: _Optional[_Iterable[_Union[CommittedFile, _Mapping]]] = ..., unserved_directories: _Optional[_Iterable[int]] = ..., warnings: _Optional[_Iterable[str]] = ..., unchanged: bool = ..., unfinished_jobs: _Optional[_Iterable[_Union[UnfinishedJob, _Mapping]]] = ..., staging_roots: _Optional[_Iterable[_Union[StagingRoot, _Mapping]]] = ...) -> None: ...

class UnfinishedJob(_message.Message):
    __slots__ = ("token", "renew_time", "partly_visible", "deletes_files", "repair_command")
    TOKEN_FIELD_NUMBER: _ClassVar[int]
    RENEW_TIME_FIELD_NUMBER: _ClassVar[int]
    PARTLY_VISIBLE_FIELD_NUMBER: _ClassVar[int]
    DELETES_FILES_FIELD_NUMBER: _ClassVar[int]
    REPAIR_COMMAND_FIELD_NUMBER: _ClassVar[int]
    token: str
    renew_time: _timestamp_pb2.Timestamp
    partly_visible: bool
    deletes_files: bool
    repair_command: str
    def __init__(self, token: _Optional[str] = ..., renew_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., partly_visible: bool = ..., deletes_files: bool = ..., repair_command: _Optional[str] = ...) -> None: ...

class StagingRoot(_message.Message):
    __slots__ = ("root", "uri")
    ROOT_FIELD_NUMBER: _ClassVar[int]
    URI_FIELD_NUMBER: _ClassVar[int]
    root: str
    uri: str
    def __init__(self, root: _Optional[str] = ..., uri: _Optional[str] = ...) -> None: ...

class CommittedFile(_message.Message):
    __slots__ = ("directory", "path", "size_bytes", "modify_time")
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MODIFY_TIME_FIELD_NUMBER: _ClassVar[int]
    directory: int
    path: str
    size_bytes: int
    modify_time: _timestamp_pb2.Timestamp
    def __init__(self, directory: _Optional[int] = ..., path: _Optional[str] = ..., size_bytes: _Optional[int] = ..., modify_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class RepairDestinationRequest(_message.Message):
    __slots__ = ("job",)
    JOB_FIELD_NUMBER: _ClassVar[int]
    job: _common_pb2.JobRef
    def __init__(self, job: _Optional[_Union[_common_pb2.JobRef, _Mapping]] = ...) -> None: ...

class RepairDestinationResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...
