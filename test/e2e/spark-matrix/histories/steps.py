"""The functions that the programs of program.ts call. They run in a notebook, which defines `spark`."""

import json
import os
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass

from pyspark.sql import DataFrame, SparkSession

SCHEMA = "id int, day int"
KEY = "commitbridge.job.idempotency-key"


@dataclass
class Table:
    name: str
    uri: str
    kind: str
    columns: list[str]
    """The partition columns."""


spark: SparkSession
t: Table


def sql(text: str) -> DataFrame:
    return spark.sql(text.replace("{t}", t.name))


def new_name() -> str:
    return "x" + uuid.uuid4().hex


@contextmanager
def other_session() -> Iterator[None]:
    global spark
    own, spark = spark, spark.newSession()
    try:
        yield
    finally:
        spark = own


@contextmanager
def setting(key: str, value: object) -> Iterator[None]:
    spark.conf.set(key, value)
    try:
        yield
    finally:
        spark.conf.unset(key)


def load(uri: str) -> DataFrame:
    return spark.read.schema(SCHEMA).json(uri)


def files(ids: list[int], is_new: bool = False) -> DataFrame:
    directory = tempfile.mkdtemp(dir=os.getcwd())
    with open(f"{directory}/rows.json", "w") as file:
        file.writelines(json.dumps({"id": id, "day": id % 10}) + "\n" for id in ids)
    if not is_new:
        os.utime(file.name, (1_700_000_000, 1_700_000_000))
    return load(f"file://{directory}")


def values(ids: list[int]) -> DataFrame:
    rows = ", ".join(f"({id}, {id % 10})" for id in ids)
    return sql(f"select * from values {rows} v(id, day)")


def read() -> DataFrame:
    if t.kind == "path":
        return load(t.uri)
    spark.catalog.refreshTable(t.name)
    frame = spark.table(t.name)
    # Spark lists a partitioned table at its first use, which must come before another writer's append.
    frame.inputFiles()
    return frame


def view(frame: DataFrame) -> str:
    name = new_name()
    frame.createTempView(name)
    return name


def from_last_day(source: DataFrame, table: DataFrame) -> DataFrame:
    return sql(f"select * from {view(source)} where day >= (select max(day) from {view(table)})")


def save_aside(frame: DataFrame) -> str:
    uri = f"{os.path.dirname(t.uri)}/{new_name()}"
    frame.write.partitionBy(t.columns).json(uri)
    return uri


def staged(frame: DataFrame) -> DataFrame:
    name = new_name()
    frame.write.saveAsTable(name, "json")
    return spark.table(name)


def move_in(uri: str) -> None:
    path = spark._jvm.org.apache.hadoop.fs.Path
    store = path(uri).getFileSystem(spark._jsc.hadoopConfiguration())
    for file in load(uri).inputFiles():
        target = path(t.uri + file.split(os.path.basename(uri))[1])
        store.mkdirs(target.getParent())
        assert store.rename(path(file), target)


def keyed(frame: DataFrame, key: str, key_in: str) -> tuple[str, AbstractContextManager[None]]:
    """Returns a query for the rows, and the context in which it has the key."""
    hint = f"/*+ COMMITBRIDGE_KEY('{key}') */" if key_in == "hint" else ""
    return f"select {hint} * from {view(frame)}", setting(KEY, key) if key_in == "session" else nullcontext()


def append(frame: DataFrame, key: str = "", key_in: str = "") -> None:
    if t.kind == "path":
        options = {KEY: key} if key else {}
        frame.coalesce(1).write.options(**options).partitionBy(t.columns).json(t.uri, "append")
        return
    query, context = keyed(frame.coalesce(1), key, key_in)
    with context:
        sql("insert into {t} " + query)


def append_in_stream(ids: list[int], key: str) -> None:
    source = spark.readStream.schema(SCHEMA).json(os.path.dirname(files(ids).inputFiles()[0]))
    writer = source.writeStream.foreachBatch(lambda batch, _: batch.write.insertInto(t.name))
    with setting(KEY, key):
        writer.trigger(once=True).start().awaitTermination()


def overwrite(frame: DataFrame, scope: str, keeps_new_files: bool = False, changes_layout: bool = False) -> None:
    mode = setting("spark.sql.sources.partitionOverwriteMode", "dynamic" if scope == "days" else "static")
    with mode, setting("commitbridge.keep-new-files", "true") if keeps_new_files else nullcontext():
        if t.kind == "path":
            columns = t.columns if not changes_layout else [] if t.columns else ["day"]
            frame.write.partitionBy(columns).json(t.uri, "overwrite")
        else:
            frame.write.insertInto(t.name, overwrite=True)


def layout() -> str:
    storage = "stored as textfile" if t.kind == "hive" else "using json"
    return storage + (" partitioned by (day)" if t.columns else "")


def create(location: str = "") -> None:
    sql(f"create table {t.name} ({SCHEMA}) {layout()} {location}")


def create_as(frame: DataFrame, key: str, key_in: str) -> None:
    query, context = keyed(frame.coalesce(1), key, key_in)
    with context:
        sql(f"create table {t.name} {layout()} as {query}")


def add_partitions(ids: list[int]) -> None:
    if t.kind != "path" and t.columns and ids:
        partitions = " ".join(f"partition (day = {day})" for day in {id % 10 for id in ids})
        sql("alter table {t} add if not exists " + partitions)


def metastore():
    """Returns the catalog without its listeners, so that the jar does not notice what the test does there."""
    return spark._jsparkSession.sharedState().externalCatalog().unwrapped()


def declare(days: list[int]) -> None:
    """Enters the table into this driver's own catalog, as the previous driver has left it."""
    if t.kind == "path":
        return
    # Spark creates a managed table only in an empty directory, and truncates no other table.
    create(f"location '{t.uri}'")
    external = metastore().getTable("default", t.name)
    fields = [getattr(external, f"copy$default${index + 1}")() for index in range(external.productArity())]
    fields[1] = spark._jvm.org.apache.spark.sql.catalyst.catalog.CatalogTableType.MANAGED()
    metastore().dropTable("default", t.name, False, False)
    metastore().createTable(external.copy(*fields), False)
    add_partitions(days)


def days_in_catalog() -> list[int] | None:
    if t.kind == "path" or not t.columns or not metastore().tableExists("default", t.name):
        return None
    names = metastore().listPartitionNames("default", t.name, spark._jvm.scala.Option.empty()).mkString(" ")
    return [int(name.removeprefix("day=")) for name in names.split()]
