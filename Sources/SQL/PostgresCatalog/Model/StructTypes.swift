// Each struct in a relation's column has a composite type in pg_catalog, so that clients can look up its fields. The
// type's name and number derive from the fields, so equal structs share a type, after restarts and on every node.
//
//   number: 1 << 30 | depth << 26 | hash << 2 | 0 for pg_class, 1 for the type, 2 for its array
//
// Other derived numbers are below 1 << 30. Clients resolve fields as they read pg_type, by number or unsorted, so an
// inner struct comes before the outer one in both orders.
internal import Catalog
package import Columnar

package struct StructTypes {
    private static let depthMax: UInt32 = 14

    private(set) var relations: [DescribedRelation] = []
    private var known: [DataType: (type: UInt32, array: UInt32)] = [:]

    /// A struct with the fields of one of the users' types has that type, as it has in results.
    init(beside types: [TypeDefinition]) {
        for type in types.reversed() where type.domain == nil {
            known[type.storedType] = (type.id.rawValue, type.arrayOID)
        }
    }

    /// pg_type's number for a struct or for lists of one; nil if no relation has such a struct.
    /// `relationOID` finds a relation of pg_catalog by its name.
    package static func oid(of type: DataType, relationOID: (String) -> UInt32?) -> UInt32? {
        guard case .structure = type.innermost else { return nil }
        return relationOID(name(of: type.innermost)).map { $0 + (type == type.innermost ? 1 : 2) }
    }

    /// Gives the struct columns of a relation their types, and adds those that are new.
    mutating func assign(
        to relation: inout DescribedRelation, _ columns: [CatalogSnapshot.Column], _ allocator: inout OIDAllocator
    ) {
        for (place, column) in columns.enumerated() where column.declared == nil {
            guard case .structure = column.type.innermost else { continue }
            relation.columns[place].compositeOID = oid(adding: column.type, &allocator)
        }
    }

    private mutating func oid(adding type: DataType, _ allocator: inout OIDAllocator) -> UInt32? {
        let element: DataType = type.innermost
        if case .structure(let fields) = element, known[element] == nil { add(fields, &allocator) }
        return known[element].map { type == element ? $0.type : $0.array }
    }

    private mutating func add(_ fields: [DataType.Field], _ allocator: inout OIDAllocator) {
        let type: DataType = .structure(fields)
        let columns: [CatalogSnapshot.Column] = fields.enumerated().map { place, field in
            var column = CatalogSnapshot.Column(field.name.isEmpty ? "f\(place + 1)" : field.name, field.type)
            column.declared = oid(adding: field.type, &allocator).map { ($0, -1) }
            return column
        }
        let name: String = Self.name(of: type)
        let hash: UInt32 = SystemOID.derived("struct", name) & 0xFF_FFFF
        let depth: UInt32 = min(type.structDepth, Self.depthMax)
        let first: UInt32 = allocator.take(1 << 30 | depth << 26 | hash << 2, count: 3)
        let relation = CatalogSnapshot.Relation(schema: "pg_catalog", name: name, kind: .composite, columns: columns)
        relations.append(DescribedRelation(relation, oid: first, rowTypeOID: first + 1, arrayTypeOID: first + 2))
        known[type] = (first + 1, first + 2)
    }

    private static func name(of type: DataType) -> String {
        let text: String = type.description
        let hash: UInt64 = UInt64(SystemOID.derived("struct", text)) << 30 | UInt64(SystemOID.derived("fields", text))
        return "struct_" + String(hash, radix: 36)
    }
}

extension DataType {
    /// The type inside any number of lists.
    fileprivate var innermost: DataType {
        switch self {
        case .list(let element), .array(let element, _): element.innermost
        default: self
        }
    }

    fileprivate var structDepth: UInt32 {
        guard case .structure(let fields) = innermost else { return 0 }
        return 1 + (fields.map(\.type.structDepth).max() ?? 0)
    }
}
