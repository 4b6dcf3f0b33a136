internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

/// What nextval and its kind do when the engine calls them: on the engine's thread, for the session whose number is the first
/// argument, while that session waits for its statement.
final class SequenceCalls: Sendable {
    private let find: @Sendable (Int32) -> SQLSession?

    init(_ find: @escaping @Sendable (Int32) -> SQLSession?) { self.find = find }

    private func resolve(_ values: [Value]) throws(LeibrixError) -> (session: SQLSession, sequence: SequenceDefinition)? {
        guard case .integer(let number) = values[0], let session = find(Int32(truncatingIfNeeded: number)) else {
            throw LeibrixError(.internal, "a sequence function was called for no session")
        }
        let catalog = session.tableCatalog
        switch values[1] {
        case .integer(let id):
            if let sequence = catalog.sequence(TableID(UInt32(truncatingIfNeeded: id))) { return (session, sequence) }
            throw LeibrixError(.undefinedRelation, "relation with OID \(id) does not exist", hint: "Name a sequence.")
        case .string(let text): return (session, try session.sequence(named: text))
        default: return nil
        }
    }

    func next(_ values: [Value]) throws(LeibrixError) -> Value {
        guard let (session, sequence) = try resolve(values) else { return .null }
        try session.refuseReadOnly("nextval()")
        // By its number only an identity column asks, for which the table's INSERT is enough.
        if case .string = values[1] { try session.context.privileges.require(oneOf: [.usage, .update], on: sequence) }
        let value = try session.tableTransaction().nextValue(sequence.id)
        session.sequences.values[sequence.id] = value
        session.sequences.last = sequence.id
        return .integer(value)
    }

    func current(_ values: [Value]) throws(LeibrixError) -> Value {
        guard let (session, sequence) = try resolve(values) else { return .null }
        try session.context.privileges.require(oneOf: [.usage, .select], on: sequence)
        if let value = session.sequences.values[sequence.id] { return .integer(value) }
        throw LeibrixError(
            .notReady, "currval of sequence \"\(sequence.name)\" is not yet defined in this session", hint: "Call nextval first.")
    }

    func last(_ values: [Value]) throws(LeibrixError) -> Value {
        guard case .integer(let number) = values[0], let session = find(Int32(truncatingIfNeeded: number)),
            let id = session.sequences.last,
            let value = session.sequences.values[id]
        else { throw LeibrixError(.notReady, "lastval is not yet defined in this session", hint: "Call nextval first.") }
        return .integer(value)
    }

    func set(_ values: [Value]) throws(LeibrixError) -> Value {
        guard let (session, sequence) = try resolve(values), case .integer(let value) = values[2] else { return .null }
        try session.refuseReadOnly("setval()")
        try session.context.privileges.require(oneOf: [.update], on: sequence)
        let isCalled = values.count < 4 || values[3] == .boolean(true)
        try session.tableTransaction().setValue(sequence.id, value, isCalled: isCalled)
        if isCalled { session.sequences.values[sequence.id] = value }
        return .integer(value)
    }
}

extension SQLSession {
    /// A sequence by the text of its name: s, schema.s, "S".
    func sequence(named text: String) throws(LeibrixError) -> SequenceDefinition {
        let name = try SQLSyntax.ObjectName(spelled: text)
        if case .sequence(let id)? = try context.names.lookup(name), let sequence = tableCatalog.sequence(id) { return sequence }
        var error = try context.names.missing(name, wanted: "table")
        error.position = nil
        throw error
    }
}

/// The last results of nextval in one session, for currval and lastval.
struct SequenceValues {
    var values: [TableID: Int64] = [:]
    var last: TableID?
}
