internal import Base
public import Columnar
public import Connectors

extension ConnectorTestKit {
    /// The last call of an epoch before a crash.
    private enum Crash { case write, preCommit, decision, commit }

    /// Checks a two-phase sink on an empty target, with at least five rows. `make` returns a new connector to that
    /// target, and `visible` the rows that its readers see.
    ///
    /// It crashes after `write`, after `preCommit`, after the database has decided to commit, and after `commit`.
    public func checkSink(
        columns: [DataType.Field], rows: [[Value]], make: () throws -> any SinkConnector,
        visible: () throws -> [[Value]]
    ) throws(BrokenGuarantee) {
        // Each lost epoch is followed by one that is committed, which would show what it has left behind.
        let crashes: [Crash?] = [nil, .write, .decision, .preCommit, .commit]
        let ranges = try attempt("the kit") { try epochs(rows, count: crashes.count) }
        var decided: (epoch: Int, token: String?, rows: Int) = (0, nil, 0)
        var crashed: [any SinkConnector] = []
        var sink = try attempt("making the sink", make)
        defer { for old in crashed + [sink] { old.close() } }
        try restore(sink, decided.epoch, nil)
        for (index, (crash, range)) in zip(crashes, ranges).enumerated() {
            // An epoch that was lost is written again with the next.
            let (epoch, batch) = (10 * (index + 1), Batch.rows(Array(rows[decided.rows..<range.upperBound]), columns))
            try attempt("write") { try sink.write(batch, weights: []) }
            let token = crash == .write ? nil : try attempt("preCommit") { try sink.preCommit(epoch) }
            try expect(try attempt("reading", visible), rows[..<decided.rows], .hidesUncommittedRows, "Before commit")
            if let token, crash != .preCommit {
                try attempt("begin") { try sink.begin() }
                decided = (epoch, token, range.upperBound)
                if crash != .decision {
                    try attempt("commit") { try sink.commit(epoch, token) }
                    try expect(
                        try attempt("reading", visible), rows[..<decided.rows], .showsCommittedRows, "After commit")
                }
            }
            guard let crash else { continue }
            crashed.append(sink)
            sink = try attempt("making the sink", make)
            try restore(sink, decided.epoch, decided.token)
            try expect(try attempt("reading", visible), rows[..<decided.rows], .recovers, "After a crash at \(crash)")
        }
    }

    /// As `ConnectedSink` does after a restart.
    private func restore(_ sink: any SinkConnector, _ epoch: Int, _ token: String?) throws(BrokenGuarantee) {
        try attempt("open") { try sink.open() }
        if let token { try attempt("commit after a crash") { try sink.commit(epoch, token) } }
        try attempt("rollback") { try sink.rollback(to: epoch, token) }
        try attempt("begin") { try sink.begin() }
    }

    /// Checks a transactional sink that appends, on an empty target, with at least four rows. `make` returns a new
    /// connector to that target, and `visible` the rows that its readers see.
    ///
    /// Between commits it reconnects the sink, and replaces it by new ones while the old one tries to go on.
    public func checkTransactionalSink(
        columns: [DataType.Field], rows: [[Value]], make: () throws -> any TransactionalSink,
        visible: () throws -> [[Value]]
    ) throws(BrokenGuarantee) {
        let identity = "leibrix-" + String(seed, radix: 16)
        var committed: (epoch: Int64?, rows: Int) = (nil, 0)
        var sink = try attempt("making the sink", make)
        defer { sink.close() }
        try recover(sink, identity, expecting: nil)
        for (index, range) in try attempt("the kit", { try epochs(rows, count: 4) }).enumerated() {
            let epoch = Int64(10 * (index + 1))
            let next = [SinkRows(Batch.rows(Array(rows[range]), columns), weights: []) { _ in epoch }]
            if index == 2 {
                sink.close()
                try recover(sink, identity, expecting: committed.epoch)
            } else if index > 0 {
                let earlier = sink
                defer { earlier.close() }
                sink = try attempt("making the sink", make)
                try recover(sink, identity, expecting: committed.epoch)
                guard (try? earlier.commit(next, epoch: epoch)) == nil else {
                    throw broken(.fencesEarlierWriters, "The earlier connector committed epoch \(epoch)")
                }
            }
            try expect(try attempt("reading", visible), rows[..<committed.rows], .recovers, "After recover")
            try attempt("commit") { try sink.commit(next, epoch: epoch) }
            committed = (epoch, range.upperBound)
            try expect(try attempt("reading", visible), rows[..<committed.rows], .showsCommittedRows, "After commit")
        }
    }

    private func recover(_ sink: any TransactionalSink, _ identity: String, expecting epoch: Int64?)
        throws(BrokenGuarantee)
    {
        let found = try attempt("recover") { try sink.recover(identity: identity) }
        guard found ?? 0 == epoch ?? 0 else {
            throw broken(.reportsEpoch, "It returned \(found ?? 0) after the commit of epoch \(epoch ?? 0)")
        }
        try attempt("resume") { try sink.resume(after: found ?? 0) }
    }
}
