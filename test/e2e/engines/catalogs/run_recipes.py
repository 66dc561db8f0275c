"""Registers a job's partitions with the manual's recipes, and prints what each catalog then has."""

import json
import sys

import awswrangler
import glue
import metastore
import moto
from load import load
from pymetastore.hive_metastore import ttypes
from pymetastore.metastore import HMS

table, port = sys.argv[1], int(sys.argv[2])
keys = {"day": "string", "city": "string"}
found: dict[str, dict[str, list[str]]] = {}

with moto.mock_aws():
    awswrangler.catalog.create_database("lake")
    awswrangler.catalog.create_csv_table("lake", "events", table, {"id": "int"}, partitions_types=keys)
    for _ in range(2):
        glue.register(load(table))
    found["glue"] = awswrangler.catalog.get_partitions("lake", "events")

with HMS.create(host="127.0.0.1", port=port) as hms:
    hms.client.create_database(ttypes.Database(name="lake"))
    storage = ttypes.StorageDescriptor(
        cols=[ttypes.FieldSchema("id", "int")],
        location=table,
        serdeInfo=ttypes.SerDeInfo(parameters={}),
    )
    columns = [ttypes.FieldSchema(name, kind) for name, kind in keys.items()]
    hms.client.create_table(ttypes.Table("events", "lake", sd=storage, partitionKeys=columns))
    for _ in range(2):
        metastore.register(load(table), "127.0.0.1", port)
    partitions = hms.client.get_partitions("lake", "events", -1)
    found["metastore"] = {each.sd.location: each.values for each in partitions}

print(json.dumps(found))
