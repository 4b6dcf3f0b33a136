// Tables and streams behind gateways, in one cluster that loses its home worker in one way after another. Every commit that a client was told of must
// be there afterwards, once.
import Foundation
import PostgresClient
import Synchronization
import Testing

extension PostgresConnection {
    fileprivate func one(_ sql: String) throws -> String? { try query(sql).last?.textRows.first?.first ?? nil }

    fileprivate func refusal(_ sql: String) -> String? {
        do { _ = try query(sql) } catch { return error.server?.sqlState ?? "closed" }
        return nil
    }
}

/// Puts rising numbers into a table and a source, and remembers which were acknowledged.
private final class Writer: Sendable {
    static let relations = ["ledger", "events"]
    let state = Mutex((acknowledged: [String: [Int]](), isStopped: false, hasEnded: false))

    init(_ gateway: ServerProcess) {
        Thread.detachNewThread { [self] in
            var client: PostgresConnection?
            for number in 0... {
                if state.withLock({ $0.isStopped }) { break }
                client = client ?? (try? gateway.connect())
                let relation = Self.relations[number % 2]
                if (try? client?.query("INSERT INTO \(relation) VALUES (\(number))")) == nil {
                    client = nil
                } else {
                    state.withLock { $0.acknowledged[relation, default: []].append(number) }
                }
                usleep(10_000)
            }
            state.withLock { $0.hasEnded = true }
        }
    }

    func stop() { state.withLock { $0.isStopped = true } }

    /// After some more commits.
    func check(_ client: PostgresConnection) throws {
        let before = state.withLock { $0.acknowledged["events"]?.count ?? 0 }
        for _ in 0..<12_000 where state.withLock({ $0.acknowledged["events"]?.count ?? 0 < before + 3 && !$0.hasEnded }) { usleep(10_000) }
        let (acknowledged, isStopped, _) = state.withLock { $0 }
        try #require(isStopped || acknowledged["events"]?.count ?? 0 > before)
        for (relation, sql) in [("ledger", "SELECT n, count(*) FROM ledger GROUP BY n"), ("ledger", "TABLE ledger_counts"), ("events", "TABLE event_counts")] {
            let rows = try client.query(sql)[0].textRows
            #expect(rows.filter { $0[1] != "1" }.isEmpty, "\(sql)")
            #expect(Set(acknowledged[relation] ?? []).subtracting(rows.compactMap { Int($0[0] ?? "") }).isEmpty, "\(sql)")
        }
    }
}

@Suite struct HomeTests {
    let cluster: ClusterProcesses

    init() throws { cluster = try ClusterProcesses(workers: 2, gateways: 2, isEncrypted: true) }

    /// Once it has a standby.
    func home(not old: String = "") throws -> (primary: String, standby: String) {
        let row = try cluster.wait(in: "homes") { $0[0] == "default" && $0[1] == "serving" && $0[2] != old && $0[3] != "none" }
        return (row[2], row[3])
    }

