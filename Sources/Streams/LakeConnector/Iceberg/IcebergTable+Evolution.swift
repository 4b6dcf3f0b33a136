// Schema evolution by field ids. A table property remembers which of the input's columns each field shows, so the same
// wish always leads to the same schema, however often it is applied and whatever was renamed meanwhile.
internal import Base
internal import Columnar
internal import IcebergWriter
internal import LakeFormats

extension IcebergTable {
    /// An object of origins by field id. Only fields that it lists are ever dropped.
    private static let originsProperty = "leibrix.column-origins"

    func evolve(to wanted: SchemaWish, by writer: LakeWriter) throws(LeibrixError) -> Bool {
        let schemas = metadata["schemas"]?.array ?? []
        let current = schemas.first { $0["schema-id"] == metadata["current-schema-id"] } ?? [:]
        let stored = metadata["properties"]?[Self.originsProperty]?.string ?? "{}"
        let origins = (try? JSON.parse(stored)) ?? [:]
        let (old, known) = (current["fields"]?.array ?? [], columns)
        let places = Self.match(wanted, known, origins)
        var lastID = metadata["last-column-id"]?.integer ?? 0
        var (fields, shown) = ([JSON](), [JSON.Member]())
        for (place, spelled) in (wanted.schema.json["fields"]?.array ?? []).enumerated() {
            let column = wanted.schema.fields[place]
            var field = places[place].flatMap { found -> JSON? in
                if known[found].type == wanted.inputTypes[place] {
                    return old[found].merging(["name": .string(column.name)])
                }
                return Self.field(old[found], of: known[found].type, as: column, spelled)
            }
            if field == .none {
                // Old rows are NULL in a new field, and deletes by it would miss them.
                let isKey = wanted.key.contains(column.name)
                // Nor does the sink write again the rows of another writer's field.
                let isForeign = places[place].map { origins["\(known[$0].fieldID ?? 0)"] == .none } ?? false
                if (isKey || isForeign) && !wanted.replacesRows || places[place] != nil && wanted.key.isEmpty {
                    throw refusal("it cannot give column \"\(column.name)\" the type \(column.type) and keep its rows")
                }
                lastID += 1
                field = spelled.merging(["id": .integer(lastID)])
            }
            fields.append(field ?? .null)
            shown.append(.init("\(field?["id"]?.integer ?? 0)", .string(wanted.origins[column.name] ?? "")))
        }
        for (field, column) in zip(old, known) where !fields.contains(where: { $0["id"] == field["id"] }) {
            if origins["\(column.fieldID ?? 0)"] == .none, wanted.schema.field(column.name) == nil {
                fields.append(field)
            } else if isStructural(field["id"], in: current) {
                throw refusal("it is partitioned, sorted or identified by column \"\(column.name)\"")
            }
        }
        let text = JSON.object(shown).text()
        let isSame = fields.count == old.count && fields.allSatisfy { field in old.contains { Self.isSame($0, field) } }
        if isSame, text == stored { return true }
        let id = (schemas.compactMap { $0["schema-id"]?.integer }.max() ?? 0) + 1
        var update = SchemaUpdate(lastColumnID: lastID, properties: [Self.originsProperty: .string(text)])
        if !isSame { update.schema = current.merging(["schema-id": .integer(id), "fields": .array(fields)]) }
        return try catalog.commit(update, onto: metadata, by: writer)
    }

    private static func isSame(_ one: JSON, _ other: JSON) -> Bool {
        ["id", "name", "type"].allSatisfy { one[$0] == other[$0] }
    }

    /// For each wanted column, its place among the table's. A key keeps the field that earlier deletes name.
    private static func match(_ wanted: SchemaWish, _ known: [LakeColumn], _ origins: JSON) -> [Int?] {
        let names = wanted.schema.fields.map(\.name)
        var places = names.map { name in wanted.key.contains(name) ? known.firstIndex { $0.name == name } : nil }
        for byOrigin in [true, false] {
            for (place, name) in names.enumerated() where places[place] == nil {
                places[place] = known.indices.first { candidate in
                    let origin = origins["\(known[candidate].fieldID ?? 0)"]?.string
                    let matches =
                        byOrigin ? origin != nil && origin == wanted.origins[name] : known[candidate].name == name
                    return matches && !places.contains(candidate)
                }
            }
        }
        return places
    }

    /// The field with the column's name, and the wider of both types. nil where neither holds the other.
    private static func field(_ old: JSON, of type: DataType?, as column: TableSchema.Field, _ spelled: JSON) -> JSON? {
        guard let type else { return .none }
        let renamed = old.merging(["name": .string(column.name)])
        if type.isPromoted(to: column.type) { return renamed.merging(["type": spelled["type"] ?? .null]) }
        return type == column.type || column.type.isPromoted(to: type) ? renamed : .none
    }

    private func isStructural(_ id: JSON?, in schema: JSON) -> Bool {
        let lists = (metadata["partition-specs"]?.array ?? []) + (metadata["sort-orders"]?.array ?? [])
        let sources = lists.flatMap { $0["fields"]?.array ?? [] }.compactMap { $0["source-id"] }
        return (sources + (schema["identifier-field-ids"]?.array ?? [])).contains { $0 == id }
    }
}

struct SchemaUpdate {
    /// nil where only properties change.
    var schema: JSON?
    var lastColumnID: Int64
    var properties: JSON
}

extension DataType {
    /// "Schema Evolution" of the Iceberg specification, format version 2.
    func isPromoted(to wider: DataType) -> Bool {
        if case .decimal(let width, let scale) = self, case .decimal(let widerWidth, scale) = wider {
            return widerWidth > width
        }
        return self == .integer && wider == .bigInt || self == .real && wider == .double
    }
}
