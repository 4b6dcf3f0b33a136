// Makes a table's definition of what CREATE TABLE and ALTER TABLE say: ids, names of constraints as PostgreSQL chooses them,
// sequences of serial and identity columns.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax
internal import SessionChanges
internal import SessionCore

struct TableBuilder {
    var table: TableDefinition
    /// To be made with the table: serial's and identity's.
    var sequences: [SequenceDefinition] = []
    let catalog: TableCatalog
    let searchPath: [String]
    let text: SQLText
    let makeID: () -> TableID
    /// Columns that the engine knows the types of and PostgreSQL does not, by their names.
    let engineTypes: [String: ColumnType]
    /// Names in the table's schema that the catalog does not know: those of datasets' indexes.
    let reservedNames: Set<String>
    /// Finds the table that a foreign key names; nil for the table itself.
    let referenced: (SQLSyntax.ObjectName) throws(LeibrixError) -> TableDefinition?

    // MARK: Columns

    mutating func add(_ syntax: ColumnSyntax) throws(LeibrixError) {
        let name = syntax.name.name
        guard table.position(ofColumn: name, isExact: true) == nil else {
            throw LeibrixError(
                .duplicateObject, "column \"\(name)\" specified more than once", hint: "Names are compared without regard to case: choose another.",
                position: syntax.name.position, sqlState: "42701")
        }
        guard !["rowid", ChangeText.rowID].contains(name.lowercased()) else {
            throw LeibrixError(
                .invalidName, "column name \"\(name)\" conflicts with a system column name", hint: "Choose another name.",
                position: syntax.name.position, sqlState: "42701")
        }
        let declared = try type(syntax)
        var column = TableColumn(attributeNumber: table.nextAttributeNumber, name: name, type: declared.type, modifier: declared.modifier)
        table.nextAttributeNumber += 1
        (column.userType, column.elementType) = (declared.userType, declared.elementType)
        column.collation = syntax.type.collation ?? (syntax.type.name == "name" ? "C" : nil)
        column.isNotNull = syntax.isNotNull ?? false
        column.defaultSQL = syntax.defaultValue.map(defaultSQL)
        column.generatedSQL = syntax.generated.map { text.string($0) }
        if column.generatedSQL != nil, column.defaultSQL != nil || syntax.identity != nil || declared.isSerial {
            throw LeibrixError(
                .syntax, "both default and generation expression specified for column \"\(name)\" of table \"\(table.name)\"",
                hint: "Keep one of them.", position: syntax.name.position)
        }
        try addSequence(&column, syntax, declared)
        table.columns.append(column)
        for constraint in syntax.constraints { try add(constraint, ofColumn: name) }
    }

    /// A default draws from the sequences that its maker's search_path finds, not from those of whoever inserts.
    func defaultSQL(_ range: Range<Int>) -> String { StoredExpression.spellingSequences(text.string(range), catalog, searchPath) { $0.spelled(in: table.schema) } }

    private func type(_ syntax: ColumnSyntax) throws(LeibrixError) -> ColumnType {
        if let type = try ColumnType(syntax.type) { return type }
        if let type = engineTypes[syntax.name.name] { return type }
        throw LeibrixError(
            .undefinedObject, "type \"\(text.string(syntax.type.range))\" does not exist", hint: "Use a type of PostgreSQL's or DuckDB's.",
            position: syntax.type.position)
    }

    private mutating func addSequence(_ column: inout TableColumn, _ syntax: ColumnSyntax, _ declared: ColumnType) throws(LeibrixError) {
        guard declared.isSerial || syntax.identity != nil else { return }
        guard column.defaultSQL == nil else {
            throw LeibrixError(
                .syntax, "multiple default values specified for column \"\(column.name)\" of table \"\(table.name)\"", hint: "Keep one of them.",
                position: syntax.name.position)
        }
        guard [DataType.smallInt, .integer, .bigInt].contains(column.type) else {
            throw LeibrixError(
                .typeMismatch, "identity column type must be smallint, integer, or bigint", hint: "Change the column's type.",
                position: syntax.type.position, sqlState: "22023")
        }
        if syntax.isNotNull == false {
            throw LeibrixError(
                .syntax, "conflicting NULL/NOT NULL declarations for column \"\(column.name)\" of table \"\(table.name)\"", hint: "Leave NULL out.",
                position: syntax.name.position)
        }
        column.isNotNull = true
        var sequence = SequenceDefinition(
            id: makeID(), schema: table.schema, name: try sequenceName(of: column, syntax.identityOptions), type: column.type,
            ownedBy: .init(table: table.id, attributeNumber: column.attributeNumber), owner: table.owner)
        try SequenceRules.apply(syntax.identityOptions, to: &sequence, isNew: true)
        sequences.append(sequence)
        if let identity = syntax.identity {
            column.identity = ColumnIdentity(identity == .always ? .always : .byDefault, sequence: sequence.id)
        } else {
            column.defaultSQL = sequence.nextValueSQL
        }
    }

    // MARK: Constraints

