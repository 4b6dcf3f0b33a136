// Which shard a row is in. Stored shards and co-located joins rely on this for good, so it does not use DuckDB's hash, which changes between versions and
// between integers of two widths.
internal import Base
internal import Catalog
internal import Columnar

package enum ShardKey {
    private static let prime = 2_147_483_647
    /// The golden section of the prime: keys at any even distance are spread evenly (Knuth's multiplicative method).
    private static let factor = 1_327_217_885

    /// The same as `index(_:count:)` for one key, given as its magnitude or, for a text, as its md5_number_lower.
    package static func index(of number: UInt64, count: Int) -> Int {
        Int(number % UInt64(prime)) * factor % prime * count / prime
    }

    /// An SQL expression from 0 to `count` - 1. Throws `typeMismatch`.
    static func index(_ column: ColumnDefinition, count: Int) throws(LeibrixError) -> String {
        let name = sqlIdentifier(column.name)
        let number =
            switch column.type.base {
            case .tinyInt, .smallInt, .integer, .bigInt: name
            case .varchar, .uuid: "md5_number_lower(CAST(\(name) AS VARCHAR))"
            default:
                throw LeibrixError(.typeMismatch, "shard_by column \"\(column.name)\" is of type \(column.type)", hint: "It must be a signed integer, a text or a uuid.")
            }
        return "coalesce((abs(CAST(\(number) % \(prime) AS BIGINT)) * \(factor) % \(prime)) * \(count) // \(prime), 0)"
    }
}
