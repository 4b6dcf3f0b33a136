internal import Base
internal import Doorway
internal import ExploreSQL

extension RelationCatalog {
    func describe(_ name: RelationName, sampleRows: Int, _ context: ToolContext) async throws(LeibrixError) -> JSON {
        let relation: Relation = try await require(name)
        let model: ModelFile = try await context.model(name)
        let freshness: JSON = try await freshness(of: name, tenant: context.tenant)
        let resolver = FieldResolver(relation, lookup: find)
        // The three lists share the limit of one result.
        let columns = BoundedList(
            relation.columns.map { Self.describe($0, model) }, bytesMax: MCPLimits.resultBytesMax * 6 / 10)
        let measures = BoundedList(try await usableMeasures(model, resolver), bytesMax: MCPLimits.resultBytesMax / 5)
        var notices: [String] = []
        if columns.isTruncated {
            notices.append(
                "Only \(columns.items.count) of \(relation.columns.count) columns fit. Query information_schema.columns."
            )
        }
        if measures.isTruncated { notices.append("Only the first \(measures.items.count) measures fit.") }
        var sample: JSON = .null
        if sampleRows > 0, !columns.items.isEmpty, relation.row["kind"] != "f" {
            let list: [String] = relation.columns.prefix(Self.sampleColumnsMax).map { sqlIdentifier($0.name) }
            if list.count < relation.columns.count { notices.append("The sample has the first \(list.count) columns.") }
            do throws(LeibrixError) {
                sample = try await session.table(
                    "SELECT \(list.joined(separator: ", ")) FROM \(name.sql) LIMIT \(sampleRows)", rowsMax: sampleRows,
                    bytesMax: MCPLimits.resultBytesMax / 5
                ).json
            } catch  where error.code == .limitExceeded {
                try await session.recover()
                notices.append("There is no sample: \(error.message).")
            }
        }
        var time: String? = model.json["time"]?.string ?? freshness["time_column"]?.string
        if let field = time, try await !resolver.has(field) { time = nil }
        return .compact([
            "relation": .string(name.shown), "kind": Self.kind(relation.row),
            "comment": relation.row["comment"] ?? .null,
            "row_security": relation.row["row_security"] ?? .null, "columns": .array(columns.items),
            "primary_key": relation.keys.first { $0.kind == .primary }.map { .strings($0.columns) } ?? .null,
            "unique_keys": .array(relation.keys.filter { $0.kind == .unique }.map { .strings($0.columns) }),
            "foreign_keys": .array(relation.joins.map(Self.describe)), "freshness": freshness,
            "time_field": .optional(time), "measures": .array(measures.items), "sample": sample,
            "truncated": .bool(columns.isTruncated || measures.isTruncated),
            "notices": notices.isEmpty ? .null : .strings(notices),
        ])
    }

    private static var sampleColumnsMax: Int { 60 }

    /// As in Explore, a measure is left out if the caller lacks one of its fields.
    private func usableMeasures(_ model: ModelFile, _ resolver: FieldResolver) async throws(LeibrixError) -> [JSON] {
        var usable: [JSON] = []
        measures: for name in model.measureNames {
            for field in model.fields(ofMeasure: name) where try await !resolver.has(field) { continue measures }
            usable.append(model.measure(named: name) ?? .null)
        }
        return usable
    }

    private static func describe(_ column: Relation.Column, _ model: ModelFile) -> JSON {
        let settings: JSON? = model.json["columns"]?[column.name]
        return .compact([
            "name": .string(column.name), "type": .string(column.type), "not_null": column.isNotNull ? true : .null,
            "comment": .optional(column.comment), "label": settings?["label"] ?? .null,
            "format": settings?["format"] ?? .null,
        ])
    }

    private static func describe(_ join: Relation.Join) -> JSON {
        [
            "name": .string(join.name), "columns": .strings(join.columns), "references": .string(join.target.shown),
            "referenced_columns": .strings(join.referenced),
        ]
    }
}