    mutating func add(_ syntax: ConstraintSyntax, ofColumn column: String? = nil) throws(LeibrixError) {
        switch syntax.kind {
        case .primaryKey(let names):
            guard table.primaryKey == nil else {
                throw LeibrixError(
                    .syntax, "multiple primary keys for table \"\(table.name)\" are not allowed", hint: "Keep one of them.", position: syntax.position,
                    sqlState: "42P16")
            }
            try addKey(.primary, names, syntax, nullsNotDistinct: false)
        case .unique(let names, let nullsNotDistinct): try addKey(.unique, names, syntax, nullsNotDistinct: nullsNotDistinct)
        case .check(let range):
            let name = try constraintName(syntax, fallback: checkName(column, range))
            var check = CheckConstraint(id: makeID(), name: name, sql: text.string(range))
            check.isValidated = !syntax.isNotValid
            table.checks.append(check)
        case .foreignKey(let names, let key): try addForeignKey(names, key, syntax)
        case .usingIndex(let name, let isPrimary): try addKey(using: name, isPrimary: isPrimary, syntax)
        }
    }

    private mutating func addKey(
        _ kind: KeyConstraint.Kind, _ names: [Identifier], _ syntax: ConstraintSyntax, nullsNotDistinct: Bool
    ) throws(LeibrixError) {
        let numbers = try attributes(names)
        guard Set(numbers).count == numbers.count else {
            throw LeibrixError(
                .syntax, "column appears twice in \(kind == .primary ? "primary key" : "unique") constraint", hint: "Name it once.",
                position: syntax.position, sqlState: "42701")
        }
        let name = try constraintName(syntax, fallback: kind == .primary ? MadeName([], "pkey") : MadeName((names + syntax.include).map(\.name), "key"))
        if kind == .primary {
            for number in numbers { if let place = table.position(ofAttribute: number) { table.columns[place].isNotNull = true } }
        }
        let index = IndexDefinition(
            id: makeID(), name: name, keys: numbers.map { .init(.column($0)) }, isUnique: !syntax.isDeferrable, nullsNotDistinct: nullsNotDistinct,
            included: try attributes(syntax.include))
        table.indexes.append(index)
        var key = KeyConstraint(id: makeID(), name: name, kind: kind, columns: numbers, index: index.id, nullsNotDistinct: nullsNotDistinct)
        (key.isDeferrable, key.isDeferred) = (syntax.isDeferrable, syntax.isDeferred)
        table.keys.append(key)
    }

    private mutating func addKey(using name: Identifier, isPrimary: Bool, _ syntax: ConstraintSyntax) throws(LeibrixError) {
        guard let place = table.indexes.firstIndex(where: { $0.name == name.name }), table.indexes[place].isWholeKey, let columns = table.indexes[place].columns
        else {
            throw LeibrixError(
                .undefinedObject, "index \"\(name.name)\" is not a unique index over columns of table \"\(table.name)\"",
                hint: "CREATE UNIQUE INDEX first.", position: name.position)
        }
        if syntax.isDeferrable {
            throw LeibrixError(.notSupported, "a DEFERRABLE key over an index that is there is not supported", hint: "Leave USING INDEX out.", position: syntax.position)
        }
        let constraint = syntax.name?.name ?? name.name
        table.indexes[place].name = constraint
        if isPrimary { for number in columns { if let place = table.position(ofAttribute: number) { table.columns[place].isNotNull = true } } }
        table.keys.append(
            KeyConstraint(
                id: makeID(), name: constraint, kind: isPrimary ? .primary : .unique, columns: columns, index: table.indexes[place].id,
                nullsNotDistinct: table.indexes[place].nullsNotDistinct))
    }

    private mutating func addForeignKey(_ names: [Identifier], _ key: ForeignKeySyntax, _ syntax: ConstraintSyntax) throws(LeibrixError) {
        let numbers = try attributes(names)
        let parent = try referenced(key.table) ?? table
        let columns = try referencedColumns(key, parent, syntax)
        guard columns.count == numbers.count else {
            throw LeibrixError(
                .syntax, "number of referencing and referenced columns for foreign key disagree", hint: "Name as many on both sides.",
                position: syntax.position, sqlState: "42830")
        }
        guard parent.index(over: columns) != nil else {
            throw LeibrixError(
                .syntax, "there is no unique constraint matching given keys for referenced table \"\(parent.name)\"",
                hint: "Reference a PRIMARY KEY or UNIQUE constraint.", position: key.table.position, sqlState: "42830")
        }
        try Self.requireComparable(numbers, of: table, columns, of: parent, syntax.position)
        let name = try constraintName(syntax, fallback: MadeName(names.map(\.name), "fkey"))
        var made = ForeignKey(
            id: makeID(), name: name, columns: numbers, referencedTable: parent.id, referencedColumns: columns,
            onDelete: .init(rawValue: key.onDelete.rawValue) ?? .noAction, onUpdate: .init(rawValue: key.onUpdate.rawValue) ?? .noAction)
        (made.isDeferrable, made.isDeferred) = (syntax.isDeferrable, syntax.isDeferred)
        made.isValidated = !syntax.isNotValid
        made.isMatchFull = key.isMatchFull
        made.setColumns = try attributes(key.setColumns)
        if let (other, _) = zip(key.setColumns, made.setColumns).first(where: { !numbers.contains($1) }) {
            throw LeibrixError(
                .syntax, "column \"\(other.name)\" referenced in ON DELETE SET action must be part of foreign key", hint: "Name columns of the key.",
                position: other.position, sqlState: "42P10")
        }
        table.foreignKeys.append(made)
    }

