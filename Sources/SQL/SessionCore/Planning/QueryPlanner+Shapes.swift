// A report comes back with other literals. Its analysis and its text for the engine are kept for its shape, so later
// statements go to the engine without being parsed by PostgreSQL's grammar (docs/adr/0049).
internal import Analyzer
internal import Base
internal import Caching
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension QueryPlanner {
    /// nil if no query of its shape is kept, and if it needs another reading than that one had.
    func planOfKnownShape(_ parsed: ParsedQuery, _ types: [DataType?], tag: String) async throws(LeibrixError)
        -> EnginePlan?
    {
        guard let (key, literals) = shapeKey(parsed, types),
            let shape = context.server.analyses.shapes.value(for: key, version: key.version)
        else { return nil }
        let own: (parsed: ParsedQuery, rewritten: RewrittenSQL) = shape.applied(to: parsed, literals)
        do throws(LeibrixError) {
            return try await described(
                own.parsed, types, composed: own.rewritten, prefix: "", suffix: "", tag: tag, isClients: true)
        } catch {
            guard error.isOfMeaning else { throw error }
            return nil
        }
    }

    /// Only queries over datasets and large tables are kept: for others the literals may decide on a point plan.
    func keepShape(of plan: EnginePlan, _ types: [DataType?], asOf basis: ShapeBasis) {
        let isLarge: Bool =
            plan.description.tableFacts?.relations.contains { $0.rows >= QueryFacts.tableRowsMin } == true
        // Another reading than the first was chosen after an error, perhaps that of a value.
        guard plan.description.datasetFacts != nil || isLarge, plan.prefix.isEmpty, plan.rewritten.parameters.isEmpty,
            let analysis = plan.parsed.analysis, plan.parsed.text.notes.labelsItems,
            plan.parsed.text.notes.meanings == analysis.meanings, basis == shapeBasis,
            let (key, literals) = shapeKey(plan.parsed, types),
            let shape = AnalyzedShape(plan.parsed.text, literals, analysis, plan.rewritten)
        else { return }
        let bytes: Int = KeptStatements.analyzedShapes.bytes(ofText: key.sql, settings: key.profile.key)
        context.server.analyses.shapes.insert(shape, for: key, version: key.version, bytes: bytes)
    }

    /// The definitions that a query is analyzed with. They may change while it is described.
    struct ShapeBasis: Equatable {
        let relations: UInt64
        let tables: PlanVersion
    }

    var shapeBasis: ShapeBasis { ShapeBasis(relations: context.server.relationVersion, tables: context.planVersion) }

    /// The analysis depends on no row policy, so all users with one search path share it.
    private func shapeKey(_ parsed: ParsedQuery, _ types: [DataType?]) -> (AnalysisCache.Key, ComparedLiterals)? {
        let (own, text): (ExecutionProfile, SQLText) = (context.derived.profile, parsed.text)
        guard own.accelerates, types.isEmpty, context.work.definitions == 0, !text.notes.needsTree, text.renames == nil,
            text.bytes.count <= SessionLimits.parsedBytesMax
        else { return nil }
        let literals: ComparedLiterals = ComparedLiterals(text)
        let profile: ExecutionProfile = ExecutionProfile(
            searchPath: own.searchPath, timeZone: own.timeZone, dialect: own.dialect, dayOrder: own.dayOrder)
        let basis: ShapeBasis = shapeBasis
        let key: AnalysisCache.Key = AnalysisCache.Key(
            sql: literals.shape, isShape: true, profile: profile, version: basis.relations, tables: basis.tables,
            clientTypes: [])
        return (key, literals)
    }
}
