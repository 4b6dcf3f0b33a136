internal import Base
internal import Catalog
internal import DatasetEngine
internal import ServerConfiguration

/// What `leibrix up` prints about its tables.
struct LoadReport {
    /// Lines for the skipped files, and for the notes of each dataset.
    private static let linesMax = 10

    private let engine: DatasetEngine
    private let progress: DemoProgress
    private var shown: Set<String> = []
    /// False where all datasets are private.
    var marksPrivate: Bool = true

    init(_ engine: DatasetEngine, _ progress: DemoProgress) { (self.engine, self.progress) = (engine, progress) }

    private var records: [DatasetRecord] { engine.datasets(tenant: TenantRecord.defaultName) }
    private var problems: [ImportProblem] {
        engine.importProblems().filter { $0.key.tenant == TenantRecord.defaultName }.flatMap(\.value)
    }

    private static func line(_ problem: ImportProblem) -> String {
        let status: String = problem.isFailure ? "FAILED" : "SKIPPED"
        return problem.dataset.map { "  \($0) \(status): \(text(problem.error, of: $0.description))" }
            ?? "  skipped \(problem.file ?? ""): \(problem.error.message)"
    }

    /// A hint about one table's files must not change how others are read, so its flags name the table.
    private static func text(_ error: LeibrixError, of table: String) -> String {
        error.message + (error.hint.map { ". " + TableOptions.asFlags($0, of: table) } ?? "")
    }

    /// Tables that did not get their options. Returns the number of those that count as no other failure.
    @discardableResult
    func showOptions(refused: [(table: String, error: LeibrixError)], pending: [String] = []) -> Int {
        for (table, error) in refused {
            progress.line("  \(table) keeps its options, since the new ones FAILED: \(Self.text(error, of: table))")
        }
        let unknown = Set(pending).subtracting(problems.compactMap(\.dataset?.description)).sorted()
        for table in unknown { progress.line("  \(table) FAILED: --with names it, but the source has no such table") }
        return refused.count + unknown.count
    }

    /// Failed imports and skipped files, each once. Returns whether there were any.
    @discardableResult mutating func showImports() -> Bool {
        let new = problems.filter { shown.insert(Self.line($0)).inserted }
        for problem in new where problem.file == nil { progress.line(Self.line(problem)) }
        show(new.filter { $0.file != nil }.map(Self.line), more: "  leibrix.imports lists more skipped files")
        return !new.isEmpty
    }

    mutating func markShown() { shown.formUnion(problems.map(Self.line)) }

    private func show(_ lines: [String], more: String) {
        for line in lines.prefix(Self.linesMax) { progress.line(line) }
        if lines.count > Self.linesMax { progress.line(more) }
    }

    /// Shows each dataset when it is READY or has failed.
    func awaitLoads(of specs: [DatasetSpec], refreshing earlier: [DatasetSpec]) async {
        // A restart forgets failures, so only the source can tell whether these still follow it.
        for spec in earlier where !Task.isCancelled { await engine.poll(spec.key) }
        var pending = specs
        let width = specs.map(\.qualifiedName.description.count).max() ?? 0
        while !pending.isEmpty {
            pending.removeAll { show($0, padRight($0.qualifiedName.description, width)) }
            let memory = Quantity.text(bytes: Int(engine.residentBytes))
            progress.status("loading: \(specs.count - pending.count) of \(specs.count) datasets, \(memory)")
            guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { return }
        }
    }

    /// False while it loads.
    private func show(_ spec: DatasetSpec, _ name: String) -> Bool {
        let (failure, table) = (engine.failure(of: spec.key), spec.qualifiedName.description)
        switch engine.readiness(tenant: spec.tenant, name: spec.name) {
        case .unknown: break
        case .notReady:
            guard let failure else { return false }
            progress.line("  \(name) FAILED: \(Self.text(failure, of: table))")
        case .ready:
            let epochs = (try? engine.epochs(tenant: spec.tenant, dataset: spec.name)) ?? []
            let rows = epochs.reduce(0) { $0 + ($1.state == .ready ? Int($1.rows) : 0) }
            let state = failure.map { "READY, but its refresh FAILED: \(Self.text($0, of: table))" } ?? "READY"
            let access: String = marksPrivate && spec.access.isPrivate ? " (private)" : ""
            progress.line("  \(name) \(padLeft(grouped(rows), 13)) rows  \(state)\(access)")
            let record = engine.record(spec.key)
            if let notice = record?.spec.droppedKeyNotice { progress.line("    warning: \(notice.message)") }
            show(
                (record?.notableFileNotes ?? []).map { Self.line($0, of: table) },
                more: "    leibrix.file_notes has more")
        }
        return true
    }

    private static func line(_ note: FileNote, of table: String) -> String {
        let value = note.value.map { ": '\(String($0.map { $0.isNewline ? " " : $0 }))'" } ?? ""
        let option = note.option.map { " (\(TableOptions.asFlags($0, of: table)))" } ?? ""
        return "    \(note.summary)\(value)\(option)"
    }

    /// A database's own grants and policies do not come along.
    func showAccess() {
        if records.contains(where: \.spec.access.isPrivate) {
            progress.line("Copies of tables with row-level security are private: repeat their policies, then GRANT.")
        }
        let open: Int = records.count { !$0.spec.access.isRestricted }
        progress.line(
            open == 0
                ? "The source's grants are not copied: other users read a dataset after GRANT SELECT."
                : "\(open) datasets are open to all users of this server, whatever the source grants, unless you "
                    + "REVOKE them.")
    }

    /// Returns the number of tables that failed, or whose refresh did.
    @discardableResult func showSummary() -> Int {
        let (records, problems) = (records, problems)
        let ready = records.filter { engine.readiness(tenant: $0.spec.tenant, name: $0.spec.name) == .ready }
        let stale = ready.count { engine.failure(of: $0.spec.key) != nil }
        let total = records.count + problems.count(where: \.isFailure)
        let files =
            problems.compactMap(\.file) + records.flatMap(\.fileNotes).filter { $0.kind == .leftOut }.compactMap(\.file)
        let counts = [
            (total - ready.count, "failed"), (stale, "cannot be refreshed"),
            (Set(files).count, Set(files).count == 1 ? "file is not read" : "files are not read"),
        ]
        let troubles = counts.filter { $0.0 > 0 }.map { "; \($0) \($1)" }.joined()
        progress.line(
            "\(ready.count) of \(total) datasets are READY\(stale == 0 ? ", and follow their source" : "")\(troubles).")
        return total - ready.count + stale
    }
}
