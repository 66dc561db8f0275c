files = commitbridge.files("s3://lake/events")  # also takes storage_options, staging and daemon
duckdb.read_parquet([glob.escape(f) for f in files], hive_partitioning=True)  # a name may contain * or [
polars.read_parquet(files, hive_partitioning=True, glob=False)
pyarrow.dataset.dataset(files, partitioning="hive", filesystem=s3fs.S3FileSystem())
