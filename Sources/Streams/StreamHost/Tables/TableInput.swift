internal import Base
internal import Catalog
public import Columnar

/// A table that a stream follows, and the columns it wants. The engine knows it as a source of changes of the stream's own, so
/// that a stream that is made later gets the snapshot alone.
public struct TableInput: Sendable, Hashable {
    /// The table's `TableID`.
    public var id: UInt32
    public var schema: String
    public var name: String
    public var columns: [DataType.Field]
    /// What the host's log calls the columns: their places in the table, unless there are `attributes`.
    public var places: [Int]
    /// Of a mirror's columns, which may move. One that an earlier release stored gets them before they first do.
    var attributes: [Int16]?

    /// Above all places, since both kinds of input share the log's records.
    static func place(ofAttribute number: Int16) -> Int { 0x4000 | Int(number) & 0x3FFF }

    func attributeNumbers(in table: TableDefinition) -> [Int16] {
        attributes ?? places.filter(table.columns.indices.contains).map { table.columns[$0].attributeNumber }
    }

    var tableID: TableID { TableID(id) }

    /// The source's name. No client can write it.
    func source(of object: String) -> String { "\(object)\u{1}\(id)" }
}

extension TableInput {
    var json: JSON {
        [
            "id": .integer(Int64(id)), "schema": .string(schema), "name": .string(name),
            "columns": .array(columns.map { .object(["name": .string($0.name), "type": $0.type.coded]) }),
            "places": .array(places.map { .integer(Int64($0)) }),
            "attributes": attributes.map { numbers in JSON.array(numbers.map { .integer(Int64($0)) }) } ?? .null,
        ]
    }

    /// nil for what `json` does not write.
    init?(json: JSON) {
        guard let id = json["id"]?.integer, let schema = json["schema"]?.string, let name = json["name"]?.string,
            let columns = json["columns"]?.array, let places = json["places"]?.array?.compactMap(\.integer), places.count == columns.count
        else { return nil }
        self.init(id: UInt32(truncatingIfNeeded: id), schema: schema, name: name, columns: [], places: places.map { Int($0) })
        attributes = json["attributes"]?.array?.compactMap(\.integer).map { Int16(truncatingIfNeeded: $0) }
        for column in columns {
            guard let name = column["name"]?.string, let type = column["type"].flatMap({ DataType(coded: $0) }) else { return nil }
            self.columns.append(DataType.Field(name, type))
        }
    }
}
