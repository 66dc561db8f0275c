"""A PySpark application whose methods a test calls over HTTP, so that one JVM serves all cases."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Optional

from pyspark import SparkConf, SparkContext
from pyspark.sql import SparkSession


class Application:
    spark: Optional[SparkSession] = None
    is_running = True

    def start(self, settings: dict) -> None:
        if self.spark is not None:
            self.close_file_systems()
            self.spark.stop()
        # The settings that launch the JVM would become the defaults of all later sessions.
        SparkContext._ensure_initialized()
        self.spark = SparkSession(SparkContext(conf=SparkConf().setAll(list(settings.items()))))

    def restart_from_own_conf(self) -> None:
        conf = self.spark.sparkContext.getConf()
        self.spark.stop()
        self.spark = SparkSession.builder.config(conf=conf).getOrCreate()

    def set_hadoop(self, settings: dict) -> None:
        for key, value in settings.items():
            self.spark.sparkContext._jsc.hadoopConfiguration().set(key, value)

    def set_properties(self, properties: dict) -> None:
        SparkContext._ensure_initialized()
        for key, value in properties.items():
            SparkContext._jvm.System.setProperty(key, value)

    def close_file_systems(self) -> None:
        self.spark._jvm.org.apache.hadoop.fs.FileSystem.closeAll()

    def sql(self, statement: str) -> None:
        self.spark.sql(statement)

    def write(self, path: str, rows: int, options: Optional[dict] = None) -> None:
        self.spark.range(0, rows, 1, 1).write.options(**(options or {})).parquet(path, "overwrite")

    def count(self, path: str) -> int:
        return self.spark.read.parquet(path).count()

    def start_stream(self, path: str) -> None:
        self.source = Path(tempfile.mkdtemp(dir=os.getcwd()))
        lines = self.spark.readStream.text(str(self.source))
        self.stream = lines.writeStream.start(path, checkpointLocation=f"{self.source}-checkpoint")

    def run_batch(self, name: str) -> None:
        hidden = self.source / f".{name}"
        hidden.write_text(name)
        hidden.rename(self.source / name)
        # A trigger that listed the source just before the rename ends the first wait.
        self.stream.processAllAvailable()
        self.stream.processAllAvailable()

    def stop_stream(self) -> None:
        self.stream.stop()

    def daemon_pid(self) -> int:
        """The plugin's daemon is the only grandchild of the JVM that is not a shell."""
        table = subprocess.check_output(["ps", "-eo", "pid=,ppid=,comm="], text=True)
        rows = [line.split(maxsplit=2) for line in table.splitlines()]
        jvm = str(SparkContext._gateway.proc.pid)
        shells = {pid for pid, parent, name in rows if parent == jvm and name == "sh"}
        [daemon] = [pid for pid, parent, name in rows if parent in shells and name != "sh"]
        return int(daemon)

    def delete_daemon_folder(self) -> None:
        """Does what a cleaner of temporary files may do in a long session."""
        variables = Path(f"/proc/{self.daemon_pid()}/environ").read_text().split("\0")
        [key] = [each for each in variables if each.startswith("COMMITBRIDGE_TLS_KEY=")]
        shutil.rmtree(Path(key.partition("=")[2]).parent)

    def end(self) -> None:
        self.is_running = False
        if self.spark is not None:
            self.spark.stop()


def without_frames(error: Exception) -> list:
    return [line for line in str(error).splitlines() if not line.startswith("\tat ")]


application = Application()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        name, *args = json.loads(self.rfile.read(int(self.headers["content-length"])))
        try:
            status, body = 200, json.dumps(getattr(application, name)(*args))
        except Exception as error:
            status, body = 500, "\n".join(without_frames(error))[:3000]
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


with HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler) as server:
    while application.is_running:
        server.handle_request()
