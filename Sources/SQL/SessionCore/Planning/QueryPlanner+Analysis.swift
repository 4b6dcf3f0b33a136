// A statement goes to the engine with what the analyzer has found: constants have their casts, and parameters their types (docs/contributing/internals/SQL/Analyzer.md).
package import Analyzer
package import Base
internal import Catalog
package import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension QueryPlanner {
    /// Plans the statement in `range` with PostgreSQL's types written out.
    /// If that fails, it is planned without the optional casts. Valid statements need this: a cast or a qualified
    /// name can keep the engine from matching an expression with its GROUP BY key (grouped_keys.slt).
    package func analyzing<T>(
        _ parsed: ParsedQuery, _ range: Range<Int>? = nil, _ types: [DataType?],
        _ plan: (ParsedQuery) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        try context.names.refuseOnlyOfPartitioned(in: parsed.text, range)
        return try await context.awaitingNewColumns(for: parsed) { () async throws(LeibrixError) in
            try await planWithAnalysis(parsed, range, types, plan)
        }
    }

    private func planWithAnalysis<T>(
        _ parsed: ParsedQuery, _ range: Range<Int>?, _ types: [DataType?],
        _ plan: (ParsedQuery) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let analysis = analysis(parsed, range, types)
        if case .change = parsed.statement, range == nil { try refuseNumericCondition(parsed, analysis) }
        guard var analysis else { return try await plan(ParsedQuery(parsed, parsed.text, analysis: nil)) }
        if let refusal = analysis.refusal { throw refusal }
        if range != nil { analysis.forgetShownPadding() }
        func text(_ meanings: [Int: TokenMeaning]) -> SQLText {
            var text = parsed.text
            text.notes.meanings = Dictionary(uniqueKeysWithValues: meanings.map { ($0 + (range?.lowerBound ?? 0), $1) })
            text.notes.labelsItems = meanings.count >= analysis.meanings.count
            return text
        }
        func planWithFields(_ more: [Int: TokenMeaning] = [:]) async -> T? {
            let meanings = analysis.meanings.merging(analysis.unknownNamesAsFields) { own, _ in own }.merging(more) {
                $1
            }
            return try? await plan(ParsedQuery(parsed, text(meanings), analysis: analysis))
        }
        // Only the engine knows the fields.
        for (position, element) in analysis.outerNamesAsFields {
            guard await planWithFields([position: .column(of: element)]) != nil else { continue }
            throw .ambiguousField(of: element, in: parsed.text, at: position + (range?.lowerBound ?? 0))
        }
        do throws(LeibrixError) {
            return try await plan(ParsedQuery(parsed, text(analysis.meanings), analysis: analysis))
        } catch {
            // Only now, so that a name which the engine finds as it is written keeps its meaning.
            if error.sqlState.hasPrefix("42"), !analysis.elementFields.isEmpty, let planned = await planWithFields() {
                return planned
            }
            guard error.isOfMeaning, analysis.meanings.count > analysis.required.count || !analysis.wantedTypes.isEmpty
            else { throw error }
            return try await plan(
                ParsedQuery(
                    parsed, text(analysis.meanings.filter { analysis.required.contains($0.key) }),
                    analysis: Analysis(columns: analysis.columns)))
        }
    }

    /// The engine takes a number for a condition, so `WHERE id = 1 OR 2` would change every row, in either dialect.
    private func refuseNumericCondition(_ parsed: ParsedQuery, _ known: Analysis?) throws(LeibrixError) {
        let analysis = known ?? StatementSyntax(parsed.sql).map { QueryAnalyzer.analyze($0, in: namespace) }
        guard let (type, position) = analysis?.numericCondition else { return }
        throw LeibrixError(
            .typeMismatch, "a condition must be type boolean, not type \(type)",
            hint: "Compare the number, as in id IN (1, 2). Assignments are separated by commas, not by AND.",
            position: position < 0 ? nil : parsed.text.characters(before: position) + 1, sqlState: "42804")
    }

    /// nil where PostgreSQL's grammar does not read it, and where it may have DuckDB's meaning.
    package func analysis(_ parsed: ParsedQuery, _ range: Range<Int>?, _ types: [DataType?]) -> Analysis? {
        guard !namesTwins(parsed) else { return nil }
        let sql = range.map { parsed.text.string($0) } ?? parsed.sql
        let key = sql.utf8.count <= SessionLimits.parsedBytesMax ? cacheKey(.analyzed, sql, types) : nil
        return context.server.statements.analysis(key, at: versions) {
            guard !mayBeDuckDB(parsed.text), let syntax = StatementSyntax(sql) else { return nil }
            let given = types.enumerated().compactMap { place, type in type.map { (place + 1, SQLType($0)) } }
            var namespace: Namespace = namespace
            namespace.changedStyles = context.settings.changedStyles
            return QueryAnalyzer.analyze(syntax, in: namespace, parameters: Dictionary(uniqueKeysWithValues: given))
        }
    }

    func outputQuestion(_ parsed: ParsedQuery, _ range: Range<Int>?) -> OutputQuestion? {
        guard parsed.analysis == nil, !namesTwins(parsed) else { return nil }
        let key = range == nil && !parsed.text.namesLength ? cacheKey(.named, parsed.fingerprint.text, []) : nil
        return OutputQuestion(
            text: range.map { parsed.text.string($0) } ?? parsed.sql, namespace: namespace,
            cache: context.server.statements, key: key, versions: versions, isPostgres: !mayBeDuckDB(parsed.text))
    }

    /// nil in a transaction that has its own definitions.
    private func cacheKey(_ phase: StatementCache.Phase, _ sql: String, _ types: [DataType?]) -> StatementCache.Key? {
        context.work.definitions == 0 ? .init(phase, sql, context.derived.profile, clientTypes: types) : nil
    }

    /// The definitions that a statement is planned with. They may change meanwhile.
    var versions: StatementCache.Versions {
        StatementCache.Versions(relations: context.server.relationVersion, tables: context.planVersion)
    }

    package var namespace: Namespace { namespace(context.searchSchemas) }

    package func namespace(_ searchPath: [String]) -> Namespace {
        Namespace(context.tableCatalog, searchPath: searchPath) {
            [numbers = context.server.relationNumbers] schema, name in
            numbers(schema, name).map { relation in
                relation.columns.enumerated().map { place, column in
                    AnalyzedColumn(
                        column.name, SQLType(column.type.oid, modifier: column.type.modifier), of: relation.oid,
                        at: place, isDeclared: column.isDeclared)
                }
            }
        }
    }

    /// Whether the text has names that only the engine knows relations and columns by.
    private func namesTwins(_ parsed: ParsedQuery) -> Bool {
        !context.tableCatalog.twins.isEmpty && TwinNames.shown(parsed.sql) != parsed.sql
    }
}
