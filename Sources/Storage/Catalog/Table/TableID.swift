/// The identity of whatever a schema holds: tables, indexes, constraints, sequences, views and schemas themselves draw from
/// one counter. It is the object's oid in pg_catalog, and is never used again.
public struct TableID: RawRepresentable, Hashable, Sendable, Comparable, CustomStringConvertible {
    public let rawValue: UInt32
    public init(rawValue: UInt32) { self.rawValue = rawValue }
    public init(_ rawValue: UInt32) { self.rawValue = rawValue }

    /// The first that users' objects get, as PostgreSQL's FirstNormalObjectId.
    public static let first = TableID(16_384)

    public static func < (a: TableID, b: TableID) -> Bool { a.rawValue < b.rawValue }
    public var description: String { String(rawValue) }

    // swift-format-ignore: NoLeadingUnderscores
    /// Every statement looks up several ids. They come from a counter, so dictionaries need no SipHash for them.
    @inlinable
    public func _rawHashValue(seed: Int) -> Int {
        Int(truncatingIfNeeded: UInt64(truncatingIfNeeded: Int(rawValue) ^ seed) &* 0x9E37_79B9_7F4A_7C15 / (1 << 32))
    }
}

extension TableID {
    /// The number of an object that has no identity of its own: FNV-1a over its kind and names. Below 2^30, so that signed readers are safe.
    package static func derived(from names: [String]) -> UInt32 {
        var hash: UInt64 = 0xCBF2_9CE4_8422_2325
        for part in names {
            for byte in part.utf8 { hash = (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3 }
            hash = (hash ^ 0xFF) &* 0x0000_0100_0000_01B3
        }
        hash ^= hash >> 29
        return first.rawValue + UInt32(hash % ((1 << 30) - UInt64(first.rawValue)))
    }
}
