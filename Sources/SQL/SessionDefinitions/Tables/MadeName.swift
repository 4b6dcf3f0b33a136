/// What a table's constraint, index or sequence is called when nobody names it: table_columns_label. Migrations spell these names out, so they are
/// PostgreSQL's, which shortens the longer of the first two parts until the whole has 63 bytes.
package struct MadeName {
    private let columns: String
    private let label: String

    private static let bytesMax = 63

    package init(_ columns: [String], _ label: String) {
        (self.columns, self.label) = (columns.joined(separator: "_"), label)
    }

    /// `number` tells it from others of that name.
    package func spelled(for table: String, number: Int? = nil) -> String {
        let label = label + (number.map { String($0) } ?? "")
        let room = Self.bytesMax - label.utf8.count - (columns.isEmpty ? 1 : 2)
        var (first, second) = (table.utf8.count, columns.utf8.count)
        while first + second > room { if first > second { first -= 1 } else { second -= 1 } }
        return ([Self.clipped(table, first)] + (columns.isEmpty ? [] : [Self.clipped(columns, second)]) + [label]).joined(separator: "_")
    }

    private static func clipped(_ name: String, _ bytes: Int) -> String {
        var scalars = name.unicodeScalars[...]
        while String(scalars).utf8.count > bytes { scalars.removeLast() }
        return String(scalars)
    }
}
