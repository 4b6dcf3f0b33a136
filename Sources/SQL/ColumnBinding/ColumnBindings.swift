// A stored query keeps its text, and beside it the ids of the columns that it reads of datasets and mirrors. While its
// names find just those columns, the engine gets the text as it is. Otherwise a subquery gives them their old names.
// After members.firm was renamed, or members got a column that the query names elsewhere:
//
//   firm IN (SELECT firm FROM public.members)
//   firm IN (SELECT firm FROM (SELECT lbx_bound."firm_id" AS "firm" FROM public.members AS lbx_bound) AS members)
//
// So a name neither falls through to an outer query nor is captured by a new column. Where a column has gone, the
// subquery is one that fails with the reason as soon as it is bound.
package import Base
package import Catalog
internal import Columnar
internal import SQLSyntax

package struct ColumnBindings: Sendable, Hashable {
    /// Finds a relation as it is now.
    package typealias Lookup = (DatasetName) -> RelationColumns?

    /// When a relation is read through a subquery.
    package enum Pinning: Sendable {
        /// For a text that is published together with the relation's columns.
        case whereNeeded
        /// For a text that may meet later columns.
        case always
    }

    private struct Entry: Sendable, Hashable {
        let relation: DatasetName
        let relationID: Int64
        /// Whether its name without a schema means it.
        let isInPath: Bool
        let columns: [BoundColumn]
    }

    private var entries: [Entry] = []

    package init() {}

    /// Binds a query to the columns that these relations have now.
    package init(_ sql: String, to relations: [RelationColumns], isInPath: (DatasetName) -> Bool) {
        self.init(sql, to: relations, isInPath: isInPath, columns: \.columns)
    }

    /// What a query of a release before 0.9 is bound to: the columns that its relations had at the upgrade.
    package init(upgrading sql: String, among relations: [RelationColumns], isInPath: (DatasetName) -> Bool) {
        let folded: String = ColumnDefinition.folded(sql)
        let named: [RelationColumns] = relations.filter {
            !$0.firstColumns.isEmpty && folded.contains(sqlIdentifier($0.relation.folded.name).dropFirst().dropLast())
        }
        self.init(sql, to: named, isInPath: isInPath, columns: \.firstColumns)
    }

    private init(
        _ sql: String, to relations: [RelationColumns], isInPath: (DatasetName) -> Bool,
        columns: (RelationColumns) -> [BoundColumn]
    ) {
        for relation in relations where !entries.contains(where: { $0.relation == relation.relation }) {
            let isInPath: Bool = isInPath(relation.relation)
            guard let uses = RelationUses(of: relation.relation, in: sql, isInPath: isInPath) else { continue }
            let read: [BoundColumn] = columns(relation).filter { uses.mayRead($0.name) }
            entries.append(
                Entry(relation: relation.relation, relationID: relation.id, isInPath: isInPath, columns: read))
        }
    }

    /// With those relations of `other` that it lacks.
    package func merging(_ other: ColumnBindings) -> ColumnBindings {
        var all: ColumnBindings = self
        all.entries += other.entries.filter { new in !entries.contains { $0.relation.folded == new.relation.folded } }
        return all
    }

    /// Only the relations in which a name that the text spells out has come, gone or moved, or may have: a worker
    /// without a copy does not hear of added columns.
    func whereNamesDiffer(in sql: String, _ lookup: Lookup) -> ColumnBindings {
        var changed = ColumnBindings()
        changed.entries = entries.filter { entry in
            guard let now = lookup(entry.relation),
                let uses = RelationUses(of: entry.relation, in: sql, isInPath: entry.isInPath)
            else { return false }
            let named: [BoundColumn] = entry.columns.filter { uses.mayName($0.name) }
            return now.columns.isEmpty || named.contains { now.current($0, boundTo: entry.relationID)?.name != $0.name }
                || now.columns.count { uses.mayName($0.name) } > named.count
        }
        return changed
    }

    package var isEmpty: Bool { entries.isEmpty }
    var relations: [DatasetName] { entries.map(\.relation) }

    /// Why the query is invalid; nil while all its columns are there. `owner` is such as `view "notes"`.
    package func failure(of owner: String, _ lookup: Lookup) -> LeibrixError? {
        entries.firstNonNil { entry in lookup(entry.relation).flatMap { Self.failure(of: owner, entry, $0) } }
    }

    /// The query for the relations as they are now. `engineNames` has the columns that the engine knows by other names.
    package func applied(
        to sql: String, of owner: String, _ pinning: Pinning, engineNames: [String: String] = [:], _ lookup: Lookup
    ) -> String {
        var sql: String = sql
        for entry in entries {
            guard let now = lookup(entry.relation) else { continue }
            if pinning == .whereNeeded, Self.findsItsColumns(sql, entry, now) { continue }
            let failure: String? = Self.failure(of: owner, entry, now).map { Self.failing($0, for: entry.relation) }
            let list: [String] = entry.columns.map { column in
                let name: String = now.current(column, boundTo: entry.relationID)?.name ?? column.name
                let names: [String] = [name, column.name].map { sqlIdentifier(engineNames[$0] ?? $0) }
                return "lbx_bound.\(names[0]) AS \(names[1])"
            }
            // A name without a schema stays so, for a function's body finds it by its caller's search path.
            let named: [(isInPath: Bool, sql: String)] = [
                (false, entry.relation.sql), (entry.isInPath, sqlIdentifier(entry.relation.name)),
            ]
            var sources: [(placeholder: String, sql: String)] = []
            for (isInPath, relation) in named {
                guard let uses = RelationUses(of: entry.relation, in: sql, isInPath: isInPath) else { continue }
                let columns: String = list.isEmpty ? "1 AS lbx_none" : list.joined(separator: ", ")
                let placeholder: String = "(lbx_source_\(sources.count))"
                sql = uses.replaced(by: placeholder)
                sources.append((placeholder, failure ?? "(SELECT \(columns) FROM \(relation) AS lbx_bound)"))
            }
            sql = sources.reduce(sql) { $0.replacing($1.placeholder, with: $1.sql) }
        }
        return sql
    }

    /// Whether the names that the query spells out still mean what they did. Its stars may have grown.
    package func keepsNames(in sql: String, _ now: RelationColumns) -> Bool {
        guard let entry = entries.first(where: { $0.relation.folded == now.relation.folded }),
            let uses = RelationUses(of: entry.relation, in: sql, isInPath: entry.isInPath)
        else { return true }
        return Set(entry.columns.filter { uses.mayName($0.name) }) == Set(now.columns.filter { uses.mayName($0.name) })
    }

    private static func findsItsColumns(_ sql: String, _ entry: Entry, _ now: RelationColumns) -> Bool {
        guard let uses = RelationUses(of: entry.relation, in: sql, isInPath: entry.isInPath) else { return true }
        let wanted: [BoundColumn?] = entry.columns.map { now.current($0, boundTo: entry.relationID) }
        guard zip(wanted, entry.columns).allSatisfy({ $0?.name == $1.name }) else { return false }
        return now.columns.isEmpty || now.columns.filter { uses.mayRead($0.name) } == wanted
    }

    private static func failure(of owner: String, _ entry: Entry, _ now: RelationColumns) -> LeibrixError? {
        entry.columns.first { now.current($0, boundTo: entry.relationID) == nil }.map {
            LeibrixError(
                .undefinedColumn, "\(owner) is invalid: its column \"\($0.name)\" of \(entry.relation) has gone",
                hint: "Replace it, or drop it. leibrix.invalid_definitions lists all that are invalid.")
        }
    }

    /// A table function's arguments are evaluated when it is bound, so no optimizer can remove the error.
    /// The subquery's column is named after the relation that it replaces, for `restoring`.
    package static func failing(_ error: LeibrixError, for relation: DatasetName? = nil) -> String {
        let column: String = relation.map { " (\(sqlIdentifier($0.sql)))" } ?? ""
        let text: String = "\(error.code.rawValue): \(error.message)\n\(error.hint ?? "")"
        return "(SELECT * FROM range(CAST(error(\(sqlString(text))) AS BIGINT)) AS \(invalidAlias)\(column))"
    }

    private static let invalidAlias: String = "lbx_invalid"

    /// The reason in a query that `applied` has made invalid.
    package static func failure(writtenIn sql: String) -> String? {
        guard sql.contains(invalidAlias), let text = try? SQLText(sql),
            let alias = text.tokens.firstIndex(where: { text.isWord($0, invalidAlias) }),
            let coded = text.tokens[..<alias].last(where: \.isString).flatMap({ text.stringValue($0) })
        else { return nil }
        return String(coded.drop { $0 != " " }.dropFirst().prefix { $0 != "\n" })
    }

    /// A query that `applied` has made invalid, with these relations again in the place of its failing subqueries.
    package static func restoring(_ relations: [DatasetName], in sql: String) -> String {
        guard let text = try? SQLText(sql) else { return sql }
        var edits = TextEdits(text)
        // In `failing` the first parenthesis stands 17 tokens before the alias, and the last one 4 after it.
        for alias in text.tokens.indices.dropFirst(17) where text.isWord(text.tokens[alias], invalidAlias) {
            let column: String? = text.name(text.token(at: alias + 2))
            guard let relation = relations.first(where: { $0.sql == column }) else { continue }
            edits.replace(text.tokens[alias - 17].start..<text.token(at: alias + 4).end, relation.sql)
        }
        return edits.sql
    }
}

