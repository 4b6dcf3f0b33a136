internal import Base
internal import Catalog
internal import Columnar
internal import RefreshRules
internal import SQLSyntax
internal import SessionCore

/// REFRESH DATASET: who may run it, and what they learn of its outcome.
struct RefreshHandler: StatementWork {
    static let columns: [ResultColumn] = RefreshReceipt.columns.map { ResultColumn($0.name, $0.type) }
    private static let tag: String = "REFRESH DATASET"

    let context: StatementContext

    func perform(_ statement: DatasetRefresh, _ parsed: ParsedQuery) async throws(LeibrixError) -> SQLExecution {
        var receipts: [RefreshReceipt] = []
        let done = try await context.administering(parsed, tag: Self.tag) { () async throws(LeibrixError) in
            receipts = try await run(statement)
            return receipts.compactMap(\.warning)
        }
        guard statement.returnsReceipts else { return done }
        return SQLExecution(
            columns: Self.columns, batches: [Batch.rows(receipts.map(\.row), RefreshReceipt.columns)],
            tag: .fixed(Self.tag), notices: receipts.compactMap(\.warning))
    }

    /// Throws unless the user may run the statement as it is written.
    func checked(_ statement: DatasetRefresh) throws(LeibrixError) -> (RefreshRequest, [DatasetSpec]) {
        let specs: [DatasetSpec] = try authorize(statement)
        let targets = zip(specs, statement.targets).map { RefreshRequest.Target($0.name, snapshot: $1.snapshot) }
        let request = RefreshRequest(targets, isFull: statement.isFull, acceptsShrink: statement.acceptsShrink)
        try check(request, specs)
        return (request, specs)
    }

    private func run(_ statement: DatasetRefresh) async throws(LeibrixError) -> [RefreshReceipt] {
        let (request, specs): (RefreshRequest, [DatasetSpec]) = try checked(statement)
        let hidden: [DatasetName] = specs.filter { !readsWhole($0) }.map(\.qualifiedName)
        var receipts: [RefreshReceipt] = []
        do throws(LeibrixError) {
            try await context.stoppable(waitsForLoad: true) { (check) async throws(LeibrixError) in
                receipts = try await context.server.datasets?.stoppable(by: check).refresh(request) ?? []
            }
        } catch  where !hidden.isEmpty {
            let names: String = specs.map { "\"\($0.qualifiedName)\"" }.joined(separator: ", ")
            throw error.withoutValues("the refresh of \(names) failed")
        }
        for place in receipts.indices where hidden.contains(receipts[place].dataset) {
            receipts[place].warning = receipts[place].warning?.withoutValues(
                "there are notes on how the files of \"\(receipts[place].dataset)\" were read")
        }
        return receipts
    }

    private func readsWhole(_ spec: DatasetSpec) -> Bool {
        context.user.isAdministrator || (try? context.privileges.requireWhole(spec, for: "")) != nil
    }

    /// Returns the datasets.
    private func authorize(_ statement: DatasetRefresh) throws(LeibrixError) -> [DatasetSpec] {
        let requester = Requester(
            roles: context.users.roles(of: context.user.name).union([context.user.name]),
            isAdministrator: context.users.user(context.user.name)?.isAdministrator == true)
        let directory: DatasetDirectory = context.datasetDirectory
        // A user without any such grant does not learn which datasets there are.
        let hasGrant: Bool =
            requester.isAdministrator || directory.all.contains { $0.spec.access.allowsRefresh(to: requester) }
        try context.privileges.authorize(tag: Self.tag, isAllowed: hasGrant)
        guard context.server.datasets != nil else {
            throw LeibrixError(
                .notSupported, "this database has no datasets",
                hint: "Connect to database \(SQLServerConfiguration.firstDatabase).")
        }
        guard requester.isAdministrator || !statement.acceptsShrink else {
            throw LeibrixError(
                .permissionDenied, "permission denied for \(Self.tag) … FORCE",
                hint: "Only an administrator can accept a shrink.")
        }
        return try statement.targets.map { (target) throws(LeibrixError) in
            let name: DatasetName = try context.names.requireDataset(target.name)
            guard let spec = directory.dataset(schema: name.schema, name: name.name)?.spec,
                spec.access.allowsRefresh(to: requester)
            else {
                throw LeibrixError(
                    .permissionDenied, "permission denied to refresh dataset \(name)",
                    hint: "An administrator can GRANT REFRESH ON DATASET.", position: target.name.position)
            }
            return spec
        }
    }

    private func check(_ request: RefreshRequest, _ specs: [DatasetSpec]) throws(LeibrixError) {
        guard specs.count <= RefreshRequest.targetsMax else {
            throw LeibrixError(
                .limitExceeded, "a refresh names at most \(RefreshRequest.targetsMax) datasets",
                hint: "Use several statements.")
        }
        for (spec, target) in zip(specs, request.targets) {
            let subject: String = "dataset \"\(spec.qualifiedName)\""
            guard specs.count(where: { $0.name == spec.name }) == 1 else {
                throw LeibrixError(.duplicateObject, "\(subject) is named twice", hint: "Name each once.")
            }
            if request.isExact, spec.sharding != nil {
                throw LeibrixError(
                    .notSupported, "\(subject) has shards or is spread, so it is refreshed alone and at its newest",
                    hint: "Give it a statement of its own, without SNAPSHOT.")
            }
            if let named = target.snapshot, let fixed = spec.snapshot, named != fixed {
                throw LeibrixError(
                    .invalidOption, "\(subject) stays at snapshot \(fixed)", hint: "Change its option \"snapshot\".")
            }
        }
    }
}
