# first.py
from pyspark.sql import SparkSession

spark = SparkSession.builder.getOrCreate()
path = "s3a://my-bucket/events"
events = spark.range(300, numPartitions=2).selectExpr("id", "id % 3 + 1 AS day")
events.write.mode("append").partitionBy("day").parquet(path)
corrected = spark.range(1000, 2000, numPartitions=1).selectExpr("id", "2 AS day")
corrected.write.mode("overwrite").option("partitionOverwriteMode", "dynamic").partitionBy("day").parquet(path)
print(dict(sorted(spark.read.parquet(path).groupBy("day").count().collect())))
