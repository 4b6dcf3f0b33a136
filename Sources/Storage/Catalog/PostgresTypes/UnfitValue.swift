package import Columnar

/// A value of PostgreSQL that its type's counterpart here cannot hold. Datasets and mirrors refuse its column.
/// A dataset asks the source for such values in SQL, and a mirror meets them as text.
package enum UnfitValue: Sendable {
    case arrayBounds, arrayDimensions, infiniteInterval, lateTimestamp, decimalNaN

    /// The first moment that 64 bits of microseconds since 1970 do not hold. PostgreSQL counts from 2000.
    private static let endOfTimestamps: String = "294247-01-10 04:00:54.775807"

    package var reason: String {
        switch self {
        case .arrayBounds: "an array does not start at index 1"
        case .arrayDimensions: "an array has other dimensions than its column"
        case .infiniteInterval: "an interval is infinite"
        case .lateTimestamp: "a timestamp is out of range"
        case .decimalNaN: "a numeric with a precision is NaN"
        }
    }

    /// Of a type that is no list.
    private init?(of type: DataType) {
        switch type {
        case .interval: self = .infiniteInterval
        case .timestamp, .timestampTZ: self = .lateTimestamp
        case .decimal: self = .decimalNaN
        default: return nil
        }
    }

    /// Of PostgreSQL's text for a value that is to be stored as `type`. A late timestamp fails when it is parsed.
    package init?(text: String, as type: DataType) {
        var element: DataType = type
        if case .list(let inner) = type {
            element = inner
            if text.hasPrefix("[") || text.hasPrefix("{{") {
                self = text.hasPrefix("[") ? .arrayBounds : .arrayDimensions
                return
            }
        }
        switch Self(of: element) {
        case .infiniteInterval? where text.contains("infinity"): self = .infiniteInterval
        case .decimalNaN? where text.contains("NaN"): self = .decimalNaN
        default: return nil
        }
    }

    /// Conditions in PostgreSQL's SQL that hold where `cell` cannot be stored as `type`. Those of a list are about its
    /// shape, and not about its elements.
    package static func conditions(on cell: String, as type: DataType) -> [(value: UnfitValue, sql: String)] {
        if case .list = type {
            return [
                (.arrayBounds, "strpos(replace(array_dims(\(cell)), '[1:', ''), '[') > 0"),
                (.arrayDimensions, "array_ndims(\(cell)) <> \(type.listDimensions.count)"),
            ]
        }
        switch Self(of: type) {
        case .infiniteInterval?: return [(.infiniteInterval, "NOT isfinite(\(cell))")]
        case .lateTimestamp?: return [(.lateTimestamp, "\(cell) >= '\(endOfTimestamps)+00' AND isfinite(\(cell))")]
        case .decimalNaN?: return [(.decimalNaN, "\(cell)::numeric = 'NaN'")]
        default: return []
        }
    }
}

extension DataType {
    /// How many lists lie within each other, and the type inside them all.
    package var listDimensions: (count: Int, element: DataType) {
        guard case .list(let inner) = self else { return (0, self) }
        let (count, element) = inner.listDimensions
        return (count + 1, element)
    }
}
