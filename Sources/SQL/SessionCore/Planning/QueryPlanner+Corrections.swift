// What PostgreSQL finds in a query and the engine misses. Such a statement is planned once more with a text that says it; others pay nothing.
internal import Analyzer
package import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

extension QueryPlanner {
    /// Runs `body`; once more where its error is one that another text for the engine has not.
    package func correcting<T>(_ parsed: ParsedQuery, _ body: (ParsedQuery) async throws(LeibrixError) -> T)
        async throws(LeibrixError) -> T
    {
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
            // A source's table, as in CREATE DATASET d FROM files.book."Sheet1", is no relation.
            if name.parts.count == 3, context.names.catalogIsNoSchema(name.parts[0].name, at: nil) != nil { continue }
            guard try context.names.lookup(name) == nil, context.names.streamObject(name) == nil,
                try context.names.dataset(name) == nil
            else { continue }
            if try context.names.lookup(name, isEngineName: true) != nil { throw try context.names.missing(name, wanted: "table") }
            // The source of a drop-in server may have both names, and only one of them can be a dataset.
            guard context.server.databaseAlias != nil else { continue }
            let (schema, last) = try context.names.split(name)
            if case .dataset? = RelationResolver(context).resolve(schema, last.name) {
                throw try context.names.missing(name, wanted: "table")
            }
        }
    }

    private func corrected(_ written: SQLText, _ error: LeibrixError) -> SQLText? {
        var text = written
        text.notes.needsTree = true
        switch error.code {
        case .grouping:
            text.notes.tables = keyedColumns
            return text
        case .undefinedColumn, .syntax:
            let cause = EngineCause(of: error)
            text.notes.showsSystemColumns = TextNotes.systemColumns.contains { cause == .unresolvedName($0) }
            return text.notes.showsSystemColumns || error.code == .syntax && mayBeDuckDB(text) ? text : nil
        case .undefinedObject:
            text.notes.rowTypes = rowTypes(text)
            return text.notes.rowTypes.isEmpty ? nil : text
        default: return nil
        }
    }

    /// The relations that casts name.
    private func rowTypes(_ text: SQLText) -> [String: String] {
        var types: [String: String] = [:]
        var isCast: [Bool] = []
        for (place, token) in text.tokens.enumerated().dropFirst() {
            let before = text.token(at: place - 1)
            if token.kind == .leftParen { isCast.append(text.isWord(before, "cast")) } else if token.kind == .rightParen { _ = isCast.popLast() }
            guard before.kind == .cast || isCast.last == true && text.isWord(before, "as"), let name = text.name(token),
                (try? ColumnType(TypeName(name: name, position: 1))) == nil, let type = context.names.rowType(name)
            else { continue }
            types[name] = "\(type)"
        }
        return types
    }
}
