// The columns of a Delta table. With column mapping a column has two names: its own, and the physical one that data files,
// statistics and partition values know it by.
internal import Base
internal import Catalog
internal import LakeFormats

struct DeltaSchema: Sendable {
    /// A reader feature that concerns variant columns alone.
    static let shredding = "variantShredding"

    /// By the column's folded name: the name that data files have.
    private var stored: [String: String] = [:]
    /// With column mapping: what each column is known by, those inside it included.
    private(set) var origins: [String: ColumnOrigin] = [:]
    /// Names of the columns that lie in the log alone.
    private(set) var partitionColumns: [String] = []
    let isMapped: Bool
    /// Files know their columns by field ids, whatever names they have there.
    private(set) var isMappedByID = false
    /// Of a row; nil where some column's is not known here.
    private(set) var type: DeltaType?
    /// These are not in `type`.
    private(set) var refusedColumns: [RefusedColumn] = []
    private(set) var comments = SourceComments()

    init(_ state: DeltaState) throws(LeibrixError) {
        isMapped = state.columnMapping != nil
        partitionColumns = (state.metadata["partitionColumns"]?.array ?? []).compactMap(\.string)
        isMappedByID = state.columnMapping == .id
        guard let text = state.metadata["schemaString"]?.string else { return }
        let document = try JSON.parse(text)
        let isShredded = state.requirements["readerFeatures"]?.array?.contains(.string(Self.shredding)) == true
        var fields: [JSON] = []
        for field in document["fields"]?.array ?? [] {
            if let feature = Self.refusedFeature(field, isShredded: isShredded) {
                refusedColumns.append(RefusedColumn(name: field["name"]?.string ?? "", feature: feature))
            } else {
                fields.append(field)
            }
        }
        type = DeltaType.make(["fields": .array(fields)], isMapped: isMapped)
        comments = SourceComments(
            [("", state.metadata["description"]?.string)]
                + fields.map { ($0["name"]?.string ?? "", $0["metadata"]?["comment"]?.string) })
        for field in fields {
            guard let name = field["name"]?.string else { continue }
            let folded = ColumnDefinition.folded(name)
            stored[folded] = name
            guard let id = DeltaType.physicalName(field) else { continue }
            if isMapped { stored[folded] = id }
            origins[folded] = ColumnOrigin(id: id + Self.inner(field["type"]))
        }
    }

    /// Of a field or a type, with all that is inside it. Text with a collation would be compared without it.
    private static func refusedFeature(_ node: JSON, isShredded: Bool) -> String? {
        if node.string == "variant" { return isShredded ? "shredded variants" : nil }
        let collations = (node["metadata"]?["__COLLATIONS"]?.members ?? []).compactMap(\.value.string)
        if let name = collations.first(where: { !$0.hasSuffix("UTF8_BINARY") }) { return "the collation \(name)" }
        let inner =
            ["type", "elementType", "keyType", "valueType"].compactMap { node[$0] } + (node["fields"]?.array ?? [])
        return inner.compactMap { refusedFeature($0, isShredded: isShredded) }.first
    }

    /// The name that a column has in the data files and in their statistics.
    func stored(_ name: String) -> String { stored[ColumnDefinition.folded(name)] ?? name }

    func isPartition(_ name: String) -> Bool { partitionColumns.contains { ColumnDefinition.folded($0) == ColumnDefinition.folded(name) } }

    private static func inner(_ type: JSON?) -> String {
        guard let type, type.string == nil else { return "" }
        if let fields = type["fields"]?.array {
            return "{"
                + fields.map { "\($0["name"]?.string ?? ""):\(DeltaType.physicalName($0) ?? "")\(inner($0["type"]))" }
                .joined(separator: ",") + "}"
        }
        return ["elementType", "keyType", "valueType"].map { type[$0].map { "[\(inner($0))]" } ?? "" }.joined()
    }
}
