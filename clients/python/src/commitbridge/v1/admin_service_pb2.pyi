from commitbridge.v1 import job_service_pb2 as _job_service_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class DataPlane(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    DATA_PLANE_UNSPECIFIED: _ClassVar[DataPlane]
    DATA_PLANE_DIRECT: _ClassVar[DataPlane]
    DATA_PLANE_STREAM: _ClassVar[DataPlane]
    DATA_PLANE_LOCAL: _ClassVar[DataPlane]
    DATA_PLANE_INLINE: _ClassVar[DataPlane]

class Sighting(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    SIGHTING_UNSPECIFIED: _ClassVar[Sighting]
    SIGHTING_PRESENT: _ClassVar[Sighting]
    SIGHTING_ABSENT: _ClassVar[Sighting]
    SIGHTING_FAILED: _ClassVar[Sighting]

class StoreVerdict(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    STORE_VERDICT_UNSPECIFIED: _ClassVar[StoreVerdict]
    STORE_VERDICT_SAME: _ClassVar[StoreVerdict]
    STORE_VERDICT_DIFFERENT: _ClassVar[StoreVerdict]
    STORE_VERDICT_UNKNOWN: _ClassVar[StoreVerdict]
    STORE_VERDICT_UNDECIDED: _ClassVar[StoreVerdict]
DATA_PLANE_UNSPECIFIED: DataPlane
DATA_PLANE_DIRECT: DataPlane
DATA_PLANE_STREAM: DataPlane
DATA_PLANE_LOCAL: DataPlane
DATA_PLANE_INLINE: DataPlane
SIGHTING_UNSPECIFIED: Sighting
SIGHTING_PRESENT: Sighting
SIGHTING_ABSENT: Sighting
SIGHTING_FAILED: Sighting
STORE_VERDICT_UNSPECIFIED: StoreVerdict
STORE_VERDICT_SAME: StoreVerdict
STORE_VERDICT_DIFFERENT: StoreVerdict
STORE_VERDICT_UNKNOWN: StoreVerdict
STORE_VERDICT_UNDECIDED: StoreVerdict

class GetServerInfoRequest(_message.Message):
    __slots__ = ("destination", "protection", "deleted_directories")
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    PROTECTION_FIELD_NUMBER: _ClassVar[int]
    DELETED_DIRECTORIES_FIELD_NUMBER: _ClassVar[int]
    destination: str
    protection: _job_service_pb2.Protection
    deleted_directories: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, destination: _Optional[str] = ..., protection: _Optional[_Union[_job_service_pb2.Protection, _Mapping]] = ..., deleted_directories: _Optional[_Iterable[str]] = ...) -> None: ...

class GetServerInfoResponse(_message.Message):
    __slots__ = ("version", "min_protocol_version", "max_protocol_version", "data_planes", "limits", "capabilities", "gives_protection", "deletion_harms_job")
    class CapabilitiesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: bool
        def __init__(self, key: _Optional[str] = ..., value: bool = ...) -> None: ...
    VERSION_FIELD_NUMBER: _ClassVar[int]
    MIN_PROTOCOL_VERSION_FIELD_NUMBER: _ClassVar[int]
    MAX_PROTOCOL_VERSION_FIELD_NUMBER: _ClassVar[int]
    DATA_PLANES_FIELD_NUMBER: _ClassVar[int]
    LIMITS_FIELD_NUMBER: _ClassVar[int]
    CAPABILITIES_FIELD_NUMBER: _ClassVar[int]
    GIVES_PROTECTION_FIELD_NUMBER: _ClassVar[int]
    DELETION_HARMS_JOB_FIELD_NUMBER: _ClassVar[int]
    version: str
    min_protocol_version: int
    max_protocol_version: int
    data_planes: _containers.RepeatedScalarFieldContainer[DataPlane]
    limits: Limits
    capabilities: _containers.ScalarMap[str, bool]
    gives_protection: bool
    deletion_harms_job: bool
    def __init__(self, version: _Optional[str] = ..., min_protocol_version: _Optional[int] = ..., max_protocol_version: _Optional[int] = ..., data_planes: _Optional[_Iterable[_Union[DataPlane, str]]] = ..., limits: _Optional[_Union[Limits, _Mapping]] = ..., capabilities: _Optional[_Mapping[str, bool]] = ..., gives_protection: bool = ..., deletion_harms_job: bool = ...) -> None: ...

class Limits(_message.Message):
    __slots__ = ("max_message_bytes", "max_batch_bytes", "max_key_bytes", "max_parts", "min_part_bytes", "max_object_bytes", "max_signed_parts", "max_inline_bytes", "max_inline_bytes_per_attempt")
    MAX_MESSAGE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_BATCH_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_KEY_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_PARTS_FIELD_NUMBER: _ClassVar[int]
    MIN_PART_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_OBJECT_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_SIGNED_PARTS_FIELD_NUMBER: _ClassVar[int]
    MAX_INLINE_BYTES_FIELD_NUMBER: _ClassVar[int]
    MAX_INLINE_BYTES_PER_ATTEMPT_FIELD_NUMBER: _ClassVar[int]
    max_message_bytes: int
    max_batch_bytes: int
    max_key_bytes: int
    max_parts: int
    min_part_bytes: int
    max_object_bytes: int
    max_signed_parts: int
    max_inline_bytes: int
    max_inline_bytes_per_attempt: int
    def __init__(self, max_message_bytes: _Optional[int] = ..., max_batch_bytes: _Optional[int] = ..., max_key_bytes: _Optional[int] = ..., max_parts: _Optional[int] = ..., min_part_bytes: _Optional[int] = ..., max_object_bytes: _Optional[int] = ..., max_signed_parts: _Optional[int] = ..., max_inline_bytes: _Optional[int] = ..., max_inline_bytes_per_attempt: _Optional[int] = ...) -> None: ...

class CheckStoreRequest(_message.Message):
    __slots__ = ("directory", "read_only", "witness_key", "sighting")
    DIRECTORY_FIELD_NUMBER: _ClassVar[int]
    READ_ONLY_FIELD_NUMBER: _ClassVar[int]
    WITNESS_KEY_FIELD_NUMBER: _ClassVar[int]
    SIGHTING_FIELD_NUMBER: _ClassVar[int]
    directory: str
    read_only: bool
    witness_key: str
    sighting: Sighting
    def __init__(self, directory: _Optional[str] = ..., read_only: bool = ..., witness_key: _Optional[str] = ..., sighting: _Optional[_Union[Sighting, str]] = ...) -> None: ...

class CheckStoreResponse(_message.Message):
    __slots__ = ("witness_key", "verdict", "explanation", "covers_bucket")
    WITNESS_KEY_FIELD_NUMBER: _ClassVar[int]
    VERDICT_FIELD_NUMBER: _ClassVar[int]
    EXPLANATION_FIELD_NUMBER: _ClassVar[int]
    COVERS_BUCKET_FIELD_NUMBER: _ClassVar[int]
    witness_key: str
    verdict: StoreVerdict
    explanation: str
    covers_bucket: bool
    def __init__(self, witness_key: _Optional[str] = ..., verdict: _Optional[_Union[StoreVerdict, str]] = ..., explanation: _Optional[str] = ..., covers_bucket: bool = ...) -> None: ...
