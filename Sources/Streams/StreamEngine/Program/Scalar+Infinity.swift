// Infinite dates and timestamps are the largest numbers of their types. Arithmetic on them would overflow or give a day far away, so instructions see finite
// moments alone, and infinity is put back into their results.
internal import Columnar

extension DataType {
    /// The number that stands for infinity, and negated for -infinity; nil for types without.
    var infinity: Int64? {
        switch base {
        case .date: Int64(Int32.max)
        case .timestamp, .timestampTZ: Int64.max
        default: nil
        }
    }
}

extension Scalar {
    /// A cast or calculation of a moment that keeps infinity; nil for other expressions, and for one that has been made so.
    var keepingInfinity: Scalar? {
        switch self {
        case .cast(let moment, let type, let isTry) where type.infinity != nil && type.infinity != moment.type.infinity:
            return around(moment) { .cast($0, type, isTry: isTry) }
        case .call(let function, let arguments, let type):
            switch function {
            case .add where type.infinity != nil, .subtract where type.infinity != nil, .addMonths, .floorMultiple, .dateTrunc, .datePart:
                return around(arguments[0]) { .call(function, [$0] + arguments.dropFirst(), type) }
            default: return nil
            }
        default: return nil
        }
    }

    private func around(_ moment: Scalar, _ made: (Scalar) -> Scalar) -> Scalar? {
        if case .call(.finite, _, _) = moment { return nil }
        return moment.type.infinity == nil ? nil : .call(.infinite, [made(.call(.finite, [moment], moment.type)), moment], type)
    }
}
