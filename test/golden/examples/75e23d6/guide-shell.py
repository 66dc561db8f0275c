spark.sql("CREATE TABLE sales (id BIGINT, day INT) USING parquet PARTITIONED BY (day) LOCATION 's3a://my-bucket/sales'")
spark.sql("INSERT INTO sales VALUES (1, 1), (2, 2)")
spark.sql("INSERT OVERWRITE sales PARTITION (day = 2) VALUES (3), (4)")
print(sorted(row.id for row in spark.table("sales").collect()))  # [1, 3, 4]

events = spark.read.parquet("s3a://my-bucket/events")
compaction = events.where("day = 1").coalesce(1).write.mode("overwrite").partitionBy("day")
compaction.option("partitionOverwriteMode", "dynamic").option("commitbridge.keep-new-files", True).parquet("s3a://my-bucket/events")
print(len(spark.read.parquet("s3a://my-bucket/events/day=1").inputFiles()))  # 1

source = spark.readStream.schema("id BIGINT, day INT").parquet("s3a://my-bucket/events")
writer = source.writeStream.option("checkpointLocation", "checkpoint").trigger(availableNow=True)
writer.start("s3a://my-bucket/copy").awaitTermination()
print(spark.read.parquet("s3a://my-bucket/copy").count())  # 1200

orders = spark.range(100).write.mode("append").option("commitbridge.job.idempotency-key", "orders/2026-03-01")
orders.parquet("s3a://my-bucket/orders")
orders.parquet("s3a://my-bucket/orders")
print(spark.read.parquet("s3a://my-bucket/orders").count())  # 100

insert = "INSERT INTO sales SELECT /*+ COMMITBRIDGE_KEY('sales/2026-03-02') */ 6, 4"
spark.sql(insert)
spark.sql(insert)
print(spark.table("sales").where("day = 4").count())  # 1

spark.conf.set("commitbridge.job.idempotency-key", "sales/2026-03-03")
spark.sql("INSERT INTO sales VALUES (5, 3)")
spark.conf.unset("commitbridge.job.idempotency-key")
