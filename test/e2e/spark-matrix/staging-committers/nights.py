"""Runs the cases of a JSON file, and prints each night's error and the table's rows after it."""

import json
import sys
from pathlib import Path

from pyspark.sql import SparkSession

cases_file, root = sys.argv[1:]
spark = SparkSession.builder.config(
    "spark.sql.sources.commitProtocolClass",
    "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol",
).getOrCreate()


def write(number, night, case, name):
    days = ", ".join(map(str, night["days"]))
    rows = spark.range(0, 2, 1, 1).selectExpr(
        f"{number} AS night", f"explode(CAST(array({days}) AS ARRAY<INT>)) AS day"
    )
    writer = rows.write.mode(night["mode"]).options(**night.get("options", {}))
    if case.get("isTable"):
        writer.insertInto(name)
    else:
        writer.partitionBy([] if case.get("isFlat") else ["day"]).parquet(f"{root}/{name}")


def run(number, night, case, name):
    error = None
    for key, value in night.get("session", {}).items():
        spark.conf.set(key, value)
    try:
        write(number, night, case, name)
    except Exception as failure:
        error = "\n".join(line for line in str(failure).splitlines() if not line.startswith("\t"))
    for key in night.get("session", {}):
        spark.conf.unset(key)
    table = spark.read.schema("night INT, day INT").parquet(f"{root}/{name}")
    rows = sorted(f"night {row.night} day {row.day}" for row in table.collect())
    return {"error": error, "rows": rows}


results = {}
for index, (title, case) in enumerate(json.loads(Path(cases_file).read_text()).items()):
    name = f"t{index}"
    if case.get("isTable"):
        spark.sql(
            f"CREATE TABLE {name} (night INT, day INT) USING parquet PARTITIONED BY (day)"
            f" LOCATION '{root}/{name}'"
        )
    for key, value in case["settings"].items():
        spark.conf.set(key, value)
    results[title] = [run(number, night, case, name) for number, night in enumerate(case["nights"])]
    for key in case["settings"]:
        spark.conf.unset(key)
print(json.dumps(results))
