"""A `leibrix serve` of a script's own, and what Linux tells of it and its loaders."""
import glob
import json
import os
import subprocess
import time

import lakes  # noqa: F401 - finds psycopg
import psycopg


class Server:
    def __init__(self, program, folder, *options):
        os.makedirs(folder, exist_ok=True)
        self.folder = folder
        self.command = [program, "serve", "--data", f"{folder}/data", "--pg", "127.0.0.1:0", "--http", "127.0.0.1:0", "--ready-file", f"{folder}/ready", *options]

    def __enter__(self):
        ready = f"{self.folder}/ready"
        if os.path.exists(ready):
            os.remove(ready)
        self.process = subprocess.Popen(self.command, stdout=open(f"{self.folder}/log", "a"), stderr=subprocess.STDOUT)
        while not os.path.exists(ready):
            assert self.process.poll() is None, open(f"{self.folder}/log").read()[-500:]
            time.sleep(0.02)
        self.port, self.http_port = (int(json.load(open(ready))[door].split(":")[-1]) for door in ("pg", "http"))
        self.execute = self.connect().execute
        return self

    def __exit__(self, *error):
        self.process.kill()
        self.process.wait()

    def connect(self):
        return psycopg.connect(host="127.0.0.1", port=self.port, user="admin", dbname="leibrix", autocommit=True, prepare_threshold=None)

    def family(self):
        """The fields behind the name in /proc/PID/stat, of the server and its children, by process id."""
        found = {}
        for path in glob.glob("/proc/[0-9]*/stat"):
            try:
                number, fields = int(path.split("/")[2]), open(path).read().rpartition(")")[2].split()
            except OSError:  # It ended meanwhile.
                continue
            if self.process.pid in (number, int(fields[1])):
                found[number] = fields
        return found

    def loaders(self):
        return [number for number, fields in self.family().items() if number != self.process.pid and fields[0] != "Z"]

    def processor_seconds(self):
        return sum(int(ticks) for fields in self.family().values() for ticks in fields[11:15]) / os.sysconf("SC_CLK_TCK")
