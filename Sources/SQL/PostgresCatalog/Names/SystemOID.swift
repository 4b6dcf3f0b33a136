internal import Catalog

/// Numbers of objects. PostgreSQL's own where clients have them compiled in; all others derive from the object's name,
/// so that they are the same after every restart and on every node.
enum SystemOID {
    static let pgCatalog: UInt32 = 11
    static let publicSchema: UInt32 = 2200
    static let informationSchema: UInt32 = 13207
    static let owner: UInt32 = 10
    static let heap: UInt32 = 2
    static let btree: UInt32 = 403
    static let defaultTablespace: UInt32 = 1663
    static let globalTablespace: UInt32 = 1664
    static let defaultCollation: UInt32 = 100
    static let cCollation: UInt32 = 950
    /// Below `userFirst`, as extensions that come with the server are.
    static let ownExtension: UInt32 = 13_900
    static let procedural: UInt32 = 13_563
    static let extensionClass: UInt32 = 3_079
    static let constraintClass: UInt32 = 2_606
    static let defaultClass: UInt32 = 2_604
    static let triggerClass: UInt32 = 2_620
    static let ruleClass: UInt32 = 2_618
    static let classes: (type: UInt32, attribute: UInt32, function: UInt32, relation: UInt32, namespace: UInt32, database: UInt32) =
        (1247, 1249, 1255, 1259, 2615, 1262)

    static let userFirst = TableID.first.rawValue

    static func derived(_ kind: String, _ names: String...) -> UInt32 { TableID.derived(from: [kind] + names) }

    static func schema(_ name: String) -> UInt32 {
        switch name {
        case "pg_catalog": pgCatalog
        case "public", "main": publicSchema
        case "information_schema": informationSchema
        default: derived("schema", name)
        }
    }
}

/// Gives each object a number of its own: the derived one, or the next free one above it. Ask in a fixed order.
struct OIDAllocator {
    private var used: Set<UInt32> = []

    mutating func take(_ wanted: UInt32) -> UInt32 {
        var oid = wanted
        while !used.insert(oid).inserted { oid += 1 }
        return oid
    }

    /// The first of so many consecutive numbers.
    mutating func take(_ wanted: UInt32, count: UInt32) -> UInt32 {
        var first: UInt32 = wanted
        while !used.isDisjoint(with: first..<first + count) { first += 1 }
        used.formUnion(first..<first + count)
        return first
    }
}
