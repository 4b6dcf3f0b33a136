"""What leibrix.queries says of statements that never got a plan, and of those on small tables."""
import sys

from check import checked, done, equal
from own_server import Server, refusal

with Server(*sys.argv[1:3]) as server:
    server.execute("CREATE TABLE sales AS SELECT n AS id, n % 7 AS shop FROM generate_series(1, 20000) n")

    def logged(columns, sql):
        return server.execute(f"SELECT {columns} FROM leibrix.queries WHERE query = %s", [sql]).fetchall()

    @checked
    def refused():
        """a refused statement is listed once, with its error"""
        for sql in "SELECT missing(id) FROM sales", "SELECT * FROM missing", "UPDATE sales SET missing = 1":
            refusal(server, sql)
            equal(logged("state, strpos(error, 'missing') > 0", sql), [("failed", True)])

    @checked
    def secrets():
        """a definition that is not understood shows no secret"""
        refusal(server, "CREATE USER ana PASSWORD opensesame")
        equal(logged("state", "CREATE …"), [("failed",)])
        refusal(server, "SELECT 1; CREATE USER ana PASSWORD 'opensesame'" + "; END" * 100_000)
        equal(logged("state", "SELECT …"), [("failed",)])
        assert "opensesame" not in str(server.execute("SELECT query, error FROM leibrix.queries").fetchall())

    @checked
    def small_table():
        """a query on a small table has a CPU time, and its route names the threshold"""
        sql = "SELECT shop, count(DISTINCT id) FROM sales GROUP BY 1"
        assert "200000 rows" in str(server.execute(f"EXPLAIN ROUTE {sql}").fetchall())
        server.execute(sql)
        equal(logged("cpu_ms IS NOT NULL", sql), [(True,)])

done()
