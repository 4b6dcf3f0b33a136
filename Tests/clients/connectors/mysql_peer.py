"""A real MariaDB, or MySQL 8 with TEST_MYSQL=8."""
import getpass
import os
import signal
import subprocess

from peers import DEPS, Peer

# isort: split
import pymysql

IS_MYSQL = os.environ.get("TEST_MYSQL") == "8"
USER = """CREATE USER cdc@localhost IDENTIFIED BY 'secret';
    GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdc@localhost"""
CATALOG = """CREATE CATALOG {} WITH (type = 'mysql', host = '127.0.0.1', port = {}, user = 'cdc', password = 'secret',
    database = 'shop')"""


class MySQL(Peer):
    stop_signal = signal.SIGKILL

    def __init__(self, number=1, *options):
        self.options = [f"--server-id={number}", *options]
        super().__init__()

    def prepare(self):
        common = ["--no-defaults", f"--user={getpass.getuser()}", f"--datadir={self.folder}/data"]
        program = f"{DEPS}/mysql-server/bin/mysqld" if IS_MYSQL else "/usr/sbin/mariadbd"
        install = [program, *common, "--initialize-insecure"]
        if not IS_MYSQL:
            install = ["mariadb-install-db", *common, "--auth-root-authentication-method=normal"]
        subprocess.run(install, check=True, capture_output=True)
        return [program, *common, "--bind-address=127.0.0.1", f"--port={self.port}", f"--socket={self.folder}/socket",
                "--loose-mysqlx=OFF", *self.options, "--log-bin=log", "--binlog-format=ROW",
                "--default-time-zone=+00:00", "--character-set-server=utf8mb4", "--performance-schema=OFF",
                "--binlog-ignore-db=unlogged", f"--loose-gtid-mode={os.environ.get('TEST_GTID', 'OFF')}",
                "--loose-enforce-gtid-consistency=ON"]

    def session(self):
        """A function that runs statements, and returns the rows of the last."""
        cursor = pymysql.connect(host="127.0.0.1", port=self.port, user="root", autocommit=True).cursor()

        def run(script):
            for sql in script.split(";"):
                cursor.execute(sql)
            return list(cursor.fetchall())

        run("CREATE DATABASE IF NOT EXISTS shop; USE shop")
        return run
