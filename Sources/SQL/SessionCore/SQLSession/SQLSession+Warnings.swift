internal import Base
internal import Catalog
internal import DuckDBKit
internal import Platform
internal import SQLPlanning
internal import SQLSyntax

/// Warnings that what a statement reads may no longer be what its source has.
extension SQLSession {
    /// The client gets them with the result of its current statement.
    func noteForStatement(_ notices: [LeibrixError]) {
        if !notices.isEmpty { calls.withLock { $0.notices += notices } }
    }

    func warnings(_ plan: EnginePlan) -> [LeibrixError] {
        let stale: [LeibrixError] = staleReads.warnings.take(for: plan, server.datasets) {
            user.isAdministrator || (try? context.privileges.requireWhole($0, for: "")) != nil
        }
        let ofDatasets: [LeibrixError] = context.wanted(stale)
        if !transaction.holdsSnapshot { staleReads.warnings.forgetOverdue() }
        let (description, catalog): (Description, TableCatalog) = (plan.description, context.tableCatalog)
        let scanned: [QueryFacts.Relation] = description.datasetFacts?.relations ?? []
        var mirrors: [TableDefinition] = []
        for relation in description.named.relations {
            let schema: String = relation.schema == "main" ? TableCatalog.publicSchema : relation.schema
            // The catalog's lookup would be a tenth of a cached answer's work.
            guard !scanned.contains(where: { $0.isDataset && $0.name == relation.name && $0.schema == schema }),
                let id = catalog.lookup(schema: schema, engineName: relation.name)?.id
            else { continue }
            let read: [TableID] = catalog.view(id).map { catalog.views(from: $0).flatMap(\.reads) } ?? [id]
            mirrors += read.compactMap { catalog.table($0) }.filter { $0.mirror != nil }
        }
        guard !mirrors.isEmpty || description.datasetFacts != nil else { return ofDatasets }
        return ofDatasets + warnings(ofMirrors: mirrors)
    }

    func warnings(_ statement: PointStatement) -> [LeibrixError] {
        guard statement.tables.contains(where: { $0.definition.mirror != nil }) else { return [] }
        return warnings(ofMirrors: statement.tables.map { $0.definition }.filter { $0.mirror != nil })
    }

    /// With the one about rights.
    private func warnings(ofMirrors tables: [TableDefinition]) -> [LeibrixError] {
        var found: [LeibrixError?] = []
        if !tables.isEmpty, let mirrors = server.mirrors.withLock({ $0 }) {
            found = tables.map { staleReads.sourceWarnings.take(of: $0, mirrors, showsCause: user.isAdministrator) }
        }
        if let check = server.rightsCheck.withLock({ $0 }) {
            found.append(staleReads.sourceWarnings.take(of: check, showsCause: user.isAdministrator))
        }
        return context.wanted(found.compactMap(\.self))
    }
}
