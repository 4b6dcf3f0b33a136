internal import Base
internal import Catalog
package import Columnar

/// A table as its source describes it. Any difference between two descriptions calls for a new snapshot.
package struct SourceTable: Sendable, Equatable {
    package struct Column: Sendable, Equatable {
        package var name: String
        package var type: DataType
        /// The type in the source's own terms, for its decoder.
        package var declared: String
        /// The n of char(n).
        package var paddedLength: Int?

        package init(name: String, type: DataType, declared: String, paddedLength: Int? = nil) {
            (self.name, self.type, self.declared, self.paddedLength) = (name, type, declared, paddedLength)
        }
    }

    package var schema: String
    package var name: String
    /// Changes when another table takes the name.
    package var identity: String
    package var columns: [Column]
    /// Column names. Without a key, changes identify a row by all of its values.
    package var key: [String]

    package init(schema: String, name: String, identity: String, columns: [Column], key: [String]) {
        (self.schema, self.name, self.identity, self.columns, self.key) = (schema, name, identity, columns, key)
    }

    package var path: [String] { [schema, name] }
    package var text: String { schema + "." + name }

    /// Why a mirror of `old` cannot become one of this table; nil where columns were only added or reordered.
    func incompatibility(with old: SourceTable) -> String? {
        for column in old.columns {
            guard let new = columns.first(where: { $0.name == column.name }) else {
                return "column \"\(column.name)\" of \(text) was dropped or renamed"
            }
            if new.type != column.type || new.paddedLength != column.paddedLength {
                return "column \"\(column.name)\" of \(text) changed its type"
            }
        }
        return key == old.key ? nil : "the key of \(text) changed"
    }

    var layout: String {
        let columns: [JSON] = columns.map {
            [
                "name": .string($0.name), "type": $0.type.coded, "declared": .string($0.declared),
                "padded": .optional($0.paddedLength.map(Int64.init)),
            ]
        }
        let json: JSON = [
            "schema": .string(schema), "name": .string(name), "identity": .string(identity), "columns": .array(columns),
            "key": .array(key.map(JSON.string)),
        ]
        return json.text()
    }

    init?(layout: String) {
        guard let json = try? JSON.parse(layout), let schema = json["schema"]?.string, let name = json["name"]?.string,
            let identity = json["identity"]?.string, let key = json["key"]?.array
        else { return nil }
        self.init(schema: schema, name: name, identity: identity, columns: [], key: key.compactMap(\.string))
        for column in json["columns"]?.array ?? [] {
            guard let name = column["name"]?.string, let type = column["type"].flatMap(DataType.init(coded:)),
                let declared = column["declared"]?.string
            else { return nil }
            columns.append(
                Column(
                    name: name, type: type, declared: declared, paddedLength: column["padded"]?.integer.map(Int.init)))
        }
    }
}
