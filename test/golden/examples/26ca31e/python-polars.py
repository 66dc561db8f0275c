import commitbridge.polars

commitbridge.polars.sink_parquet(
    frame,
    "s3://lake/events",
    partition_by="day",
    conflict_mode="overwrite",
    conflict_scope="partitions",
    idempotency_key="events/2026-03-01",
)
