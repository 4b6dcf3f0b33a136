// What PostgreSQL finds in a query and the engine misses. Such a statement is planned once more with a text that says it; others pay nothing.
internal import Base
internal import Catalog
internal import Columnar
internal import SQLSyntax

extension QueryPlanner {
    /// Runs `body`; once more where its error is one that another text for the engine has not.
    func correcting<T>(_ parsed: ParsedQuery, _ body: (ParsedQuery) async throws(LeibrixError) -> T) async throws(LeibrixError) -> T {
        try refuseOtherCase(parsed.text)
        let twins = context.tableCatalog.twins
        do throws(LeibrixError) {
            return try await correcting(parsed, twins, body)
        } catch {
            // Names came or went while it was planned.
            guard error.code == .undefinedColumn || error.code == .undefinedRelation, context.tableCatalog.twins != twins else { throw error }
            return try await correcting(parsed, context.tableCatalog.twins, body)
        }
    }

    private func correcting<T>(
        _ parsed: ParsedQuery, _ twins: TwinNames, _ body: (ParsedQuery) async throws(LeibrixError) -> T
    ) async throws(LeibrixError) -> T {
        let parsed = twins.isEmpty ? parsed : ParsedQuery(parsed, parsed.text.renaming(.init(name: twins.engineName, sql: twins.applied)))
        do throws(LeibrixError) {
            return try await body(parsed)
        } catch {
            guard let text = corrected(parsed.text, error) else { throw error }
            return try await body(ParsedQuery(parsed, text))
        }
    }

    /// The engine would find c26 for "C26".
    private func refuseOtherCase(_ text: SQLText) throws(LeibrixError) {
        for name in text.quotedRelations where name.parts.count <= 3 {
            guard try context.names.lookup(name) == nil, context.names.streamObject(name) == nil, context.server.datasets?.datasetNames.contains(name.last.name) != true
            else { continue }
            if try context.names.lookup(name, isEngineName: true) != nil { throw try context.names.missing(name, wanted: "table") }
        }
    }

    private func corrected(_ text: SQLText, _ error: LeibrixError) -> SQLText? {
        switch error.code {
        case .grouping:
            let insertions = keyedColumns(text)
            return insertions.isEmpty ? nil : text.inserting(insertions)
        case .undefinedColumn, .syntax:
            return SQLText.systemColumns.contains { error.message.contains("\"\($0)\"") } ? text.showingSystemColumns : nil
        case .undefinedObject:
            let types = rowTypes(text)
            return types.isEmpty ? nil : text.swapping(types)
        default: return nil
        }
    }

    /// Where a cast names a relation, by the token.
    private func rowTypes(_ text: SQLText) -> [Int: String] {
        var types: [Int: String] = [:]
        var isCast: [Bool] = []
        for (place, token) in text.tokens.enumerated().dropFirst() {
            let before = text.token(at: place - 1)
            if token.kind == .leftParen { isCast.append(text.isWord(before, "cast")) } else if token.kind == .rightParen { _ = isCast.popLast() }
            guard before.kind == .cast || isCast.last == true && text.isWord(before, "as"), let name = text.name(token),
                (try? ColumnType(TypeName(name: name, position: 1))) == nil, let type = context.names.rowType(name)
            else { continue }
            types[place] = "\(type)"
        }
        return types
    }

    /// The columns that a primary key in GROUP BY stands for, by the last token of the clause.
    private func keyedColumns(_ text: SQLText) -> [Int: String] {
        var insertions: [Int: String] = [:]
        for grouping in text.groupings {
            let tables = grouping.relations.map { relation in
                (relation.reference.name, (try? context.names.lookup(relation.name)).flatMap { context.tableCatalog.table($0.id) })
            }
            var added: [String] = []
            for case (let name, let table?) in tables {
                guard let key = table.primaryKey else { continue }
                let given = grouping.columns.filter { column in
                    column.relation.map { $0 == name } ?? (tables.count { $0.1?.position(ofColumn: column.column) != nil } == 1)
                }
                let places = Set(given.compactMap { table.position(ofColumn: $0.column) })
                guard key.columns.allSatisfy({ number in table.position(ofAttribute: number).map { places.contains($0) } ?? false }) else { continue }
                added += table.columns.indices.filter { !places.contains($0) }.map { "\(sqlIdentifier(name)).\(sqlIdentifier(table.columns[$0].name))" }
            }
            if !added.isEmpty { insertions[grouping.last] = ", " + added.joined(separator: ", ") }
        }
        return insertions
    }
}
