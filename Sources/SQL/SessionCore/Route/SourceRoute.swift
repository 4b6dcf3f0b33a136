// The route "source": a statement that names a dataset which is not READY or whose shards are out of reach, and has fallback = true, is run where the source
// can be read. All datasets it names are then read from their sources, so that no answer mixes epochs and source.
//
// The instance that reads sources reaches files and networks. A client's text gets there only after its syntax tree was
// walked: it reads common table expressions, datasets, views of them, and functions that make rows of their arguments.
internal import Base
internal import Catalog
internal import Collations
internal import Columnar
internal import DatasetEngine
internal import DuckDBKit
internal import Platform
internal import SQLSyntax
internal import Synchronization
internal import Visitors

struct SourceRoute: StatementWork {
    let context: StatementContext

    /// The description of a query that the engine could not plan because a dataset has no READY set, by the sources; nil when
    /// that is not why. Throws why the sources cannot answer.
    func sourceDescription(
        _ describer: Describer, _ error: LeibrixError
    ) async throws(LeibrixError) -> (description: Description, names: [String])? {
        guard error.code == .undefinedRelation, let datasets = context.datasets else { return nil }
        // The very text that would run there, not the client's: nothing may stand between what is checked and what is run.
        let text = describer.rewritten.assemble(session: describer.session).sql
        let reads = try await context.tracked { (control) async throws(LeibrixError) in
            try await self.reads(of: text, control, isDescribing: true)
        }
        guard let reads, let missing = reads.datasets.first(where: { datasets.notReady($0) != nil }) else { return nil }
        try check(reads, missing, datasets, at: error.position)
        let wanted = reads.datasets.sorted()
        let description = try await context.tracked { (control) async throws(LeibrixError) in
            let lease = try await openSource(reads, datasets, control)
            do throws(LeibrixError) { try await lease.declareRelations(check: control.check) } catch {
                try control.check()
                throw reads.explained(error)
            }
            return try await context.server.engine.describe(describer, sourceProfile(reads.scope), on: lease, control)
        }
        return (description, wanted)
    }

    func reads(of text: String, _ control: StatementControl, isDescribing: Bool = false) async throws(LeibrixError)
        -> SourceReads?
    {
        // A source would not keep the visitor's expressions away from the rows that locked filters hide.
        guard context.session.token?.hidesRows != true else { return nil }
        var profile = context.profile
        let found = try await reads(of: text, profile, control)
        // The source's instance has no collations. By the order of bytes, a view or a policy may show hidden rows.
        if let scope = found?.scope {
            let isSpecial: Bool = context.server.collations.current?.mayUseSpecialColumn(try SQLText(text)) == true
            if isSpecial || CollationName.isLocaleNamed(in: text) { return nil }
            if (scope.views.map(\.query) + scope.policies.values).contains(where: context.mayNeedCollation) {
                return nil
            }
        }
        let portable = PortablePolicies(context: context, control: control, readsRows: !isDescribing)
        guard let filtered = found?.scope.policies.keys, !filtered.isEmpty,
            let policies = try await portable.policies(of: Set(filtered))
        else { return found }
        // Only if each dataset still has its policy: they may have changed meanwhile.
        profile.rowPolicies = policies
        let replaced = try await reads(of: text, profile, control)
        return replaced?.datasets == found?.datasets && replaced?.scope.policies.count == filtered.count
            ? replaced : found
    }

    private func reads(of text: String, _ profile: ExecutionProfile, _ control: StatementControl)
        async throws(LeibrixError) -> SourceReads?
    {
        let resolver = RelationResolver(context)
        return try await context.server.engine.withExecutor(context.profile, control) {
            (executor) throws(LeibrixError) in
            SourceReads(text, resolver, profile, executor.connection)
        }
    }

    private func check(
        _ reads: SourceReads, _ missing: String, _ datasets: any DatasetAdministration, at position: Int?
    ) throws(LeibrixError) {
        guard var error = datasets.notReady(missing) else { return }
        error.position = position
        // Waiting for the dataset would not help a user who may never call the function.
        if !context.user.isAdministrator, let name = Privileges.readersByText.first(where: reads.others.contains) {
            for record in context.rightsDirectory.all {
                try context.privileges.requireWhole(record.spec, for: name + "()")
            }
        }
        // Only its source can describe a dataset before the commit, as its policies and views need.
        func isNew(_ name: String) -> Bool { context.work.creates(dataset: name) }
        guard datasets.hasFallback(missing) || isNew(missing) else { throw error }
        if context.transaction.holdsSnapshot, !isNew(missing) {
            error.hint = "Its source could answer, but not at the transaction's snapshot: run the statement outside it."
            throw error
        }
        if let other = reads.others.sorted().first
            ?? reads.datasets.sorted().first(where: { !datasets.hasFallback($0) && !isNew($0) })
        {
            error.hint =
                "Its source answers statements that read datasets with fallback = true alone; this one reads \"\(other)\" too."
            throw error
        }
    }

    /// The source's instance has no collations, so it must not run a statement that needs one. Throws `notReady`.
    func requireByteOrder(
        _ request: EngineRequest, _ reads: SourceReads, _ datasets: any DatasetAdministration,
        _ control: StatementControl
    ) async throws(LeibrixError) {
        guard let collations = context.server.collations.current,
            reads.datasets.contains(where: { collations.covers(DatasetName(key: $0)) })
        else { return }
        let text = try SQLText(request.text.sql)
        let query: String = text.string(0..<(text.tokens.last { $0.kind != .semicolon && $0.kind != .end }?.end ?? 0))
        let lease: SourceLease = try await openSource(reads, datasets, control)
        try await lease.declareRelations(check: control.check)
        do throws(LeibrixError) {
            try await lease.requireByteOrder(query, request.parameters, collations: collations.engineMacro)
        } catch  where error.sqlState == "42P21" {
            throw reads.explained(
                LeibrixError(
                    .notReady, "a dataset's source cannot answer, since \(error.message)",
                    hint: "Run the statement when its rows are in memory, or order by bytes with COLLATE \"C\"."))
        }
    }

    /// Waits, without a thread, while a catalog is at its limits.
    func openSource(_ reads: SourceReads, _ datasets: any DatasetAdministration, _ control: StatementControl)
        async throws(LeibrixError) -> SourceLease
    {
        var waitedMS = 0
        while true {
            try control.check()
            do throws(LeibrixError) {
                let lease = try await datasets.openSource(reads.datasets.sorted())
                lease.scope = reads.scope
                return lease
            } catch  where error.code == .queueFull && waitedMS < Self.waitMSMax {
                await withCheckedContinuation { (waiting: CheckedContinuation<Void, Never>) in
                    _ = context.server.deadlines.arm(milliseconds: Self.retryMS) { waiting.resume() }
                }
                waitedMS += Self.retryMS
            } catch { throw reads.explained(error) }
        }
    }

    private static let retryMS = 10
    private static let waitMSMax = 30_000

    /// The lease has its own search path.
    func sourceProfile(_ scope: SourceScope) -> ExecutionProfile {
        var profile = ExecutionProfile(
            searchPath: "", timeZone: context.profile.timeZone, dialect: scope.dialect, dayOrder: scope.dayOrder)
        profile.rowPolicies = scope.policies.map { key, condition in
            RowPolicy(schema: DatasetName(key: key).schema, name: DatasetName(key: key).name, condition: condition)
        }
        return profile
    }
}
