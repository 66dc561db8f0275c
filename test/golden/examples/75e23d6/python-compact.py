from posixpath import dirname

import pyarrow as pa
import pyarrow.dataset as ds
import pyarrow.parquet as pq

import commitbridge


def compact(job, partition):
    groups = {}  # Only files with the same directory and schema are merged.
    for path in ds.dataset(partition, filesystem=job.filesystem).files:
        with job.open(path, "rb") as file:
            old = pq.ParquetFile(file, coerce_int96_timestamp_unit="us")
            has_int96 = any(column.physical_type == "INT96" for column in old.schema)  # from Spark
            key = (dirname(path), old.schema_arrow.remove_metadata(), has_int96)
            groups.setdefault(key, []).append(old.read())
    job.filesystem.rm(partition, recursive=True)
    for number, ((directory, _, has_int96), tables) in enumerate(groups.items()):
        with job.open(f"{directory}/{job.token}-{number:05}.parquet") as file:
            options = {"use_deprecated_int96_timestamps": has_int96, "store_schema": not has_int96}
            pq.write_table(pa.concat_tables(tables), file, **options)


for tries_left in reversed(range(5)):
    try:
        with commitbridge.job("s3://lake/events", keep_new_files=True) as job:
            compact(job, "day=1")
        break
    except OSError:  # STALE_READ, DESTINATION_EXISTS, or a file was deleted during the read
        if not tries_left:
            raise
