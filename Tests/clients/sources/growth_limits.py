"""Limits that a growing lake meets give warning first. growth_limits.py LEIBRIX FOLDER"""

import datetime as dt
import os
import pathlib
import subprocess
import sys

from check import checked, done, equal
from cloud import skip, until
from imports import catalog, count, load, refused, write
from own_server import Server

import pyarrow as pa

program, folder = sys.argv[1:3]
UNSHARE = ["unshare", "--mount"] + (["--map-root-user"] if os.getuid() else [])
if subprocess.run([*UNSHARE, "true"]).returncode:
    skip("mount namespaces are not available")
lake, limit, server = f"{folder}/lake", pathlib.Path(folder, "limit"), Server(program, f"{folder}/server")
limit.write_text("65530\n")
# Only this server sees the file in the setting's place. The kernel's own limit stays as it is.
server.command[:0] = [*UNSHARE, "sh", "-c", 'mount --bind "$0" /proc/sys/vm/max_map_count && exec "$@"', str(limit)]


def add(number, days):
    table = pa.table({"day": [dt.date(2020, 1, 1) + dt.timedelta(day) for day in days]})
    write(lake, {f"t/{number}.parquet": table})


def use(percent):
    limit.write_text(f"{len(open(f'/proc/{server.process.pid}/maps').readlines()) * 100 // percent}\n")


def is_logged(event):
    return event in open(f"{server.folder}/log").read()


add(0, range(400))
with server:
    name = load(server, catalog(server, type="parquet", uri=lake) + ".t", time_column="day", granularity="day")

    @checked
    def _():
        """near the limit of mappings a load warns, and then one that adds epochs is refused with the cure"""
        assert not is_logged("dataset.mappings")
        use(77)
        add(1, [400])
        server.execute(f"REFRESH DATASET {name}")
        until(lambda: is_logged("dataset.mappings"))
        use(90)
        add(2, [400])
        server.execute(f"REFRESH DATASET {name}")
        add(3, [401])
        refused(server, f"REFRESH DATASET {name}", "sysctl -w vm.max_map_count")


limit.write_text("100\n")
with server:

    @checked
    def _():
        """stored epochs open beyond the limit"""
        equal(count(server, name), 402)

    @checked
    def _():
        """a FILES source warns at three quarters of its limit"""
        os.mkdir(inbox := f"{folder}/inbox")
        for number in range(49_152):
            os.mknod(f"{inbox}/{number}.json")
        server.execute(f"CREATE SOURCE s (n int) FROM FILES (path = '{inbox}') FORMAT JSON")
        until(lambda: is_logged("source.files"))


done()
