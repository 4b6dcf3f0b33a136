// New mirrors. Everything that can be known beforehand is checked before a slot or a publication exists at the source.
internal import Base
internal import Catalog

/// These methods expect `shared.task` to be held.
extension Replication {
    /// The options of new mirrors, with those that the catalog's others have chosen. Throws one error that lists all
    /// that has to be changed at the source.
    func prepare(_ given: MirrorOptions) throws(LeibrixError) -> MirrorOptions {
        var options = given
        if let present = mirrors.first?.state.settings.slot {
            // First, since the server may not know such an option at all.
            _ = try source.choose(given.slot, isFirst: false)
            guard given.slot.publication == nil || given.slot.publication == present.publication else {
                throw LeibrixError(
                    .invalidOption, "the mirrors of catalog \"\(catalog)\" use another publication",
                    hint: "They share one. Create a second catalog for this one.")
            }
            let follows = given.slot.followsFailover
            guard follows == nil || follows == (present.followsFailover ?? false) else {
                throw LeibrixError(
                    .invalidOption, "the mirrors of catalog \"\(catalog)\" have another value of failover",
                    hint: "They share one slot. ALTER MIRROR … SET changes it for all of them.")
            }
            options.slot = present
        }
        options.slot = try source.choose(options.slot, isFirst: mirrors.isEmpty)
        let missing = try source.missingSetup(needsSlot: followed.isEmpty)
        if missing.isEmpty { return options }
        let steps = missing.count == 1 ? missing : missing.enumerated().map { "\($0 + 1). \($1)" }
        throw LeibrixError(
            .sourceUnavailable, "the source of catalog \"\(catalog)\" is not set up for mirrors",
            hint: steps.joined(separator: "\n"))
    }

    /// ALTER MIRROR … SET
    func alter(_ id: TableID, _ options: MirrorOptions) throws {
        var slot = try stored(id).state.settings.slot
        if let follows = options.slot.followsFailover {
            slot.followsFailover = follows
            slot = try source.choose(slot, isFirst: false)
        }
        try shared.log.hold(check: check) {
            try update(mirrors.filter { $0.id == id || $0.state.settings.slot != slot }.map(\.id)) { mirror in
                mirror.state.settings.slot = slot
                if mirror.id == id { options.alter(&mirror.state.settings) }
            }
        }
    }

    /// `empty` has the mirror's name and owner. Returns notices.
    func create(_ empty: TableDefinition, from name: [String], _ options: MirrorOptions) throws -> [LeibrixError] {
        let options = try prepare(options)
        let new = try newMirror(empty, from: name, options, beside: mirrors)
        try snapshot(SnapshotRequest(ids: [new.id], new: [new], requested: new.id))
        try noteMirrors()
        let generated = new.omittedColumns.map {
            LeibrixError(
                .incompatibleSchema, "generated column \"\($0.name)\" is left out, since \($0.reason)",
                hint: options.keepsDefinitions ? nil : "WITH (keep_definitions = true) computes it here.")
        }
        return generated
            + new.source.mirroredColumns.filter { $0.isEnum && $0.labels == nil }.map { column in
                LeibrixError(
                    .incompatibleSchema, "enum column \"\(column.name)\" is mirrored as text, and sorts alphabetically",
                    hint: "Without ordered_enums = false it has the source's order in ORDER BY, min and comparisons."
                )
            }
    }

    /// From one snapshot, in one transaction. Returns, for each, why it was left out.
    func create(
        _ wanted: [(empty: TableDefinition, source: [String])], _ options: MirrorOptions,
        _ sourceIndexes: [[String]: [String]]
    ) throws -> [LeibrixError?] {
        let refusals: [ErrorCode] = [.incompatibleSchema, .undefinedSourceTable, .duplicateObject, .permissionDenied]
        let (existing, options) = (mirrors, try prepare(options))
        var new: [MirroredTable] = []
        var names: Set<[String]> = []
        var refused: [TableID: LeibrixError] = [:]
        for (empty, name) in wanted {
            do throws(LeibrixError) {
                // Names that differ at the source can meet here, as a.b_c and a_b.c do.
                if names.contains([empty.schema, empty.name]) {
                    throw LeibrixError(
                        .duplicateObject, "another table of this import gets the name \"\(empty.name)\"",
                        hint: "CREATE MIRROR gives it another.")
                }
                // A followed schema may have been faster.
                let isThere = existing.contains {
                    $0.source.path == name && $0.table.schema == empty.schema && $0.table.name == empty.name
                }
                if isThere { continue }
                var mirror: MirroredTable = try newMirror(empty, from: name, options, beside: existing)
                mirror.origin.sourceIndexes = sourceIndexes[name] ?? []
                mirror.table.mirror = mirror.origin
                new.append(mirror)
                names.insert([empty.schema, empty.name])
            } catch {
                guard refusals.contains(error.code) else { throw error }
                refused[empty.id] = error
            }
        }
        let failed = new.isEmpty ? [:] : try snapshot(SnapshotRequest(ids: Set(new.map(\.id)), new: new))
        try noteMirrors()
        return wanted.map { refused[$0.empty.id] ?? failed[$0.empty.id] }
    }

    private func newMirror(
        _ empty: TableDefinition, from name: [String], _ options: MirrorOptions, beside others: [MirroredTable]
    ) throws(LeibrixError) -> MirroredTable {
        guard var table = try source.describe(name, slot: "", keepsDefinitions: options.keepsDefinitions) else {
            throw LeibrixError(
                .undefinedSourceTable, "catalog \"\(catalog)\" has no table \(name.joined(separator: "."))",
                hint: "Write catalog.schema.table.")
        }
        if let other = others.first(where: { [path = table.path] in $0.source.paths.contains(path) }) {
            throw LeibrixError(
                .duplicateObject, "\(table.text) already has the mirror \"\(other.table.name)\"",
                hint: "A view gives it a second name.")
        }
        try source.requireSetup(for: table)
        var empty: TableDefinition = empty
        // The source's policies do not come along, so default privileges must not open the table.
        if !empty.privileges.isEmpty, try source.hasRowSecurity(table) { empty.privileges = [] }
        if options.keepsDefinitions { try addGeneratedColumns(to: &table, earlier: nil, owner: empty.owner) }
        var mirror = try MirroredTable(empty, of: table, options, catalog: catalog, engine)
        let comments: SourceComments = try source.comments(of: table)
        mirror.table.comment = comments.table
        for index in mirror.table.columns.indices {
            mirror.table.columns[index].comment = comments.column(mirror.table.columns[index].name)
        }
        return mirror
    }
}
