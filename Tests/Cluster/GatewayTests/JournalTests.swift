import Testing

@testable import Gateway

@Suite struct JournalTests {
    struct Client {
        var journal = SessionJournal()
        var applied = SessionJournal.Applied()

        /// The worker confirms every step, or fails after so many.
        @discardableResult
        mutating func send(_ messages: [[UInt8]], failsAfter: Int? = nil, isIdle: Bool = true) -> Exchange {
            var exchange = Exchange(journal)
            for message in messages { exchange.add(message, journal) }
            journal.record(exchange, .init(completed: failsAfter ?? exchange.steps.count, hasFailed: failsAfter != nil, isIdle: isIdle), &applied)
            return exchange
        }

        /// What a new worker is sent.
        var replay: [[UInt8]] {
            var fresh = SessionJournal.Applied()
            return journal.settings(for: &fresh) + journal.statements(nil, for: &fresh)
        }
    }

    func message(_ type: Unicode.Scalar, _ body: String = "") -> [UInt8] { Exchange.message(type, Array(body.utf8)) }
    func query(_ sql: String) -> [UInt8] { message("Q", sql + "\0") }
    func extended(_ name: String, _ sql: String) -> [[UInt8]] {
        [message("P", "\(name)\0\(sql)\0\0\0"), message("B", "\0\(name)\0\0\0\0\0\0\0"), message("E", "\0\0\0\0\0"), message("S")]
    }

    @Test(arguments: [
        ("SELECT 'insert; x'", Exchange.Repeat.readOnly), ("/* DROP */ (select f())", .readOnly), ("", .freely), ("BEGIN; SELECT f()", .freely),
        ("SET datestyle = iso", .freely), ("BEGIN; SELECT f(); COMMIT", .never), ("WITH a AS (DELETE FROM t RETURNING *) TABLE a", .never),
        ("EXPLAIN ANALYZE INSERT INTO t VALUES (1)", .never), ("SELECT 1 INTO t", .never), ("EXECUTE unknown", .never), ("SELECT 1; CALL p()", .never),
    ])
    func whatMayRunAgainAtAHome(sql: String, repeats: Exchange.Repeat) {
        var client = Client()
        #expect(client.send([query(sql)]).repeats(hasHome: true) == repeats)
    }

    @Test func onlyALoneQueryMayGoToAReplica() {
        var client = Client()
        let (unnamed, named) = (extended("", "TABLE d"), extended("s", "TABLE d"))
        let alone = [[query("TABLE d")], unnamed, [unnamed[0], unnamed[3]]]
        let bound = [
            [query("TABLE d; TABLE d")], named, unnamed.dropLast() + [message("H")], unnamed.dropLast() + unnamed,
        ]
        #expect(alone.allSatisfy { client.send($0).loneQuery?.mayReadDatasets == true })
        #expect(bound.allSatisfy { client.send($0).loneQuery == nil })
        let prepared = client.send(Array(named.dropFirst()))
        #expect(prepared.loneQuery?.mayReadDatasets == true && prepared.needs == ["s"])
    }

    @Test func aReplicaDropsWhatTheClientHasRemoved() {
        var client = Client()
        client.send(extended("s", "TABLE d"))
        var replica = client.applied
        client.send([message("C", "Ss\0"), message("S")])
        client.send(extended("s", "TABLE other"))
        let removed = client.journal.removals(for: &replica)
        #expect(removed == [query("DEALLOCATE \"s\"")] && !client.journal.isPrepared("s", in: replica))
        client.send([query("DISCARD ALL")])
        let (first, second) = (client.journal.removals(for: &replica), client.journal.removals(for: &replica))
        #expect(first == [query("DISCARD ALL")] && second.isEmpty)
    }

    @Test(arguments: ["a", "z"]) func aStatementIsPreparedAfterTheOneThatItExecutes(name: String) {
        var client = Client()
        client.send([query("PREPARE inner AS TABLE d")])
        let outer = extended(name, "EXECUTE inner")
        client.send(outer)
        let needs = client.send(Array(outer.dropFirst())).needs
        #expect(client.journal.oldestFirst(needs.sorted()) == ["inner", name])
    }

    @Test func noWriteIsReplayed() {
        var client = Client()
        let insert = extended("s", "INSERT INTO t VALUES (1)")
        client.send([query("SET a = 1; UPDATE t SET n = n + 1")])
        client.send(insert)
        #expect(client.replay == [query("SET a = 1"), insert[0] + insert[3]])
        let parked = client.applied
        client.send([message("C", "Ss\0"), message("S")])
        #expect(client.replay == [query("SET a = 1")] && !client.journal.admits(parked))
    }

    @Test func settingsCountOnceTheyAreCommitted() {
        var client = Client()
        client.send([query("BEGIN; SET a = 1; ROLLBACK")])
        client.send([query("SET a = 2; SELECT 1 / 0")], failsAfter: 1)
        client.send([query("BEGIN; SET a = 3; SELECT 1 / 0")], failsAfter: 2, isIdle: false)
        client.send([query("COMMIT")])
        #expect(client.replay.isEmpty)
        for _ in 0..<300 { client.send([query("SET a = 4")]) }
        client.send(extended("s", "SELECT set_config('b', 'c', false)"))
        client.send([query("DEALLOCATE ALL")])
        #expect(client.replay == [query("SET a = 4"), Array(extended("", "SELECT set_config('b', 'c', false)").joined())] && client.journal.isMovable)
    }

    @Test(arguments: [
        ("CREATE TEMP TABLE t (a int)", false), ("DECLARE c CURSOR WITH HOLD FOR SELECT 1", false), ("SELECT pg_advisory_lock(1)", false),
        ("SELECT set_config('a', b, false) FROM t", false), ("DO $$ BEGIN CREATE TEMP TABLE t (a int); END $$", false), ("SELECT temp, hold FROM t", true),
        ("SELECT set_config('a', lower(b), true) FROM t", true),
    ])
    func whatKeepsASessionAtItsWorker(sql: String, isMovable: Bool) {
        var client = Client()
        client.send([query(sql)])
        #expect(client.journal.isMovable == isMovable)
        client.send([query("DISCARD ALL")])
        #expect(client.journal.isMovable)
    }

    @Test func messagesThatEndTooEarlyAreLeftToTheWorker() {
        var client = Client()
        let messages = "PBEDCQ".unicodeScalars.flatMap { [message($0), message($0, "S")] }
        #expect(client.send(messages, failsAfter: 0).bytes == Array(messages.joined()))
    }
}
