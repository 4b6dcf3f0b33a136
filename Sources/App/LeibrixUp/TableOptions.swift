internal import Base
internal import Catalog
internal import Columnar
internal import DatasetEngine

/// `--with TABLE.NAME=VALUE`: options for the files of one table. They are stored with its dataset.
struct TableOptions: Sendable {
    typealias Change = (name: String, value: String)

    /// By the dataset's name as `up` prints it, in the order given. A table leaves when its dataset has them.
    private(set) var pending: [String: [Change]] = [:]

    /// Takes those of `pairs` that name a table. Throws `configuration` and `invalidOption`.
    init(taking pairs: inout [String]) throws(LeibrixError) {
        for pair in exchange(&pairs, with: []) {
            guard let sign = pair.firstIndex(of: "="), let dot = pair[..<sign].lastIndex(of: ".") else {
                pairs.append(pair)
                continue
            }
            let (name, value) = (pair[dot..<sign].dropFirst().lowercased(), String(pair[sign...].dropFirst()))
            guard FileOptions.names.contains(name) else {
                throw LeibrixError(
                    .configuration, "--with has no option \"\(name)\" for one table",
                    hint: "Its options are: \(FileOptions.names.sorted().joined(separator: ", ")).")
            }
            pending[String(pair[..<dot]), default: []].append((name, value))
        }
        for (table, changes) in pending {
            let options = Self.options(changes, over: FileOptions())
            _ = try DatasetSpec.make(
                tenant: TenantRecord.defaultName, name: table, source: ["_", "_"], options: options)
        }
    }

    private static func amended(_ options: FileOptions, by changes: [Change]) -> FileOptions {
        changes.reduce(into: options) { $0.amend($1.name, with: $1.value) }
    }

    private static func options(_ changes: [Change], over files: FileOptions) -> [SpecOption] {
        amended(files, by: changes).values.map { SpecOption($0, .string($1)) }
    }

    /// After an import: imports again, with their options, the tables that failed without them, and replaces the
    /// datasets that have others. `run` runs a statement. Returns the datasets that stay as they were, with the reason.
    mutating func apply(
        _ engine: DatasetEngine, _ catalog: TableCatalog, refresh: String,
        run: (String) async throws(LeibrixError) -> Void
    ) async -> [(table: String, error: LeibrixError)] {
        let tenant = TenantRecord.defaultName
        let problems = engine.importProblems().filter { $0.key.tenant == tenant }.flatMap(\.value)
        var failures: [(table: String, error: LeibrixError)] = []
        for (table, changes) in pending.sorted(by: { $0.key < $1.key }) {
            if var spec = engine.datasets(tenant: tenant).first(where: { "\($0.spec.qualifiedName)" == table })?.spec {
                pending[table] = nil
                let files = Self.amended(spec.selection.files, by: changes)
                guard exchange(&spec.selection.files, with: files) != files else { continue }
                // A definition that lists no keys keeps the dataset's.
                spec.constraints = []
                do throws(LeibrixError) {
                    try await run("CREATE OR REPLACE" + spec.createStatement.dropFirst("CREATE".count))
                } catch { failures.append((table, error)) }
            } else if let problem = problems.first(where: { $0.dataset?.description == table }),
                let dataset = problem.dataset, problem.error.code != .duplicateRelation
            {
                let usual = [
                    SpecOption("refresh", .string(refresh)), SpecOption("dialect", "postgres"),
                    SpecOption(DatasetSpec.schemaChangeOption, "follow"),
                    DatasetSpec.readersOption(in: dataset.schema, creator: UserRecord.adminName, catalog),
                ]
                do throws(LeibrixError) {
                    try await engine.createDataset(
                        tenant: tenant, name: dataset.key, source: problem.source,
                        options: usual + Self.options(changes, over: FileOptions()), picksEpochs: true)
                    pending[table] = nil
                } catch { engine.noteFailedImport(tenant: tenant, source: problem.source, dataset: dataset, error) }
            }
        }
        return failures
    }

    /// `date_order = 'dmy'` in a hint about `sales` as `--with sales.date_order=dmy`.
    static func asFlags(_ hint: String, of table: String) -> String {
        hint.replacing(/\b([a-z_]+) = (?:'((?:[^']|'')*)'|(\w+))/.wordBoundaryKind(.simple)) { match in
            if match.1 == DatasetSpec.filteredRowsOption { return "--with \(match.1)=true" }
            guard FileOptions.names.contains(String(match.1)) else { return String(match.0) }
            let pair = "\(table).\(match.1)=\(match.2.map { $0.replacing("''", with: "'") } ?? match.3 ?? "")"
            let isPlain = pair.allSatisfy { $0.isLetter || $0.isNumber || "=_-.,".contains($0) }
            return "--with "
                + (isPlain && pair.last?.isPunctuation == false ? pair : "'\(pair.replacing("'", with: #"'\''"#))'")
        }
    }
}