    static func requireComparable(_ numbers: [Int16], of table: TableDefinition, _ columns: [Int16], of parent: TableDefinition, _ position: Int?) throws(LeibrixError) {
        for (own, other) in zip(numbers, columns) {
            guard let place = table.position(ofAttribute: own), let otherPlace = parent.position(ofAttribute: other) else { continue }
            let (a, b) = (table.columns[place], parent.columns[otherPlace])
            guard a.type.isComparable(to: b.type) else {
                throw LeibrixError(
                    .typeMismatch, "foreign key constraint cannot be implemented",
                    detail: "Key columns \"\(a.name)\" and \"\(b.name)\" are of incompatible types: \(a.type.postgresName) and \(b.type.postgresName).",
                    hint: "Give both the same type.", position: position)
            }
        }
    }

    private func referencedColumns(_ key: ForeignKeySyntax, _ parent: TableDefinition, _ syntax: ConstraintSyntax) throws(LeibrixError) -> [Int16] {
        if key.columns.isEmpty {
            guard let primary = parent.primaryKey else {
                throw LeibrixError(
                    .undefinedObject, "there is no primary key for referenced table \"\(parent.name)\"", hint: "Name the columns of a key.",
                    position: key.table.position)
            }
            return primary.columns
        }
        return try Self.attributes(key.columns, of: parent)
    }

    func attributes(_ names: [Identifier]) throws(LeibrixError) -> [Int16] { try Self.attributes(names, of: table) }

    static func attributes(_ names: [Identifier], of table: TableDefinition) throws(LeibrixError) -> [Int16] {
        var numbers: [Int16] = []
        for name in names {
            guard let place = table.position(ofColumn: name.name) else {
                throw LeibrixError(
                    .undefinedColumn, "column \"\(name.name)\" named in key does not exist",
                    hint: suggestion(for: name.name, among: table.columns.map(\.name), what: "columns") ?? "Name a column of \"\(table.name)\".",
                    position: name.position)
            }
            numbers.append(table.columns[place].attributeNumber)
        }
        return numbers
    }

    // MARK: Names

    /// The name that is written, which must be free among the table's constraints, or one that is.
    private func constraintName(_ syntax: ConstraintSyntax, fallback: MadeName) throws(LeibrixError) -> String {
        guard let name = syntax.name else { return freeName(fallback) }
        try requireFreeConstraint(name)
        return name.name
    }

    func requireFreeConstraint(_ name: Identifier) throws(LeibrixError) {
        guard !constraintNames.contains(name.name) else {
            throw LeibrixError(
                .duplicateObject, "constraint \"\(name.name)\" for relation \"\(table.name)\" already exists", hint: "Choose another name.",
                position: name.position)
        }
    }

    private var constraintNames: Set<String> {
        Set(table.keys.map(\.name) + table.checks.filter { $0.partition == nil }.map(\.name) + table.foreignKeys.map(\.name))
    }

    /// A name that neither the schema nor the table has: with a number behind it if need be.
    func freeName(_ wanted: MadeName) -> String {
        let taken = constraintNames.union(table.indexes.map(\.name)).union(sequences.map(\.name)).union([table.name])
        var name = wanted.spelled(for: table.name)
        var number = 0
        while taken.contains(name) || reservedNames.contains(name)
            || catalog.lookup(schema: table.schema, exactly: name) != nil
        {
            number += 1
            name = wanted.spelled(for: table.name, number: number)
        }
        return name
    }

    func sequenceName(of column: TableColumn, _ options: SequenceOptions) throws(LeibrixError) -> String {
        guard let name = options.name else { return freeName(MadeName([column.name], "seq")) }
        guard name.name != table.name, !sequences.contains(where: { $0.name == name.name }), catalog.lookup(schema: table.schema, exactly: name.name) == nil else {
            throw LeibrixError(.duplicateRelation, "relation \"\(name.name)\" already exists", hint: "Choose another name.", position: name.position)
        }
        return name.name
    }

    /// After the column that it stands with, or the only one that it names.
    private func checkName(_ column: String?, _ range: Range<Int>) -> MadeName {
        if let column { return MadeName([column], "check") }
        let named = Set(text.tokens(in: range).compactMap { text.name($0) }.filter { table.position(ofColumn: $0) != nil })
        return MadeName(named.count == 1 ? Array(named) : [], "check")
    }
}

extension DataType {
    /// Whether keys of both types can be compared as they are stored.
    fileprivate func isComparable(to other: DataType) -> Bool {
        func isInteger(_ type: DataType) -> Bool {
            [.tinyInt, .smallInt, .integer, .bigInt].contains(type)
        }
        if self == .numeric || other == .numeric { return self == other }
        return base == other.base || isInteger(base) && isInteger(other.base)
    }
}
