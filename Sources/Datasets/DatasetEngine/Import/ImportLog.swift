public import Base
public import Catalog
internal import Platform

/// A table that could not be imported, or a file that is no table.
public struct ImportProblem: Sendable {
    /// The catalog's name and the table's path; for a skipped file the catalog's name alone.
    public let source: [String]
    /// nil for a skipped file.
    public let dataset: DatasetName?
    public let file: String?
    public let error: LeibrixError
    let atMicros: Int64

    /// False for a file that is no table, and for a view that was skipped on purpose.
    package var isFailure: Bool { file == nil && error.level != .warning }
}

/// The problems of each catalog since the process started.
final class ImportLog: Sendable {
    private let problems = Lock<[TenantName: [ImportProblem]]>([:])

    /// A table that is no longer there is no problem any more.
    func listed(_ catalog: TenantName, tables: [[String]], skipped: [String], atMicros: Int64) {
        let tops = Set(tables.compactMap(\.first))
        let files = skipped.map { path in
            let reason = LeibrixError(.notSupported, DataFileName(path.fileName).reasonToSkip)
            return ImportProblem(source: [catalog.name], dataset: nil, file: path, error: reason, atMicros: atMicros)
        }
        problems.withLock { problems in
            let all = (problems[catalog] ?? []).filter { $0.file == nil && tops.contains($0.source[1]) } + files
            problems[catalog] = all.isEmpty ? nil : all
        }
    }

    func add(_ problem: ImportProblem, of catalog: TenantName) {
        problems.withLock { problems in
            let others = (problems[catalog] ?? []).filter { $0.source != problem.source }
            problems[catalog] = others.suffix(ImportPlan.tablesMax) + [problem]
        }
    }

    /// Removes what has been solved, and returns the rest.
    func current(where isOpen: (TenantName, ImportProblem) -> Bool) -> [TenantName: [ImportProblem]] {
        problems.withLock { problems in
            for (catalog, all) in problems {
                let open = all.filter { isOpen(catalog, $0) }
                problems[catalog] = open.isEmpty ? nil : open
            }
            return problems
        }
    }
}
