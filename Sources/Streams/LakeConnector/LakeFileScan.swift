internal import Base
internal import Columnar
internal import DuckDBKit
internal import LakeFormats

/// Reads one data file as its table shows it: with the table's columns, and without deleted rows.
struct LakeFileScan {
    private let file: LakeFile
    private let table: any LakeTable
    private let columns: [LakeColumn]
    private let path: String
    /// The file's own top-level fields.
    private let stored: [JSON]

    init(_ file: LakeFile, of table: any LakeTable) throws(LeibrixError) {
        (self.file, self.table, columns) = (file, table, table.columns)
        path = sqlString(try table.storage.resolve(file.path))
        stored = Self.topLevel(
            try table.storage.objects("SELECT name, field_id, num_children FROM parquet_schema(\(path))"))
    }

    /// In the file's order, after the first `skipped` rows that are not deleted.
    func rows(_ schema: [DataType.Field], from skipped: Int) throws(LeibrixError) -> QueryResult {
        let list = try schema.map { (column) throws(LeibrixError) in
            guard let source = columns.first(where: { $0.name.lowercased() == column.name.lowercased() }) else {
                throw LeibrixError(.streamSchema, "\(table.location) has no column \"\(column.name)\"")
            }
            var value = try expression(for: source)
            if let type = DeltaType.make(source.mappedType, isMapped: true) {
                value = type.renamed("CAST(\(value) AS \(type.sql(by: \.stored)))")
            }
            return "CAST(\(value) AS \(column.type))"
        }
        var filter = ""
        if !file.deletes.isEmpty {
            let mask = "unhex('\(Value.hexadecimal(try deletedRows().mask))')::BIT"
            filter = "WHERE " + DeletionVector.keeps(row: "file_row_number", mask: mask)
        }
        return try table.storage.connection().query(
            "SELECT \(list.joined(separator: ", ")) FROM \(relation) \(filter) OFFSET \(skipped)", streaming: true)
    }

    private var relation: String {
        "read_parquet(\(path), hive_partitioning = false, file_row_number = \(!file.deletes.isEmpty))"
    }

    /// A join would not keep the rows' order, so deletes of all kinds become one vector first.
    private func deletedRows() throws(LeibrixError) -> DeletionVector {
        let storage = table.storage
        var (vector, queries, equalities) = (DeletionVector(), [String](), [[Int64]: [String]]())
        for delete in file.deletes {
            switch delete {
            case .vector(let place):
                try vector.add(place, of: file.path) { (path) throws(LeibrixError) in
                    guard let bytes = try storage.read(path) else { throw storage.missing(path) }
                    return bytes
                }
            case .positions(let path, let dataPath):
                // A position beyond the file's end deletes nothing, and must not size the vector.
                queries.append(
                    """
                    SELECT pos::BIGINT FROM read_parquet(\(try storage.scanList([path])), hive_partitioning = false)
                    WHERE file_path = \(sqlString(dataPath))
                    AND pos BETWEEN 0 AND (SELECT num_rows FROM parquet_file_metadata(\(self.path)))
                    """)
            case .equality(let path, let ids): equalities[ids, default: []].append(path)
            }
        }
        for (ids, paths) in equalities { queries.append(try matches(of: paths, by: ids)) }
        for query in queries {
            var result = try storage.connection().query(query, streaming: true)
            while let batch = try result.next() {
                for row in 0..<batch.rowCount {
                    if case .integer(let number) = batch.value(row: row, column: 0) { vector.delete(Int(number)) }
                }
            }
        }
        return vector
    }

    /// A query of the numbers of the rows whose values these equality deletes have.
    private func matches(of paths: [String], by ids: [Int64]) throws(LeibrixError) -> String {
        var (values, fields, conditions) = ([String](), [String](), [String]())
        for id in ids {
            guard let column = columns.first(where: { $0.fieldID == Int(id) }), let type = column.type else {
                throw table.unreadable("it has equality deletes by a nested or dropped column")
            }
            values.append("CAST(\(try expression(for: column)) AS \(type)) AS k\(values.count)")
            fields.append("\(id): {name: 'k\(fields.count)', type: '\(type)', default_value: NULL}")
            conditions.append("r.k\(conditions.count) IS NOT DISTINCT FROM d.k\(conditions.count)")
        }
        guard !ids.isEmpty else { throw table.unreadable("it has equality deletes that name no column") }
        return """
            SELECT n FROM (SELECT file_row_number AS n, \(values.joined(separator: ", ")) FROM \(relation)) r
            SEMI JOIN read_parquet(\(try table.storage.scanList(paths)), hive_partitioning = false,
              schema = MAP {\(fields.joined(separator: ", "))}) d ON \(conditions.joined(separator: " AND "))
            """
    }

    /// The root's children in Parquet's schema, which lists nested fields depth first.
    private static func topLevel(_ elements: [JSON]) -> [JSON] {
        var nestedLeft: Int64 = 0
        return elements.dropFirst().filter { element in
            defer { nestedLeft = max(nestedLeft - 1, 0) + (element["num_children"]?.integer ?? 0) }
            return nestedLeft == 0
        }
    }

    /// In the order of Iceberg's "Column Projection": field id, partition value, name mapping, initial default, NULL.
    private func expression(for column: LakeColumn) throws(LeibrixError) -> String {
        func name(_ field: JSON) -> String { sqlIdentifier(field["name"]?.string ?? "") }
        if let id = column.fieldID, let field = stored.first(where: { $0["field_id"]?.integer == Int64(id) }) {
            return name(field)
        }
        if let constant = file.constants[column.name] {
            return constant.isNull ? "NULL" : Self.literal(constant)
        }
        let unnumbered = stored.filter { column.fieldID == nil || $0["field_id"]?.integer == nil }
        if column.wasRenamed, column.mappedNames == nil, !unnumbered.isEmpty {
            throw table.unreadable(
                "\(file.path) has no field ids, \"\(column.name)\" was renamed, and no name mapping says how")
        }
        let names = column.mappedNames ?? [column.name]
        if let field = unnumbered.first(where: { names.contains($0["name"]?.string ?? "") }) { return name(field) }
        guard let value = column.initialDefault, !value.isNull else { return "NULL" }
        return column.type == .blob ? "unhex(\(Self.literal(value)))" : Self.literal(value)
    }

    private static func literal(_ value: JSON) -> String { sqlString(value.string ?? value.text()) }
}
