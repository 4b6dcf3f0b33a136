internal import Base
internal import Catalog
internal import Columnar

/// The SQL that gives a file's value the type which the metastore declares. A plain cast would round numbers and parse
/// texts, so a value that the type does not hold ends the load instead.
struct HiveConversion {
    private static let integers: Set<DataType> = [
        .tinyInt, .smallInt, .integer, .bigInt, .unsignedTinyInt, .unsignedSmallInt, .unsignedInteger, .unsignedBigInt,
    ]

    /// These name the value's place in an error.
    let column: String
    let file: String

    /// Converts a column, or a field of a structure. `cell` reads one of the `written` fields by its name.
    func member(_ wanted: DataType.Field, among written: [DataType.Field], depth: Int = 0, _ cell: (String) -> String)
        -> String
    {
        let name: String = ColumnDefinition.folded(wanted.name)
        guard let field = written.first(where: { ColumnDefinition.folded($0.name) == name }) else {
            return "NULL::\(wanted.type)"
        }
        return converted(cell(field.name), from: field.type, to: wanted.type, depth: depth)
    }

    private func converted(_ cell: String, from written: DataType, to wanted: DataType, depth: Int) -> String {
        guard written != wanted else { return cell }
        let (item, cast): (String, String) = ("__lbx_item\(depth)", "CAST(\(cell) AS \(wanted))")
        switch (written.base, wanted) {
        case (.list(let from), .list(let to)):
            return "list_transform(\(cell), lambda \(item): \(converted(item, from: from, to: to, depth: depth + 1)))"
        case (.map(let fromKey, let fromValue), .map(let toKey, let toValue)):
            let keys: String = converted("map_keys(\(cell))", from: .list(fromKey), to: .list(toKey), depth: depth)
            return
                "map(\(keys), \(converted("map_values(\(cell))", from: .list(fromValue), to: .list(toValue), depth: depth)))"
        case (.structure(let from), .structure(let to)):
            let members: [String] = to.map { field in
                "\(sqlIdentifier(field.name)) := "
                    + member(field, among: from, depth: depth) { SQLText.field([$0], of: cell) }
            }
            return "CASE WHEN \(cell) IS NOT NULL THEN struct_pack(\(members.joined(separator: ", "))) END"
        // Impala and old versions of Hive write text without saying that it is UTF-8.
        case (.blob, .varchar): return "decode(\(cell))"
        case (.varchar, .blob): return "encode(\(cell))"
        case (.other("GEOMETRY"), .blob): return "ST_AsWKB(\(cell))"
        case (.timestampTZ, .timestamp): return "timezone('UTC', \(cell))"
        case (.varchar, .varchar), (.uuid, .varchar), (.real, .double), (.date, .timestamp),
            (.timestampSeconds, .timestamp),
            (.timestampMillis, .timestamp), (.timestampNanos, .timestamp):
            return cast
        default:
            let message: String =
                "\(file), or a file like it, has \(written) in column \"\(column)\", where the catalog declares \(wanted)"
            let isNumeric: Bool = Self.isNumber(written) && Self.isNumber(wanted)
            var exact: String = isNumeric ? "WHEN TRY_CAST(TRY_\(cast) AS \(written)) = \(cell) THEN \(cast) " : ""
            // Athena lets a column change from text to an integer.
            if written == .varchar, Self.integers.contains(wanted) {
                exact = "WHEN regexp_full_match(\(cell), '[+-]?[0-9]+') AND TRY_\(cast) IS NOT NULL THEN TRY_\(cast) "
            }
            return "CASE WHEN \(cell) IS NULL THEN NULL::\(wanted) \(exact)ELSE error(\(sqlString(message))) END"
        }
    }

    private static func isNumber(_ type: DataType) -> Bool {
        if case .decimal = type { true } else { integers.contains(type) || type == .real || type == .double }
    }
}
