// Decides from a bound plan whether a replica may run it. The binder has expanded views and policies by then, so its
// facts name all that the query reads and calls. What a replica lacks does not bind, and is refused for that reason.
internal import Base
internal import Catalog
internal import Coordination
internal import DuckDBKit
internal import SQLSyntax

struct ReplicaGuard {
    /// The words of a query that does nothing but change settings. A gateway repeats such a query at each worker.
    private static let settingWords: Set<String> = ["select", "pg_catalog", "set_config", "false", "text"]

    let context: StatementContext
    let permit: ReadPermit
    let isInBlock: Bool

    /// Throws a `ReplicaRefusal`. The statement that an EXECUTE names is checked by itself.
    func check(_ plan: StatementPlan) throws(LeibrixError) {
        switch plan {
        case .engine(let plan): if !changesOnlySettings(plan) { try checkQuery(plan) }
        case .gathered(let plan, _), .lifted(let plan, _): try check(plan)
        case .named(_, let arguments):
            let areConstant = arguments.allSatisfy {
                $0.isPlain && $0.description.isCacheable && $0.description.relations.isEmpty
                    && $0.description.named.relations.isEmpty && !permit.routines.mayBeUsed(in: $0.parsed.text)
            }
            try require(areConstant, "an argument is not a constant")
        case .local(let parsed):
            switch parsed.statement {
            case .setting, .prepared, .notification(.unlisten), .transaction(.setSessionCharacteristics): break
            default: try require(false, "it is not a query")
            }
        default: try require(false, "it is not a query")
        }
    }

    private func changesOnlySettings(_ plan: EnginePlan) -> Bool {
        let text = plan.parsed.text
        return !plan.isPlain && text.tokens.allSatisfy { text.name($0).map(Self.settingWords.contains) ?? true }
    }

    private func checkQuery(_ plan: EnginePlan) throws(LeibrixError) {
        guard case .query = plan.parsed.statement, plan.tag == "SELECT", let facts = plan.description.datasetFacts,
            facts.readsOnlyDatasets, plan.description.named.functions.isEmpty
        else { return try require(false, "it does not read datasets alone") }
        try require(context.settings.isOn("replica_reads"), "replica_reads is off")
        try require(facts.volatility != .volatile, "it reads or changes the server's state")
        try require(plan.rewritten.references.allSatisfy(Self.isEqualAtAnchor), "it asks for the session's state")
        let isTimeless = facts.volatility == .immutable && !context.derived.hasVolatilePolicy
        try require(isTimeless || !isInBlock, "it reads the time of its transaction")
        try require(!permit.routines.mayBeUsed(in: plan.parsed.text), "it may use a function or type of the home")
        for relation in facts.relations {
            let spec = context.datasetDirectory.dataset(schema: relation.schema, name: relation.name)?.spec
            try require(spec != nil && spec?.tail == nil, "a dataset has a tail")
            let usesRoutines = spec?.access.conditions.values.contains { permit.routines.mayBeUsed(in: $0.text) }
            try require(usesRoutines != true || context.user.isAdministrator, "a policy may use a function of the home")
        }
        try checkNames(facts.relations.map { ($0.schema, $0.name) } + plan.description.named.relations)
    }

    /// Each name must mean here what it means at the anchor.
    private func checkNames(_ relations: [(schema: String, name: String)]) throws(LeibrixError) {
        for (_, engineName) in relations {
            let name = TwinNames.shown(engineName).lowercased()
            if let hiding = permit.shadows[name] {
                // The engine also looks in public, and in the schema of a view that it expands.
                let schemas = context.searchSchemas + relations.map(\.schema) + ["public", ReadPermit.temporarySchema]
                try require(hiding.isDisjoint(with: schemas.map { $0.lowercased() }), "the home has its own \(name)")
            }
            if permit.differing.contains(name) { throw ReplicaRefusal.notCurrent.error("its \(name) differs") }
        }
    }

    /// The gateway has compared the user and the settings of the two sessions.
    private static func isEqualAtAnchor(_ reference: SessionReference) -> Bool {
        switch reference {
        case .currentUser, .sessionUser, .currentDatabase, .currentSchema, .version: true
        case .currentSetting(.text(let name), _): !SessionSettings.ofTransaction.contains(name.lowercased())
        default: false
        }
    }

    private func require(_ holds: Bool, _ reason: @autoclosure () -> String) throws(LeibrixError) {
        if !holds { throw ReplicaRefusal.needsAnchor.error(reason()) }
    }
}
