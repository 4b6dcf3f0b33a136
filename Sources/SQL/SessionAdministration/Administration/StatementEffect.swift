internal import Base
internal import Catalog
internal import Platform
internal import SQLSyntax
internal import SessionCore
internal import TableEngine

/// When an administrative statement takes effect. Only `transactional` ones may stand in a transaction block.
enum StatementEffect {
    /// With the commit of its transaction.
    case transactional
    /// At once, apart from the transaction.
    case immediate
    /// At once, on stored datasets. In a message, earlier definitions of datasets and catalogs are committed first.
    case needsStoredDatasets
    /// At once, and it may depend on any earlier definition. These are committed first, and its own afterwards.
    case commits

    func needsCommit(of work: TransactionWork) -> Bool {
        self == .commits && work.hasControlChanges || self == .needsStoredDatasets && work.hasDefinedDatasets
    }
}

extension AdministrationStatement {
    func effect(in context: StatementContext) throws(LeibrixError) -> StatementEffect {
        switch self {
        case .createUser, .alterUser, .alterUserSetting, .dropUser, .grant, .revoke, .policy: .transactional
        case .createCatalog, .createDataset, .dropDataset: .transactional
        case .rollup: context.isOnlyChange ? .immediate : .transactional
        case .dropCatalog(let name, _):
            context.server.mirrors.withLock { $0 }?.follows(catalog: name.name) == true ? .commits : .transactional
        case .alterDataset(_, let options):
            DatasetSpec.needsNewVersion(options.map(\.spec)) && !context.transaction.isBlock
                ? .commits : .transactional
        // A stored policy or grant can hold a new version back. With later statements, which may restrict a reader
        // again, the rights must wait for the end of the message.
        case .refreshDataset: context.transaction.hasLaterStatements ? .needsStoredDatasets : .commits
        // Its users must be gone. With later statements it is refused, and commits nothing.
        case .dropTenant: context.transaction.hasLaterStatements ? .immediate : .commits
        case .dataset(let statement): try statement.effect(in: context)
        default: .immediate
        }
    }
}

extension DatasetStatement {
    fileprivate func effect(in context: StatementContext) throws(LeibrixError) -> StatementEffect {
        switch self {
        case .alterCatalog, .replaceCatalog, .comment, .showTables, .showCreate: return .transactional
        case .replace(let create):
            let (schema, name) = try context.names.split(create.name)
            let exists: Bool = context.names.isDataset(schema: schema ?? TableCatalog.publicSchema, name: name.name)
            return exists && !context.transaction.isBlock ? .commits : .transactional
        // Alone, a new key is checked and stored in one step, so that no refresh can make it fail.
        case .changeKey(_, .add(let syntax)) where syntax.checkText == nil && context.isOnlyChange: return .immediate
        case .changeKey: return .transactional
        case .rename, .move, .importDatasets, .importMirrors: return .commits
        }
    }
}

extension StreamStatement {
    /// False where a later statement's failure would leave a changed definition behind.
    var canBeFollowed: Bool {
        switch self {
        case .alterSource, .pauseSink, .continueSink, .alterSink, .restore, .mirror(.set), .mirror(.pause): false
        default: true
        }
    }

    /// Streams and mirrors read stored catalogs and datasets, with the stored rights of their owner.
    func needsCommit(of context: StatementContext) -> Bool {
        if case .drop = self { return false }
        return context.work.hasDefinedDatasets || context.work.hasControlChanges && !context.user.isAdministrator
    }
}

extension StatementContext {
    /// The datasets as a statement changes them: in the transaction's draft, or at once.
    func datasets(for statement: AdministrationStatement) throws(LeibrixError) -> (any DatasetAdministration)? {
        try statement.effect(in: self) == .transactional ? datasetsForChange() : server.datasets
    }
}
