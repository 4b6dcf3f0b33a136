// A host whose objects are in the control store and whose directory is not there: restored from a backup that has no streams, or to a time before their
// checkpoint. Positions begin at 0 again, so nothing may be left that counts on the old ones.
internal import Base
internal import ControlStore
internal import Platform
internal import StreamEngine
internal import Synchronization
internal import TableEngine

extension StreamHost {
    /// The objects as if they had been made now, in their order. Sinks into tables forget how far they were.
    func begunAnew(_ objects: [StreamObject]) throws(LeibrixError) -> [StreamObject] {
        Log.warning("streams.anew", .text("tenant", configuration.tenant), .number("objects", objects.count))
        let anew = objects.map { object in
            var object = object
            object.createdAt = 0
            object.earlier = []
            return object
        }
        for object in objects {
            guard let tables, let table = object.table, tables.sinkEpoch(Self.mark(of: object)) != nil else { continue }
            TableWriter(tables, table: table, columns: [], mark: Self.mark(of: object), statements: SinkStatementsLink(), fault: configuration.fault).forget()
        }
        try store.commit(anew.map { .put(.setting(name: key($0), value: $0.json.text())) })
        return anew
    }

    /// What a sink is called in the log of the tables that it writes into.
    static func mark(of object: StreamObject) -> String { "stream.\(object.name).\(object.number)" }

    /// Streams over tables that have had no row take their tables' rows as if they were made now. One that has had some and follows no more, or
    /// was interrupted here, stays stopped until it is refreshed.
    func followMissing() {
        // Resting streams know nothing of their feed, and a new one under its name would discard their position.
        guard (try? checkRunning()) != nil else { return }
        let begun = state.withLock { $0.following.begun.union($0.following.members) }
        for object in objects where !object.tables.isEmpty && !begun.contains(object.number) {
            do throws(LeibrixError) { try InitialLoad(self).followAgain(object) } catch {
                Log.warning("streams.follow", .text("stream", object.name), .text("error", error.message))
            }
        }
    }
}
