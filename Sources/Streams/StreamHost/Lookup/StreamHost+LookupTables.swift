// CREATE LOOKUP TABLE: a connector's rows by key, which joins of streams ask as they ask a table. What was answered is in the log.
internal import Base
internal import Columnar
internal import Connectors
internal import DuckDBKit
internal import StreamEngine
internal import Platform

extension StreamHost {
    /// Checks what the statement says; nothing is read yet.
    func makeLookup(_ object: StreamObject) throws(LeibrixError) -> LookupTable {
        if let table = try HomeLookup.table(for: object, self) { return table }
        var context = ConnectorContext()
        context.tableFormats = configuration.tableFormats
        grant(&context)
        (context.isNew, context.defersPlaceCheck) = (!isRecovering, isRecovering)
        context.clock = configuration.clock
        let spec = ConnectorSpec(name: object.name, kind: object.connector ?? "", options: object.options, format: object.format, columns: object.columns)
        let (connector, settings) = try configuration.connectors.makeLookup(spec, context)
        return try LookupTable(
            connector, columns: object.columns, settings: settings, clock: configuration.clock,
            directory: configuration.directory, access: ConnectorAccess(spec, context))
    }

    /// Makes it known to the engine. After a restart its connector may lack something: rows that ask then wait, with that for a reason.
    func buildLookup(_ object: StreamObject) throws(LeibrixError) {
        let source: any ConvertingLookup
        do throws(LeibrixError) {
            let table = try makeLookup(object)
            state.withLock { $0.lookupTables[object.name] = table }
            source = table
        } catch {
            guard isRecovering else { throw error }
            source = MissingLookup(error)
        }
        try engine.createLookup(object.name, object.columns, RecordedLookup(object.name, object.columns, source, lookups))
    }

    /// The table as a SELECT reads it: all rows, as they are now.
    func lookupRelation(_ object: StreamObject) -> RelationChange? {
        guard object.kind == .lookup, let table = state.withLock({ $0.lookupTables[object.name] }) else { return nil }
        return .virtual(schema: "public", name: object.name, columns: object.columns.map { RelationColumn($0.name, $0.type) }, rows: { () throws(LeibrixError) in try table.all() })
    }

    func dropLookup(_ object: StreamObject) {
        try? engine.dropLookup(object.name)
        lookups.unregister(object.name)
        state.withLock { $0.lookupTables[object.name] = nil }
    }
}

/// A lookup whose connector cannot be made.
private final class MissingLookup: ConvertingLookup {
    let convertsKeys: Bool = true
    private let error: LeibrixError
    init(_ error: LeibrixError) { self.error = error }
    func lookUp(_ values: Batch, by keys: [LookupColumn]) throws(LeibrixError) -> LookupAnswer { throw error }
}
