// What the engine is told of users' functions and types. A transaction tells its own drafts, which others see once it commits.
package import Base
package import Catalog
internal import Collations
internal import ColumnBinding
internal import DuckDBKit
internal import Platform
internal import SQLSyntax

package struct EngineNames: StatementWork {
    let context: StatementContext

    package init(context: StatementContext) { self.context = context }

    /// The functions of a name take the place of those before.
    package func announce(function name: String, _ control: StatementControl) async throws(LeibrixError) {
        let macros = FunctionMacros(name, context.boundDefinitions.functions(named: name))
        try await draft(context.server.macros.names.withLock { macros.statements(replacing: &$0) }, control)
    }

    package func announce(_ type: TypeDefinition, _ control: StatementControl) async throws(LeibrixError) {
        let type = context.tableCatalog.withInherited(type)
        try await draft(control) { (connection) throws(LeibrixError) in try type.announce(to: connection) }
        guard type.domain != nil else { return }
        // A cast in a function's macro checks a domain only if that had constraints when the macro was made.
        let casting = context.tableCatalog.functions.filter { !$0.runsStatements && $0.macro.lowercased().contains(type.name.lowercased()) }
        for name in Set(casting.map(\.name)) { try await announce(function: name, control) }
    }

    /// Drops the names that none of these types has any more.
    package func forget(_ earlier: [TypeDefinition]) async throws(LeibrixError) {
        guard earlier != context.tableCatalog.types else { return }
        let names = [earlier, context.tableCatalog.types].map { Set($0.flatMap(\.engineNames).map { $0.lowercased() }) }
        try await draft(
            names[0].subtracting(names[1]).map { "DROP TYPE \(sqlIdentifier($0))" }, StatementControl(lane: .endings))
    }

    package func announceCollations(after earlier: TableCatalog) async throws(LeibrixError) {
        guard context.server.collations.mayBeInColumns else { return }
        try await draft(context.tableCatalog.collationMacros(after: earlier), StatementControl(lane: .endings))
    }

    /// Tells all that is no longer as in the definitions that were undone.
    func follow(from undone: TableCatalog) async throws(LeibrixError) {
        let now = context.tableCatalog
        try await forget(undone.types)
        try await announceCollations(after: undone)
        for type in now.types where undone.type(type.id).map(undone.withInherited) != now.withInherited(type) {
            try await announce(type, StatementControl(lane: .endings))
        }
        let changed = (undone.functions + now.functions).filter { undone.function($0.id) != now.function($0.id) }
        for name in Set(changed.map(\.name)) { try await announce(function: name, StatementControl(lane: .endings)) }
    }

    func publish() async throws(LeibrixError) {
        guard let drafts = context.work.drafts.take() else { return }
        try await context.server.engine.withExecutor(context.profile, StatementControl(lane: .endings)) {
            (executor) throws(LeibrixError) in try executor.connection.publish(drafts)
        }
    }

    /// After a commit that has failed with its drafts published.
    func withdraw(_ undone: TableCatalog) async {
        do throws(LeibrixError) {
            try await follow(from: undone)
            try await publish()
        } catch {
            context.work.drafts = nil
            Log.warning("definitions.withdraw", .text("error", error.message))
        }
    }

    private func draft(_ statements: [String], _ control: StatementControl) async throws(LeibrixError) {
        guard !statements.isEmpty else { return }
        try await draft(control) { (connection) throws(LeibrixError) in for statement in statements { try connection.makeDialectMacro(statement) } }
    }

    private func draft(_ control: StatementControl, _ body: @escaping @Sendable (Connection) throws(LeibrixError) -> Void) async throws(LeibrixError) {
        context.work.drafts = context.work.drafts ?? Drafts()
        try await context.server.engine.withExecutor(context.profile, control) { (executor) throws(LeibrixError) in try body(executor.connection) }
    }
}
