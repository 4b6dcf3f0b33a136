internal import Base
package import Catalog

/// A dataset or a mirror, as it last saw its source's table.
package struct SourceRelation: Sendable {
    package struct Column: Sendable {
        let name: String
        /// pg_attribute's attnum and attcollation, where they are known.
        let number: String?
        let collation: String?
    }

    /// At the source.
    let name: DatasetName
    var oid: String = ""
    var columns: [Column] = []

    package init(_ name: DatasetName) { self.name = name }

    package init(_ dataset: DatasetRecord) {
        let path: [String] = dataset.spec.postgresPath
        self.init(DatasetName(schema: path[0], name: path[1]))
        guard
            let accepted = dataset.columns.isEmpty
                ? dataset.spec.checkedColumns : SourceColumns(dataset.columns, origins: dataset.origins)
        else { return }
        oid = accepted.origins.table
        columns = accepted.columns.map {
            Column(
                name: $0.name, number: accepted.origins.ids[$0.foldedName],
                collation: accepted.origins.collations[$0.foldedName])
        }
    }

    package init?(_ mirror: MirrorOrigin) {
        guard let layout = try? JSON.parse(mirror.layout), let schema = layout["schema"]?.string,
            let name = layout["name"]?.string
        else { return nil }
        self.init(DatasetName(schema: schema, name: name))
        oid = String((layout["identity"]?.string ?? "").prefix { $0 != " " })
        columns = (layout["columns"]?.array ?? []).map {
            Column(
                name: $0["name"]?.string ?? "", number: $0["number"]?.integer.map { String($0) },
                collation: $0["collation"]?.string)
        }
    }
}
