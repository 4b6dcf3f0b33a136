// Scalars as PostgreSQL writes them in a cast to text.

internal import Base
internal import Columnar

enum ScalarText {
    static func text(_ value: Scalar, _ type: ScalarType) -> String {
        switch (value, type.kind) {
        case (.boolean(let flag), _): flag ? "true" : "false"
        case (.integer(let days), .date): MomentText.date(days, .postgres)
        case (.integer(let micros), .timestamp): MomentText.timestamp(micros, .postgres)
        case (.integer(let micros), .time): MomentText.time(micros)
        case (.integer(let number), _): String(number)
        case (.wide(let digits), _): Value.decimalText(digits, scale: type.scale)
        case (.string(let text), _): text
        default: ""
        }
    }
}
