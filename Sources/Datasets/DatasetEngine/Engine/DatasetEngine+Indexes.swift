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
        _ name: String, on key: TenantName, column: String, check: @escaping @Sendable () throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        try ObjectName.check(name, kind: "relation")
        if record(key)?.columns.isEmpty == true {
            try await waitForRefresh(tenant: key.tenant, name: key.name, check: check)
        }
        try await updateIndexes(of: key) { [self] (spec) throws(LeibrixError) in
            let neighbours = datasets(tenant: key.tenant).map(\.spec)
            let schema = spec.qualifiedName.schema
            guard !neighbours.contains(where: { $0.qualifiedName.schema == schema && $0.indexes[name] != nil }) else {
                throw LeibrixError(
                    .duplicateRelation, "relation \"\(name)\" already exists", hint: "Choose another name.")
            }
            guard spec.indexes.count < Self.indexesPerDatasetMax else {
                throw LeibrixError(
                    .limitExceeded, "a dataset has at most \(Self.indexesPerDatasetMax) declared indexes",
                    hint: "Drop one.")
            }
            spec.indexes[name] = try indexableColumn(column, of: spec)
        }
    }

    public func dropIndex(_ name: String, of key: TenantName) async throws(LeibrixError) {
        try await updateIndexes(of: key) { $0.indexes[name] = nil }
    }

    func updateIndexes(
        of key: TenantName, _ change: @escaping @Sendable (inout DatasetSpec) throws(LeibrixError) -> Void
    ) async throws(LeibrixError) {
        try await update(key) { (spec) throws(LeibrixError) in
            var spec = spec
            try change(&spec)
            return spec
        }
        try await ddlPool.run { [self] () throws(LeibrixError) in
            updateAccelerator()
            announceDescriptions(of: key.tenant)
        }
    }

    /// The column's name as the dataset spells it.
    private func indexableColumn(_ name: String, of spec: DatasetSpec) throws(LeibrixError) -> String {
        let known = ([spec] + spec.shards).compactMap { record($0.key)?.columns }
        guard let columns = known.first(where: { !$0.isEmpty }) else {
            throw LeibrixError(
                .notReady, "the columns of dataset \"\(spec.qualifiedName)\" are not known yet",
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
