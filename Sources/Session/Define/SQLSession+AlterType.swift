// ALTER TYPE of enumerations. Labels are part of the columns' types, so that a change of them writes the rows of their tables anew, in the
// same transaction.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import TableEngine

extension SQLSession {
    func alterType(
        _ name: SQLSyntax.ObjectName, _ action: AlterTypeAction, isDomain: Bool = false, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> Defined {
        guard let type = try userType(name) else {
            throw LeibrixError(.undefinedObject, "type \"\(name.text)\" does not exist", hint: "SELECT typname FROM pg_type lists what there is.", position: name.position)
        }
        guard !isDomain || type.domain != nil else {
            throw LeibrixError(.readOnlyRelation, "\(name.text) is not a domain", hint: "Use ALTER TYPE.", position: name.position, sqlState: "42809")
        }
        try requireOwner(type.owner, "type", type.name)
        var altered = type
        switch action {
        case .owner(let owner): altered.owner = try existingUser(owner)
        case .rename(let new): return try await renameType(type, new, control)
        case .addValue, .renameValue:
            guard !type.labels.isEmpty else {
                throw LeibrixError(.readOnlyRelation, "\"\(type.name)\" is not an enum", hint: "Name an enumeration.", position: name.position, sqlState: "42809")
            }
            if let notice = try relabel(&altered, action, name.position) { return Defined(notices: [notice]) }
        }
        let changed = altered
        if changed.labels != type.labels { try await rewriteColumns(of: type, as: changed, action, parsed, control) }
        try await defining(control) { (tables) async throws(LeibrixError) in try tables.put(changed) }
        if changed.labels != type.labels { try await announce(changed, control) }
        return Defined()
    }

    /// The new labels; a notice where there is nothing to do.
    private func relabel(_ type: inout TypeDefinition, _ action: AlterTypeAction, _ position: Int) throws(LeibrixError) -> LeibrixError? {
        func place(_ label: String) throws(LeibrixError) -> Int {
            if let place = type.labels.firstIndex(of: label) { return place }
            throw LeibrixError(
                .invalidValue, "\"\(label)\" is not an existing enum label", hint: suggestion(for: label, among: type.labels, what: "labels") ?? "Name one of them.",
                position: position, sqlState: "22023")
        }
        switch action {
        case .addValue(let label, let ifNotExists, let order):
            try checkLabel(label, position)
            if type.labels.contains(label) {
                let exists = "enum label \"\(label)\" already exists"
                if ifNotExists { return LeibrixError(.duplicateObject, exists + ", skipping", sqlState: "42710") }
                throw LeibrixError(.duplicateObject, exists, hint: "Use IF NOT EXISTS.", position: position)
            }
            switch order {
            case .end: type.labels.append(label)
            case .before(let other): type.labels.insert(label, at: try place(other))
            case .after(let other): type.labels.insert(label, at: try place(other) + 1)
            }
        case .renameValue(let old, let new):
            try checkLabel(new, position)
            let place = try place(old)
            guard !type.labels.contains(new) else {
                throw LeibrixError(.duplicateObject, "enum label \"\(new)\" already exists", hint: "Choose another.", position: position)
            }
            type.labels[place] = new
        default: break
        }
        return nil
    }

    private func rewriteColumns(
        of type: TypeDefinition, as changed: TypeDefinition, _ action: AlterTypeAction, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) {
        let renamed: (old: String, new: String)? = if case .renameValue(let old, let new) = action { (old, new) } else { nil }
        for table in tableCatalog.tables {
            let places = table.columns.indices.filter { table.columns[$0].userType == type.id }
            let isInList = table.columns.contains { $0.userType == nil && $0.type.holds(type.storedType) }
            guard !isInList else {
                throw LeibrixError(.notSupported, "table \"\(table.name)\" has a column of an array of \"\(type.name)\"", hint: "Make another type, and ALTER COLUMN … TYPE to it.")
            }
            guard !places.isEmpty else { continue }
            if let view = tableCatalog.views.first(where: { $0.reads.contains(table.id) }) {
                throw LeibrixError(.notSupported, "view \"\(view.name)\" reads a column of type \"\(type.name)\"", hint: "Drop the view first, and create it again.")
            }
            var alteration = Alteration(builder: try await builder(of: table, [], parsed), original: table)
            for place in places {
                let column = table.columns[place]
                let text = "CAST(\(sqlIdentifier(column.name)) AS VARCHAR)"
                let value = renamed.map { "CASE \(text) WHEN \(sqlString($0.old)) THEN \(sqlString($0.new)) ELSE \(text) END" } ?? text
                alteration.table.columns[place].type = changed.storedType
                if let renamed { alteration.table.columns[place].defaultSQL = column.defaultSQL?.replacing(sqlString(renamed.old), with: sqlString(renamed.new)) }
                alteration.computed[column.attributeNumber] = [.text("CAST((\(value)) AS \(changed.storedType))")]
            }
            let ready = alteration
            try await defining(control) { (tables) async throws(LeibrixError) in try await carryOut(ready, parsed, tables, control) }
        }
    }
}

extension DataType {
    /// Whether it is a list of another type, at any depth.
    fileprivate func holds(_ other: DataType) -> Bool {
        if case .list(let element) = base { return element.base == other || element.holds(other) }
        return false
    }
}
