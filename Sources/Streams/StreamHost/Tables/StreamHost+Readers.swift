internal import Base
public import Catalog
internal import Platform
internal import TableEngine

extension StreamHost {
    /// Streams and views that read a table, and sinks that read it or write into it.
    public func dependents(on table: TableDefinition) -> [StreamObject] {
        namedObjects.filter { object in
            object.tables.contains { $0.id == table.id.rawValue }
                || object.lookups.contains { $0.table == table.id.rawValue }
                || object.table == [table.schema, table.name]
        }
    }

    /// Tables that no object reads any more may be altered, emptied and dropped without ending the feed of the others.
    func leaveTables() throws(LeibrixError) {
        guard let tables else { return }
        let wanted = state.withLock { state in Set(state.objects.values.flatMap { $0.tables.map(\.tableID) }) }
        for (name, _, isLost) in tables.changeReaderNames where name.hasPrefix(readerPrefix) && !isLost {
            try tables.narrowReader(name, to: wanted)
        }
    }

    /// Nobody follows any more: the tables' log is held for nobody.
    func retireFollower() {
        let isIdle = state.withLock { state in
            state.following.members.isEmpty
                && !state.objects.values.contains { !$0.tables.isEmpty && state.loading.contains($0.name) }
        }
        guard isIdle else { return }
        let reader = follower.feeding.withLock { _ -> String in
            follower.stop(nil)
            return state.withLock { state in
                defer { state.following.reader = "" }
                return state.following.reader
            }
        }
        if !reader.isEmpty { try? tables?.dropReader(reader) }
    }
}
