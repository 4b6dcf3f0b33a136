package import Base
package import SQLSyntax
internal import SessionCore

extension StatementContext {
    /// Before a statement that defines or administers something.
    package func willDefine(_ statement: Statement) async throws(LeibrixError) {
        guard !isReadOnly else { return }
        if let cluster = server.configuration.cluster, Self.defines(statement) { try await cluster.willDefine() }
        if Self.mayRebindNames(statement) { try await PolicyBinder(self).migrate() }
    }

    /// Whether a name in a stored policy may mean something else afterwards.
    private static func mayRebindNames(_ statement: Statement) -> Bool {
        switch statement {
        case .table(.maintenance), .table(.lock): false
        case .table, .stream, .administration(.dataset), .administration(.dropDataset): true
        default: false
        }
    }

    /// Whether it may leave something in a database that was empty.
    private static func defines(_ statement: Statement) -> Bool {
        switch statement {
        case .table(.maintenance), .table(.lock): false
        case .table, .stream, .administration(.dataset(.importMirrors)): true
        case .administration(.grant(let grant)), .administration(.revoke(let grant)): !grant.isOfRole
        default: false
        }
    }
}
