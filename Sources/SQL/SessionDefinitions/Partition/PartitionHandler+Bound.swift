// Bounds of new partitions: values are computed once, and must not be another partition's.
internal import Analyzer
internal import Base
internal import Catalog
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax
internal import SessionCore

extension PartitionHandler {
    /// The bound with its values as constants.
    func bound(
        _ syntax: PartitionBoundSyntax, _ division: Partitioning, _ table: TableDefinition, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> PartitionDefinition.Bound {
        // A column fits values to its length.
        let keys = zip(division.columns, division.keys(of: table, quoted: sqlIdentifier)).map { number, key in
            table.position(ofAttribute: number).map { table.columns[$0] } ?? TableColumn(attributeNumber: 0, name: key.sql, type: key.type)
        }
        func invalid(_ message: String, _ state: String = "42P16") -> LeibrixError {
            LeibrixError(.syntax, message, hint: "The table is divided by \(division.strategy.rawValue).", position: syntax.position, sqlState: state)
        }
        switch (syntax.kind, division.strategy) {
        case (.rest, .hash): throw invalid("a hash-partitioned table may not have a default partition")
        case (.rest, _): return .rest
        case (.range(let from, let to), .range):
            guard from.count == keys.count else { throw invalid("FROM must specify exactly one value per partitioning column") }
            guard to.count == keys.count else { throw invalid("TO must specify exactly one value per partitioning column") }
            let values = try await constants(from + to, keys + keys, parsed, control)
            guard !values.contains("NULL") else { throw invalid("cannot specify NULL in range bound", "42P17") }
            return .range(from: Array(values.prefix(keys.count)), to: Array(values.suffix(keys.count)))
        case (.list(let values), .list): return .list(try await constants(values, values.map { _ in keys[0] }, parsed, control))
        case (.hash(let modulus, let remainder), .hash):
            guard modulus > 0 else { throw invalid("modulus for hash partition must be an integer value greater than zero") }
            guard remainder >= 0, remainder < modulus else { throw invalid("remainder for hash partition must be less than modulus") }
            return .hash(modulus: modulus, remainder: remainder)
        default: throw invalid("invalid bound specification for a \(division.strategy.rawValue) partition")
        }
    }

    /// Expressions as SQL constants of their columns' types: 1, '2024-01-01', NULL; MINVALUE and MAXVALUE stay.
    private func constants(
        _ ranges: [Range<Int>], _ columns: [TableColumn], _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) -> [String] {
        var constants = ranges.map { parsed.text.string($0).uppercased() }
        let open = ranges.indices.filter { !["MINVALUE", "MAXVALUE"].contains(constants[$0]) }
        guard !open.isEmpty else { return constants }
        var parts: [TextPart] = [.text("SELECT ")]
        for (number, place) in open.enumerated() {
            parts.append(.text((number == 0 ? "" : ", ") + "CAST(\(columns[place].opensCast)"))
            parts.append(.source(ranges[place]))
            parts.append(.text("\(columns[place].closesCast) AS VARCHAR)"))
        }
        let plan = try await context.planner.enginePlan(parsed, [], composed: try parsed.text.forEngine(parts), tag: "SELECT")
        guard let row = try await context.rows(of: plan, [], control).first(where: { $0.rowCount > 0 }) else {
            throw LeibrixError(.internal, "a bound has no value")
        }
        for (number, place) in open.enumerated() {
            guard case .string(let text) = row.value(row: 0, column: number) else {
                constants[place] = "NULL"
                continue
            }
            constants[place] = columns[place].type.isWholeNumber ? text : sqlString(text)
        }
        return constants
    }

    /// Throws where a row could belong to two partitions.
    func requireDisjoint(
        _ bound: PartitionDefinition.Bound, _ name: Identifier, in parent: TableID, of table: TableDefinition, _ parsed: ParsedQuery, _ control: StatementControl
    ) async throws(LeibrixError) {
        let text = PartitionText(catalog: context.tableCatalog, table: table)
        let keys = text.keys(of: parent)
        func invalid(_ message: String, _ hint: String) -> LeibrixError {
            LeibrixError(.duplicateObject, message, hint: hint, position: name.position, sqlState: "42P17")
        }
        if case .range(let from, let to) = bound, try await !holds(Self.isBefore(from, to, keys), parsed, control) {
            throw invalid("empty range bound specified for partition \"\(name.name)\"", "The lower bound comes first.")
        }
        for other in context.tableCatalog.partitions(of: parent) {
            guard let known = other.partition?.bound else { continue }
            if known == .rest, bound == .rest {
                throw invalid("partition \"\(name.name)\" conflicts with existing default partition \"\(other.name)\"", "A table has one DEFAULT partition.")
            }
            guard let meets = Self.meets(bound, known, keys), try await holds(meets, parsed, control) else { continue }
            throw invalid("partition \"\(name.name)\" would overlap partition \"\(other.name)\"", "Choose other bounds.")
        }
    }

    private func holds(_ condition: String, _ parsed: ParsedQuery, _ control: StatementControl) async throws(LeibrixError) -> Bool {
        let plan = try await context.planner.enginePlan(parsed, [], composed: try parsed.text.forEngine([.text("SELECT 1 WHERE \(condition)")]), tag: "SELECT")
        return try await context.rows(of: plan, [], control).contains { $0.rowCount > 0 }
    }

    /// SQL for whether two bounds have values in common; nil where they cannot.
    private static func meets(_ one: PartitionDefinition.Bound, _ other: PartitionDefinition.Bound, _ keys: [Partitioning.Key]) -> String? {
        switch (one, other) {
        case (.range(let from, let to), .range(let otherFrom, let otherTo)): return "\(isBefore(from, otherTo, keys)) AND \(isBefore(otherFrom, to, keys))"
        case (.list(let values), .list(let others)):
            if values.contains("NULL"), others.contains("NULL") { return "true" }
            let (known, otherKnown) = (values.filter { $0 != "NULL" }, others.filter { $0 != "NULL" })
            guard let type = keys.first?.type, !known.isEmpty, !otherKnown.isEmpty else { return nil }
            let list = otherKnown.map { "CAST(\($0) AS \(type))" }.joined(separator: ", ")
            return known.map { "CAST(\($0) AS \(type)) IN (\(list))" }.joined(separator: " OR ")
        case (.hash(let modulus, let remainder), .hash(let otherModulus, let otherRemainder)):
            let common = greatestDivisor(modulus, otherModulus)
            return remainder % common == otherRemainder % common ? "true" : nil
        default: return nil
        }
    }

    private static func greatestDivisor(_ a: Int64, _ b: Int64) -> Int64 { b == 0 ? a : greatestDivisor(b, a % b) }

    private static func isBefore(_ one: [String], _ other: [String], _ keys: [Partitioning.Key]) -> String {
        var text = "false"
        for place in keys.indices.reversed() {
            let (a, b) = (one[place], other[place])
            if a == b {
                continue
            } else if a == "MINVALUE" || b == "MAXVALUE" {
                text = "true"
            } else if a == "MAXVALUE" || b == "MINVALUE" {
                text = "false"
            } else {
                let (left, right) = ("CAST(\(a) AS \(keys[place].type))", "CAST(\(b) AS \(keys[place].type))")
                text = "(\(left) < \(right) OR \(left) = \(right) AND \(text))"
            }
        }
        return text
    }
}

extension DataType {
    fileprivate var isWholeNumber: Bool { [.smallInt, .integer, .bigInt].contains(self) }
}
