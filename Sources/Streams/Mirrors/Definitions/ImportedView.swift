internal import Base
internal import Catalog
internal import Columnar

/// A view that follows one of the source.
struct ImportedView: Sendable {
    var definition: ViewDefinition
    /// Its `failure` says why the view is suspended.
    var origin: MirrorOrigin
    /// At the source.
    let path: [String]
    /// Of its query and of the columns that it was bound to. Empty while it is suspended.
    private(set) var signature: String
    /// What it read when it was last created.
    let reads: [TableID]
    /// False for the views of earlier releases, which stay even if their rows depend on a collation.
    private(set) var isCollationChecked = true
    /// Likewise, if they bypass the source's policies. Their readers may lack the grants that security_invoker needs.
    private(set) var isRowSecurityChecked: Bool = true
    let base: ImportBase

    init?(_ view: ViewDefinition) {
        guard let origin = view.mirror, let json = try? JSON.parse(origin.layout), let path = json["path"]?.names else {
            return nil
        }
        (definition, self.origin, self.path, signature) = (view, origin, path, json["signature"]?.string ?? "")
        reads = (json["reads"]?.array ?? []).compactMap(\.integer).map { TableID(UInt32(truncatingIfNeeded: $0)) }
        base = json["base"]?.string.flatMap { ImportBase(rawValue: $0) } ?? .mirrors
        isCollationChecked = json["collation_checked"]?.bool ?? false
        isRowSecurityChecked = json["row_security_checked"]?.bool ?? false
    }

    /// A view that was just created in the place of `old`. A view bypasses the policies of its tables, so it has no
    /// grants, and keeps those of `old` only while it reads nothing new.
    init(
        _ made: ViewDefinition, _ wanted: WantedView, reads: [TableID], catalog: String, signature: String,
        replacing old: ImportedView?
    ) {
        var view = made
        view.privileges = []
        if let old {
            (view.id, view.comment, view.columnComments) = (
                old.definition.id, old.definition.comment, old.definition.columnComments
            )
            if !old.showsMore(reading: reads, isInvoker: made.isInvoker) { view.privileges = old.definition.privileges }
        }
        (definition, path, base, self.signature, self.reads) = (view, wanted.path, wanted.base, signature, reads)
        origin = MirrorOrigin(catalog: catalog, slot: "", layout: "")
        isCollationChecked = old?.isCollationChecked ?? true
        isRowSecurityChecked = old?.isRowSecurityChecked ?? true
    }

    /// Whether such a replacement could show its readers rows that nobody has granted them.
    func showsMore(reading new: [TableID], isInvoker: Bool) -> Bool {
        !Set(new).isSubset(of: reads) || definition.isInvoker && !isInvoker
    }

    var name: DatasetName { DatasetName(schema: definition.schema, name: definition.name) }

    /// The definition with its origin.
    var stored: ViewDefinition {
        let numbers: [JSON] = reads.map { .integer(Int64($0.rawValue)) }
        let layout: JSON = [
            "path": JSON(names: path), "signature": .string(signature), "reads": .array(numbers),
            "base": .string(base.rawValue),
            "collation_checked": .bool(isCollationChecked), "row_security_checked": .bool(isRowSecurityChecked),
        ]
        var view = definition
        view.mirror = origin
        view.mirror?.layout = layout.text()
        return view
    }

    /// It keeps its columns, grants and dependents, reads nothing, and fails with the reason.
    func suspended(because reason: String) -> ViewDefinition {
        var view = self
        let columns = definition.columns.map { "CAST(NULL AS \($0.type)) AS \(sqlIdentifier($0.name))" }
        let message = sqlString("view \"\(definition.name)\" does not follow its source: \(reason)")
        view.definition.sql = "SELECT \(columns.joined(separator: ", ")) WHERE error(\(message))"
        view.definition.definition = view.definition.sql
        (view.definition.reads, view.signature, view.origin.failure) = ([], "", reason)
        return view.stored
    }
}
