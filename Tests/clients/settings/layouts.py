"""One server or a cluster, with users' defaults and a wall clock that the test moves; and how rows get into it."""

import contextlib
import datetime
import json
import os
import subprocess
import time

from lakes import psycopg
from own_cluster import Cluster, one, read, until, with_clock
from own_server import Server
from report_trees import FIRST_CLOCK

LAYOUTS = ["server", "replicas", "spread", "shards"]
FLIGHT = "--flight", "127.0.0.1:0"
CLOCK_CACHE_SECONDS = 1
COPIED_ROWS_MAX = 3000
# libfaketime also shifts the deadlines of monotonic timers, and then no sleeping Swift task ever wakes. Loaders inherit
# the library without NO_FAKE_STAT, and it shifts file times in one that has the id of a process killed earlier.
REAL_TIMERS = """
#include <linux/fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>
int timerfd_settime(int timer, int flags, const void *value, void *old) {
    return syscall(SYS_timerfd_settime, timer, flags, value, old);
}
int stat(const char *path, void *status) {
    return syscall(SYS_newfstatat, AT_FDCWD, path, status, 0);
}"""


def connect(port, password=None):
    return psycopg.connect(f"host=127.0.0.1 port={port} user=admin dbname=leibrix", password=password, autocommit=True)


