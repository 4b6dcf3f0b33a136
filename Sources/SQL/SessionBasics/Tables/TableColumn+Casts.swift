internal import Base
internal import Catalog
internal import Columnar

extension TableColumn {
    /// What stands before and behind a value to make it one of the column's: `TableFunctions` has the macros.
    package var opensCast: String {
        (fitting.map { dimensions.count == 0 ? $0.opens : "list_transform(" } ?? "") + "CAST(("
    }

    package var closesCast: String {
        let cast = ") AS \(type))"
        guard let fitting else { return cast }
        let count = dimensions.count
        guard count > 0 else { return cast + fitting.closes }
        let inner = (1..<count).map { "list_transform(lbx_element\($0), lambda lbx_element\($0 + 1): " }.joined()
        return cast + ", lambda lbx_element1: \(inner)\(fitting.opens)lbx_element\(count)\(fitting.closes)"
            + String(repeating: ")", count: count)
    }

    private var dimensions: (count: Int, element: DataType) {
        var found = (count: 0, element: type.base)
        while case .list(let element) = found.element { found = (found.count + 1, element.base) }
        return found
    }

    /// The call that fits a value, or each element of an array, to the modifier.
    private var fitting: (opens: String, closes: String)? {
        switch (modifier, dimensions.element) {
        case (.length(let length)?, .varchar) where modifier != .anyLength || dimensions.count == 0:
            ("lbx_limit(", ", \(length), 'character varying')")
        // char(n) is kept without the blanks at its end, which mean nothing in it. An array is written out as it is kept.
        case (.fixedLength(let length)?, .varchar) where dimensions.count == 0:
            ("lbx_limit(rtrim(", ", ' '), \(length), 'character')")
        case (.fixedLength(let length)?, .varchar): ("lbx_limit(", ", \(length), 'character')")
        case (.length(let length)?, .bit): ("lbx_bits(", ", \(length), false)")
        case (.fixedLength(let length)?, .bit): ("lbx_bits(", ", \(length), true)")
        case (.precision(let digits)?, .timestamp), (.precision(let digits)?, .timestampTZ),
            (.precision(let digits)?, .time), (.precision(let digits)?, .timeTZ):
            ("lbx_rounded(", ", \(digits))")
        case (.precision?, .varchar): ("lbx_name(", ")")
        case (.precision?, .bigInt): ("lbx_oid_number(", ")")
        case (.fields(let fields)?, .interval): ("lbx_fitted_interval(", ", \(fields.modifier))")
        case (.digits(let precision, let scale)?, _): ("lbx_digits(", ", \(precision), \(scale))")
        default: nil
        }
    }
}
