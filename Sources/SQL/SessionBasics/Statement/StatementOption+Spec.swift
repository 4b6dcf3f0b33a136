package import Base
package import Catalog
internal import Columnar
internal import SQLSyntax

extension StatementOption {
    package var spec: SpecOption { SpecOption(name.name, value.value, position: position) }

    /// Set for a duration that deletes data and has the unit `M`. Units have no case, so `1M` is a minute; other
    /// systems read it as a month.
    package var retentionWarning: LeibrixError? {
        guard ["retain", "snapshot_retention"].contains(name.name.lowercased()), case .string(let text) = value.value,
            text.split(whereSeparator: { !$0.isLetter }).contains("M"), let duration = CalendarDuration(text)
        else { return nil }
        return LeibrixError(
            .invalidOption, "\(name.name) = '\(text)' means \(duration): the unit M is minutes, not months",
            hint: "Write minutes or months.", position: position, sqlState: "01000")
    }
}

extension OptionValue {
    var value: Value {
        switch self {
        case .string(let text), .word(let text): .string(text)
        case .integer(let number): .integer(number)
        case .decimal(let number): .double(number)
        case .boolean(let flag): .boolean(flag)
        case .list(let values): .list(values.map(\.value))
        case .null: .null
        }
    }
}
