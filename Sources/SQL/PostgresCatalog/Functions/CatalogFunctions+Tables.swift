internal import Base
internal import Columnar
internal import DuckDBKit

extension CatalogFunctions {
    /// SQL of indexes and constraints, and the sequences of columns.
    var tableDefinitions: [ScalarFunction] {
        constraintDefinition([]) + constraintDefinition([.boolean]) + [
            strict("pg_get_indexdef", [.bigInt], .varchar) { model, values in Self.index(model, values[0].number, 0) },
            strict("pg_get_indexdef", [.bigInt, .bigInt, .boolean], .varchar) { model, values in
                Self.index(model, values[0].number, Int(values[1].signed))
            },
            named("pg_get_serial_sequence", [.varchar], .varchar) { (model, relation, values) throws(LeibrixError) in
                guard let place = relation.columns.firstIndex(where: { $0.name == values[1].text }) else {
                    throw LeibrixError(
                        .undefinedColumn, "column \"\(values[1].text)\" of relation \"\(relation.name)\" does not exist", hint: "Name a column of the table.")
                }
                let owned = model.relations.first { $0.sequence?.ownerOID == relation.oid && $0.sequence?.ownerColumn == place + 1 }
                return owned.map { .string("\(SQLName.quoted($0.schema)).\(SQLName.quoted($0.name))") } ?? .null
            },
        ]
    }

    /// The whole of it, or the nth column alone.
    private static func index(_ model: PostgresModel, _ oid: UInt32, _ column: Int) -> Value {
        guard let index = model.relation(oid: oid), index.kind == "i" else { return .null }
        guard column > 0 else { return .optional(index.definition) }
        return column <= index.partSQL.count ? .string(index.partSQL[column - 1]) : ""
    }
}

extension CatalogFunctions {
    /// A table that the session's schemas do not find is named with its own.
    fileprivate func constraintDefinition(_ more: [DataType]) -> [ScalarFunction] {
        alongPath("pg_get_constraintdef", [.bigInt] + more, .varchar) { model, schemas, values in
            guard let constraint = model.constraint(values[0].number) else { return .null }
            let definition = constraint.definition
            if let parent = model.relation(oid: constraint.referencedOID) {
                let name = model.name(of: parent, in: schemas)
                return .string(definition.replacing(") REFERENCES \(parent.sqlName)(", with: ") REFERENCES \(name)(", maxReplacements: 1))
            }
            guard values.last == true, definition.hasPrefix("CHECK ((") else { return .string(definition) }
            // For people: in one pair of brackets.
            let end = definition.hasSuffix(" NOT VALID") ? ") NOT VALID" : ")"
            return .string("CHECK (" + definition.dropFirst("CHECK ((".count).dropLast(end.count + 1) + end)
        }
    }
}
