// A policy is stored in the control store, and the tables that it reads in their own log, so no commit can change both.
// The stored condition is therefore never rewritten. It keeps the ids of what it names, and is translated to the current
// names whenever it is used. After members and its column org were renamed:
//
//   org IN (SELECT org FROM public.members)
//   org IN (SELECT org FROM (SELECT lbx_read.customer AS org FROM public.people AS lbx_read) AS members)
//
// The inner query has exactly the columns that the condition was written for. So a name can neither fall through to the
// dataset's column when a column goes, nor be captured by a column that is added.
internal import Analyzer
internal import Base
package import Catalog
internal import ColumnBinding
internal import Columnar
internal import SQLSyntax

package struct PolicyText {
    private let condition: TablePolicy.Condition
    private let dataset: DatasetName
    private let catalog: TableCatalog
    private let inlining: SettingFunctions?

    package init(
        _ condition: TablePolicy.Condition, on dataset: DatasetName, _ catalog: TableCatalog,
        inlining: SettingFunctions? = nil
    ) {
        (self.condition, self.dataset, self.catalog, self.inlining) = (condition, dataset, catalog, inlining)
    }

    private var dependencies: [PolicyDependency] { condition.dependencies }

    /// For system tables: as it was written, as far as that still means the same.
    package func shown(_ directory: DatasetDirectory) -> String {
        guard dependencies.allSatisfy({ loss(of: $0) == nil }) else { return condition.text }
        return (try? translated(forEngine: false, directory)) ?? condition.text
    }

    /// With a missing dependency, a condition that cannot be planned: its readers get an error, and never rows.
    package func enforced(named name: String, _ directory: DatasetDirectory) -> String {
        if let lost = loss(in: directory) { return Self.failure(of: name, lacking: lost) }
        guard let sql = try? translated(forEngine: true, directory) else { return "false" }
        return withCasts(sql, directory) ?? Self.failure(of: name, lacking: "a cast beside its citext")
    }

    /// See `PolicyCasts`. Sessions ask whenever a setting changes, so only conditions over such types are analyzed.
    private func withCasts(_ sql: String, _ directory: DatasetDirectory) -> String? {
        let tables: [TableDefinition] =
            (dependencies.compactMap(\.id) + [catalog.lookup(schema: dataset.schema, name: dataset.name)?.id])
            .compactMap { $0.flatMap(catalog.asTable) }
        let datasets: [DatasetRecord] = ([dataset] + dependencies.map(\.path)).compactMap {
            directory.dataset(schema: $0.schema, name: $0.name)
        }
        let types: [DataType] =
            tables.flatMap { $0.columns.map(\.type) } + datasets.flatMap { $0.knownColumns.map(\.type) }
        let hasPadding: Bool = tables.contains { $0.columns.contains { $0.declared?.oid == PostgresOID.bpchar } }
        guard hasPadding || types.contains(.citext) || types.contains(.list(.citext)) else { return sql }
        let namespace = Namespace(catalog, searchPath: [TableCatalog.publicSchema]) { schema, name in
            directory.dataset(schema: schema, name: name)?.knownColumns.map {
                AnalyzedColumn(name: $0.name, type: SQLType($0.type))
            }
        }
        return PolicyCasts.written(into: sql, on: dataset, namespace)
    }

    /// The first thing that the condition lacks, in words.
    package func loss(in directory: DatasetDirectory) -> String? {
        condition.lostColumn ?? dependencies.firstNonNil { loss(of: $0) ?? Self.loss(of: $0, in: directory) }
    }

    /// Nobody can create a relation in this schema. The error shows its name up to the first space or dot.
    static func failure(of name: String, lacking lost: String) -> String {
        let reason = String("policy \(name) lacks \(lost)".map { $0.isLetter || $0.isNumber ? $0 : "_" })
        return "EXISTS (SELECT 1 FROM leibrix.\(sqlIdentifier(reason)))"
    }

    /// A dataset's condition while row_security is off. It fails when it is bound.
    package static func refusal(of dataset: DatasetName) -> String {
        let error = LeibrixError(
            .permissionDenied, "query would be affected by row-level security policy for dataset \"\(dataset)\"",
            hint: "SET row_security = on.")
        return "EXISTS " + ColumnBindings.failing(error)
    }

    /// The part of a dependency that the catalog lacks, in words. nil if the condition can still use it.
    package func loss(of dependency: PolicyDependency) -> String? {
        switch dependency.kind {
        case .relation:
            guard let current = dependency.id.flatMap(catalog.policyColumns) else { return dependency.title }
            let numbers = Set(current.map(\.attributeNumber))
            return dependency.columns?.first { !numbers.contains($0.number) }.map {
                "column \($0.name) of \(dependency.title)"
            }
        case .function:
            guard let function = dependency.id.flatMap(catalog.function) else { return dependency.title }
            guard (function.schema, function.name) != (dependency.schema, dependency.name) else { return nil }
            // The text does not tell which of several overloads a call means.
            let overloads = dependencies.count { $0.kind == .function && $0.name == dependency.name }
            return function.isNamesake || overloads > 1 ? dependency.title : nil
        case .type: return dependency.id.flatMap({ catalog.type($0) }) == nil ? dependency.title : nil
        case .dataset, .stream:
            return catalog.lookup(schema: dependency.path.schema, name: dependency.name) == nil ? nil : dependency.title
        }
    }

    /// A dataset's columns follow its source.
    private static func loss(of dependency: PolicyDependency, in directory: DatasetDirectory) -> String? {
        guard dependency.kind == .dataset else { return nil }
        guard let record = directory.dataset(schema: dependency.schema, name: dependency.name) else {
            return dependency.title
        }
        let names = Set(record.knownColumns.map { ColumnDefinition.folded($0.name) })
        let lost = dependency.columns?.first { column in
            let name: String = ColumnDefinition.folded(column.name)
            return !names.isEmpty && !names.contains(name) && record.renames[name] == nil
        }
        return lost.map { "column \($0.name) of \(dependency.title)" }
    }

    private func translated(forEngine: Bool, _ directory: DatasetDirectory) throws(LeibrixError) -> String {
        guard !dependencies.isEmpty else { return condition.text }
        let written = try SQLText(condition.text)
        var sql = withCurrentFunctions(written, forEngine: forEngine)
        for dependency in dependencies where dependency.kind == .type {
            guard let new = dependency.id.flatMap({ catalog.type($0) }),
                (new.schema, new.name) != (dependency.schema, dependency.name)
            else { continue }
            var old = new
            (old.schema, old.name, old.isNamesake) = (dependency.schema, dependency.name, false)
            sql = StoredExpression.casts(in: sql, to: old, renamed: new)
        }
        if forEngine { sql = try SQLText(sql).withPlainFrom }
        // A subquery cannot be sampled, and has no system columns.
        let needsTables = written.tokens.contains { token in
            ["tablesample", "ctid", "tableoid"].contains { written.isWord(token, $0) }
        }
        // By way of placeholders, since two relations may have swapped their names.
        var placeholders: [(name: String, source: String)] = []
        for (place, dependency) in dependencies.enumerated() {
            let dataset: DatasetRecord? =
                dependency.kind == .dataset ? directory.dataset(schema: dependency.schema, name: dependency.name) : nil
            let isPinned: Bool = forEngine && !needsTables
            guard let source = try source(of: dependency, dataset?.renames ?? [:], isPinned: isPinned) else { continue }
            let placeholder = DatasetName(schema: "lbx_policy", name: String(place))
            sql = try SQLText(sql).renaming(
                (dependency.schema, dependency.name), to: (placeholder.schema, placeholder.name), isInPath: false)
            placeholders.append((placeholder.sql, source))
        }
        return placeholders.reduce(sql) { $0.replacing($1.name, with: $1.source) }
    }

    /// For the engine a call with constant arguments becomes a subquery, which it evaluates once and not for each row.
    private func withCurrentFunctions(_ text: SQLText, forEngine: Bool) -> String {
        guard let expression = StoredExpression(condition.text) else { return condition.text }
        var edits = TextEdits(text)
        let functions = dependencies.filter { $0.kind == .function }
        var seen: Set<Range<Int>> = []
        for dependency in functions {
            guard let new = dependency.id.flatMap(catalog.function) else { continue }
            var old = new
            (old.schema, old.name) = (dependency.schema, dependency.name)
            let overloads = functions.filter { $0.name == old.name }.compactMap { $0.id.flatMap(catalog.function) }
            let isConstant = forEngine && overloads.allSatisfy { $0.volatility != "VOLATILE" && !$0.givesRows }
            for call in expression.calls(of: old) where seen.insert(call).inserted {
                if overloads.count == 1, let (range, sql) = inlining?.replacement(ofCall: call, to: new, in: text) {
                    edits.replace(range, " " + sql)
                    continue
                }
                if isConstant, let end = text.endOfConstantCall(call) {
                    // ANY ((SELECT …)) would compare with the subquery's rows, and not with an array's elements.
                    let isArray: Bool = text.isQuantified(call)
                    edits.insert(at: call.lowerBound, isArray ? "coalesce((SELECT " : "(SELECT ")
                    edits.insert(at: end, isArray ? "))" : ")")
                }
                guard (old.schema, old.name) != (new.schema, new.name) else { continue }
                edits.replace(call, sqlIdentifierIfNeeded(new.schema == "public" ? "" : new.schema, new.name))
            }
        }
        return edits.sql
    }

    /// What stands for a relation in FROM; nil where its name can stay. `isPinned`: a subquery even if nothing changed.
    /// `renames` are those of a dataset's columns.
    private func source(of dependency: PolicyDependency, _ renames: [String: String], isPinned: Bool)
        throws(LeibrixError) -> String?
    {
        guard dependency.kind != .function, dependency.kind != .type else { return nil }
        let table = dependency.id.flatMap(catalog.asTable)
        let path = table.map { DatasetName(schema: $0.schema, name: $0.name) } ?? dependency.path
        let name = sqlIdentifierIfNeeded(path.schema, path.name)
        let plain = path == dependency.path ? nil : name
        guard let bound = dependency.columns else { return plain }
        let current = dependency.id.flatMap(catalog.policyColumns)?.map {
            PolicyDependency.Column(name: $0.name, number: $0.attributeNumber)
        }
        if !isPinned, !bound.contains(where: { renames[ColumnDefinition.folded($0.name)] != nil }) {
            let reads = try PolicyReads(condition.text, relation: dependency.name, dataset: dataset.name)
            if current?.filter({ reads.mayRead($0.name) }) ?? bound == bound { return plain }
        }
        let list = bound.map { column in
            let now =
                current?.first { $0.number == column.number }?.name
                ?? renames[ColumnDefinition.folded(column.name)] ?? column.name
            return "lbx_read.\(sqlIdentifierIfNeeded(now)) AS \(sqlIdentifierIfNeeded(column.name))"
        }
        return "(SELECT \(list.isEmpty ? "1 AS lbx_none" : list.joined(separator: ", ")) FROM \(name) AS lbx_read)"
    }
}