class Servers(contextlib.ExitStack):
    def __init__(self, program, folder, layout, variables=()):
        super().__init__()
        self.folder, self.layout, self.cluster = folder, layout, None
        self.write_clock(FIRST_CLOCK)
        if layout == "server":
            self.nodes = [Server(program, f"{folder}/server", *FLIGHT)]
        else:
            self.cluster = Cluster(program, folder)
            self.cluster.gateways[0].command += FLIGHT
            self.nodes = list(self.cluster.nodes.values())
        timers = f"{folder}/timers.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-o", timers, "-"], input=REAL_TIMERS.encode(), check=True)
        clock = [word.replace("PRELOAD=", f"PRELOAD={timers}:") for word in with_clock("") if word != "FAKETIME="]
        clock += f"FAKETIME_TIMESTAMP_FILE={folder}/clock", f"FAKETIME_CACHE_DURATION={CLOCK_CACHE_SECONDS}"
        for node in self.nodes:
            node.command = [*clock, *variables, *node.command]

    def start(self):
        self.enter_context(self.cluster or self.nodes[0])
        if self.cluster:
            # Workers that are asked to stop would first move their rows to each other.
            for worker in self.cluster.workers:
                self.callback(worker.kill)
        self.connect()

    def connect(self):
        addresses = json.loads(read(f"{self.nodes[-1].folder}/ready"))
        self.ports = {name: int(addresses[name].rpartition(":")[2]) for name in ("pg", "http", "flight")}
        self.admin = self.enter_context(contextlib.closing(connect(self.ports["pg"])))
        self.execute = self.admin.execute

    def restart(self, is_killed, meanwhile=lambda: None):
        """The server, or one worker."""
        node = self.cluster.workers[0] if self.cluster else self.nodes[0]
        self.admin.close()
        node.process.kill() if is_killed else node.process.terminate()
        node.process.wait(timeout=120)
        meanwhile()
        self.cluster.start() if self.cluster else node.__enter__()
        self.connect()
        self.await_placement()

    def write_clock(self, moment):
        with open(f"{self.folder}/clock.new", "w") as file:
            file.write(f"{round((moment - datetime.datetime.now(datetime.UTC)).total_seconds()):+d}\n")
        os.replace(f"{self.folder}/clock.new", f"{self.folder}/clock")

    def set_clock(self, moment):
        """It runs on from there."""
        self.write_clock(moment)
        # Each process reads the file again once its cached value has expired, which it counts in whole seconds.
        time.sleep(CLOCK_CACHE_SECONDS + 1)

    def await_placement(self):
        if self.cluster:
            until(lambda: not one(self.admin, "SELECT count(*) FROM leibrix.assignments WHERE NOT serving"))

    def await_everywhere(self, condition):
        """A change of rights reaches other workers shortly after its statement. A tenant's home has all sessions."""
        for worker in self.cluster.workers if self.cluster and not self.cluster.status()["homes"] else []:
            with connect(worker.ports["pg"], read(f"{worker.folder}/data/cluster.secret")) as session:
                until(lambda session=session: one(session, f"SELECT {condition}, {time.monotonic_ns()}"))

    def dataset_options(self, data, relation):
        options = []
        times = [name for name, kind in relation.types.items() if kind.startswith(("DATE", "TIMESTAMP"))]
        if relation.key and times:
            days = data.value(f'max("{times[0]}")::date - min("{times[0]}")::date', relation)
            granularity = "day" if days < 15 else "month" if days < 400 else "6 months"
            options.append(f"time_column = '{times[0]}', granularity = '{granularity}'")
            if self.layout == "spread":
                options.append("spread = 'round-robin', replicas = 1")
        if self.layout == "shards" and (relation.key or relation.name == "t3"):
            options.append(f"shard_by = '{relation.key or 'id'}', shards = 2, replicas = 1")
        return f"WITH ({', '.join(options)})" if options else ""

    def load_datasets(self, data, relations, dialect):
        sources = [data.write_files(relation) for relation in relations]
        os.makedirs(f"{data.folder}/lake", exist_ok=True)
        self.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = '{data.folder}/lake', dialect = '{dialect}')")
        for relation, source in zip(relations, sources):
            self.execute(f"CREATE DATASET {relation.dataset} FROM {source} {self.dataset_options(data, relation)}")
            self.execute(f"REFRESH DATASET {relation.dataset}")
        self.await_placement()

    def load_collated_datasets(self, data, postgres):
        postgres.execute("CREATE TABLE marks (n bigint PRIMARY KEY)")
        self.execute(f"CREATE CATALOG origin WITH (type = 'postgres', uri = '{postgres.uri}', dialect = 'postgres')")
        self.execute("IMPORT DATASETS FROM origin LIMIT TO (marks) WITH (keep_collations = true)")
        for relation in data.relations.values():
            if not relation.collation:
                self.execute(f"CREATE DATASET {relation} FROM origin.{relation} {self.dataset_options(data, relation)}")
                self.execute(f"REFRESH DATASET {relation}")
        divided = [own for own in data.relations.values() if own.collation]
        self.load_datasets(data, divided, "postgres")
        for relation in divided:
            self.execute(relation.collating_view)

    def load_tables(self, data):
        """Large ones come through a dataset, since COPY is slow in a debug build."""
        staged = {str(own): data.write_files(own) for own in data.relations.values() if own.rows > COPIED_ROWS_MAX}
        self.execute(f"CREATE CATALOG lake WITH (type = 'parquet', uri = '{data.folder}/lake', dialect = 'postgres')")
        for relation in data.relations.values():
            if source := staged.get(str(relation)):
                for sql in relation.definition, f"CREATE DATASET staged FROM {source}", "REFRESH DATASET staged":
                    self.execute(sql)
                self.execute(f"INSERT INTO {relation} SELECT * FROM staged")
                self.execute("DROP DATASET staged")
            else:
                data.copy_to(self.admin, relation)

    def load_mirrors(self, data, postgres, options=""):
        postgres.execute("CREATE TABLE marks (n bigint PRIMARY KEY)")
        self.execute(f"CREATE CATALOG origin WITH (type = 'postgres', uri = '{postgres.uri}')")
        for schema in data.schemas:
            self.execute(f"IMPORT MIRRORS FROM origin.{schema} INTO {schema} {options}")
        self.await_mirrors(postgres)

    def await_mirrors(self, postgres):
        """The mirrors of a catalog apply its commits in order."""
        until(lambda: not one(self.admin, "SELECT count(*) FROM leibrix.mirrors WHERE state <> 'STREAMING'"))
        mark = time.monotonic_ns()
        postgres.execute(f"INSERT INTO marks VALUES ({mark})")
        until(lambda: one(self.admin, f"SELECT n FROM public.marks WHERE n = {mark}"))

    def logged(self, event: str) -> list[str]:
        return [line for node in self.nodes for line in read(f"{node.folder}/log").split("\n") if event in line]

    def mismatches(self):
        """What the servers' own checks of answers have found."""
        return self.logged(".mismatch")
