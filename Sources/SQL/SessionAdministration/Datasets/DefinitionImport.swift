// The views and functions of an import with keep_definitions. A view that cannot be created is loaded as a dataset.
// That may let the views above it be created, so the two steps alternate until nothing is left to load.
internal import Base
internal import Catalog
internal import DatasetEngine
internal import SQLSyntax
internal import SessionCore

/// What an import says of one table, view or function.
struct ImportRow {
    enum Status: String {
        case created = "CREATED"
        case exists = "EXISTS"
        case skipped = "SKIPPED"
        case failed = "FAILED"
    }

    static let copied: String = "it is loaded as a dataset"
    static let clockCaveat: String = "It has the time of its last refresh, and the time zone of the catalog's user"

    let source: String
    let name: String
    var status: Status
    var reason: String?
    var dataset: DatasetSpec?
}

extension ImportRow {
    init(_ catalog: String, _ item: ImportPlan.Item, _ status: Status, _ reason: String? = nil) {
        self.init(
            source: ([catalog] + item.table).joined(separator: "."), name: item.dataset.description, status: status,
            reason: reason)
    }

    static func reason(_ error: LeibrixError) -> String { error.message + (error.hint.map { ". " + $0 } ?? "") }
}

struct DefinitionImport {
    let context: StatementContext
    let statement: DatasetStatement.Import
    let base: ImportBase
    /// Loads the views that cannot be created. With nil they are left out.
    let copier: DatasetImport?
    /// The relations that EXCEPT has named. No dataset may bring their rows here.
    let excepted: Set<[String]>

    private var catalog: String { statement.source.parts[0].name }

    /// A PostgreSQL catalog lists the tables of public without their schema.
    static func path(_ table: [String]) -> [String] { table.count == 1 ? [TableCatalog.publicSchema] + table : table }

    /// The rows of the views by their items' tables, and those of the functions.
    func run(_ views: [ImportPlan.Item], _ control: StatementControl) async throws(LeibrixError)
        -> (views: [[String]: ImportRow], functions: [ImportRow])
    {
        var request: DefinitionRequest = DefinitionRequest(catalog: catalog, owner: context.user.name, base: base)
        if statement.limitTo.isEmpty { request.functionNamespace = statement.source.parts.dropFirst().map(\.name) }
        var (rows, functions): ([[String]: ImportRow], [[String]: ImportRow]) = ([:], [:])
        for item in views where copier?.exists(item) == true {
            rows[item.table] = await copier?.earlierCopy(item)
        }
        var (pending, withheld): ([ImportPlan.Item], Set<[String]>) = (views.filter { rows[$0.table] == nil }, excepted)
        var isDue: Bool = !pending.isEmpty || request.functionNamespace != nil
        while isDue {
            request.views = Dictionary(pending.map { (Self.path($0.table), $0.dataset) }) { $1 }
            let report: DefinitionReport = try await MirrorHandler(context).administration()
                .importDefinitions(request, check: control.check)
            for (path, outcome) in report.functions where functions[path]?.status != .created {
                let row: ImportRow = row((path, DatasetName(schema: path[0], name: path[1])), outcome)
                functions[path] = ImportRow(
                    source: row.source + "()", name: row.name + "()", status: row.status, reason: row.reason)
            }
            isDue = false
            for item in exchange(&pending, with: []) {
                guard let outcome = report.views[Self.path(item.table)] else { continue }
                rows[item.table] = row(item, outcome)
                guard let copier, case .leftOut(let reason, let missing, let refusal, let followsClock) = outcome else {
                    continue
                }
                if missing.contains(where: { request.views[$0] != nil }) {
                    pending.append(item)
                    continue
                }
                isDue = true
                if !withheld.isDisjoint(with: missing) {
                    withheld.insert(Self.path(item.table))
                } else if let refusal, !(followsClock && copier.isRefreshed) {
                    let cure: String = missing.isEmpty ? "" : ". It comes as a view once all that it reads is imported"
                    rows[item.table]?.reason = "\(reason). It is not loaded as a dataset, since \(refusal)\(cure)"
                } else {
                    rows[item.table] = try await copier.copy(
                        item, because: reason, else: .skipped, followsClock: followsClock, control)
                }
            }
        }
        return (rows, functions.values.sorted { $0.source < $1.source })
    }

    private func row(_ item: ImportPlan.Item, _ outcome: DefinitionReport.Outcome) -> ImportRow {
        switch outcome {
        case .imported(let name, let isNew, let caveat):
            ImportRow(catalog, (item.table, name), isNew ? .created : .exists, caveat)
        case .leftOut(let reason, _, _, _): ImportRow(catalog, item, .skipped, reason)
        }
    }
}

extension DatasetStatement.Import {
    var keepsDefinitions: Bool {
        get throws(LeibrixError) {
            var reader: OptionReader = try OptionReader(options.map(\.spec), subject: "import")
            return try reader.boolean("keep_definitions") ?? false
        }
    }

    /// Indexed columns by their table's path; none if its options say so.
    func sourceIndexes(_ datasets: any DatasetDefinitions) async throws(LeibrixError) -> [[String]: [String]] {
        var reader: OptionReader = try OptionReader(options.map(\.spec), subject: "import")
        guard try reader.boolean(DatasetSpec.sourceIndexesOption) ?? true else { return [:] }
        return try await datasets.sourceIndexes(of: source.parts[0].name)
    }
}
