// Turns the names of Explore's fields into SQL, and collects the joins that they need.
//
//     order.customer.country   "order.customer"."country"
//                              LEFT JOIN orders AS "order" ON … LEFT JOIN customers AS "order.customer" ON …
//
// Only a declared foreign key to a unique key is followed, so no join can multiply rows.
internal import Base
internal import ExploreSQL

final class FieldResolver {
    struct Field {
        let sql: String
        /// A value inside a JSON document is read as text.
        var isInDocument = false
    }

    let root: Relation
    private let lookup: (RelationName) async throws(LeibrixError) -> Relation?
    private var known: [RelationName: Relation?] = [:]
    private var joins: [(alias: String, sql: String)] = []

    init(_ root: Relation, lookup: @escaping (RelationName) async throws(LeibrixError) -> Relation?) {
        (self.root, self.lookup) = (root, lookup)
    }

    /// With the joins of the fields that were resolved.
    var fromClause: String {
        (["\(root.name.sql) AS \(sqlIdentifier(root.name.name))"] + joins.map(\.sql)).joined(separator: " ")
    }

    func has(_ name: String) async throws(LeibrixError) -> Bool {
        do throws(LeibrixError) { _ = try await resolve(name) } catch {
            guard error.code == .undefinedColumn else { throw error }
            return false
        }
        return true
    }

    /// Throws `undefinedColumn`, with the names that there are.
    func resolve(_ name: String) async throws(LeibrixError) -> Field {
        var steps: [String] = name.split(separator: ".", omittingEmptySubsequences: false).map { String($0) }
        var (relation, alias) = (root, root.name.name)
        var path: [String] = []
        while let step = steps.first {
            // A column's own name may have dots.
            if let column = Self.named(steps.joined(separator: "."), in: relation.columns, \.name) {
                return Field(sql: sqlIdentifier(alias) + "." + sqlIdentifier(column.name))
            }
            steps.removeFirst()
            if !steps.isEmpty, path.count < MCPLimits.joinDepthMax,
                let join = Self.named(step, in: relation.joins, \.name), let target = try await target(of: join)
            {
                path.append(join.name)
                alias = add(join, path: path, from: alias)
                relation = target
            } else if let column = Self.named(step, in: relation.columns, \.name),
                let field = Self.nested(steps, in: column, alias: alias)
            {
                return field
            } else {
                break
            }
        }
        let names: [String] = relation.joins.map { $0.name + ".*" } + relation.columns.map(\.name)
        throw LeibrixError(
            .undefinedColumn, "\(root.name.shown) has no field \"\(name.prefix(200))\" that you may read",
            detail: "\(relation.name.shown) has \(names.joined(separator: ", ")).",
            hint: "A path follows only declared foreign keys. For other joins use query.")
    }

    private func target(of join: Relation.Join) async throws(LeibrixError) -> Relation? {
        if known.index(forKey: join.target) == nil {
            known.updateValue(try await lookup(join.target), forKey: join.target)
        }
        guard let target = known[join.target] ?? nil else { return nil }
        let isUnique: Bool = target.keys.contains {
            $0.kind != .foreign && Set($0.columns).isSubset(of: join.referenced)
        }
        return isUnique ? target : nil
    }

    /// Returns the join's alias.
    private func add(_ join: Relation.Join, path: [String], from parent: String) -> String {
        var alias: String = path.joined(separator: ".")
        if alias.lowercased() == root.name.name.lowercased() { alias += "." }
        guard !joins.contains(where: { $0.alias == alias }) else { return alias }
        let conditions: [String] = zip(join.referenced, join.columns).map { referenced, column in
            "\(sqlIdentifier(alias)).\(sqlIdentifier(referenced)) = \(sqlIdentifier(parent)).\(sqlIdentifier(column))"
        }
        let sql = "LEFT JOIN \(join.target.sql) AS \(sqlIdentifier(alias)) ON \(conditions.joined(separator: " AND "))"
        joins.append((alias, sql))
        return alias
    }

    /// A field of a struct, or a key of a JSON document.
    private static func nested(_ keys: [String], in column: Relation.Column, alias: String) -> Field? {
        guard let last = keys.last else { return nil }
        let outer: String = sqlIdentifier(alias) + "." + sqlIdentifier(column.name)
        switch column.type {
        case let type where type.hasPrefix("STRUCT(") && !type.hasSuffix("]"):
            return Field(sql: "(\(outer))." + keys.map(sqlIdentifier).joined(separator: "."))
        case "json", "jsonb":
            let steps: String = keys.dropLast().map { " -> " + sqlString($0) }.joined()
            return Field(sql: "(\(outer)\(steps) ->> \(sqlString(last)))", isInDocument: true)
        default: return nil
        }
    }

    private static func named<Item>(_ name: String, in items: [Item], _ key: (Item) -> String) -> Item? {
        items.first { key($0) == name } ?? items.first { key($0).lowercased() == name.lowercased() }
    }
}
