"""Ordinary programs that use no option of Commitbridge. They run in a notebook, which defines `spark`.

Each gets a table's name and a path, and returns its result.
"""

from collections.abc import Callable

from pyspark.sql import DataFrame, DataFrameWriter, SparkSession

spark: SparkSession
Program = Callable[[str, str], DataFrame]
PROGRAMS: dict[str, Program] = {}


def program(function: Program) -> Program:
    PROGRAMS[function.__name__] = function
    return function


def run(name: str) -> list[str]:
    global spark
    spark = spark.newSession()
    return sorted(str(row) for row in PROGRAMS[name](name, f"s3a://lake/{name}").collect())


def sales() -> DataFrame:
    return spark.sql("select id, id * 10 amount, int(id % 2) + 1 day from range(0, 6, 1, 1)")


def by_day(frame: DataFrame) -> DataFrameWriter:
    return frame.write.mode("overwrite").option("partitionOverwriteMode", "dynamic").partitionBy("day")


def sql(t: str, layout: str, *statements: str) -> DataFrame:
    """Creates and fills a table, and runs the statements on it."""
    sales().createOrReplaceTempView("sales")
    spark.sql(f"create table {t} (id long, amount long, day int) {layout}")
    for statement in [f"insert into {t} table sales", *statements]:
        spark.sql(statement)
    return spark.table(t)


FLAT = "using parquet"
DAILY = "using parquet partitioned by (day)"
HIVE_DAILY = "stored as textfile partitioned by (day)"
DYNAMIC = "set spark.sql.sources.partitionOverwriteMode = dynamic"


@program
def cumulative_by_path(t: str, path: str) -> DataFrame:
    by_day(sales()).parquet(path)
    for _ in range(2):
        by_day(spark.read.parquet(path).where("day = 2").selectExpr("id", "amount + 1 amount", "3 day")).parquet(path)
    return spark.read.parquet(path)


@program
def cumulative_table(t: str, path: str) -> DataFrame:
    today = f"insert overwrite {t} select id, amount + 1, 3 from {t} where day = 2"
    return sql(t, DAILY, DYNAMIC, today, today)


@program
def cumulative_hive_table(t: str, path: str) -> DataFrame:
    today = f"insert overwrite {t} partition (day = 3) select id, amount + 1 from {t} where day = 2"
    return sql(t, HIVE_DAILY, today, today)


@program
def cumulative_from_glob(t: str, path: str) -> DataFrame:
    by_day(sales()).parquet(path)
    by_day(spark.read.parquet(f"{path}/day=2/*.parquet").selectExpr("*", "3 day")).parquet(path)
    return spark.read.parquet(path)


@program
def cumulative_with_empty_lookup(t: str, path: str) -> DataFrame:
    by_day(sales()).parquet(path)
    spark.range(0).write.parquet(f"{path}_ids")
    known = spark.read.parquet(path).where("day = 2").join(spark.read.parquet(f"{path}_ids"), "id")
    by_day(known.selectExpr("id", "amount", "3 day").union(spark.sql("select 9L, 90L, 3"))).parquet(path)
    return spark.read.parquet(path)


@program
def cumulative_hive_table_from_cache(t: str, path: str) -> DataFrame:
    yesterday = sql(t, HIVE_DAILY).where("day = 2").cache()
    yesterday.count()
    yesterday.createOrReplaceTempView("yesterday")
    spark.sql(f"insert overwrite {t} partition (day = 3) select id, amount + 1 from yesterday")
    return spark.table(t)


@program
def hive_table_for_its_schema(t: str, path: str) -> DataFrame:
    sql(t, HIVE_DAILY).limit(0).unionByName(sales().where("id > 1")).write.insertInto(t, overwrite=True)
    return spark.table(t)


@program
def overwrite_after_count(t: str, path: str) -> DataFrame:
    sales().write.parquet(path)
    sales().limit(spark.read.parquet(path).count() - 1).write.parquet(path, "overwrite")
    return spark.read.parquet(path)


@program
def overwrite_after_validation(t: str, path: str) -> DataFrame:
    assert sql(t, FLAT).where("amount < 0").isEmpty()
    sales().where("id > 1").write.insertInto(t, overwrite=True)
    return spark.table(t)


@program
def rewrite_through_temporary_path(t: str, path: str) -> DataFrame:
    sales().write.parquet(path)
    spark.read.parquet(path).where("id > 1").write.parquet(f"{path}_tmp")
    spark.read.parquet(f"{path}_tmp").write.parquet(path, "overwrite")
    return spark.read.parquet(path)


