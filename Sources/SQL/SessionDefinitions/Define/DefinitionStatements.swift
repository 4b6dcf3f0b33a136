package import Base
internal import Catalog
internal import SQLSyntax
package import SessionCore
internal import StreamHost
internal import TableEngine

/// CREATE, ALTER and DROP of tables and all that lies in their catalog, extensions, and the commit of materialized views.
package struct DefinitionStatements: StatementFamily {
    package init() {}

    package func perform(_ parsed: ParsedQuery, in session: SQLSession) async throws(LeibrixError) -> SQLExecution? {
        let context = session.context
        switch parsed.statement {
        case .table(let statement):
            try await context.willDefine(parsed.statement)
            switch statement {
            case .createView, .createFunction:
                return try await context.withStandIns(for: parsed.sql) { () async throws(LeibrixError) in
                    try await DefinitionHandler(context).define(statement, parsed)
                }
            default: return try await DefinitionHandler(context).define(statement, parsed)
            }
        case .extensions(let command, let names, let isLenient):
            return try await ExtensionHandler(context).perform(command, names, isLenient: isLenient)
        default: return nil
        }
    }

    package func willCommit(in session: SQLSession) async throws(LeibrixError) {
        try await TemporaryRelations(session.context).applyOnCommit()
    }

    package func prepareCommit(in session: SQLSession) async throws(LeibrixError) -> (any PreparedCommit)? {
        guard !session.work.views.isEmpty || session.tables?.hasDefined == true else { return nil }
        return try await MaterializedViewHandler(session.context).prepareCommit()
    }

    package func didRollBack(to savepoint: TransactionState.Savepoint, in session: SQLSession) throws(LeibrixError) {
        if session.work.views != savepoint.views { try MaterializedViewHandler(session.context).show(savepoint.views) }
    }

    package func dropTemporary(in session: SQLSession) async throws(LeibrixError) {
        let context = session.context
        try await context.defining(StatementControl()) { (tables) async throws(LeibrixError) in
            try TemporaryRelations(context).dropAll(in: context.names.temporarySchema, tables)
        }
    }
}
