// pgbench against a server of its own, with the sums of TPC-B checked.
import Foundation
import PostgresClient
import Testing

@Suite struct TableClientTests {
    private func serve() throws -> (server: ServerProcess, folder: TemporaryFolder) {
        let folder = TemporaryFolder("writers")
        return (try ServerProcess(dataDirectory: folder.path + "/data"), folder)
    }

    private func pgbench(_ server: ServerProcess, _ arguments: [String]) throws -> String {
        let result = try CommandResult.run(
            "/usr/bin/pgbench", ["-h", "127.0.0.1", "-p", "\(server.pgPort)", "-U", "admin"] + arguments + ["leibrix"], seconds: 300)
        #expect(result.status == 0, "pgbench \(arguments.joined(separator: " ")):\n\(result.output)")
        return result.output
    }

    @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: "/usr/bin/pgbench"), "pgbench is not installed")) func pgbenchRunsUnchanged() throws {
        let (server, folder) = try serve()
        defer { withExtendedLifetime(folder) {} }
        _ = try pgbench(server, ["-i", "-s", "1", "-q", "--foreign-keys"])
        var transactions = 0
        for mode in ["simple", "extended", "prepared"] {
            for script in ["tpcb-like", "simple-update", "select-only"] {
                let output = try pgbench(server, ["-n", "-c", "4", "-j", "2", "-t", "25", "-M", mode, "-b", script])
                #expect(output.contains("number of transactions actually processed: 100/100"), "\(mode) \(script):\n\(output)")
                #expect(output.contains("number of failed transactions: 0 (0.000%)"), "\(mode) \(script):\n\(output)")
                if script != "select-only" { transactions += 100 }
            }
        }
        let connection = try server.connect()
        let sums = try connection.query(
            """
            SELECT (SELECT sum(abalance) FROM pgbench_accounts)::bigint, (SELECT sum(delta) FROM pgbench_history)::bigint, (SELECT count(*) FROM pgbench_history), \
            (SELECT sum(tbalance) FROM pgbench_tellers) = (SELECT sum(bbalance) FROM pgbench_branches)
            """)[0].textRows[0]
        #expect(sums[0] == sums[1] && sums[2] == "\(transactions)" && sums[3] == "t", "\(sums)")
    }
}