extension PolicyDependency {
    package var path: DatasetName {
        DatasetName(schema: schema == "main" ? TableCatalog.publicSchema : schema, name: name)
    }
    /// As an error names it.
    package var title: String { "\(kind.rawValue) \(path)" }
}

extension TableCatalog {
    /// Of a table or view, with numbers that outlast renames. A partition's are those of its table.
    package func policyColumns(_ id: TableID) -> [TableColumn]? { asTable(view(id)?.partition?.table ?? id)?.columns }
}

extension SQLText {
    /// Without ONLY and with TABLE spelled out, so that a subquery can stand for any relation.
    fileprivate var withPlainFrom: String {
        var edits = TextEdits(self)
        for (place, current) in tokens.enumerated() where token(at: place - 1).kind != .dot {
            guard token(at: place + 1).isName, !isWord(token(at: place - 1), "as") else { continue }
            if isWord(current, "table") { edits.replace(current.range, "SELECT * FROM") }
            let before = token(at: place - 1)
            let isInFrom = before.kind == .comma || ["from", "join", "table"].contains { isWord(before, $0) }
            if isWord(current, "only"), isInFrom { edits.replace(current.range, "") }
        }
        return edits.sql
    }

    fileprivate func isQuantified(_ call: Range<Int>) -> Bool {
        guard let before = tokens[..<firstToken(from: call.lowerBound)].last(where: { $0.kind != .leftParen }) else {
            return false
        }
        return ["any", "some", "all"].contains { isWord(before, $0) }
    }

    /// The byte behind a call's closing bracket, if its arguments are literals and it does not stand in FROM.
    func endOfConstantCall(_ name: Range<Int>) -> Int? {
        let first = firstToken(from: name.lowerBound)
        guard first == 0 || !["from", "join", "lateral"].contains(where: { isWord(tokens[first - 1], $0) }) else {
            return nil
        }
        let close = tokens[(firstToken(from: name.upperBound) + 1)...].first { token in
            token.kind != .comma && !token.isString && Double(string(token.range)) == nil || token.isName
        }
        return close?.kind == .rightParen ? close?.end : nil
    }
}
