// Indexes that CREATE INDEX declared. They are part of a dataset's definition; the scan kernels build them.
public import Base
public import Catalog
internal import Columnar
internal import Platform

extension DatasetEngine {
    private static let indexesPerDatasetMax = 64

    /// Waits for the first load, which tells the columns. Throws `notReady`, `undefinedColumn`, `notSupported` for the
    /// column's type, `duplicateRelation` and `limitExceeded`.
    public func createIndex(
        _ name: String, on key: TenantName, column: String, in draft: DefinitionDraft? = nil,
        check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        try ObjectName.check(name, kind: "relation")
        if try requireRecord(key, in: draft).columns.isEmpty {
            try await waitForRefresh(tenant: key.tenant, name: key.name, check: check)
        }
        let record: DatasetRecord = try requireRecord(key, in: draft)
        let (schema, column): (String, String) = (record.spec.qualifiedName.schema, try indexable(column, of: record))
        let neighbours: [DatasetSpec] = datasets(tenant: key.tenant, in: draft).map(\.spec)
        let isTaken: Bool = neighbours.contains { $0.qualifiedName.schema == schema && $0.indexes[name] != nil }
        try await alter(key, in: draft) { (record) throws(LeibrixError) in
            guard !isTaken, record.spec.indexes[name] == nil else {
                throw LeibrixError(
                    .duplicateRelation, "relation \"\(name)\" already exists", hint: "Choose another name.")
            }
            guard record.spec.indexes.count < Self.indexesPerDatasetMax else {
                throw LeibrixError(
                    .limitExceeded, "a dataset has at most \(Self.indexesPerDatasetMax) declared indexes",
                    hint: "Drop one.")
            }
            record.spec.indexes[name] = column
        }
    }

    public func dropIndex(_ name: String, of key: TenantName, in draft: DefinitionDraft? = nil)
        async throws(LeibrixError)
    {
        try await alter(key, in: draft) { $0.spec.indexes[name] = nil }
    }

    /// The column's name as the dataset spells it.
    private func indexable(_ name: String, of record: DatasetRecord) throws(LeibrixError) -> String {
        let known: [[ColumnDefinition]] =
            [record.columns] + record.spec.shards.compactMap { self.record($0.key)?.columns }
            + [record.spec.checkedColumns?.columns ?? []]
        guard let columns = known.first(where: { !$0.isEmpty }) else {
            throw LeibrixError(
                .notReady, "the columns of dataset \"\(record.spec.qualifiedName)\" are not known yet",
                hint: "Create the index when the dataset is READY.")
        }
        guard let column = try? EpochKeys.column(name, columns) else {
            throw LeibrixError(
                .undefinedColumn, "column \"\(name)\" does not exist",
                hint: "The dataset's columns are: \(columns.map(\.name).joined(separator: ", ")).")
        }
        guard column.isIndexable else {
            throw LeibrixError(
                .notSupported, "column \"\(column.name)\" of type \(column.type) cannot be indexed in a dataset",
                hint: "Index a column of signed integers, decimals, text, uuid, dates or timestamps.")
        }
        return column.name
    }
}