@program
def rewrite_through_staging_table(t: str, path: str) -> DataFrame:
    stage = f"create table {t}_stage using parquet as select * from {t} where id > 1"
    return sql(t, FLAT, stage, f"insert overwrite {t} table {t}_stage", f"drop table {t}_stage")


@program
def rewrite_through_checkpoint(t: str, path: str) -> DataFrame:
    sales().write.parquet(path)
    spark.read.parquet(path).where("id > 2").localCheckpoint().write.parquet(path, "overwrite")
    return spark.read.parquet(path)


@program
def state_in_the_driver(t: str, path: str) -> DataFrame:
    spark.sql("select 1 run").write.json(path)
    last = spark.read.json(path).collect()[0].run
    spark.sql(f"select {last + 1} run").write.json(path, "overwrite")
    return spark.read.json(path)


@program
def rewrite_through_rdd(t: str, path: str) -> DataFrame:
    by_day(sales()).parquet(path)
    for _ in range(2):
        table = spark.read.parquet(path)
        by_day(table.rdd.map(lambda row: (row.id, row.amount + 1, row.day)).toDF(table.schema)).parquet(path)
    return spark.read.parquet(path)


@program
def rewrite_in_the_driver(t: str, path: str) -> DataFrame:
    table = sql(t, HIVE_DAILY)
    rows = table.collect()
    for first in (1, 2):
        kept = [row for row in rows if row.id >= first]
        spark.createDataFrame(kept, table.schema).write.insertInto(t, overwrite=True)
    return spark.table(t)


@program
def incremental_load(t: str, path: str) -> DataFrame:
    newer = f"select id, amount + 1, day from sales where day >= (select max(day) from {t})"
    return sql(t, DAILY, DYNAMIC, f"insert overwrite {t} {newer}")


@program
def incremental_hive_load(t: str, path: str) -> DataFrame:
    newer = f"select id, amount + 1, day from sales where day >= (select max(day) from {t})"
    return sql(t, HIVE_DAILY, f"insert overwrite {t} {newer}")


@program
def append_new_ids(t: str, path: str) -> DataFrame:
    sales().where("id < 3").write.parquet(path)
    sales().join(spark.read.parquet(path), "id", "left_anti").write.parquet(path, "append")
    return spark.read.parquet(path)


@program
def compact_one_day(t: str, path: str) -> DataFrame:
    compact = f"insert overwrite {t} select distinct * from {t} where day = 1"
    return sql(t, DAILY, f"insert into {t} table sales", DYNAMIC, compact)


@program
def backfill_after_preview(t: str, path: str) -> DataFrame:
    sql(t, DAILY).take(3)
    spark.sql(f"insert overwrite {t} partition (day = 1) select id, 0 from sales")
    return spark.table(t)


@program
def truncate_and_reload(t: str, path: str) -> DataFrame:
    sql(t, FLAT).collect()
    spark.sql(f"truncate table {t}")
    sales().where("day = 1").write.insertInto(t)
    return spark.table(t)


@program
def drop_and_create(t: str, path: str) -> DataFrame:
    sql(t, FLAT).count()
    spark.sql(f"drop table {t}")
    spark.sql(f"create table {t} using parquet as select day, sum(amount) total from sales group by day")
    return spark.table(t)


@program
def save_as_table_with_new_column(t: str, path: str) -> DataFrame:
    sales().write.saveAsTable(t)
    spark.table(t).count()
    sales().selectExpr("*", "amount * 2 gross").write.mode("overwrite").saveAsTable(t)
    return spark.table(t)


@program
def summary_beside_its_source(t: str, path: str) -> DataFrame:
    sales().write.parquet(f"{path}/raw")
    for _ in range(2):
        spark.read.parquet(f"{path}/raw/*.parquet").groupBy("day").count().write.csv(f"{path}/summary", "overwrite")
        spark.read.csv(f"{path}/summary").count()
    return spark.read.csv(f"{path}/summary")


@program
def batches_that_replace_a_report(t: str, path: str) -> DataFrame:
    def report(batch: DataFrame, _: int) -> None:
        batch.write.parquet(f"{path}/all", "append")
        batch.sparkSession.read.parquet(f"{path}/all").groupBy("day").count().write.parquet(f"{path}/report", "overwrite")
        batch.sparkSession.read.parquet(f"{path}/report").count()

    sales().repartition(2).write.parquet(f"{path}/in")
    source = spark.readStream.schema(sales().schema).option("maxFilesPerTrigger", 1).parquet(f"{path}/in")
    source.writeStream.foreachBatch(report).trigger(availableNow=True).start().awaitTermination()
    return spark.read.parquet(f"{path}/report")
