// A report comes back with other literals. Its analysis and its text for the engine are kept for its shape, so later
// statements go to the engine without being parsed by PostgreSQL's grammar (ADR 0053).
internal import Analyzer
internal import Base
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension QueryPlanner {
    /// nil if no query of its shape is kept, and if it needs another reading than that one had.
    func planOfKnownShape(_ parsed: ParsedQuery, _ types: [DataType?], tag: String) async throws(LeibrixError)
        -> EnginePlan?
    {
        guard let own = knownShape(parsed, types, gathersLists: true) else { return nil }
        do throws(LeibrixError) {
            return try await described(
                own.parsed, types, composed: own.rewritten, prefix: "", suffix: "", tag: tag, isClients: true)
        } catch {
            guard error.isOfMeaning else { throw error }
            return nil
        }
    }

    private func knownShape(_ parsed: ParsedQuery, _ types: [DataType?], gathersLists: Bool) -> (
        parsed: ParsedQuery, rewritten: RewrittenSQL
    )? {
        guard let (key, shape) = shapeKey(parsed, types, gathersLists: gathersLists) else { return nil }
        guard case .analyzedShape(let known)? = context.server.statements.find(key, at: versions)?.value else {
            return shape.hasLists ? knownShape(parsed, types, gathersLists: false) : nil
        }
        return known.applied(to: parsed, shape)
    }

    /// Only queries over datasets and large tables are kept: for others the literals may decide on a point plan.
    func keepShape(of plan: EnginePlan, _ types: [DataType?], asOf basis: StatementCache.Versions) {
        let isLarge: Bool =
            plan.description.tableFacts?.relations.contains { $0.rows >= QueryFacts.tableRowsMin } == true
        // Another reading than the first was chosen after an error, perhaps that of a value.
        guard plan.description.datasetFacts != nil || isLarge, plan.prefix.isEmpty, plan.rewritten.parameters.isEmpty,
            let analysis = plan.parsed.analysis, plan.parsed.text.notes.labelsItems,
            plan.parsed.text.notes.meanings == analysis.meanings, basis == versions
        else { return }
        // Where the items of a list were not treated alike, each length is a shape.
        for gathersLists in [true, false] {
            guard let (key, shape) = shapeKey(plan.parsed, types, gathersLists: gathersLists) else { return }
            if let analyzed = AnalyzedShape(plan.parsed.text, shape, analysis, plan.rewritten) {
                return context.server.statements.keep(.analyzedShape(analyzed), for: key, at: basis)
            }
            guard shape.hasLists else { return }
        }
    }

    /// The analysis depends on no row policy, so all users with one search path share it.
    private func shapeKey(_ parsed: ParsedQuery, _ types: [DataType?], gathersLists: Bool) -> (
        StatementCache.Key, TextShape
    )? {
        let (own, text): (ExecutionProfile, SQLText) = (context.derived.profile, parsed.text)
        guard own.accelerates, types.isEmpty, context.work.definitions == 0, !text.notes.needsTree, text.renames == nil,
            text.bytes.count <= SessionLimits.parsedBytesMax
        else { return nil }
        let shape: TextShape = .compared(text, gathersLists: gathersLists)
        let profile: ExecutionProfile = ExecutionProfile(
            searchPath: own.searchPath, timeZone: own.timeZone, dialect: own.dialect, dayOrder: own.dayOrder)
        return (StatementCache.Key(.analyzedShape, shape.key, profile), shape)
    }
}
