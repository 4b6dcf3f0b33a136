// What was guessed, skipped and not imported: leibrix.file_notes and leibrix.imports.
public import Base
public import Catalog
internal import Columnar
internal import DuckDBKit
internal import Platform

extension DatasetEngine {
    /// `source` begins with the catalog's name.
    public func noteFailedImport(tenant: String, source: [String], dataset: DatasetName, _ error: LeibrixError) {
        let problem = ImportProblem(source: source, dataset: dataset, file: nil, error: error, atMicros: nowMicros)
        loader.imports.add(problem, of: TenantName(tenant, source[0]))
    }

    /// By catalog. A failed import counts until its table has a dataset, or is gone.
    public func importProblems() -> [TenantName: [ImportProblem]] {
        let (catalogs, served) = state.withLock { state in
            (Set(state.catalogs.keys), Set(state.datasets.values.map { [$0.spec.tenant] + $0.spec.source }))
        }
        return loader.imports.current { catalogs.contains($0) && !served.contains([$0.tenant] + $1.source) }
    }

    func importsTable(_ tenant: String?) -> SystemTable {
        let texts = ["tenant", "catalog", "source", "dataset", "state", "error", "hint"]
        let columns = texts.map { DataType.Field($0, .varchar) } + [.init("tried_at", .timestampTZ)]
        return SystemTable(schema: "leibrix", name: "imports", columns: columns) { [self] () throws(LeibrixError) in
            let found = importProblems().filter { tenant == nil || $0.key.tenant == tenant }.sorted { $0.key < $1.key }
            return found.flatMap { catalog, problems in
                problems.map { problem -> [Value] in
                    let source = problem.file ?? problem.source.map(sqlIdentifierIfNeeded).joined(separator: ".")
                    return [
                        .string(catalog.tenant), .string(catalog.name), .string(source),
                        .optional(problem.dataset?.description), .string(problem.isFailure ? "FAILED" : "SKIPPED"),
                        .string(problem.error.message), .optional(problem.error.hint), .timestampTZ(problem.atMicros),
                    ]
                }
            }
        }
    }

    func fileNotesTable(_ tenant: String?) -> SystemTable {
        let columns = ["tenant", "dataset", "kind", "file", "line", "column_name", "message", "option"].map {
            DataType.Field($0, $0 == "line" ? .bigInt : .varchar)
        }
        return SystemTable(schema: "leibrix", name: "file_notes", columns: columns) { [self] () throws(LeibrixError) in
            let all = shown { Dictionary(uniqueKeysWithValues: $0.datasets.map { ($0, $1.record) }) }
            let records = all.values.filter { tenant == nil || $0.spec.tenant == tenant }
            // A sharded dataset has the notes of its first shard.
            return records.filter(\.spec.isNamed).sorted { $0.spec.key < $1.spec.key }.flatMap { record in
                let notes = (record.spec.shards.first.flatMap { all[$0.key] } ?? record).fileNotes
                return notes.map { Self.row($0, of: record.spec) }
            }
        }
    }

    private static func row(_ note: FileNote, of spec: DatasetSpec) -> [Value] {
        [
            .string(spec.tenant), .string(spec.qualifiedName.description), .string(note.kind.rawValue),
            .optional(note.file), .optional(note.line.map { Int64($0) }), .optional(note.column),
            .string(note.message + (note.value.map { ": '\($0)'" } ?? "")), .optional(note.option),
        ]
    }
}

extension DatasetRecord {
    /// All but the guesses that are made for every file.
    public var notableFileNotes: [FileNote] {
        fileNotes.filter { $0.kind != .guess || $0.option?.hasPrefix("encoding") == true }
    }

    /// Without cells' values.
    public var fileNotice: LeibrixError? {
        guard case let notes = notableFileNotes, let first = notes.first else { return nil }
        let more = notes.count > 1 ? "; and \(notes.count - 1) more" : ""
        return LeibrixError(
            .invalidValue, first.summary + more, hint: "leibrix.file_notes has the details.", sqlState: "01000")
    }

    /// A dataset that lacks a file's rows must not look whole.
    var leftOutReason: String? {
        if let note = fileNotes.first(where: { $0.option == ServerAdapter.acceptingOption }) { return note.summary }
        let notes = fileNotes.filter { $0.kind == .leftOut }
        guard let first = notes.first else { return nil }
        let more = notes.count > 1 ? "; leibrix.file_notes lists more" : ""
        return "left out: \(first.file ?? ""): \(first.message)\(more)"
    }
}

extension FileNote {
    /// Its kind, place and message.
    public var summary: String {
        let place = [file, line.map { "line \($0)" }, column.map { "column \"\($0)\"" }].compactMap { $0 }
        return ([kind == .leftOut ? "left out" : kind.rawValue] + place + [message]).joined(separator: ": ")
    }
}
