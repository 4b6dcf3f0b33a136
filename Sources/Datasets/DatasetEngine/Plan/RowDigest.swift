// A digest of a multiset of rows, as SQL. Each row is encoded so that no two different rows have the same bytes, and is
// hashed to 128 bits. The hashes are added without overflow, so order does not count and duplicates do.
//
// A row is DuckDB's sort key of its columns, which costs far less than formatting them. Values that sort as equal but
// differ, as '1 day' and '24 hours' do, have one key. So all but the plainest types enter it as a text:
//
//   number, time, …    its text and ";"                         NULL is ";"
//   text, binary, …    its length, ":" and its text             NULL is ":"
//   list, map          its length, "[" and each element         NULL is "["
//   structure          "(" and each field                       NULL is "N"
//
// DuckDB's `hash` will not do: it is made for hash tables, and ordinary values collide.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform

struct RowDigest {
    /// MD5's known collisions are made for a given prefix, so each comparison has a random one.
    private let salt: String = "\(Random.integer(UInt64.self))::UBIGINT"

    /// An aggregate over rows that have these columns.
    func sql(_ columns: [ColumnDefinition]) -> String {
        let cells: [String] = [salt] + columns.flatMap { Self.keys(sqlIdentifier($0.name), $0.type) }
        return Self.sum(of: "create_sort_key(\(cells.map { "\($0), 'ASC NULLS LAST'" }.joined(separator: ", ")))")
    }

    private static func keys(_ cell: String, _ type: DataType) -> [String] {
        switch type.base {
        case .boolean, .tinyInt, .smallInt, .integer, .bigInt, .decimal, .date, .timestamp, .timestampTZ, .uuid,
            .varchar:
            [cell]
        // The key of -0 is that of 0.
        case .real, .double: [cell, "signbit(\(cell))"]
        default: ["concat(\(encoded(cell, type, depth: 0)))"]
        }
    }

    /// A cheap aggregate that can show that rows differ, but never that they are equal.
    static func weakSum(_ columns: [ColumnDefinition]) -> String {
        "sum(hash(\(columns.map { sqlIdentifier($0.name) }.joined(separator: ", "))))"
    }

    /// An aggregate over an expression that gives each row as an unambiguous text or blob.
    static func sum(of text: String) -> String {
        let hash: String = "md5_number(\(text))"
        return "concat(sum((\(hash) >> 64)::UBIGINT), '/', sum((\(hash) & \(UInt64.max)::UHUGEINT)::UBIGINT))"
    }

    /// Returns arguments of `concat`, which skips NULLs.
    private static func encoded(_ cell: String, _ type: DataType, depth: Int) -> String {
        let text: String = "CAST(\(cell) AS VARCHAR)"
        switch type.base {
        case .list(let element), .array(let element, _):
            let item: String = "__lbx_item\(depth)"
            let each: String = "lambda \(item): concat(\(encoded(item, element, depth: depth + 1)))"
            return "len(\(cell)), '[', list_aggregate(list_transform(\(cell), \(each)), 'string_agg', '')"
        case .map(let key, let value):
            let entry: DataType = .structure([DataType.Field("key", key), DataType.Field("value", value)])
            return encoded("map_entries(\(cell))", .list(entry), depth: depth)
        case .structure(let fields):
            let members: [String] = fields.map { encoded(SQLText.field([$0.name], of: cell), $0.type, depth: depth) }
            return "CASE WHEN \(cell) IS NULL THEN 'N' ELSE concat('(', \(members.joined(separator: ", "))) END"
        case .union(let fields):
            let members: [String] = fields.map {
                encoded("union_extract(\(cell), \(sqlString($0.name)))", $0.type, depth: depth)
            }
            return ([encoded("union_tag(\(cell))", .varchar, depth: depth)] + members).joined(separator: ", ")
        // Formatting in a time zone is slow, so only the infinities, which have no number, are formatted.
        case .timestampTZ: return "coalesce(epoch_us(\(cell))::VARCHAR, \(text)), ';'"
        case .varchar, .blob, .bit, .enumeration, .other: return "strlen(\(text)), ':', \(text)"
        default: return "\(text), ';'"
        }
    }
}
