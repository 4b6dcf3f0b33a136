package import Base
internal import Columnar

/// A primary or foreign key of a dataset. Every load validates the primary key; a foreign key is only a description.
public struct DatasetConstraint: Sendable, Hashable {
    /// As in PostgreSQL.
    package static let columnsMax = 32
    package static let perDatasetMax = 200

    package var name: String
    package var columns: [String]
    /// Empty for the primary key. A declared foreign key has the schema and name of a dataset or table here, and an
    /// imported one the path of a table in the source's catalog.
    package var referencedTable: [String]
    package var referencedColumns: [String]

    package init(name: String, columns: [String], referencedTable: [String] = [], referencedColumns: [String] = []) {
        (self.name, self.columns) = (name, columns)
        (self.referencedTable, self.referencedColumns) = (referencedTable, referencedColumns)
    }

    package var isPrimary: Bool { referencedTable.isEmpty }

    /// As `pg_get_constraintdef` shows it.
    package var definition: String {
        func list(_ names: [String]) -> String { names.map(sqlIdentifierIfNeeded).joined(separator: ", ") }
        guard !isPrimary else { return "PRIMARY KEY (\(list(columns)))" }
        let path = referencedTable.dropFirst(referencedTable[0] == TableCatalog.publicSchema ? 1 : 0)
        let table = path.map(sqlIdentifierIfNeeded).joined(separator: ".")
        return "FOREIGN KEY (\(list(columns))) REFERENCES \(table)(\(list(referencedColumns)))"
    }

    /// With its columns spelled as in `known`; nil where one is missing.
    package func resolved(in known: [ColumnDefinition]) -> DatasetConstraint? {
        var found = self
        found.columns = columns.compactMap { known.column(named: $0)?.name }
        return found.columns.count == columns.count ? found : nil
    }

    /// Throws `undefinedColumn`.
    package func requireColumns(in known: [ColumnDefinition]) throws(LeibrixError) {
        guard let missing = columns.first(where: { known.column(named: $0) == nil }) else { return }
        throw LeibrixError(
            .undefinedColumn, "column \"\(missing)\" named in key \"\(name)\" does not exist",
            hint: "The dataset's columns are: \(known.prefix(30).map(\.name).joined(separator: ", ")).")
    }

    func check() throws(LeibrixError) {
        try ObjectName.check(name, kind: "constraint")
        guard (1...Self.columnsMax).contains(columns.count) else {
            throw LeibrixError(.limitExceeded, "a key has 1 to \(Self.columnsMax) columns", hint: "Name fewer.")
        }
        guard Set(columns.map(ColumnDefinition.folded)).count == columns.count else {
            throw LeibrixError(
                .invalidOption, "a column appears twice in key \"\(name)\"", hint: "Name each once.", sqlState: "42701")
        }
        guard isPrimary || referencedTable.count == 2 && referencedColumns.count == columns.count else {
            throw LeibrixError(
                .invalidOption, "number of referencing and referenced columns for foreign key disagree",
                hint: "Name one column for each column of the referenced key.", sqlState: "42830")
        }
    }

    /// The option of CREATE DATASET that its list of keys becomes.
    package static func option(_ constraints: [DatasetConstraint]) -> SpecOption {
        SpecOption("constraints", .string(JSON.array(constraints.map(\.json)).text()))
    }
}

extension DatasetConstraint: ControlRecordCoding {
    package var json: JSON {
        [
            "name": .string(name), "columns": JSON(names: columns), "table": JSON(names: referencedTable),
            "references": JSON(names: referencedColumns),
        ]
    }

    package init?(json: JSON) {
        guard let name = json["name"]?.string, let columns = json["columns"]?.names else { return nil }
        self.init(
            name: name, columns: columns, referencedTable: json["table"]?.names ?? [],
            referencedColumns: json["references"]?.names ?? [])
    }
}

extension [ColumnDefinition] {
    fileprivate func column(named name: String) -> ColumnDefinition? {
        first { $0.name == name } ?? first { $0.foldedName == ColumnDefinition.folded(name) }
    }
}
