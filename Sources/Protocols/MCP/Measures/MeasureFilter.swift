internal import Base

/// A condition on one field. As in Explore, NULL is a value like any other: excluding `DE` keeps the rows without a
/// country.
struct MeasureFilter {
    enum Operator: String, CaseIterable {
        case equal = "="
        case notEqual = "!="
        case less = "<"
        case atMost = "<="
        case greater = ">"
        case atLeast = ">="
        case among = "in"
        case notAmong = "not in"
        case contains
    }

    let field: String
    private let comparison: Operator
    private let values: [JSON]

    init(_ json: JSON) throws(LeibrixError) {
        guard json.members?.count == 3, let field = json["field"]?.string, let value = json["value"],
            let comparison = json["op"]?.string.flatMap({ Operator(rawValue: $0) })
        else {
            throw LeibrixError(
                .invalidValue, "a filter has the members field, op and value",
                hint: "op is one of \(Operator.allCases.map(\.rawValue).joined(separator: ", ")).")
        }
        (self.field, self.comparison, values) = (field, comparison, value.array ?? [value])
        let isScalar: Bool = values.allSatisfy { $0.array == nil && $0.members == nil }
        let (isValid, expected): (Bool, String) =
            switch comparison {
            case .among, .notAmong:
                (
                    value.array != nil && (1...MCPLimits.filterValuesMax).contains(values.count),
                    "a list of 1 to \(MCPLimits.filterValuesMax) values"
                )
            case .equal, .notEqual: (value.array == nil, "one value")
            case .contains: (value.string != nil, "a text")
            default: (value.array == nil && !value.isNull, "one value that is not null")
            }
        guard isValid, isScalar else {
            throw LeibrixError(
                .invalidValue, "the filter \(comparison.rawValue) on \"\(field.prefix(200))\" needs \(expected)",
                hint: "A value is a text, a number, true, false or null. Write times as text, such as 2026-01-31.")
        }
    }

    func sql(_ field: FieldResolver.Field) -> String {
        let literals: [String] = values.filter { !$0.isNull }.map { $0.string.map(sqlString) ?? $0.text() }
        let hasNull: Bool = literals.count < values.count
        let isNumeric: Bool = !literals.isEmpty && values.allSatisfy { $0.string == nil && $0.bool == nil }
        let value: String = field.isInDocument && isNumeric ? "CAST(\(field.sql) AS double precision)" : field.sql
        let list: String = literals.joined(separator: ", ")
        switch comparison {
        case .equal, .among:
            if literals.isEmpty { return "\(value) IS NULL" }
            return hasNull ? "(\(value) IN (\(list)) OR \(value) IS NULL)" : "\(value) IN (\(list))"
        case .notEqual, .notAmong:
            if literals.isEmpty { return "\(value) IS NOT NULL" }
            return hasNull ? "\(value) NOT IN (\(list))" : "(\(value) NOT IN (\(list)) OR \(value) IS NULL)"
        case .contains: return "strpos(lower(CAST(\(value) AS text)), lower(\(list))) > 0"
        default: return "\(value) \(comparison.rawValue) \(list)"
        }
    }
}
