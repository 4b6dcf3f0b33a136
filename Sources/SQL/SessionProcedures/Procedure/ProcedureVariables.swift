// What the names of a block stand for. PL/pgSQL gives a statement its variables as parameters; here they are constants in its text, which
// every kind of statement takes.
internal import Base
package import Catalog
internal import Collations
package import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore

/// A value, or a row of them.
package struct ProcedureVariable {
    struct Field {
        let name: String
        var type: String
        var value: Value
        /// Where its type has a length or a precision that an assignment must keep to.
        var limits: TableColumn? {
            // A char(n) is read with its blanks.
            didSet { if let limits, case .fixedLength? = limits.modifier { type = limits.declaredType } }
        }
        /// As the engine names it. nil for the database's.
        var collation: String?

        var sql: String {
            let constant: String = ProcedureText.cast(value.splitText ?? value.duckDBLiteral, to: type)
            return collation.map { CollationName.column(constant, of: $0) } ?? constant
        }

        var isText: Bool { ["char", "text"].contains { type.lowercased().contains($0) } }
    }

    enum Shape {
        case plain
        /// Takes the fields of whatever row it is given.
        case record
        /// Of a table or a composite type.
        case row
        /// A transition table, as a query.
        case relation(String)
    }

    var shape = Shape.plain
    /// Of a plain variable the only one.
    var fields: [Field]
    var isConstant = false
    var isNotNull = false
    /// A row that is NULL as a whole: OLD of an INSERT, NEW of a DELETE.
    var isAbsent = false
    var cursor: ProcedureCursor?

    var isRow: Bool { if case .plain = shape { false } else { true } }

    var memoryBytes: Int {
        if case .relation(let query) = shape {
            query.utf8.count
        } else {
            fields.reduce(0) { $0 + $1.value.memoryBytes }
        }
    }

    /// As a whole.
    var sql: String {
        guard isRow else { return fields[0].sql }
        guard !fields.isEmpty, !isAbsent else { return "NULL" }
        return "struct_pack(" + fields.map { "\(sqlIdentifier($0.name)) := \($0.sql)" }.joined(separator: ", ") + ")"
    }

    package static func plain(_ type: String, _ value: Value) -> ProcedureVariable {
        ProcedureVariable(fields: [Field(name: "", type: type, value: value)])
    }

    package static func row(_ fields: [DataType.Field], _ values: [Value]?) -> ProcedureVariable {
        ProcedureVariable(shape: .row, fields: fields.enumerated().map { Field(name: $1.name, type: "\($1.type)", value: values?[$0] ?? .null) }, isAbsent: values == nil)
    }

    package static func row(of columns: [TableColumn], _ values: [Value]?) -> ProcedureVariable {
        var made = row(columns.map { DataType.Field($0.name, $0.type) }, values)
        for (place, column) in columns.enumerated() {
            (made.fields[place].limits, made.fields[place].collation) = (column.ifLimited, column.engineCollation)
        }
        return made
    }

    /// Rows that a statement reads by a name.
    package static func relation(_ fields: [DataType.Field], _ rows: [[Value]]) -> ProcedureVariable {
        let lists = (rows.isEmpty ? [fields.map { _ in .null }] : rows).map { "(" + row(fields, $0).fields.map(\.sql).joined(separator: ", ") + ")" }
        let names = fields.map { sqlIdentifier($0.name) }.joined(separator: ", ")
        return ProcedureVariable(shape: .relation("SELECT * FROM (VALUES \(lists.joined(separator: ", "))) AS lbx_rows (\(names)) WHERE \(!rows.isEmpty)"), fields: [])
    }
}

extension Value {
    /// A long array of integers or of texts as one text that the engine splits: ARRAY[…] takes kilobytes to plan for
    /// each element. nil for any other value.
    fileprivate var splitText: String? {
        let separator: UInt8 = 31
        guard case .list(let items) = self, items.count >= 1_000 else { return nil }
        var texts: [String] = []
        for item in items {
            switch item {
            case .integer(let number): texts.append(String(number))
            case .string(let text) where !text.utf8.contains(separator): texts.append(text)
            default: return nil
            }
        }
        let joined: String = texts.joined(separator: String(UnicodeScalar(separator)))
        return "string_to_array(\(sqlString(joined)), chr(\(separator)))"
    }
}

package struct ProcedureVariables {

    package init() {}
    private struct Scope {
        let label: String?
        /// Where its own variables begin.
        let first: Int
        var places: [String: Int] = [:]
    }

    /// The innermost last.
    private var scopes: [Scope] = []
    private var all: [ProcedureVariable] = []
    private(set) var memoryBytes: Int = 0
    /// That of a function's arguments, which its parameters and its other variables of text get.
    var collation: String?

    package mutating func open(label: String? = nil) { scopes.append(Scope(label: label, first: all.count)) }
    mutating func close() {
        let first: Int = scopes.removeLast().first
        memoryBytes -= all[first...].reduce(0) { $0 + $1.memoryBytes }
        all.removeSubrange(first...)
    }

    package mutating func declare(_ name: String, _ variable: ProcedureVariable) {
        var variable: ProcedureVariable = variable
        if !variable.isRow, let collation, variable.fields[0].collation == nil, variable.fields[0].isText {
            variable.fields[0].collation = collation
        }
        declare(name, at: all.count)
        all.append(variable)
        memoryBytes += variable.memoryBytes
    }

    /// Another name of a variable that there is.
    mutating func declare(_ name: String, at place: Int) { scopes[scopes.count - 1].places[name] = place }

    /// The variable that names with dots between them begin with, and how many of them say so: two where the first is a label.
    func find(_ names: [String]) -> (place: Int, count: Int)? {
        for scope in scopes.reversed() {
            if let place = scope.places[names[0]], names.count == 1 || all[place].isRow { return (place, 1) }
            if names.count > 1, scope.label == names[0], let place = scope.places[names[1]] { return (place, 2) }
        }
        return nil
    }

    /// The transition tables alone, which the statements of EXECUTE see.
    var relations: ProcedureVariables {
        var kept = ProcedureVariables()
        kept.open()
        for (name, place) in scopes.first?.places ?? [:] { if case .relation = all[place].shape { kept.declare(name, all[place]) } }
        return kept
    }

    subscript(place: Int) -> ProcedureVariable {
        get { all[place] }
        set {
            memoryBytes += newValue.memoryBytes - all[place].memoryBytes
            all[place] = newValue
        }
    }

    subscript(name: String) -> ProcedureVariable? { find([name]).map { all[$0.place] } }
}