    @Test func nothingAcknowledgedIsLostOrDoneTwice() throws {
        let clients = try [0, 1, 1].map { try cluster.gateways[$0].connect() }
        let client = clients[0]
        for sql in [
            "BEGIN; CREATE TABLE ledger (n int); CREATE TABLE once (n int); COMMIT", "CREATE SOURCE events (n int)",
            "CREATE MATERIALIZED VIEW ledger_counts AS SELECT n, count(*) AS c FROM ledger GROUP BY n",
            "CREATE MATERIALIZED VIEW event_counts AS SELECT n, count(*) AS c FROM events GROUP BY n",
            "INSERT INTO once VALUES (0); SET application_name = 'kept'; UPDATE once SET n = n + 1",
        ] { _ = try client.query(sql) }
        // Sessions that began at another worker follow.
        for other in clients { #expect(try other.one("TABLE once") == "1") }
        _ = try client.prepare("ask", "TABLE once")
        let writer = Writer(cluster.gateways[1])
        defer { writer.stop() }
        try everyDoorWorks(client)
        try theHomeIsKilledWithItsDisk(client, writer)
        try theHomeFreezesAndWakes(client, writer)
        try theStoreIsLostAndLoaded(client, writer)
        let drained = try home().primary
        #expect(try cluster.command("drain", drained).status == 0)
        try cluster.wait(in: "homes") { $0[1] == "serving" && $0[2] != drained }
        try writer.check(client)
        #expect(try client.execute("ask").textRows == [["1"]] && client.one("SHOW application_name") == "kept")
        writer.stop()
        try writer.check(client)
        try theOnlyCopyIsLostAndRestored(client)
        try writer.check(client)
    }

    private func everyDoorWorks(_ client: PostgresConnection) throws {
        _ = try home()
        let ports = cluster.gateways.map { "\($0.pgPort)" }
        let drivers = try CommandResult.run(BuiltExecutable.python("venv-clients"), [ClientTests.folder + "/cluster/gateway_tables.py"] + ports, seconds: 240)
        #expect(drivers.status == 0, "\(drivers.output)")
        #expect(try cluster.post(#"{"n": -1}"#, to: "/sources/events").hasSuffix("202"))
        #expect(try cluster.post("SELECT c FROM event_counts WHERE n = -1").contains("[[1]]"))
        #expect(try cluster.command("forget-home", "default").output.contains("has every commit"))
    }

    private func theHomeIsKilledWithItsDisk(_ client: PostgresConnection, _ writer: Writer) throws {
        let old = try home().primary
        _ = try client.query("CREATE DATABASE other")
        func other() throws -> PostgresConnection { try PostgresConnection(host: "127.0.0.1", port: cluster.gateways[0].pgPort, user: "admin", database: "other") }
        _ = try other().query("SET synchronous_commit = local; CREATE TABLE t AS SELECT 7 AS n")
        _ = try client.query("CHECKPOINT")
        let halfway = try cluster.gateways[0].connect()
        _ = try halfway.query("BEGIN; UPDATE once SET n = 10")
        try writer.check(client)
        cluster.worker(old).kill()
        // The rest of a transaction never runs without its beginning.
        for _ in 0..<2 { #expect(halfway.refusal("UPDATE once SET n = 20") != nil) }
        try FileManager.default.removeItem(atPath: cluster.worker(old).dataDirectory)
        try cluster.worker(old).start()
        _ = try home(not: old)
        try writer.check(client)
        #expect(try other().one("TABLE t") == "7")
        _ = try client.query("DROP DATABASE other WITH (FORCE)")
    }

    private func theHomeFreezesAndWakes(_ client: PostgresConnection, _ writer: Writer) throws {
        _ = try client.query("CREATE FUNCTION bump() RETURNS int LANGUAGE plpgsql AS $$ BEGIN INSERT INTO ledger VALUES (-5); RETURN 1; END $$")
        let (old, caller) = (try home().primary, try cluster.gateways[0].connect())
        kill(cluster.worker(old).processID, SIGSTOP)
        try caller.sendRaw(Array("Q\0\0\0\u{12}SELECT bump()\0".utf8))
        #expect(try client.one("TABLE once") == "1")
        // A query that writes is not run a second time.
        #expect(#expect(throws: ClientError.self) { try caller.readUntilReady() }?.server?.sqlState == "08007")
        try writer.check(client)
        kill(cluster.worker(old).processID, SIGCONT)
        #expect(try home(not: old).standby == old)
        #expect(try caller.one("SELECT count(*) FROM ledger WHERE n = -5") == "0")
    }

    private func theStoreIsLostAndLoaded(_ client: PostgresConnection, _ writer: Writer) throws {
        let saved = cluster.folder.path + "/saved"
        try #require(try cluster.command("save", saved).status == 0)
        // A store without a single key, which is what new masters begin with.
        let certificate = cluster.folder.path + "/cert.pem"
        let everything = #"{"key": "AA==", "range_end": "AA=="}"#
        let emptied = try CommandResult.run(
            "/usr/bin/curl",
            ["-sSf", "--noproxy", "*", "--cacert", certificate, "--cert", certificate, "--key", cluster.folder.path + "/key.pem", "-d", everything]
                + ["https://\(cluster.storeAddress)/v3/kv/deleterange"])
        try #require(emptied.status == 0, "\(emptied.output)")
        // The home puts its record back.
        try cluster.wait(in: "homes") { $0[0] == "default" }
        cluster.master.stop()
        try FileManager.default.removeItem(atPath: cluster.master.dataDirectory)
        try cluster.master.start()
        try cluster.wait(in: "workers") { $0[3] == "1" }
        try cluster.wait(in: "leader") { $0[0] == "m1" }
        try #require(try cluster.command("load", saved).status == 0)
        try writer.check(client)
    }

    private func theOnlyCopyIsLostAndRestored(_ client: PostgresConnection) throws {
        let name = try cluster.wait(in: "homes") { $0[3] == "none" }[2]
        let (worker, backup) = (cluster.worker(name), cluster.folder.path + "/backup")
        let made = try CommandResult.run(BuiltExecutable.leibrix, ["backup", backup, "--data", worker.dataDirectory])
        try #require(made.status == 0, "\(made.output)")
        worker.kill()
        try FileManager.default.removeItem(atPath: worker.dataDirectory)
        let restored = try CommandResult.run(
            BuiltExecutable.leibrix, ["restore", backup, "--data", worker.dataDirectory, "--resume"])
        try #require(restored.status == 0, "\(restored.output)")
        try worker.start()
        // An older state is served only when an operator says so.
        try cluster.wait(in: "homes") { $0[1] == "lost" }
        #expect(try cluster.command("rehome", "default", name).status == 0)
    }
}
