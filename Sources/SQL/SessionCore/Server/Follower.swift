// The SQL layer of a server that follows a log archive: read-only, and told of definitions that no session made.
package import Base
package import Catalog
internal import ColumnBinding
internal import Columnar
package import DuckDBKit
internal import Platform

enum FollowerFunctions {
    /// Before the session functions are sealed.
    static func install(
        into connection: Connection, _ follower: (any FollowerControl)?,
        find: @escaping @Sendable (Int32) -> SQLSession?
    ) throws(LeibrixError) {
        if follower != nil { try connection.makeSystemMacro("CREATE OR REPLACE MACRO pg_is_in_recovery() AS true") }
        try connection.register(
            ScalarFunction(
                "pg_last_xact_replay_timestamp", [], returns: .timestampTZ, isVolatile: true, dependsOn: .server
            ) { _ in
                .optional(micros: follower?.lastCommitMicros)
            })
        try connection.register(
            ScalarFunction(
                "lbx_pg_promote", [.integer], returns: .boolean, isVolatile: true, dependsOn: [.server, .effects]
            ) {
                (values) throws(LeibrixError) in
                guard case .integer(let number)? = values.first,
                    let session = find(Int32(truncatingIfNeeded: number)),
                    session.user.isAdministrator, session.user.tenant == TenantRecord.defaultName
                else {
                    throw LeibrixError(
                        .permissionDenied, "permission denied for function pg_promote",
                        hint: "Ask an administrator of the default tenant.")
                }
                try session.refuseInToolCall("pg_promote()")
                guard let follower else {
                    throw LeibrixError(
                        .objectInUse, "recovery is not in progress", hint: "Run it on a server started with --follow.",
                        sqlState: "55000")
                }
                if let warning = try follower.promote() { session.calls.withLock { $0.notices.append(warning) } }
                return .boolean(true)
            })
    }
}

extension SQLServer {
    /// Tells the engine of the types and functions that differ between two catalogs. Blocks.
    package func announce(_ new: TableCatalog, after old: TableCatalog, on connection: Connection) throws(LeibrixError)
    {
        let names = [old, new].map { Set($0.types.flatMap(\.engineNames).map { $0.lowercased() }) }
        // An earlier attempt may have dropped it.
        for name in names[0].subtracting(names[1]) {
            try? connection.makeDialectMacro("DROP TYPE \(sqlIdentifier(name))")
        }
        let types = new.types.filter { old.type($0.id).map(old.withInherited) != new.withInherited($0) }
        for type in types { try new.withInherited(type).announce(to: connection) }
        try announceCollations(of: new, after: old, on: connection)
        // A function's macro has the checks that its domains had when it was made.
        let changed = (old.functions + new.functions).filter {
            !types.isEmpty || old.function($0.id) != new.function($0.id)
        }
        for name in Set(changed.map(\.name)) {
            let macros = FunctionMacros(name, boundDefinitions(new).functions(named: name))
            for statement in self.macros.names.withLock({ macros.statements(replacing: &$0) }) {
                try connection.makeDialectMacro(statement)
            }
        }
    }
}
