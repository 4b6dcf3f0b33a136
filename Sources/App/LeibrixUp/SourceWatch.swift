internal import Backoff
internal import Base
internal import Catalog
internal import DatasetEngine
internal import Platform

/// Finds the tables that a source has gained. A table is new once for as long as the source has it, so a dataset that
/// was dropped here does not come back.
struct SourceWatch {
    /// A failed import is tried again after 1, 2, 4 and so on looks, since it may read a large file.
    private static let retryLooksMax = 32
    /// Listing takes at most a tenth of the time.
    private static let pauseFactor: Int64 = 10

    private let engine: DatasetEngine
    private let catalog: TenantName
    private let namespace: [String]
    private var imported: Set<[String]> = []
    private var listed: Set<[String]> = []
    /// Of the datasets, by their tables. A new version may need new types, which an import creates.
    private var versions: [[String]: Int64] = [:]
    private var retries: [[String]: (looksLeft: Int, wait: Int)] = [:]
    private(set) var pauseMS: Int64 = 0

    init(_ engine: DatasetEngine, catalog: String, namespace: String?) {
        self.engine = engine
        self.catalog = TenantName(TenantRecord.defaultName, catalog)
        self.namespace = namespace.map { [$0] } ?? []
    }

    private var served: [[String]] {
        engine.datasets(tenant: catalog.tenant).map(\.spec.source).filter { $0[0] == catalog.name }
    }

    private var failed: [[String]] { (engine.importProblems()[catalog] ?? []).filter { $0.file == nil }.map(\.source) }

    /// As the source lists them.
    mutating func tablesToImport() async throws(LeibrixError) -> [[String]] {
        let begun = Clock.system.monotonicNanos()
        defer { pauseMS = Int64((Clock.system.monotonicNanos() - begun) / 1_000_000) * Self.pauseFactor }
        let tables = try await engine.tables(tenant: catalog.tenant, catalog: catalog.name, in: namespace)
        let (served, failed) = (served, failed)
        let retried: [[String]] = (engine.importProblems()[catalog] ?? []).filter(\.isFailure).map(\.source)
        let (failing, known) = (Self.prefixes(retried), Self.prefixes((served + failed).map { $0.dropLast() }))
        retries = retries.filter { failing.contains($0.key) }
        let tried = Set((served + failed).map { Array($0.dropFirst()) })
        let present = Set(tables)
        listed = listed.filter { path in
            path.isEmpty || path.indices.contains { present.contains(Array(path[...$0])) }
        }
        imported.formIntersection(listed)
        for record in engine.datasets(tenant: catalog.tenant) where record.spec.catalog == catalog {
            let table = Array(record.spec.source.dropFirst())
            if versions.updateValue(record.spec.version, forKey: table) ?? 1 != record.spec.version {
                imported.remove(table)
            }
        }
        var due: [[String]] = []
        for table in tables {
            // A folder that has turned out to be several tables is new when it has another.
            let inside =
                known.contains(table)
                ? try await engine.tables(tenant: catalog.tenant, catalog: catalog.name, in: table) : []
            let unseen = Set(inside).subtracting(tried).union([table])
            listed.formUnion(inside + [table])
            if !unseen.isSubset(of: imported) || failing.contains(table) && isRetryDue(table) { due.append(table) }
        }
        return due
    }

    /// Views that were dropped here because the source had. They may be back before the next look.
    mutating func forget(_ paths: [[String]]) {
        // The listing leaves out the schema public.
        imported.subtract(paths + paths.filter { $0.first == "public" }.map { Array($0.dropFirst()) })
    }

    /// After the tables that `tablesToImport` gave were tried.
    mutating func didImport() { imported = listed }

    /// After an import of the whole source, which has served or reported every table that it listed. It skips the one
    /// without a name.
    mutating func didImportAll() {
        listed = Self.prefixes(served + failed).union([[]])
        didImport()
    }

    /// Every beginning of each source's path below its catalog.
    private static func prefixes(_ sources: [[String]]) -> Set<[String]> {
        Set(sources.flatMap { source in source.indices.dropFirst().map { Array(source[1...$0]) } })
    }

    private mutating func isRetryDue(_ table: [String]) -> Bool {
        let (looksLeft, wait) = retries[table] ?? (0, 1)
        let next = Backoff(1...Self.retryLooksMax).wait(after: wait)
        retries[table] = looksLeft > 0 ? (looksLeft - 1, wait) : (wait - 1, next)
        return looksLeft == 0
    }
}
