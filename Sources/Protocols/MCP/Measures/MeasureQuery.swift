// The statement of query_measures.
//
//     measures [sales], dimensions [region], time_grain month
//     SELECT date_trunc('month', t.day) AS day, t.region AS region, sum(t.amount) AS sales FROM t
//     GROUP BY 1, 2 ORDER BY 1, 3 DESC NULLS LAST, 2 LIMIT 201
internal import Base
internal import ExploreSQL

struct MeasureQuery {
    static let grains = ["minute", "hour", "day", "week", "month", "quarter", "year"]

    let grain: String?
    let timeField: String?
    private let measures: [String]
    private let dimensions: [String]
    private let filters: [MeasureFilter]

    init(_ arguments: ToolArguments) throws(LeibrixError) {
        (measures, dimensions) = (try arguments.strings("measures"), try arguments.strings("dimensions"))
        (grain, timeField) = (try arguments.optionalString("time_grain"), try arguments.optionalString("time_field"))
        filters = try arguments.list("filters").map { (item) throws(LeibrixError) in try MeasureFilter(item) }
        guard !measures.isEmpty else {
            throw LeibrixError(.invalidValue, "\"measures\" is empty", hint: "Name one of describe's, or count(*).")
        }
        guard timeField == nil || grain != nil else {
            throw LeibrixError(.invalidOption, "\"time_field\" needs \"time_grain\"", hint: "For a range use filters.")
        }
    }

    func sql(_ model: ModelFile, timeField: String?, limit: Int, _ resolver: FieldResolver) async throws(LeibrixError)
        -> String
    {
        var columns: [(sql: String, name: String)] = []
        if let grain {
            guard let timeField else {
                throw LeibrixError(
                    .invalidOption, "\(resolver.root.name.shown) has no default time field", hint: "Give time_field.")
            }
            columns.append(("date_trunc(\(sqlString(grain)), \(try await resolver.resolve(timeField).sql))", timeField))
        }
        for name in dimensions { columns.append((try await resolver.resolve(name).sql, name)) }
        let groups: [String] = columns.indices.map { String($0 + 1) }
        for name in measures { columns.append((try await Self.sql(ofMeasure: name, model, resolver), name)) }
        var conditions: [String] = []
        for filter in filters { conditions.append(filter.sql(try await resolver.resolve(filter.field))) }

        let list: String = columns.map { "\($0.sql) AS \(sqlIdentifier($0.name))" }.joined(separator: ", ")
        var sql = "SELECT \(list) FROM \(resolver.fromClause)"
        if !conditions.isEmpty { sql += " WHERE " + conditions.joined(separator: " AND ") }
        guard !groups.isEmpty else { return sql }
        var order: [String] = groups
        order.insert("\(groups.count + 1) DESC NULLS LAST", at: grain == nil ? 0 : 1)
        return sql
            + " GROUP BY \(groups.joined(separator: ", ")) ORDER BY \(order.joined(separator: ", ")) LIMIT \(limit)"
    }

    /// `name` is that of one of the model's measures, or else an expression such as a model may have.
    private static func sql(ofMeasure name: String, _ model: ModelFile, _ resolver: FieldResolver)
        async throws(LeibrixError) -> String
    {
        var parts: [JSON]? = model.expressions[name]?["parts"]?.array
        if parts == nil, name.contains("(") { parts = try MeasureExpression(name).parts }
        guard let parts else {
            throw LeibrixError(
                .undefinedObject, "\(resolver.root.name.shown) has no measure \"\(name.prefix(200))\"",
                hint: "Use a measure that describe lists, or an aggregate such as count(*) or sum(amount).")
        }
        var sql = ""
        for part in parts {
            guard let path = part.array else {
                sql += part.string ?? ""
                continue
            }
            let field = try await resolver.resolve(path.compactMap(\.string).joined(separator: "."))
            sql += field.isInDocument ? "CAST(\(field.sql) AS double precision)" : field.sql
        }
        return sql
    }
}
