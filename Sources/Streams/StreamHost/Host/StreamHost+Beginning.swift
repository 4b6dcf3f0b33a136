// A stream over a materialized view begins with the rows that the view has: later ones may be taken back, and counts would be wrong without them.
//
// It is made inside of a record of the log (kind 8): what the view has at that place is the same when the log is told again.
internal import Platform
internal import Base
internal import Columnar
internal import SQLPlanning
internal import StreamEngine
internal import Synchronization
internal import WriteAheadLog

extension StreamHost {
    /// Whether it has rows before others come: of a materialized view that it reads, or the one row of an aggregate over nothing.
    func beginsWithRows(_ object: StreamObject) throws(LeibrixError) -> Bool {
        guard object.query != nil else { return false }
        if object.kind == .view, object.tables.isEmpty { return true }
        return try parser.read(object).relations.contains { (self.object($0.name) ?? self.object($0.name.lowercased()))?.kind == .view }
    }

    /// Gives a stream that has just been made the rows of the views it reads. In the log's order.
    func begin(_ object: StreamObject) throws(LeibrixError) {
        let name = object.kind == .sink ? object.hiddenStream : object.name
        for input in engine.inputs(of: name) {
            let (view, buffer, position, end) = state.withLock { state in
                let key = state.views.keys.first { $0.lowercased() == input }
                return (key.flatMap { state.views[$0] }, key.flatMap { state.buffers[$0] }, state.position, state.logEnd)
            }
            guard let view, let buffer else { continue }
            // Nobody is shown a row before it is durable, and the view shows what it has.
            try waitForLog(log == nil ? nil : end)
            buffer.advance(position - 1)
            view.advance()
            try engine.begin(name, with: try view.batches(), of: input)
        }
        engine.settle(name)
        state.withLock { $0.views[object.name] }?.begin(at: follower.clock.commit)
    }
}

extension StreamView {
    /// All rows; valid until the view changes.
    func batches() throws(LeibrixError) -> [Batch] {
        try locked { (state) throws(LeibrixError) in
            if state.rows.isFull { throw Self.tooLarge }
            return (0..<state.rows.segmentCount).flatMap { state.rows.batches(segment: $0) }
        }
    }
}
