// Breaches of constraints, worded as PostgreSQL words them: clients and their users search for these sentences.
package import Base
package import Catalog
package import Columnar

extension LeibrixError {
    package static func nullValue(_ column: TableColumn, _ table: TableDefinition, row: [Value]) -> LeibrixError {
        LeibrixError(
            .constraint, "null value in column \"\(column.name)\" of relation \"\(table.name)\" violates not-null constraint",
            detail: "Failing row contains \(rowText(row)).", hint: "Give the column a value, or a default.", sqlState: "23502"
        ).about(Subject(schema: table.schema, table: table.name, column: column.name))
    }

    package static func checkViolated(_ check: CheckConstraint, _ table: TableDefinition, row: [Value]) -> LeibrixError
    {
        if check.isOfView {
            return LeibrixError(
                .constraint, "new row violates check option for view \"\(check.name)\"", detail: "Failing row contains \(rowText(row)).",
                hint: "Write rows that the view shows.", sqlState: "44000")
        }
        if check.isOfPartition {
            let isWhole = check.name == table.name
            return LeibrixError(
                .constraint,
                isWhole ? "no partition of relation \"\(table.name)\" found for row" : "new row for relation \"\(check.name)\" violates partition constraint",
                detail: "Failing row contains \(rowText(row)).",
                hint: isWhole ? "CREATE TABLE … PARTITION OF makes one." : "INSERT INTO \(table.name) finds the partition.", sqlState: "23514"
            ).about(Subject(schema: table.schema, table: isWhole ? table.name : check.name))
        }
        return LeibrixError(
            .constraint, "new row for relation \"\(table.name)\" violates check constraint \"\(check.name)\"",
            detail: "Failing row contains \(rowText(row)).", hint: "The constraint is CHECK (\(check.sql)).", sqlState: "23514"
        ).about(Subject(schema: table.schema, table: table.name, constraint: check.name))
    }

    package static func duplicateKey(_ index: IndexDefinition, _ table: TableDefinition, row: [Value]) -> LeibrixError {
        LeibrixError(
            .constraint, "duplicate key value violates unique constraint \"\(index.name)\"",
            detail: "Key \(keyText(index, table, row)) already exists.", hint: "Use another key, or ON CONFLICT.", sqlState: "23505"
        ).about(Subject(schema: table.schema, table: table.name, constraint: index.name))
    }

    /// A row that references what is not there.
    package static func missingReference(
        _ key: ForeignKey, _ table: TableDefinition, to parent: TableDefinition, values: [Value]
    ) -> LeibrixError {
        LeibrixError(
            .constraint, "insert or update on table \"\(table.name)\" violates foreign key constraint \"\(key.name)\"",
            detail: "Key (\(table.columnNames(key.columns).joined(separator: ", ")))=\(listText(values)) is not present in table \"\(parent.name)\".",
            hint: "Insert the referenced row first.", sqlState: "23503"
        ).about(Subject(schema: table.schema, table: table.name, constraint: key.name))
    }

    /// A row that others reference.
    package static func stillReferenced(
        _ key: ForeignKey, _ table: TableDefinition, from child: TableDefinition, values: [Value]
    ) -> LeibrixError {
        LeibrixError(
            .constraint,
            "update or delete on table \"\(table.name)\" violates foreign key constraint \"\(key.name)\" on table \"\(child.name)\"",
            detail: "Key (\(table.columnNames(key.referencedColumns).joined(separator: ", ")))=\(listText(values)) is still referenced from table \"\(child.name)\".",
            hint: "Delete the referencing rows first, or use ON DELETE CASCADE.", sqlState: "23503"
        ).about(Subject(schema: child.schema, table: child.name, constraint: key.name))
    }

    static func tooLong(_ column: TableColumn) -> LeibrixError {
        LeibrixError(
            .invalidValue, "value too long for type \(column.declaredType)", hint: "Shorten it, or widen column \"\(column.name)\".",
            sqlState: "22001")
    }

    package static var cannotSerialize: LeibrixError {
        LeibrixError(
            .failedTransaction, "could not serialize access due to concurrent update", hint: "Run the transaction again.", sqlState: "40001")
    }

    private static func keyText(_ index: IndexDefinition, _ table: TableDefinition, _ row: [Value]) -> String {
        var names: [String] = []
        var values: [Value] = []
        for key in index.keys {
            switch key.part {
            case .column(let number):
                guard let position = table.position(ofAttribute: number) else { continue }
                names.append(table.columns[position].name)
                values.append(position < row.count ? row[position] : .null)
            case .expression(let sql): names.append(sql)
            }
        }
        return "(\(names.joined(separator: ", ")))=\(listText(values))"
    }

    private static func listText(_ values: [Value]) -> String { "(" + values.map(\.shownText).joined(separator: ", ") + ")" }

    private static func rowText(_ row: [Value]) -> String {
        let shown = row.map { value in
            let text = value.shownText
            return text.count > 64 ? text.prefix(64) + "..." : text
        }
        return "(" + shown.joined(separator: ", ") + ")"
    }
}
