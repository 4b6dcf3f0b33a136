internal import Base
internal import Columnar
internal import DuckDBKit

extension CatalogFunctions {
    var sizes: [ScalarFunction] {
        var functions: [ScalarFunction] = []
        for name in ["pg_relation_size", "pg_table_size", "pg_total_relation_size"] {
            functions += onRelation(name, [], .bigInt) { _, relation in .optional(relation?.bytes) }
        }
        functions += onRelation("pg_relation_size", [.varchar], .bigInt) { _, relation in .optional(relation?.bytes) }
        functions += onRelation("pg_indexes_size", [], .bigInt) { _, relation in relation == nil ? .null : 0 }
        functions +=
            databaseSizes + [strict("pg_tablespace_size", [.bigInt], .bigInt) { model, _ in .integer(model.bytes) }]
        // Scans are not counted, so their number is unknown, as in pg_stat_user_indexes.
        functions += constant("pg_stat_get_numscans", [[.bigInt]], .bigInt, .null)
        functions += constant("pg_tablespace_location", [[.bigInt]], .varchar, "")
        functions += constant("pg_relation_filenode", [[.bigInt]], SystemType.oid, .null)
        return functions
    }

    var sizeTexts: [ScalarFunction] {
        let ofSums: [ScalarFunction] = [DataType.hugeInt, .double].map { type in
            strict("pg_size_pretty", [type], .varchar) { (_, values) throws(LeibrixError) in
                .string(Self.prettySize(try Self.bytes(values[0].shownText)))
            }
        }
        return [
            strict("pg_size_pretty", [.bigInt], .varchar) { _, values in .string(Self.prettySize(values[0].signed)) },
            strict("pg_size_bytes", [.varchar], .bigInt) { (_, values) throws(LeibrixError) in
                .integer(try Self.bytes(values[0].text))
            },
        ] + ofSums
    }

    private var databaseSizes: [ScalarFunction] {
        let size: @Sendable (PostgresModel, String) -> Value = { [databaseBytes] model, name in
            .optional(databaseBytes(name) ?? (name == model.snapshot.database ? model.bytes : nil))
        }
        let byNumber = strict("pg_database_size", [.bigInt], .bigInt) { model, values in
            let found = model.databases.first { model.databaseOID($0.name) == values[0].number }
            return found.map { size(model, $0.name) } ?? .null
        }
        let byName = strict("pg_database_size", [.varchar], .bigInt) { (model, values) throws(LeibrixError) in
            let name = values[0].text
            guard model.databases.contains(where: { $0.name == name }) else {
                throw LeibrixError(
                    .undefinedDatabase, "database \"\(name)\" does not exist", hint: "pg_database lists them.")
            }
            return size(model, name)
        }
        return [byNumber, byName]
    }

    private static let units = ["bytes", "kB", "MB", "GB", "TB", "PB"]

    private static func bytes(_ size: String) throws(LeibrixError) -> Int64 {
        guard let (_, digits, unit) = size.wholeMatch(of: /\s*([-+]?[0-9.]+(?:[eE][-+]?[0-9]+)?)\s*([a-zA-Z]*)\s*/)?.output, let number = Double(digits),
            let power = unit.isEmpty ? 0 : units.firstIndex(where: { $0.lowercased() == unit.lowercased() })
        else { throw LeibrixError(.invalidOption, "invalid size: \"\(size)\"", hint: "Units are \(units.joined(separator: ", ")).") }
        guard let bytes = Int64(digits).map({ Int64(exactly: Int128($0) << (10 * power)) }) ?? Int64(exactly: (number * Double(1 << (10 * power))).rounded()) else {
            throw LeibrixError(.outOfRange, "bigint out of range", hint: "Use a smaller size.")
        }
        return bytes
    }

    /// PostgreSQL's rounding: to the next unit from 10 of it on, halves away from zero.
    static func prettySize(_ bytes: Int64) -> String {
        var value = bytes
        var isFirst = true
        for (index, unit) in units.enumerated() {
            let limit: Int64 = isFirst ? 10 * 1_024 : 20 * 1_024 - 1
            if value.magnitude < limit || index == units.count - 1 {
                return "\(isFirst ? value : (value + (value < 0 ? -1 : 1)) / 2) \(unit)"
            }
            // From the second unit on the value is kept in halves, so that the last step rounds.
            value = isFirst ? value / 512 : value / 1_024
            isFirst = false
        }
        return "\(value) bytes"
    }
}
