internal import Base
internal import Catalog
internal import ColumnBinding
package import DuckDBKit

/// What a statement needs of its session to mean the same at the source: its dialect, views and row policies.
package struct SourceScope: Sendable {
    package var dialect = SQLDialect.duckDB
    package var dayOrder = DayOrder.monthFirst
    package var searchPath = ["public"]
    /// Each query ends with the mark of its dialect.
    package var views: [(schema: String, name: String, query: String)] = []
    /// Conditions by the names of their datasets.
    package var policies: [String: String] = [:]

    /// Whether resident epochs stand in for their part of the source.
    package var splits = false

    package init() {}

    /// Publishes the views beside the datasets, and has the connection find both. A source may have other columns than
    /// `records` know of, so the views name theirs.
    func install(
        _ datasets: [RelationChange], of records: [DatasetRecord], into catalog: RelationCatalog,
        _ connection: Connection
    ) throws(LeibrixError) {
        for schema in searchPath { catalog.addSchema(schema) }
        let known: [RelationColumns] = records.map { RelationColumns($0) }
        let bound: [RelationChange] = views.map { schema, name, query in
            let text: String = ColumnBindings(ofView: query, among: known)
                .applied(to: query, of: "view \"\(name)\"", .always) { wanted in
                    records.first { $0.spec.qualifiedName.folded == wanted.folded }.map {
                        RelationColumns($0, names: [])
                    }
                }
            return .view(schema: schema, name: name, query: text)
        }
        try catalog.publish(datasets + bound)
        let path = searchPath.map { "\(catalog.name).\(sqlIdentifier($0))" }.joined(separator: ",")
        try connection.execute("SET search_path = \(sqlString(path))")
    }

    var json: JSON {
        [
            "dialect": .string(dialect.rawValue), "days": .string(dayOrder.rawValue), "path": JSON(names: searchPath),
            "splits": .bool(splits),
            "views": .array(views.map { JSON(names: [$0.schema, $0.name, $0.query]) }),
            "policies": .object(policies.sorted { $0.key < $1.key }.map { JSON.Member($0, .string($1)) }),
        ]
    }

    init?(json: JSON) {
        guard let dialect = json["dialect"]?.string.flatMap(SQLDialect.init(rawValue:)),
            let days = json["days"]?.string.flatMap(DayOrder.init(rawValue:)), let path = json["path"]?.names,
            let views = json["views"]?.all(\.names), views.allSatisfy({ $0.count == 3 }),
            let policies = json["policies"]?.members
        else { return nil }
        (self.dialect, dayOrder, searchPath, self.views) = (dialect, days, path, views.map { ($0[0], $0[1], $0[2]) })
        splits = json["splits"]?.bool ?? false
        for policy in policies { self.policies[policy.name] = policy.value.string ?? "false" }
    }
}
