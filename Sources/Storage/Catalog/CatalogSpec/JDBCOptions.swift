package import Base
internal import Columnar

/// The options of a catalog of type `jdbc`.
package struct JDBCOptions: Sendable {
    /// The URL is a secret, since many have a password in them.
    static let known: [CatalogSpec.KnownOption] = [
        ("uri", true, true), ("user", false, false), ("password", false, true),
        ("fetch_size", false, false), ("decimal_scale", false, false), ("allow_rounding", false, false),
    ]

    /// The word after `jdbc:`, in lower case.
    package let driver: String
    /// Rows that the driver fetches at a time.
    package let fetchSize: Int
    /// The scale of decimals that declare none, such as Oracle's NUMBER.
    package let decimalScale: Int
    /// Whether a value with more fractional digits than its type has here is rounded. Otherwise the load fails.
    package let allowsRounding: Bool

    /// Throws `invalidOption`, which never quotes the URL.
    package init(_ catalog: CatalogSpec) throws(LeibrixError) {
        let parts = (catalog["uri"] ?? "").unicodeScalars
            .split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false).map { String($0) }
        guard parts.count == 3, parts[0] == "jdbc", Self.isDriverName(parts[1]) else {
            throw LeibrixError(
                .invalidOption, "option \"uri\" is not a JDBC URL",
                hint: "It begins with jdbc: and the driver's name, as in jdbc:oracle:thin:@//host:1521/service.")
        }
        driver = parts[1].lowercased()
        var reader = try OptionReader(catalog.options.map { SpecOption($0, .string($1)) }, subject: "catalog")
        fetchSize = Int(try reader.integer("fetch_size", in: 1...1_000_000) ?? 1_000)
        decimalScale = Int(try reader.integer("decimal_scale", in: 0...38) ?? 10)
        allowsRounding = try reader.boolean("allow_rounding") ?? false
    }

    static func isDriverName(_ text: String) -> Bool { !text.isEmpty && CatalogSpec.isHostLabel(text) }
}
