internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// CREATE and ALTER SEQUENCE.
struct SequenceHandler: StatementWork {
    let context: StatementContext

    func createSequence(
        _ name: SQLSyntax.ObjectName, _ ifNotExists: Bool, _ isTemporary: Bool, _ options: SequenceOptions,
        _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        if let skipped = try context.names.taken(name, ifNotExists, isTemporary: isTemporary) { return skipped }
        let (schema, last) = try context.names.newName(name, isTemporary: isTemporary)
        var sequence = SequenceDefinition(
            id: try context.requireTables().makeID(), schema: schema, name: last, owner: context.user.name)
        sequence.privileges = context.tableCatalog.defaultGrants(.sequence, in: schema, of: context.user.name)
        try SequenceRules.apply(options, to: &sequence, isNew: true)
        sequence.ownedBy = try ownership(options) ?? nil
        let made = sequence
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            let outcome =
                made.schema == context.names.temporarySchema
                ? try TemporaryRelations(context).makeTemporarySchema(tables) : .done
            return outcome == .done ? try tables.put(made) : outcome
        }
        return Defined()
    }

    func alterSequence(
        _ name: SQLSyntax.ObjectName, _ ifExists: Bool, _ options: SequenceOptions, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        guard case .sequence(let id)? = try context.names.lookup(name), let old = context.tableCatalog.sequence(id)
        else {
            if ifExists, try context.names.lookup(name) == nil {
                return Defined(notices: [
                    LeibrixError(
                        .undefinedRelation, "relation \"\(name.text)\" does not exist, skipping", sqlState: "00000")
                ])
            }
            throw try context.names.missing(name, wanted: "sequence")
        }
        try context.privileges.requireOwner(old.owner, "sequence", old.name)
        var sequence = old
        try SequenceRules.apply(options, to: &sequence, isNew: false)
        if let ownership = try ownership(options) { sequence.ownedBy = ownership }
        let changed = sequence
        try await context.defining(control) { (tables) async throws(LeibrixError) in
            let outcome = try tables.put(changed)
            if outcome == .done, let restart = options.restart { try tables.restart(id, at: restart ?? changed.start) }
            return outcome
        }
        return Defined()
    }

    /// OWNED BY table.column; `.some(nil)` for NONE.
    private func ownership(_ options: SequenceOptions) throws(LeibrixError) -> SequenceDefinition.Ownership?? {
        guard let owner = options.ownedBy else { return nil }
        guard let owner else { return .some(nil) }
        guard owner.parts.count > 1 else {
            throw LeibrixError(
                .syntax, "invalid OWNED BY option", hint: "Specify OWNED BY table.column or OWNED BY NONE.",
                position: owner.position)
        }
        let table = try context.names.table(SQLSyntax.ObjectName(Array(owner.parts.dropLast())))
        try context.privileges.requireOwner(table.owner, "table", table.name)
        let number = try TableBuilder.attributes([owner.last], of: table)[0]
        return .some(SequenceDefinition.Ownership(table: table.id, attributeNumber: number))
    }
}
