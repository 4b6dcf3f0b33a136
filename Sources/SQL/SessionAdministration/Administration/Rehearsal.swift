internal import Base
internal import Catalog
internal import SQLSyntax
internal import SessionCore

/// Checks a statement that commits the earlier ones of its message, against their draft and before that commit. So a
/// wrong name, option or source leaves nothing of the message. Only a load or another session can fail it afterwards.
struct Rehearsal: StatementWork {
    let context: StatementContext

    func run(_ statement: AdministrationStatement, _ parsed: ParsedQuery) async throws(LeibrixError) {
        guard !context.transaction.isBlock else { return }
        let count: Int = context.work.datasetChangeCount
        defer { context.work.rollBackDatasets(to: count) }
        do throws(LeibrixError) { try await check(statement) } catch {
            // The query log and the audit get it as that statement's failure.
            let failure: LeibrixError = error
            _ = try await context.administering(parsed, tag: statement.tag) { () async throws(LeibrixError) in
                throw failure
            }
        }
    }

    private func check(_ statement: AdministrationStatement) async throws(LeibrixError) {
        if case .refreshDataset(let refresh) = statement {
            _ = try RefreshHandler(context: context).checked(refresh)
            return
        }
        try AdministrationHandler(context).authorize(statement)
        guard let drafted = context.datasetsForChange() as? any DatasetDefinitions else { return }
        try await context.stoppable(waitsForLoad: true) { (stop) async throws(LeibrixError) in
            let datasets = drafted.stoppable(by: stop)
            switch statement {
            case .dropCatalog(let name, _): try await datasets.dropCatalog(name.name)
            case .alterDataset(let name, let options):
                try context.names.requireTail(options)
                try await datasets.alterDataset(context.names.requireDataset(name).key, options: options.map(\.spec))
            case .dataset(let statement): try await DatasetHandler(context).rehearse(statement, datasets)
            default: break
            }
        }
    }
}
