internal import Base
internal import Catalog
internal import SessionCore

/// CREATE TABLE (LIKE other INCLUDING …).
extension TableBuilder {
    mutating func add(like other: TableDefinition, including: Set<String>, _ position: Int) throws(LeibrixError) {
        func includes(_ part: String) -> Bool { including.contains("all") || including.contains(part) }
        var other = other
        let (schema, name) = (table.schema, other.name)
        other.spellSequences(catalog) { $0.spelled(in: schema) }
        other.rewriteRowExpressions { StoredExpression.unqualified($0, table: name) }
        var numbers: [Int16: Int16] = [:]
        for column in other.columns {
            guard table.position(ofColumn: column.name, isExact: true) == nil else {
                throw LeibrixError(.duplicateObject, "column \"\(column.name)\" specified more than once", hint: "Leave one out.", position: position, sqlState: "42701")
            }
            var copy = column
            copy.attributeNumber = table.nextAttributeNumber
            if !includes("defaults") { copy.defaultSQL = nil }
            if !includes("generated") { copy.generatedSQL = nil }
            if !includes("comments") { copy.comment = nil }
            copy.identity = nil
            if includes("identity"), let identity = column.identity, var sequence = catalog.sequence(identity.sequence) {
                (sequence.id, sequence.schema, sequence.name) = (makeID(), table.schema, freeName(MadeName([column.name], "seq")))
                (sequence.owner, sequence.ownedBy) = (table.owner, .init(table: table.id, attributeNumber: copy.attributeNumber))
                copy.identity = ColumnIdentity(identity.kind, sequence: sequence.id)
                sequences.append(sequence)
            }
            numbers[column.attributeNumber] = copy.attributeNumber
            table.nextAttributeNumber += 1
            table.columns.append(copy)
        }
        if includes("constraints") {
            table.checks += other.checks.filter { $0.partition == nil }.map { check in
                var copy = check
                copy.id = makeID()
                return copy
            }
        }
        if includes("indexes") { for index in other.indexes { addCopy(of: index, from: other, numbers, keepsComments: includes("comments")) } }
    }

    private mutating func addCopy(of index: IndexDefinition, from other: TableDefinition, _ numbers: [Int16: Int16], keepsComments: Bool) {
        var copy = index
        copy.id = makeID()
        copy.included = index.included.compactMap { numbers[$0] }
        if !keepsComments { copy.comment = nil }
        var words: [String] = []
        for place in copy.keys.indices {
            switch copy.keys[place].part {
            case .column(let number):
                copy.keys[place].part = .column(numbers[number] ?? number)
                words += other.columnNames([number])
            case .expression: words.append("expr")
            }
        }
        for derived in other.derived where index.derivedSQL.contains(derived.sql) && !table.derived.contains(derived) { table.derived.append(derived) }
        let key = other.keys.first { $0.index == index.id }
        let name = key?.kind == .primary ? MadeName([], "pkey") : MadeName(words, key == nil ? "idx" : "key")
        copy.name = freeName(name)
        table.indexes.append(copy)
        guard var key else { return }
        (key.id, key.name, key.index, key.columns) = (makeID(), copy.name, copy.id, key.columns.compactMap { numbers[$0] })
        table.keys.append(key)
    }
}
