"""Reads a table with DuckDB for each line of input, and prints the rows or the error as JSON.

The line `ENDPOINTS URI` reads the list from those daemons, and `glob URI` lets DuckDB list.
"""

import json
import os
import sys

import commitbridge
import duckdb
from fsspec.implementations.arrow import ArrowFSWrapper
from pyarrow.fs import S3FileSystem


def main() -> None:
    connection = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 1})
    # DuckDB's own S3 client is a download, and s3fs is too slow for this many reads.
    s3 = S3FileSystem(endpoint_override=os.environ["AWS_ENDPOINT_URL"])
    connection.register_filesystem(ArrowFSWrapper(s3))
    query = """
        select format('[{},{}]', job, p)
        from read_csv(?, columns = {'job': 'int'}, auto_detect = false, hive_partitioning = true)
    """
    for line in sys.stdin:
        source, table = line.split()
        is_glob = source == "glob"
        try:
            files = f"{table}/*/*.csv" if is_glob else commitbridge.files(table, daemon=source)
            rows = connection.execute(query, [files]).fetchall()
            print(json.dumps({"texts": [text for (text,) in rows]}), flush=True)
        except (duckdb.Error, OSError) as error:
            print(json.dumps({"error": repr(error)}), flush=True)


if __name__ == "__main__":
    main()