// A view has them as a comment in its text, so that they go wherever that goes: into the engine's catalog, to replicas
// and to loaders. It is in hexadecimal, which no search for a name and no rewrite of the text can match.
extension ColumnBindings {
    private static let opening: String = "/* columns "
    private static let closing: String = " */"

    package var mark: String {
        let json: [JSON] = entries.map { entry in
            [
                .string(entry.relation.schema), .string(entry.relation.name), .integer(entry.relationID),
                JSON(names: entry.columns.map(\.name)), JSON(names: entry.columns.map(\.id)), .bool(entry.isInPath),
            ]
        }
        return "\n" + Self.opening + Value.hexadecimal(JSON.array(json).text().utf8) + Self.closing
    }

    /// nil for a text without a mark. The last one counts, since the query's author may have written one too.
    package init?(markedIn sql: String) {
        guard let start = sql.utf8.ranges(of: Self.opening.utf8).last?.upperBound else { return nil }
        let digits: [UInt8] = sql.utf8[start...].prefix { $0 != UInt8(ascii: " ") }.map {
            $0 > 57 ? $0 &- 87 : $0 &- 48
        }
        let bytes: [UInt8] = stride(from: 1, to: digits.count, by: 2).map { digits[$0 - 1] << 4 | digits[$0] }
        guard let items = (try? JSON.parse(String(decoding: bytes, as: UTF8.self)))?.array else { return nil }
        for item in items {
            guard let parts = item.array, parts.count == 6, let schema = parts[0].string, let name = parts[1].string,
                let id = parts[2].integer, let names = parts[3].names, let ids = parts[4].names
            else { return nil }
            let columns: [BoundColumn] = zip(names, ids).map { BoundColumn(name: $0, id: $1) }
            let relation = DatasetName(schema: schema, name: name)
            entries.append(Entry(relation: relation, relationID: id, isInPath: parts[5].bool == true, columns: columns))
        }
    }

    /// A view's text whose mark has a dataset's new name.
    package static func renaming(_ old: DatasetName, to new: DatasetName, markedIn sql: String) -> String {
        guard let marked = ColumnBindings(markedIn: sql) else { return sql }
        var renamed: ColumnBindings = marked
        for (place, entry) in marked.entries.enumerated() where entry.relation.folded == old.folded {
            renamed.entries[place] = Entry(
                relation: new, relationID: entry.relationID, isInPath: false, columns: entry.columns)
        }
        return sql.replacing(marked.mark, with: renamed.mark)
    }

    /// Of a view's text. `datasets` are asked for only if it has no mark.
    package init(ofView sql: String, among datasets: @autoclosure () -> [RelationColumns]) {
        self = ColumnBindings(markedIn: sql) ?? ColumnBindings(upgrading: sql, among: datasets(), isInPath: \.isPublic)
    }
}
